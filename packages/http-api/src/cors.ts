/**
 * CORS headers that let pages from allowed origins read responses (Fetch standard, "CORS protocol"). The guard decides
 * which origins may call. No response allows credentials, which is why `*` can cover all headers: only the console uses
 * cookies, and other clients send a token in `Authorization`.
 */
import type { IncomingHttpHeaders } from "node:http";
import type { AccessRules } from "./guard.ts";

/** As long as browsers remember a preflight; an origin that is no longer allowed is refused by the request itself. */
const REMEMBERED_S = 7_200;

/** Headers for the answer to any request, whoever makes it; none where no origin is allowed. */
export function corsHeaders(rules: AccessRules, { origin }: IncomingHttpHeaders): Readonly<Record<string, string>> {
  if (rules.origins.size === 0) return {};
  if (origin === undefined || !rules.origins.has(origin.toLowerCase())) return { vary: "Origin" };
  return { vary: "Origin", "access-control-allow-origin": origin, "access-control-expose-headers": "*" };
}

/**
 * Headers for the answer to a preflight, or null when the request is none. The browser may send whatever it asks for: a wrong method gets its own
 * answer, which the page can read.
 */
export function preflightHeaders(
  method: string,
  headers: IncomingHttpHeaders,
): Readonly<Record<string, string | number>> | null {
  const wanted = headers["access-control-request-method"];
  if (method !== "OPTIONS" || headers.origin === undefined || wanted === undefined) return null;
  return {
    "access-control-allow-methods": wanted,
    "access-control-allow-headers": headers["access-control-request-headers"] ?? "*",
    "access-control-max-age": REMEMBERED_S,
  };
}
