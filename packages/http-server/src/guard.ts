/** The checks that every request passes before it reaches a route, on every port. */
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { httpProblem, type Problem } from "@vitrine/api";
import { NODE_PRINCIPAL, type Principal } from "@vitrine/core";
import { Authorizer, permissionsOf } from "@vitrine/security";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { followAllowedHosts } from "./allowed-hosts-file.ts";
import { firstDenial } from "./authorize-route.ts";
import { collectBeaconPaths, corsHeaders, explainRejectedOrigin, preflightHeaders } from "./cors.ts";
import { countRejection } from "./count-errors.ts";
import { type AccessOptions, accessRules, checkHostAndOrigin, isRecordsOnlyPage } from "./host-and-origin.ts";
import { pageTokenRouteDenial, recordsOnlyRouteDenial } from "./page-tokens.ts";
import { unsupportedPrecondition } from "./preconditions.ts";
import { READ_METHODS } from "./route-name.ts";
import type { Authentication, HttpSecurity, Identity, RoutePermission, Unauthenticated } from "./security.ts";
import { PROCESS_CONTROL, UNSECURED } from "./security.ts";

declare module "fastify" {
  interface FastifyInstance {
    /**
     * The part of the guard that precedes authentication. It returns false if it has responded. Call it in
     * `frameworkErrors`, where no hook runs, so that a page can read the error for a malformed path too.
     */
    screenRequest(request: FastifyRequest, reply: FastifyReply): boolean;
  }

  interface FastifyRequest {
    /** The authenticated caller. On a public route without valid credentials, it is `SIGNED_OUT`. */
    identity: Identity;
    /** Short for `identity.principal`. */
    principal: Principal;
    /** Why the caller of a public route is `SIGNED_OUT`; null for any other caller. */
    authenticationFailure: Unauthenticated | null;
  }

  interface FastifyContextConfig {
    /** The required permission. A server with security rejects all requests to a route without one. */
    readonly permission?: RoutePermission;
    /** A read-only server accepts this route although its method is not GET, HEAD or OPTIONS. */
    readonly allowedWhenReadOnly?: boolean;
  }
}

export interface GuardOptions {
  readonly access: AccessOptions;
  /** Absent: every caller is `User:ANONYMOUS` and may do everything. */
  readonly security?: HttpSecurity | undefined;
  /** Set on a server with process control. The token is accepted only by routes that declare `PROCESS_CONTROL`. */
  readonly hasStartupToken?: (headers: IncomingHttpHeaders) => boolean;
  /** Sends a rejection in the server's error format. */
  readonly reject: (reply: FastifyReply, problem: Problem) => void;
  /** Set on a read-only server: sends the rejection of a request that would change something. */
  readonly rejectWrite?: ((request: FastifyRequest, reply: FastifyReply) => void) | undefined;
  /** Set on a server that accepts WebSockets, which are subject to a stricter Origin check. */
  readonly offersWebSocket?: (request: IncomingMessage) => boolean;
}

/** Allows inline styles, which the console's component libraries inject, but no inline scripts. */
const SECURITY_HEADERS: Readonly<Record<string, string>> = {
  "content-security-policy":
    "default-src 'self'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data: blob:; connect-src 'self'; object-src 'none'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'",
  "x-content-type-options": "nosniff",
  "x-frame-options": "DENY",
  "referrer-policy": "no-referrer",
  "cross-origin-resource-policy": "same-origin",
  "cross-origin-opener-policy": "same-origin",
};

const NO_ACLS = new Authorizer([], { superUsers: new Set(), allowIfNoAcl: false });
/** The empty scope makes brokers reject its requests too. */
const NO_USER: Principal = { ...UNSECURED.principal, scope: [] };

/** The caller of a public route who has no valid credentials. */
export const SIGNED_OUT: Identity = {
  ...UNSECURED,
  principal: NO_USER,
  permissions: permissionsOf(NO_USER, () => NO_ACLS),
};

/** The lab creates its own topics and groups, so the token's holder acts as one of the cluster's processes. */
const STARTUP_TOKEN: Identity = {
  ...UNSECURED,
  principal: { type: NODE_PRINCIPAL.type, name: "start-up-token" },
  method: "node",
};

