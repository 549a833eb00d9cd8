/**
 * CORS headers that let pages from allowed origins read responses (Fetch standard, "CORS protocol"). The guard decides
 * which origins may call. Only beacons may include credentials, which is why `*` can cover all headers: only the
 * console uses cookies, and other clients send a token.
 */
import type { IncomingHttpHeaders } from "node:http";
import { readOrigin } from "@vitrine/api";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { type AccessRules, originRuleFor } from "./host-and-origin.ts";

/** The longest that browsers cache a preflight. If an origin is no longer allowed, the request itself is rejected. */
const PREFLIGHT_MAX_AGE_S = 7_200;

declare module "fastify" {
  interface FastifyContextConfig {
    /** A page may POST to this route with `navigator.sendBeacon`. */
    readonly acceptsBeacons?: true;
  }
}

/** HS12: `sendBeacon` cannot omit cookies, and sends no JSON unless they are allowed. The server still ignores them. */
const BEACON_HEADERS = { "access-control-allow-credentials": "true", "cross-origin-resource-policy": "cross-origin" };

/** A preflight request has no route, so these routes are recognized by their paths, as they are added. */
export function collectBeaconPaths(app: FastifyInstance): readonly RegExp[] {
  const paths: RegExp[] = [];
  app.addHook("onRoute", ({ url, config }) => {
    if (config?.acceptsBeacons) paths.push(new RegExp(`^${url.replaceAll(/:\w+/g, "[^/?]+")}(?:\\?|$)`));
  });
  return paths;
}

/** Headers for every response of a server that allows other origins. */
export function corsHeaders(
  rules: AccessRules,
  request: FastifyRequest,
  beaconPaths: readonly RegExp[],
): Readonly<Record<string, string>> {
  const { origin } = request.headers;
  if (origin === undefined || originRuleFor(rules, origin) === undefined) return { vary: "Origin" };
  const headers = { vary: "Origin", "access-control-allow-origin": origin, "access-control-expose-headers": "*" };
  const isBeacon = mayBeBeacon(request) && beaconPaths.some((path) => path.test(request.url));
  return isBeacon ? { ...headers, ...BEACON_HEADERS } : headers;
}

/**
 * HS14: a browser hides a rejection's body, but its console quotes the status text and a mismatched
 * Access-Control-Allow-Origin. A value with spaces equals no origin, so it allows nothing.
 */
export function explainRejectedOrigin(reply: FastifyReply): void {
  const { headers, raw } = reply.request;
  const origin = readOrigin(headers.origin ?? "");
  if (origin === null || !headers["user-agent"]?.startsWith("Mozilla/")) return;
  const advice = `Vitrine rejects this origin; add --allow-origin ${origin} to its options`;
  reply.header("access-control-allow-origin", advice);
  if (raw.httpVersionMajor === 1) reply.raw.statusMessage = advice;
}

function mayBeBeacon({ method, headers }: FastifyRequest): boolean {
  const { "access-control-request-method": requested = method, "access-control-request-headers": names } = headers;
  return requested === "POST" && (names === undefined || names === "content-type");
}

/**
 * Headers for the response to a preflight request, or null for any other request. Every requested method is allowed,
 * so that an unsupported one gets an error response that the page can read.
 */
export function preflightHeaders(
  method: string,
  headers: IncomingHttpHeaders,
): Readonly<Record<string, string | number>> | null {
  const requested = headers["access-control-request-method"];
  if (method !== "OPTIONS" || headers.origin === undefined || requested === undefined) return null;
  return {
    "access-control-allow-methods": requested,
    "access-control-allow-headers": headers["access-control-request-headers"] ?? "*",
    "access-control-max-age": PREFLIGHT_MAX_AGE_S,
  };
}
