/** The routes of one queue, at the first URL that responds (WK9). */
import type { Acknowledgement, AcknowledgementResult, AcknowledgeReply, ProduceReply, QueueTopic } from "@vitrine/api";
import { baseUrlOf, checkAbsolute } from "../base-url.ts";
import { HttpCalls } from "../http-calls.ts";
import { abortWith } from "../platform.ts";
import { ProblemError } from "../problem-error.ts";
import { TokenSource } from "../token-source.ts";
import { type QueueCalls, type ReceiveRequest, RESPONSE_MS } from "./queue-calls.ts";
import type { ClusterOptions } from "./queue-types.ts";
import { isTransient } from "./retry.ts";

export class HttpQueue implements QueueCalls {
  readonly queue: string;
  readonly isOrdered = false;
  readonly urls: readonly string[];
  readonly tokens: TokenSource | undefined;
  readonly faults: boolean | undefined;
  readonly #path: string;
  readonly #requests = new Set<AbortController>();
  #urlIndex = 0;
  #isClosed = false;

  constructor(queue: string, { url, token, faults }: Partial<ClusterOptions> = {}) {
    // A URL cannot have "." or ".." as a path segment, even if it is percent-encoded.
    if (typeof queue !== "string" || /^(\s*|\.\.?)$/.test(queue))
      throw new TypeError(`the queue must be a name such as "emails", but got ${JSON.stringify(queue)}`);
    const [first, ...others] = [url].flat();
    this.queue = queue;
    this.urls = [first, ...others].map((address) => baseUrlOf("the url option", address));
    this.tokens = token === undefined ? undefined : new TokenSource(token);
    this.faults = faults;
    this.#path = `/queues/${encodeURIComponent(queue)}`;
  }

  /** The URLs, starting with the one in use. */
  get gateways(): string[] {
    return [...this.urls.slice(this.#urlIndex), ...this.urls.slice(0, this.#urlIndex)];
  }

  produce(topic: string, envelopes: string, delayMs: number): Promise<ProduceReply> {
    return this.#call((http) => http.produce(topic, envelopes, delayMs > 0 ? { delay_ms: delayMs } : {}));
  }

  async topic(requested: string | undefined): Promise<string> {
    return (
      await this.#call((http, signal) =>
        http.json<QueueTopic>("POST", `${this.#path}/topic`, { query: { topic: requested }, signal }),
      )
    ).topic;
  }

  /** Whether the caller can see this topic. */
  hasTopic(topic: string): Promise<boolean> {
    const path = `/topics/${encodeURIComponent(topic)}`;
    return this.#call((http, signal) => http.text("GET", path, { signal })).then(
      () => true,
      (error: unknown) => {
        if (isTransient(error)) throw error;
        return false;
      },
    );
  }

  receive({ wait_ms: waitMs = 0, ...request }: ReceiveRequest, cancelled?: AbortSignal): Promise<string> {
    const query = { ...request, wait: `${waitMs}ms` };
    return this.#call(
      (http, signal) => http.text("POST", `${this.#path}/receive`, { query, signal }),
      waitMs,
      cancelled,
    );
  }

  async acknowledge(acknowledgements: Acknowledgement[]): Promise<AcknowledgementResult[]> {
    const { results } = await this.#call((http, signal) =>
      http.json<AcknowledgeReply>("POST", `${this.#path}/acknowledge`, { json: { acknowledgements }, signal }),
    ).catch((error: unknown) => {
      // As over the WebSocket, each failure is in its result.
      if (error instanceof ProblemError && "results" in error.problem)
        return error.problem as unknown as AcknowledgeReply;
      throw error;
    });
    return results;
  }

  close(): void {
    this.#isClosed = true;
    for (const request of this.#requests) request.abort();
  }

  async #call<Result>(
    send: (http: HttpCalls, signal: AbortSignal) => Promise<Result>,
    waitMs = 0,
    cancelled?: AbortSignal,
  ): Promise<Result> {
    this.urls.forEach(checkAbsolute);
    const index = this.#urlIndex;
    const { tokens, faults } = this;
    const http = new HttpCalls({ baseUrl: this.urls[index]!, tokens, faults, timeoutMs: waitMs + RESPONSE_MS });
    const request = new AbortController();
    if (this.#isClosed || cancelled?.aborted === true) request.abort(cancelled?.reason);
    if (request.signal.aborted) throw request.signal.reason;
    const unlink = abortWith(cancelled, request);
    this.#requests.add(request);
    try {
      return await send(http, request.signal);
    } catch (error) {
      if (error instanceof ProblemError && error.problem.status === 0) this.#urlIndex = (index + 1) % this.urls.length;
      throw error;
    } finally {
      this.#requests.delete(request);
      unlink();
    }
  }
}
