/** The checks that every request passes before it reaches a route, on every port. */
import type { IncomingMessage } from "node:http";
import type { Problem } from "@vitrine/api";
import { ANONYMOUS, type Principal } from "@vitrine/core";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { corsHeaders, preflightHeaders } from "./cors.ts";
import { type AccessOptions, accessRules, checkHostAndOrigin } from "./host-and-origin.ts";

declare module "fastify" {
  interface FastifyRequest {
    /** The authenticated caller. */
    principal: Principal;
  }

  interface FastifyContextConfig {
    /** A read-only server accepts this route although its method is not GET, HEAD or OPTIONS. */
    readonly allowedWhenReadOnly?: boolean;
  }
}

export interface GuardOptions {
  readonly access: AccessOptions;
  /** Identifies the caller of a request that passed the Host and Origin check. Default: always `User:ANONYMOUS`. */
  readonly authenticate?: ((request: FastifyRequest) => Principal) | undefined;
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

const READ_METHODS: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS"]);

/** Applies to all routes of the instance and to unknown paths, before the request body is read. */
export function guardRequests(app: FastifyInstance, options: GuardOptions): void {
  const { authenticate = () => ANONYMOUS, reject, rejectWrite, offersWebSocket } = options;
  const rules = accessRules(options.access);
  app.decorateRequest("principal");
  app.addHook("onRequest", (request, reply, done) => {
    const { method, headers } = request;
    reply.headers(SECURITY_HEADERS).headers(corsHeaders(rules, headers));
    const problem = checkHostAndOrigin(rules, { method, headers, upgrade: offersWebSocket?.(request.raw) ?? false });
    if (problem !== null) return reject(reply, problem);
    // Browsers send no credentials with a preflight request, so it is handled before authentication.
    const preflight = preflightHeaders(method, headers);
    if (preflight !== null) return void reply.code(204).headers(preflight).send();
    request.principal = authenticate(request);
    if (rejectWrite !== undefined && isWrite(request)) return rejectWrite(request, reply);
    done();
  });
}

/** A request without a route is not a write, so that it gets its 404 or 405. */
function isWrite({ method, is404, routeOptions }: FastifyRequest): boolean {
  return !READ_METHODS.has(method) && !is404 && routeOptions.config.allowedWhenReadOnly !== true;
}
