/** Access tokens for OAUTHBEARER: from a file, or from a token endpoint with the client credentials grant. */
import { readFile } from "node:fs/promises";
import type { IncomingMessage } from "node:http";
import { errorMessageOf } from "@vitrine/core";
import type { TokenSource } from "@vitrine/kafka-connections";

export interface ClientCredentials {
  readonly url: URL;
  readonly clientId: string;
  readonly clientSecret: string;
  /** Empty: no scope is requested. */
  readonly scope: string;
  /** The endpoint's CA; default: the system's. */
  readonly ca?: string | undefined;
}

export interface IssuedToken {
  readonly token: string;
  readonly lifetimeMs: number;
}

/**
 * Kafka's `sasl.login.refresh.window.factor`. It is below the share of a session after which connections are replaced.
 */
const REFRESH_SHARE = 0.8;
/** Reconnecting clients must not flood the endpoint. */
const REQUEST_INTERVAL_MS = 1_000;
/** Below the connection setup timeout, so that the error names the endpoint. */
const REQUEST_TIMEOUT_MS = 8_000;
const RESPONSE_BYTES_MAX = 256 * 1024;
const UNKNOWN_LIFETIME_MS = 60_000;

/** Read for each connection, because another program replaces the file before its token expires. */
export function fileTokens(url: URL): TokenSource {
  return {
    get: () =>
      readFile(url, "utf8").then(
        (text) => text.trim(),
        (error: unknown) => Promise.reject(new Error(`the token file cannot be read: ${errorMessageOf(error)}`)),
      ),
  };
}

/** Reuses a token for most of its lifetime, and until its end if no new one can be requested. */
export class CachedTokens implements TokenSource {
  readonly #request: () => Promise<IssuedToken>;
  readonly #nowMs: () => number;
  #current: { readonly token: string; readonly refreshMs: number; readonly expiresMs: number } | null = null;
  /** The last request, which callers share until `untilMs`. */
  #attempt: { readonly token: Promise<string>; untilMs: number } | null = null;

  /** `nowMs` is the wall clock, which keeps running while the host is suspended. */
  constructor(request: () => Promise<IssuedToken>, nowMs: () => number = Date.now) {
    this.#request = request;
    this.#nowMs = nowMs;
  }

  async get(): Promise<string> {
    if (this.#current !== null && this.#nowMs() < this.#current.refreshMs) return this.#current.token;
    if (this.#attempt === null || this.#nowMs() >= this.#attempt.untilMs)
      this.#attempt = { token: this.#refresh(), untilMs: Number.POSITIVE_INFINITY };
    const attempt = this.#attempt;
    try {
      return await attempt.token;
    } catch (error) {
      if (this.#current !== null && this.#nowMs() < this.#current.expiresMs) return this.#current.token;
      throw error;
    } finally {
      attempt.untilMs = Math.min(attempt.untilMs, this.#nowMs() + REQUEST_INTERVAL_MS);
    }
  }

  discard(token: string): void {
    if (this.#current?.token === token) this.#current = null;
  }

  async #refresh(): Promise<string> {
    const startedMs = this.#nowMs();
    const { token, lifetimeMs } = await this.#request();
    this.#current = { token, refreshMs: startedMs + lifetimeMs * REFRESH_SHARE, expiresMs: startedMs + lifetimeMs };
    return token;
  }
}

/** RFC 6749, section 4.4. Redirects are not followed, so the secret goes only to the configured URL. */
export async function requestToken(client: ClientCredentials): Promise<IssuedToken> {
  const failure = (reason: string) => new Error(`no token from ${client.url.origin}${client.url.pathname}: ${reason}`);
  const { status, text } = await post(client).catch((error: unknown) => Promise.reject(failure(errorMessageOf(error))));
  const { access_token: token, expires_in: lifetimeS, error } = fieldsOf(text);
  if (status !== 200) {
    // Only the standard error code: a description may repeat the request.
    const code = typeof error === "string" && /^(?:invalid|unauthorized|unsupported)_[a-z_]{1,20}$/.test(error);
    const hint = status === 400 || status === 401 ? "; check the client ID, secret and scope" : "";
    throw failure(`status ${status}${code ? ` (${error})` : ""}${hint}`);
  }
  if (typeof token !== "string") throw failure("the response has no access_token");
  const { expiresMs } = unverifiedClaims(token);
  const lifetimes = [Number(lifetimeS) * 1_000, (expiresMs ?? 0) - Date.now()].filter((ms) => ms > 0);
  return { token, lifetimeMs: lifetimes.length === 0 ? UNKNOWN_LIFETIME_MS : Math.min(...lifetimes) };
}

/** The subject and expiry that a JWT states; null where absent. Only a broker's acceptance makes them trustworthy. */
export function unverifiedClaims(token: string): {
  readonly subject: string | null;
  readonly expiresMs: number | null;
} {
  const { sub, exp } = fieldsOf(Buffer.from(token.split(".")[1] ?? "", "base64url").toString("utf8"));
  return {
    subject: typeof sub === "string" && sub !== "" ? sub : null,
    expiresMs: typeof exp === "number" && Number.isFinite(exp) ? Math.floor(exp * 1_000) : null,
  };
}

async function post({ url, clientId, clientSecret, scope, ca }: ClientCredentials) {
  const { request } = url.protocol === "https:" ? await import("node:https") : await import("node:http");
  const body = String(new URLSearchParams({ grant_type: "client_credentials", ...(scope === "" ? {} : { scope }) }));
  const headers = {
    authorization: `Basic ${Buffer.from(`${clientId}:${clientSecret}`).toString("base64")}`,
    accept: "application/json",
    "content-type": "application/x-www-form-urlencoded",
  };
  const options = { method: "POST", headers, ca, agent: false, signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(url, options, resolve).on("error", reject).end(body);
  });
  let text = "";
  for await (const chunk of response.setEncoding("utf8")) {
    text += chunk as string;
    if (text.length > RESPONSE_BYTES_MAX) throw new Error(`the response exceeds ${RESPONSE_BYTES_MAX} bytes`);
  }
  return { status: response.statusCode ?? 0, text };
}

function fieldsOf(json: string): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(json) as object) };
  } catch {
    return {};
  }
}
