import { sessionStore } from "../access/session.ts";
import { userName } from "../format/principal.ts";
import { address } from "../url/root.ts";

export interface CurlRequest {
  readonly method: string;
  /** Path and query, without the `/v1` prefix. */
  readonly path: string;
  readonly json?: unknown;
  /** Serialized JSON, sent verbatim so that numbers keep their precision. */
  readonly jsonText?: string;
  readonly data?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** The response is streamed, so curl must not buffer it. */
  readonly streams?: boolean;
  /** Process control needs the start-up token even on loopback. */
  readonly token?: boolean;
  /** Authenticates with an API token instead of the user's password. */
  readonly apiToken?: boolean;
}

/** The curl command for a request to this page's gateway. */
export function curl(request: CurlRequest, base: string = address || "http://127.0.0.1:8080"): string {
  const json = request.jsonText ?? (request.json === undefined ? undefined : JSON.stringify(request.json));
  const body = json ?? request.data;
  const usual = body === undefined ? "GET" : "POST";
  const parts = ["curl"];
  if (request.streams === true) parts.push("-N");
  if (request.method !== usual) parts.push("-X", request.method);
  parts.push(...securityOptions(request, base));
  for (const [name, value] of Object.entries(request.headers ?? {})) parts.push("-H", quote(`${name}: ${value}`));
  // Every route parses `-d` as JSON; `--json` needs curl 7.82.
  if (json !== undefined) parts.push("-d", quote(json));
  else if (request.data !== undefined) parts.push("--data-binary", quote(request.data));
  parts.push(quoteWhereNeeded(`${base}${request.path}`));
  return parts.join(" ");
}

/** Secrets are shell variables, named as in the `vitrine` commands. */
function securityOptions(request: CurlRequest, base: string): string[] {
  const { user = null, sign_in: methods = [] } = sessionStore.getState().security ?? {};
  if (user === null || user.method === "none")
    return request.token === true ? ["-H", '"Authorization: Bearer $T"'] : [];
  const trust = base.startsWith("https:") ? ['--cacert "$VITRINE_CA_FILE"'] : [];
  // On an attached cluster `has_password` is false too, but users do sign in with a password.
  const isExternal = !user.has_password && methods.some((method) => method === "oidc");
  if (request.apiToken === true || isExternal) return [...trust, "-H", '"Authorization: Bearer $VITRINE_TOKEN"'];
  return [...trust, "-u", `${quoteWhereNeeded(userName(user.principal))}:"$VITRINE_PASSWORD"`];
}

/** POSIX single quotes: nothing inside is special but the quote itself. */
function quote(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}

export function quoteWhereNeeded(text: string): string {
  return /^[A-Za-z0-9_./:@%+=,-]+$/.test(text) ? text : quote(text);
}
