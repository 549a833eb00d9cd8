/**
 * CORS headers that let pages from allowed origins read responses (Fetch standard, "CORS protocol"). The guard decides
 * which origins may call. No response allows credentials, which is why `*` can cover all headers: only the console uses
 * cookies, and other clients send a token in `Authorization`.
 */
import type { IncomingHttpHeaders } from "node:http";
import type { AccessRules } from "./host-and-origin.ts";

/** The longest that browsers cache a preflight. If an origin is no longer allowed, the request itself is rejected. */
const PREFLIGHT_MAX_AGE_S = 7_200;

/** Headers for every response; none if no origin is allowed. */
export function corsHeaders(rules: AccessRules, { origin }: IncomingHttpHeaders): Readonly<Record<string, string>> {
  if (rules.origins.size === 0) return {};
  if (origin === undefined || !rules.origins.has(origin.toLowerCase())) return { vary: "Origin" };
  return { vary: "Origin", "access-control-allow-origin": origin, "access-control-expose-headers": "*" };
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
