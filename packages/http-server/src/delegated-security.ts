/** Authentication for a process without the cluster's metadata: the cluster's HTTP API identifies each caller. */
import { createHmac, randomBytes } from "node:crypto";
import { aclOfRow, grantOfRow, httpProblem, type SessionReply, type SessionUser } from "@vitrine/api";
import { nodeAuthorization, principalOfNodeAuthorization } from "@vitrine/security/authentication";
import { canonicalAddress, LruMap, NODE_PRINCIPAL, type Principal, principalKey, readPrincipal } from "@vitrine/core";
import { authorizerOfRules, type DeniedOperation, type Permissions, permissionsOf } from "@vitrine/security";
import { challengeFor, credentialsIn } from "./credentials.ts";
import { type Authentication, type HttpSecurity, type Identity, type Unauthenticated, UNSECURED } from "./security.ts";

export interface DelegationOptions {
  /** Names the service in `WWW-Authenticate` and in reported denials. */
  readonly service: string;
  /** The cluster's HTTP endpoints. One that responds is enough. */
  readonly apiUrls: readonly string[];
  /** Trusts the certificates of those endpoints. */
  readonly fetch: typeof fetch;
  /**
   * The cluster secret. Without it, the cluster sees this process's address instead of the caller's, denials are not
   * reported, and a cluster that does not authenticate admits no caller.
   */
  readonly secret: string | null;
  /** A monotonic clock. */
  readonly nowMs?: () => number;
}

/** How long a revoked credential or ACL may still take effect. */
const CACHE_MS = 2_000;
const CACHED_MAX = 1_000;
const LOOKUPS_MAX = 1_024;
/** So that one client with invalid credentials cannot occupy all of them. */
const LOOKUPS_PER_ADDRESS_MAX = 128;
const REPORTS_MAX = 16;
/** For each endpoint. */
const RESPONSE_MS = 5_000;

const NODE: Identity = { ...UNSECURED, principal: NODE_PRINCIPAL, method: "node" };

export function delegatedAuthentication(options: DelegationOptions): HttpSecurity["authenticate"] {
  const delegation = new Delegation(options);
  return ({ headers, socket, routeOptions }) => {
    // A health check must not wait for the cluster. The guard admits it as signed out.
    if (routeOptions.config.permission === "public") return unavailable("the route is public");
    const address = canonicalAddress(socket.remoteAddress?.replace(/%.*/, "") ?? "");
    const result = delegation.authenticate(headers.authorization, address);
    if (!(result instanceof Promise)) return result;
    return result.then((resolved) =>
      "problem" in resolved && resolved.problem.status === 401
        ? { ...resolved, headers: { "www-authenticate": challengeFor(headers, options.service) } }
        : resolved,
    );
  };
}

/**
 * Looks up the current permissions of a user who was authenticated earlier. The result is null if the user no longer
 * exists, and the promise rejects if the lookup fails.
 */
export function delegatedPermissions(
  options: DelegationOptions & { readonly secret: string },
): (principal: Principal) => Promise<Permissions | null> {
  const delegation = new Delegation(options);
  return async (principal) => {
    const address = principal.host ?? "127.0.0.1";
    const result = await delegation.authenticate(nodeAuthorization(options.secret, principal), address);
    if (!("problem" in result)) return result.permissions;
    if (result.problem.status === 401) return null;
    throw new Error(result.problem.detail);
  };
}