const UNDECLARED = httpProblem(
  "no-permission-declared",
  "this route declares no permission, so a secured server does not serve it; please report this as a bug",
);

/** Applies to all routes of the instance and to unknown paths, before the request body is read. */
export function guardRequests(app: FastifyInstance, options: GuardOptions): void {
  const { security, reject, rejectWrite, offersWebSocket, hasStartupToken } = options;
  const { access } = options;
  let rules = accessRules(access);
  if (access.allowedHostsFile !== undefined) {
    const stop = followAllowedHosts(access.allowedHostsFile, (changes) => (rules = accessRules(access, changes)));
    app.addHook("onClose", async () => stop());
  }
  const beaconPaths = collectBeaconPaths(app);
  app.decorateRequest("identity");
  app.decorateRequest("principal");
  app.decorateRequest("authenticationFailure", null);
  const authenticate = (request: FastifyRequest) => {
    if (security === undefined) return UNSECURED;
    const isControl = request.routeOptions.config.permission === PROCESS_CONTROL;
    return isControl && hasStartupToken?.(request.headers) === true ? STARTUP_TOKEN : security.authenticate(request);
  };
  const admit = (request: FastifyRequest, reply: FastifyReply, result: Authentication, done: () => void) => {
    const isRejected = "problem" in result;
    if (isRejected && request.routeOptions.config.permission !== "public")
      return reject(reply.headers(result.headers ?? {}), result.problem);
    if (isRejected) request.authenticationFailure = result;
    request.identity = isRejected ? SIGNED_OUT : result;
    const isRecordsOnly = isRecordsOnlyPage(rules, request.headers);
    if (isRecordsOnly && !isRejected) request.identity = { ...request.identity, isRecordsOnly };
    request.principal = request.identity.principal;
    const denial = isRecordsOnly
      ? (recordsOnlyRouteDenial(request) ?? routeDenial(request))
      : security && routeDenial(request);
    if (denial) return reject(reply, denial);
    if (rejectWrite !== undefined && isWrite(request)) return rejectWrite(request, reply);
    const unsupported = unsupportedPrecondition(request);
    if (unsupported !== null) return reject(reply, unsupported);
    done();
  };
  const screen = (request: FastifyRequest, reply: FastifyReply): boolean => {
    const { method, headers } = request;
    // Browsers send Origin with every POST. Other clients ignore these headers, so their writes need not pay for them.
    if (method === "POST" && headers.origin === undefined) reply.header("x-content-type-options", "nosniff");
    else reply.headers(SECURITY_HEADERS);
    if (rules.origins.length > 0) reply.headers(corsHeaders(rules, request, beaconPaths));
    const problem = checkHostAndOrigin(rules, { method, headers, upgrade: offersWebSocket?.(request.raw) ?? false });
    if (problem?.status === 403) {
      countRejection(request, problem);
      explainRejectedOrigin(reply);
    }
    // Browsers send no credentials with a preflight request, so it is handled before authentication.
    const preflight = preflightHeaders(method, headers);
    if (problem !== null) reject(reply, problem);
    else if (preflight !== null) void reply.code(204).headers(preflight).send();
    return problem === null && preflight === null;
  };
  app.decorate("screenRequest", screen);
  app.addHook("onRequest", (request, reply, done) => {
    if (!screen(request, reply)) return;
    const result = authenticate(request);
    if (!(result instanceof Promise)) return admit(request, reply, result, done);
    result
      // A handler would wait for the `close` event of a connection that has closed in the meantime.
      .then((resolved) => (request.socket.destroyed ? void reply.hijack() : admit(request, reply, resolved, done)))
      .catch(done);
  });
}

function routeDenial(request: FastifyRequest): Problem | null {
  const { permission } = request.routeOptions.config;
  if (permission === undefined) return request.is404 ? null : UNDECLARED;
  if (permission === "public") return null;
  const denial = pageTokenRouteDenial(request);
  return denial ?? ("checkedBy" in permission ? null : firstDenial(request, permission));
}

/** A request without a route is not a write, so that it gets its 404 or 405. */
function isWrite({ method, is404, routeOptions }: FastifyRequest): boolean {
  return !READ_METHODS.has(method) && !is404 && routeOptions.config.allowedWhenReadOnly !== true;
}
