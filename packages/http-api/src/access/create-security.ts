/** Assembles the `ApiSecurity` of a server. */
import { httpProblem } from "@vitrine/api";
import { nodeAuthorization, principalOfNodeAuthorization } from "@vitrine/security/authentication";
import { ANONYMOUS, INTERNAL_SERVER_NAME, isNode, type Principal, principalText } from "@vitrine/core";
import {
  type Authentication,
  challengeFor,
  credentialsIn,
  type HttpSecurity,
  type Identity,
  UNSECURED,
  urlTokenOf,
} from "@vitrine/http-server";
import { isAdministrator, UNRESTRICTED } from "@vitrine/security";
import type { FastifyRequest } from "fastify";
import type { ApiSecurity, LocalAuthorizer, NodeCalls } from "../accounts/api-security.ts";
import {
  andThen,
  type AuthenticatedRequest,
  Authenticator,
  type AuthenticatorOptions,
  clientAddress,
} from "../accounts/authenticator.ts";
import {
  INVALID_TOKEN,
  NO_CREDENTIALS,
  NODES_ONLY,
  NOT_A_URL_TOKEN_ROUTE,
  NOT_LOADED,
  unavailable,
} from "../accounts/rejections.ts";

export interface ApiSecurityOptions
  extends Omit<AuthenticatorOptions, "isHttps">, Pick<HttpSecurity, "tls" | "nodeTls"> {
  /** If false, every caller is `User:ANONYMOUS`, except the cluster's own processes. */
  readonly requiresAuthentication: boolean;
  /** Rejects the callers that would otherwise be `User:ANONYMOUS`. */
  readonly servesNodesOnly?: boolean;
  readonly local?: LocalAuthorizer | undefined;
}

export function createApiSecurity(options: ApiSecurityOptions): ApiSecurity {
  const { accounts, secret, tls, nodeTls, local } = options;
  const authenticator = options.requiresAuthentication
    ? new Authenticator({ ...options, isHttps: tls !== undefined })
    : undefined;
  const unverified = (principal: Principal, method: "none" | "node"): Authentication =>
    isNode(principal) || accounts.isLoaded()
      ? { ...UNSECURED, principal, method, permissions: accounts.permissionsOf(principal) }
      : NOT_LOADED;
  const anonymous = (request: AuthenticatedRequest) =>
    options.servesNodesOnly === true
      ? NODES_ONLY
      : unverified({ ...ANONYMOUS, host: clientAddress(secret, request) }, "none");
  const identify = (request: FastifyRequest) => {
    // Without its address, a caller would escape the ACLs that deny a host.
    if (request.socket.remoteAddress === undefined) return unavailable("the connection is closed");
    const token = urlTokenOf(request.raw);
    if (authenticator && token !== undefined && request.routeOptions.config.openTo?.includes("url-token"))
      return authenticator.authenticateUrlToken(token, request);
    const credentials = credentialsIn(request.headers);
    if (credentials?.kind !== "node") {
      const result = authenticator?.authenticate(request, credentials) ?? anonymous(request);
      return result === NO_CREDENTIALS && token !== undefined ? NOT_A_URL_TOKEN_ROUTE : result;
    }
    const principal = principalOfNodeAuthorization(secret, credentials.authorization);
    if (principal !== null) return unverified(principal, "node");
    const reason = "invalid node assertion; check that the hosts have the same cluster secret and time";
    authenticator?.logFailure(reason, clientAddress(secret, request));
    return INVALID_TOKEN;
  };
  return {
    tls,
    nodeTls,
    ...(local && { local }),
    ...(authenticator && { authenticator }),
    ...(accounts.users && (authenticator || local?.isEnabled) && { users: accounts.users }),
    nodeCalls: nodeCallsOf(options),
    authenticate: (request) =>
      andThen(identify(request), (result) =>
        "problem" in result && result.problem.status === 401
          ? { ...result, headers: { "www-authenticate": challengeFor(request.headers) } }
          : result,
      ),
    authenticateToken: (token, request) => authenticator?.authenticateToken(token, request) ?? anonymous(request),
  };
}

function nodeCallsOf({ secret, tls, nodeTls }: ApiSecurityOptions): NodeCalls {
  return {
    isHttps: tls !== undefined,
    authorization: (principal) => nodeAuthorization(secret, principal),
    // Without node certificates, the other process's HTTPS certificate must be valid for its host name.
    tlsOptions: () =>
      nodeTls === undefined ? { ca: tls?.options.ca } : { ca: nodeTls.options.ca, servername: INTERNAL_SERVER_NAME },
  };
}

/**
 * Protects a cluster that is attached beside a secured one. The gateway reaches it with one set of credentials, to
 * which the callers' ACLs do not apply, so only administrators are admitted (HA15).
 */
export function administratorsOnly(own: ApiSecurity): ApiSecurity {
  const admit = (result: Authentication): Authentication => {
    if ("problem" in result) return result;
    const isAdmitted = () => isAdministrator(result.permissions);
    if (!isAdmitted()) return notAdministrator(result);
    return { ...result, permissions: UNRESTRICTED, isValid: () => result.isValid() && isAdmitted() };
  };
  return {
    ...(own.authenticator && { authenticator: own.authenticator }),
    authenticate: (request) => andThen(own.authenticate(request), admit),
    authenticateToken: (token, request) => andThen(own.authenticateToken?.(token, request) ?? INVALID_TOKEN, admit),
  };
}

function notAdministrator({ principal }: Identity): Authentication {
  const detail = `only administrators may use an attached cluster here, and ${principalText(principal)} is not one`;
  const hint = "with vitrine attach --secure, users sign in with their own Kafka credentials";
  return { problem: httpProblem("administrators-only", detail, { hint }) };
}