class Delegation {
  readonly #options: DelegationOptions;
  readonly #nowMs: () => number;
  /** Keeps credentials out of the cache keys. */
  readonly #hashKey = randomBytes(32);
  /** By slot. All passwords of one user at one address share a slot. */
  readonly #cache = new LruMap<string, { readonly key: string; readonly identity: Identity; readonly untilMs: number }>(
    CACHED_MAX,
  );
  readonly #lookups = new Map<string, { readonly source: string; readonly result: Promise<Authentication> }>();
  /** The endpoint that responded last is tried first. */
  #preferredUrl: string | undefined;
  #reports = 0;

  constructor(options: DelegationOptions) {
    this.#options = options;
    this.#nowMs = options.nowMs ?? (() => performance.now());
  }

  authenticate(authorization: string | undefined, address: string | null): Authentication | Promise<Authentication> {
    const { secret } = this.#options;
    // Without its address, a caller would escape the ACLs that deny a host.
    if (address === null) return unavailable("the connection is closed");
    const asserted = secret === null ? null : principalOfNodeAuthorization(secret, authorization ?? "");
    if (asserted?.type === NODE_PRINCIPAL.type) return nodeIdentity(asserted);
    // Each assertion has its own expiry time, so its text never repeats.
    const caller =
      asserted === null ? [address, authorization] : [principalKey(asserted), asserted.tokenId, "asserted"];
    const key = createHmac("sha256", this.#hashKey).update(JSON.stringify(caller)).digest("base64");
    const credentials = credentialsIn({ authorization });
    const slot = credentials?.kind === "basic" ? `${address} ${credentials.user}` : key;
    const cached = this.#cache.get(slot);
    if (cached?.key === key && cached.untilMs > this.#nowMs() && cached.identity.isValid()) return cached.identity;
    // Another password empties the slot. Otherwise a caller over the login limit could test guesses against the cache.
    this.#cache.delete(slot);
    const pending = this.#lookups.get(key);
    if (pending !== undefined) return pending.result;
    const source = asserted?.host ?? address;
    const ofSource = [...this.#lookups.values()].filter((lookup) => lookup.source === source).length;
    if (this.#lookups.size >= LOOKUPS_MAX || ofSource >= LOOKUPS_PER_ADDRESS_MAX)
      return unavailable("too many credentials are being checked");
    const lookup = this.#lookUp(authorization, address)
      .then((result) => this.#remember(slot, key, result))
      .finally(() => this.#lookups.delete(key));
    this.#lookups.set(key, { source, result: lookup });
    return lookup;
  }

  /** Rejections are not cached: a new user must work at once, and the cluster counts every failure. */
  #remember(slot: string, key: string, result: Authentication): Authentication {
    this.#cache.delete(slot);
    if (!("problem" in result)) this.#cache.set(slot, { key, identity: result, untilMs: this.#nowMs() + CACHE_MS });
    return result;
  }

  async #lookUp(authorization: string | undefined, address: string): Promise<Authentication> {
    const { secret, apiUrls, fetch } = this.#options;
    const headers = {
      ...(authorization !== undefined && { authorization }),
      ...(secret !== null && { "vitrine-node": nodeAuthorization(secret), "vitrine-client-address": address }),
    };
    const isPreferred = (url: string) => Number(url === this.#preferredUrl);
    for (const url of apiUrls.toSorted((a, b) => isPreferred(b) - isPreferred(a)))
      try {
        const signal = AbortSignal.timeout(RESPONSE_MS);
        const response = await fetch(`${url}/v1/session`, { headers, signal, redirect: "manual" });
        const result = this.#resultOf(response, await response.text(), authorization !== undefined);
        if (result === null) continue;
        this.#preferredUrl = url;
        return result;
      } catch {
        // The endpoint is down or is not a cluster's API; the next one may work.
      }
    return unavailable("the cluster's HTTP API did not respond");
  }

  /** null: this endpoint cannot identify callers now. */
  #resultOf({ status, headers }: Response, body: string, hasCredentials: boolean): Authentication | null {
    if (status === 401) return unauthorized(hasCredentials);
    if (status === 429) return tooManyFailures(headers.get("retry-after") ?? "1");
    if (status !== 200) return null;
    const { security, control } = JSON.parse(body) as Partial<SessionReply>;
    if (typeof control !== "boolean") return null;
    if (this.#options.secret === null && (security === undefined || security.user?.method === "none"))
      return unavailable("the cluster does not authenticate HTTP requests");
    if (security === undefined) return UNSECURED;
    return security.user === null ? unauthorized(hasCredentials) : this.#identityOf(security.user);
  }

  #identityOf(user: SessionUser): Identity {
    const { host, scope, sso, method, expires_ms: expiresMs } = user;
    const name = readPrincipal(user.principal);
    if (name === null) throw new TypeError("the session has an invalid principal");
    const principal: Principal = {
      ...name,
      ...(host !== null && { host }),
      ...(user.token_id !== undefined && { tokenId: user.token_id }),
      ...(scope !== null && { scope: scope.map(grantOfRow) }),
      ...(sso && {
        sso: { groups: sso.groups, ...(sso.former_name !== undefined && { formerName: sso.former_name }) },
      }),
    };
    const rules = { isSuperUser: user.super_user, allowIfNoAcl: user.allow_if_no_acl, acls: user.acls.map(aclOfRow) };
    const reserved = user.reserved?.map((row) => ({
      resourceType: row.resource_type,
      resourceName: row.resource_name,
    }));
    const authorizer = authorizerOfRules(principal, { ...rules, reserved });
    const report = (denied: DeniedOperation) => void this.#report(denied);
    const permissions = permissionsOf(principal, () => authorizer, report);
    // No service accepts such a token, so its grants do not matter.
    const recordLimit = user.key_limit && { grants: [] };
    const isValid = () => expiresMs === null || expiresMs > Date.now();
    return { principal, method, permissions, expiresMs, isValid, ...(recordLimit && { recordLimit }) };
  }

  /** Best effort: a report that fails or exceeds the limit is dropped. */
  async #report({ principal, operation, resourceType, resourceName }: DeniedOperation): Promise<void> {
    const { secret, service, fetch } = this.#options;
    if (secret === null || this.#reports >= REPORTS_MAX) return;
    const resource = { resource_type: resourceType, resource_name: resourceName.slice(0, 1_000) };
    this.#reports++;
    try {
      const response = await fetch(`${this.#preferredUrl}/v1/denials`, {
        method: "POST",
        headers: { authorization: nodeAuthorization(secret), "content-type": "application/json" },
        body: JSON.stringify({ principal, operation, ...resource, request: service }),
        signal: AbortSignal.timeout(RESPONSE_MS),
      });
      await response.arrayBuffer();
    } catch {
      // The caller has its 403 either way.
    } finally {
      this.#reports--;
    }
  }
}

/** A service may limit its own permissions with a scope. No ACL applies to it, so no lookup is needed. */
function nodeIdentity(principal: Principal): Identity {
  if (principal.scope === undefined) return NODE;
  const authorizer = authorizerOfRules(principal, { isSuperUser: true, allowIfNoAcl: false, acls: [] });
  return { ...NODE, principal, permissions: permissionsOf(principal, () => authorizer) };
}

function unauthorized(hasCredentials: boolean): Unauthenticated {
  const detail = hasCredentials
    ? "the credentials are invalid or have expired"
    : "authentication is required; send a user name and password (Basic) or a token (Bearer)";
  return { problem: httpProblem("unauthenticated", detail) };
}

function tooManyFailures(retryAfter: string): Unauthenticated {
  const detail = `too many failed logins; retry in ${retryAfter} s`;
  return {
    problem: httpProblem("too-many-logins", detail, { title: "Too many failed logins", retriable: false }),
    headers: { "retry-after": retryAfter },
  };
}

function unavailable(reason: string): Unauthenticated {
  const detail = `the credentials cannot be checked: ${reason}`;
  return {
    problem: httpProblem("authentication-unavailable", detail, { title: "Service unavailable" }),
    headers: { "retry-after": "1" },
  };
}
