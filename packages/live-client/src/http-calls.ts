import type { ProduceReply } from "@vitrine/api";
import { setRunningTimeout } from "@vitrine/core/running-time";
import { definedFields } from "./defined-fields.ts";
import { faultHeaders } from "./fault-exemption.ts";
import { abortWith, newTextDecoder, platformFetch } from "./platform.ts";
import { noResponse, ProblemError, problemOf } from "./problem-error.ts";
import type { TokenSource } from "./token-source.ts";

export interface HttpClientOptions {
  /** For example `http://127.0.0.1:8080`. In a page, "" means its own origin. */
  readonly baseUrl: string;
  /** Start-up token, for process control without a session. */
  readonly token?: string;
  /** Replaces `token`. A request that gets 401 is retried once with a new token. */
  readonly tokens?: TokenSource | undefined;
  /** How long to wait for the response, and then for each part of its body. */
  readonly timeoutMs?: number;
  /** false: the cluster's fault rules do not apply to this client. */
  readonly faults?: boolean | undefined;
  /** Overrides the global `fetch`. */
  readonly fetch?: typeof globalThis.fetch;
}

export interface CallOptions {
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>>;
  /** A body to serialize as JSON. */
  readonly json?: unknown;
  /** A raw body, sent unchanged. */
  readonly body?: string | Uint8Array<ArrayBuffer>;
  readonly contentType?: string;
  readonly accept?: string;
  /** The expected ETag. A mismatch fails with status 412. */
  readonly ifMatch?: string;
  /** `*` makes a PUT fail with status 412 if the resource exists. */
  readonly ifNoneMatch?: string;
  /** Makes a produce request safe to repeat. */
  readonly idempotencyKey?: string;
  readonly cache?: "no-store";
  readonly signal?: AbortSignal;
}

/** Longer than the server's default produce timeout of 30 s, so that its more specific error arrives first. */
const TIMEOUT_MS = 40_000;

/** The part of the REST client that pages load. Every method throws a ProblemError if the request fails. */
export class HttpCalls {
  readonly #options: HttpClientOptions;

  constructor(options: HttpClientOptions) {
    this.#options = options;
  }

  /** Sends a request under `/v1`, and returns the unparsed body, which preserves large numbers. */
  async text(method: string, path: string, options: CallOptions = {}): Promise<string> {
    const { tokens, token: fixed } = this.#options;
    if (tokens === undefined) return this.#send(method, path, options, fixed);
    const token = await tokens.get();
    try {
      return await this.#send(method, path, options, token);
    } catch (error) {
      const { problem } = error as Partial<ProblemError>;
      if (problem?.status !== 401 || problem.side_effects !== "none" || !tokens.isRenewable) throw error;
      tokens.rejected(token);
      return this.#send(method, path, options, await tokens.get());
    }
  }

  async #send(method: string, path: string, options: CallOptions, token: string | undefined): Promise<string> {
    const body = options.json === undefined ? options.body : JSON.stringify(options.json);
    const request = new AbortController();
    let cancelTimer: (() => void) | undefined;
    const restartTimer = () => {
      cancelTimer?.();
      cancelTimer = setRunningTimeout(() => request.abort(), this.#options.timeoutMs ?? TIMEOUT_MS);
    };
    const send = this.#options.fetch ?? platformFetch();
    restartTimer();
    const unlink = abortWith(options.signal, request);
    let response: Response;
    let text: string;
    try {
      const url = `${this.#options.baseUrl}/v1${path}${queryText(options.query)}`;
      response = await send(url, {
        method,
        headers: this.#headers(options, token),
        ...definedFields({ body, cache: options.cache }),
        signal: request.signal,
      });
      text = await textOf(response, restartTimer);
    } catch (error) {
      // During a build, Next.js throws an error with a digest from `fetch`, and must get it back.
      if (options.signal?.aborted === true || (error as { digest?: string } | null)?.digest) throw error;
      throw new ProblemError(noResponse(method, path));
    } finally {
      cancelTimer?.();
      unlink();
    }
    if (!response.ok) throw new ProblemError(problemOf(response.status, text));
    return text;
  }

  /** Like `text`, but parses the body. Its type is not validated. */
  async json<T>(method: string, path: string, options: CallOptions = {}): Promise<T> {
    const text = await this.text(method, path, options);
    return (text.trim() === "" ? null : JSON.parse(text)) as T;
  }

  /** `text` is the JSON of the envelopes, which is sent unchanged. */
  produce(name: string, text: string, query: CallOptions["query"] = {}): Promise<ProduceReply> {
    const path = `/topics/${encodeURIComponent(name)}/records`;
    return this.json("POST", path, { body: text, contentType: "application/json", query });
  }

  /** The headers of conditional and idempotent requests, which pages do not make. */
  conditions?(options: CallOptions): Record<string, string | undefined>;

  #headers(options: CallOptions, token: string | undefined): Record<string, string> {
    const type = options.contentType ?? (options.json === undefined ? undefined : "application/json");
    return {
      accept: options.accept ?? "application/json",
      ...faultHeaders(this.#options.faults),
      ...definedFields({
        "content-type": type,
        ...this.conditions?.(options),
        authorization: token && `Bearer ${token}`,
      }),
    };
  }
}

/** A large state can take minutes on a slow line, so only a download that has stopped may time out. */
async function textOf(response: Response, onProgress: () => void): Promise<string> {
  // The `fetch` of React Native and some polyfills have no streams.
  const reader = response.body?.getReader?.();
  if (!reader) return response.text();
  const decoder = newTextDecoder();
  for (let text = ""; ; onProgress()) {
    const { value, done } = (await reader.read()) as { value?: Uint8Array; done: boolean };
    text += decoder.decode(value, { stream: !done });
    if (done) return text;
  }
}

export function queryText(query: CallOptions["query"]): string {
  const params = new URLSearchParams();
  for (const [name, value] of Object.entries(query ?? {})) {
    if (value !== undefined) params.set(name, value === true ? "1" : value === false ? "0" : String(value));
  }
  const text = params.toString();
  return text === "" ? "" : `?${text}`;
}
