import type { ProduceReply } from "@vitrine/api";
import { definedFields } from "./defined-fields.ts";
import { noAnswer, ProblemError, problemOf } from "./problem-error.ts";
import type { TokenSource } from "./token-source.ts";

export interface HttpClientOptions {
  /** `http://127.0.0.1:8080`; empty in a page: its own origin. */
  readonly baseUrl: string;
  /** Start-up token, for process control without a session. */
  readonly token?: string;
  /** Replaces `token`. A request that gets 401 is retried once with a new token. */
  readonly tokens?: TokenSource | undefined;
  readonly timeoutMs?: number;
  /** Instead of the global one. */
  readonly fetch?: typeof globalThis.fetch;
}

export interface CallOptions {
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>>;
  /** A body that is made into JSON. */
  readonly json?: unknown;
  /** A body as it is: digits and bytes stay. */
  readonly body?: string | Uint8Array<ArrayBuffer>;
  readonly contentType?: string;
  readonly accept?: string;
  /** ETag of the state that a change is meant for: a ProblemError with status 412 when it is another by now. */
  readonly ifMatch?: string;
  /** `*` makes a PUT fail with status 412 if the resource exists. */
  readonly ifNoneMatch?: string;
  /** Makes a produce request safe to repeat. */
  readonly idempotencyKey?: string;
  readonly signal?: AbortSignal;
}

/** Longer than the server tries to write (30 s by default): its answer says why it gave up. */
const TIMEOUT_MS = 40_000;

/** The part of the REST client that pages load. Every method throws a ProblemError if the request fails. */
export class HttpCalls {
  readonly #options: HttpClientOptions;

  constructor(options: HttpClientOptions) {
    this.#options = options;
  }

  /** One request below `/v1`; gives the text, so that payload digits survive. */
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
    const timeout = AbortSignal.timeout(this.#options.timeoutMs ?? TIMEOUT_MS);
    const signal = options.signal === undefined ? timeout : AbortSignal.any([options.signal, timeout]);
    const send = this.#options.fetch ?? globalThis.fetch;
    let response: Response;
    let text: string;
    try {
      const url = `${this.#options.baseUrl}/v1${path}${queryText(options.query)}`;
      response = await send(url, {
        method,
        headers: this.#headers(options, token),
        ...(body === undefined ? {} : { body }),
        signal,
      });
      text = await response.text();
    } catch (error) {
      if (options.signal?.aborted === true) throw error;
      throw new ProblemError(noAnswer(method, path));
    }
    if (!response.ok) throw new ProblemError(problemOf(response.status, text));
    return text;
  }

  /** As `text`, parsed; the route's schema is the server's promise. */
  async json<T>(method: string, path: string, options: CallOptions = {}): Promise<T> {
    const text = await this.text(method, path, options);
    return (text.trim() === "" ? null : JSON.parse(text)) as T;
  }

  /** Envelopes; `text` is their JSON, so that nothing is parsed on the way. */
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
      ...definedFields({
        "content-type": type,
        ...this.conditions?.(options),
        authorization: token && `Bearer ${token}`,
      }),
    };
  }
}

function queryText(query: CallOptions["query"]): string {
  const params = new URLSearchParams();
  for (const [name, value] of Object.entries(query ?? {})) {
    if (value !== undefined) params.set(name, value === true ? "1" : value === false ? "0" : String(value));
  }
  const text = params.toString();
  return text === "" ? "" : `?${text}`;
}
