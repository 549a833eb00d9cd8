/** A provider's signing keys, which stay in use while it is unreachable (ID5, ID6). */
import { createReadStream } from "node:fs";
import type { Logger } from "@vitrine/core";
import type { JSONWebKeySet } from "jose";

export interface KeySettings {
  /** `sasl.oauthbearer.jwks.endpoint.url`: an `https:`, `http:` or `file:` URL. null: discovered from the issuer. */
  readonly jwksUrl: string | null;
  readonly issuer: string;
  /** `sasl.oauthbearer.jwks.endpoint.refresh.ms`. */
  readonly refreshMs: number;
}

const RELOAD_COOLDOWN_MS = 5_000;
const FETCH_TIMEOUT_MS = 5_000;
const RETRY_MS = 10_000;
const REFRESH_MIN_MS = 1_000;
const TIMER_MAX_MS = 2 ** 31 - 1;
const DOCUMENT_BYTES_MAX = 1024 * 1024;

export class ProviderKeys {
  readonly #settings: KeySettings;
  readonly #fetch: typeof fetch;
  readonly #logger: Logger;
  #current: JSONWebKeySet | null = null;
  #loading: Promise<void> | null = null;
  #reloadedMs = -Infinity;
  #failures = 0;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  /** Loads in the background, so that the keys are known even if the first token arrives during an outage. */
  constructor(settings: KeySettings, providerFetch: typeof fetch, logger: Logger) {
    this.#settings = settings;
    this.#fetch = providerFetch;
    this.#logger = logger;
    this.#schedule(0);
  }

  /** null until a load has succeeded. */
  get current(): JSONWebKeySet | null {
    return this.#current;
  }

  /** For a token whose key is unknown. Never rejects. */
  async reload(): Promise<void> {
    const before = this.#current;
    await this.#loading;
    if (this.#current === before && performance.now() - this.#reloadedMs >= RELOAD_COOLDOWN_MS) {
      this.#reloadedMs = performance.now();
      this.#startLoad();
    }
    await this.#loading;
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  #schedule(delayMs: number): void {
    clearTimeout(this.#timer);
    if (!this.#isClosed) this.#timer = setTimeout(() => this.#startLoad(), delayMs).unref();
  }

  #startLoad(): void {
    this.#loading ??= this.#load().finally(() => (this.#loading = null));
  }

  async #load(): Promise<void> {
    const { jwksUrl, issuer, refreshMs } = this.#settings;
    const what = `the signing keys of ${issuer}`;
    try {
      const { keys } = await this.#read(jwksUrl ?? (await this.#discover()));
      if (!Array.isArray(keys) || !keys.every((key) => typeof key?.kty === "string"))
        throw new Error("the response is not a JSON Web Key Set");
      this.#current = { keys };
      if (this.#failures > 0) this.#logger("info", `loaded ${what} after ${this.#failures} failed attempts`);
      this.#failures = 0;
    } catch (error) {
      const effect = this.#current === null ? "JWTs are rejected until then" : "the last known keys stay in use";
      if (this.#failures++ === 0) this.#logger("warn", `cannot load ${what}: ${reasonOf(error)}; retrying, ${effect}`);
    }
    this.#schedule(Math.min(Math.max(refreshMs, REFRESH_MIN_MS), this.#failures > 0 ? RETRY_MS : TIMER_MAX_MS));
  }

  async #discover(): Promise<string> {
    const { issuer } = this.#settings;
    const found = await this.#read(`${issuer.replace(/\/$/, "")}/.well-known/openid-configuration`);
    if (found["issuer"] !== issuer)
      throw new Error(`the provider calls itself ${JSON.stringify(found["issuer"])}; set exactly that as the issuer`);
    const url = URL.parse(String(found["jwks_uri"]));
    if (url?.protocol === "https:" || url?.origin === new URL(issuer).origin) return url.href;
    throw new Error("its discovery document has no https jwks_uri; set sasl.oauthbearer.jwks.endpoint.url");
  }

  async #read(address: string): Promise<Record<string, unknown>> {
    const chunks: Uint8Array[] = [];
    let sizeBytes = 0;
    for await (const chunk of await this.#open(new URL(address))) {
      sizeBytes += chunk.length;
      if (sizeBytes > DOCUMENT_BYTES_MAX) throw new Error(`${address} is larger than ${DOCUMENT_BYTES_MAX} bytes`);
      chunks.push(chunk);
    }
    return JSON.parse(new TextDecoder().decode(Buffer.concat(chunks))) as Record<string, unknown>;
  }

  async #open(url: URL): Promise<AsyncIterable<Uint8Array>> {
    const signal = AbortSignal.timeout(FETCH_TIMEOUT_MS);
    if (url.protocol === "file:") return createReadStream(url, { signal });
    const headers = { accept: "application/json, application/jwk-set+json" };
    const { status, body } = await this.#fetch(url, { signal, headers, redirect: "manual" });
    // The cast is for the package's declarations, which are compiled with the DOM's stream types.
    if (status === 200 && body !== null) return body as unknown as AsyncIterable<Uint8Array>;
    await body?.cancel();
    throw new Error(`${url.href} responded with status ${status}`);
  }
}

function reasonOf(error: unknown): string {
  const { message, cause } = error as Error;
  const reason = cause instanceof Error ? `${message}: ${cause.message}` : message;
  return /certificate/.test(reason) ? `${reason} (for a private CA, set vitrine.oidc.ssl.truststore.location)` : reason;
}
