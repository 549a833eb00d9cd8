/** Reads the credentials in a request's headers, and takes a token out of its URL. */
import { isUtf8 } from "node:buffer";
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { WS_BEARER_PREFIX } from "@vitrine/api";

export type Credentials =
  | { readonly kind: "basic"; readonly user: string; readonly password: string }
  | { readonly kind: "bearer"; readonly token: string }
  /** The whole header, for `principalOfNodeAuthorization`. */
  | { readonly kind: "node"; readonly authorization: string }
  | { readonly kind: "malformed" };

const MALFORMED: Credentials = { kind: "malformed" };

/** null if there are none. Cookies are not considered. */
export function credentialsIn(headers: IncomingHttpHeaders): Credentials | null {
  const { authorization } = headers;
  if (authorization === undefined) return subprotocolToken(headers);
  const [, scheme = "", value = ""] = /^(\w+) +([\w.~+/-]+=*)$/.exec(authorization) ?? [];
  switch (scheme.toLowerCase()) {
    case "basic":
      return basicCredentials(value);
    case "bearer":
      return { kind: "bearer", token: value };
    case "vitrinenode":
      return { kind: "node", authorization };
    default:
      return MALFORMED;
  }
}

/** RFC 7617: the user name ends at the first colon. */
function basicCredentials(base64: string): Credentials {
  const bytes = Buffer.from(base64, "base64");
  const colon = bytes.indexOf(":");
  if (colon < 1 || !isUtf8(bytes)) return MALFORMED;
  return { kind: "basic", user: bytes.toString("utf8", 0, colon), password: bytes.toString("utf8", colon + 1) };
}

function subprotocolToken({ upgrade, "sec-websocket-protocol": offered }: IncomingHttpHeaders): Credentials | null {
  if (offered === undefined || upgrade?.toLowerCase() !== "websocket") return null;
  const [first, second] = offered
    .split(",")
    .map((name) => name.trim())
    .filter((name) => name.startsWith(WS_BEARER_PREFIX));
  if (first === undefined) return null;
  return second === undefined ? { kind: "bearer", token: first.slice(WS_BEARER_PREFIX.length) } : MALFORMED;
}

/** RFC 6750, section 2.3. Many log tools already redact this name. */
const TOKEN_PARAMETER = "access_token=";
const urlTokens = new WeakMap<IncomingMessage, string>();

/** HS13: call it before routing, so that nothing that repeats or forwards the URL can reveal the token. */
export function hideUrlToken(request: IncomingMessage): void {
  const target = request.url ?? "/";
  const queryAt = target.indexOf("?");
  if (queryAt === -1 || !target.includes(TOKEN_PARAMETER, queryAt)) return;
  const parameters = target.slice(queryAt + 1).split("&");
  const { tokens, others } = Object.groupBy(parameters, (one) =>
    one.startsWith(TOKEN_PARAMETER) ? "tokens" : "others",
  );
  const url = target.slice(0, queryAt) + (others ? `?${others.join("&")}` : "");
  if (tokens) urlTokens.set(request, tokens[0]!.slice(TOKEN_PARAMETER.length));
  Object.assign(request, { url, originalUrl: url });
}

export function urlTokenOf(request: IncomingMessage): string | undefined {
  return urlTokens.get(request);
}

/** The value of the first cookie with this name. */
export function cookieValue(header: string | undefined, name: string): string | undefined {
  if (header === undefined) return undefined;
  for (const part of header.split(";")) {
    const equals = part.indexOf("=");
    if (equals !== -1 && part.slice(0, equals).trim() === name) return part.slice(equals + 1).trim();
  }
  return undefined;
}

/**
 * The `WWW-Authenticate` header of a 401. A Basic challenge would open a browser's own password dialog, and the browser
 * would then send that password with every request.
 */
export function challengeFor(headers: IncomingHttpHeaders, realm = "vitrine"): string {
  const isBrowser =
    headers["sec-fetch-site"] !== undefined || headers.origin !== undefined || headers.accept?.includes("text/html");
  return isBrowser === true ? `Bearer realm="${realm}"` : `Basic realm="${realm}", charset="UTF-8"`;
}
