/** Supplies the bearer token of a client's requests and connections, and renews it halfway through its lifetime. */
import { clientProblem } from "@vitrine/api";
import { Backoff } from "./backoff.ts";
import type { Token } from "./browser-types.ts";
import { nextCallNumber } from "./call-order.ts";
import { ProblemError } from "./problem-error.ts";

const CALLBACK_TIMEOUT_MS = 10_000;

export class TokenSource {
  /** The calls of the application from this number on were made after the latest token was requested. */
  requestNumber = 0;
  readonly #source: Token;
  readonly #backoff = new Backoff(Math.random);
  /** The latest token, until the server rejects it. */
  #token: string | undefined;
  #result: Promise<string> | undefined;
  /** A renewal that has not called the callback yet. */
  #queued: Promise<string> | undefined;
  #isDiscarded = false;
  /** Wall clock, because `performance.now()` may stop while the computer sleeps. */
  #renewAtMs = Infinity;

  constructor(source: Token) {
    this.#source = source;
  }

  get isRenewable(): boolean {
    return typeof this.#source !== "string";
  }

  /** Concurrent calls share one call of the callback. Rejects with a ProblemError if there is no usable token. */
  get(): Promise<string> {
    if (this.#result === undefined || (!this.#queued && Date.now() >= this.#renewAtMs)) {
      this.requestNumber = nextCallNumber();
      this.#result = this.#request();
    }
    return this.#result;
  }

  /**
   * Gets a token from a call of the callback that starts after this one, because an earlier call may have missed a new
   * permission. If that fails, the current token stays in use, unless it is discarded.
   */
  renew(isDiscarded = false): Promise<string> {
    const request = () => {
      if (this.#isDiscarded) this.#token = undefined;
      [this.#queued, this.#isDiscarded] = [undefined, false];
      return this.#request();
    };
    this.#isDiscarded ||= isDiscarded;
    if (isDiscarded || !this.#queued) this.requestNumber = nextCallNumber();
    return (this.#result = this.#queued ??= Promise.resolve(this.#result).then(request, request));
  }

  /** Takes the remaining lifetime that the server reports, which a bare string does not reveal. */
  expiresIn(token: string | undefined, ms = Infinity): void {
    if (token === this.#token) this.#renewAtMs = Math.min(this.#renewAtMs, Date.now() + ms / 2);
  }

  rejected(token: string | undefined): void {
    this.expiresIn(token, 0);
    if (token === this.#token) this.#token = undefined;
  }

  async #request(): Promise<string> {
    this.#renewAtMs = Infinity;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const timeout = new Promise<never>((_resolve, reject) => {
      timer = setTimeout(() => reject(new Error("it timed out")), CALLBACK_TIMEOUT_MS);
    });
    try {
      const { token, expires_in_s: lifetimeS = Infinity } = await Promise.race([readToken(this.#source), timeout]);
      this.#backoff.reset();
      this.#token = token;
      this.#renewAtMs = Date.now() + lifetimeS * 500;
      return token;
    } catch (error) {
      this.#renewAtMs = Date.now() + this.#backoff.nextMs();
      if (this.#token !== undefined) return this.#token;
      const detail = `the token callback failed: ${error instanceof Error ? error.message : String(error)}`;
      throw new ProblemError(clientProblem("no-token", detail));
    } finally {
      clearTimeout(timer);
    }
  }
}

async function readToken(source: Token): Promise<{ token: string; expires_in_s?: number }> {
  let value: unknown = typeof source === "string" ? source : await source();
  // Not `instanceof`: the response may come from a polyfill, and jsdom has no Response.
  const response = value as Partial<Response> | null | undefined;
  if (typeof response?.json === "function") {
    if (!response.ok) throw new Error(`its request got status ${response.status}`);
    value = await response.json();
  }
  const result = (typeof value === "string" ? { token: value } : value) as { token: string } | undefined;
  // Other characters would make the WebSocket constructor throw an error that quotes the token.
  if (!/^[\w.~+-]+$/.test(result?.token ?? "")) throw new Error("it returned no valid token");
  return result!;
}
