/**
 * A queue's requests over a WebSocket, or over HTTP while there is none (WK9). HTTP also reveals why a connection was
 * rejected, which browsers hide for WebSockets.
 */
import type {
  AcknowledgeFrame,
  Acknowledgement,
  AcknowledgementResult,
  AcknowledgeReply,
  ReceiveFrame,
  SubId,
} from "@vitrine/api";
import { LiveConnection, type SubscriptionFrame } from "../live-connection.ts";
import { abortWith } from "../platform.ts";
import { noResponse, ProblemError } from "../problem-error.ts";
import type { HttpQueue } from "./http-queue.ts";
import { type QueueCalls, type ReceiveRequest, RESPONSE_MS } from "./queue-calls.ts";
import { pause } from "./retry.ts";

/** How long the first receive waits for the WebSocket, and a cancelled one for its response. */
const CONNECT_MS = 5_000;
const CANCEL_MS = 10_000;
/** A stop waits for a receive over HTTP, so that must be short. */
const HTTP_WAIT_MS = 1_000;
/** The server's limit for one frame. */
const ACCEPTS_MAX = 1_000;

export class SocketQueue implements QueueCalls {
  readonly queue: string;
  readonly #http: HttpQueue;
  readonly #connection: LiveConnection;
  /** Calling one without a response fails its request. */
  readonly #pending = new Map<SubId, (response?: string | ProblemError) => void>();
  readonly #firstAttempt = new AbortController();
  /** The frames of the next message, and the one among them that collects accepts (WK13). */
  #unsent: (ReceiveFrame | AcknowledgeFrame)[] = [];
  #accepts: { readonly all: Acknowledgement[]; readonly results: Promise<AcknowledgementResult[]> } | undefined;
  #lastId = 0;

  constructor(http: HttpQueue) {
    this.queue = http.queue;
    this.#http = http;
    this.#connection = new LiveConnection(
      {
        gateways: http.urls,
        tokens: http.tokens,
        faults: http.faults,
        client: "vitrine-worker",
        transport: "websocket",
      },
      { welcomed() {}, records() {}, isWatching: () => false, frame: (frame, text) => this.#onFrame(frame, text) },
    );
    this.#connection.start();
    this.#connection.onStatus(({ state }) => {
      this.#firstAttempt.abort();
      if (state !== "live") for (const settle of this.#pending.values()) settle();
    });
  }

  get isOrdered(): boolean {
    return this.#connection.isWelcomed;
  }

  async receive(request: ReceiveRequest, signal: AbortSignal): Promise<string> {
    if (!this.#firstAttempt.signal.aborted) {
      const unlink = abortWith(signal, this.#firstAttempt);
      await pause(CONNECT_MS, this.#firstAttempt.signal);
      unlink();
      this.#firstAttempt.abort();
    }
    if (signal.aborted) throw signal.reason;
    if (!this.#connection.isWelcomed) return this.#receiveOverHttp(request, signal);
    const frame = { t: "receive", id: ++this.#lastId, queue: this.queue, ...request } as const;
    const response = this.#request(frame, request.wait_ms, signal);
    this.#flush();
    return response;
  }

  async acknowledge(acknowledgements: Acknowledgement[]): Promise<AcknowledgementResult[]> {
    if (!this.#connection.isWelcomed) return this.#http.acknowledge(acknowledgements);
    // Other actions may be large or unsupported, which would fail a shared frame.
    if (acknowledgements.length !== 1 || acknowledgements[0]!.action !== "accept") {
      const results = this.#acknowledge(acknowledgements);
      this.#flush();
      return results;
    }
    if (this.#accepts === undefined) {
      const all: Acknowledgement[] = [];
      this.#accepts = { all, results: this.#acknowledge(all) };
      void Promise.resolve().then(() => this.#flush());
    }
    const { all, results } = this.#accepts;
    const count = all.push(acknowledgements[0]!);
    if (count === ACCEPTS_MAX) this.#flush();
    return (await results).slice(count - 1, count);
  }

  close(): void {
    this.#flush();
    this.#http.close();
    this.#connection.stop();
  }

  /** Aborting at once could discard a response in transit, whose jobs would stay locked and lose an attempt. */
  async #receiveOverHttp(request: ReceiveRequest, signal: AbortSignal): Promise<string> {
    const overdue = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;
    const cancel = () => (timer = setTimeout(() => overdue.abort(signal.reason), CANCEL_MS));
    signal.addEventListener("abort", cancel);
    try {
      const waitMs = Math.min(request.wait_ms ?? 0, HTTP_WAIT_MS);
      return await this.#http.receive({ ...request, wait_ms: waitMs }, overdue.signal);
    } finally {
      clearTimeout(timer);
      signal.removeEventListener("abort", cancel);
    }
  }

  async #acknowledge(acknowledgements: Acknowledgement[]): Promise<AcknowledgementResult[]> {
    const text = await this.#request({ t: "acknowledge", id: ++this.#lastId, queue: this.queue, acknowledgements });
    return (JSON.parse(text) as AcknowledgeReply).results;
  }

  #flush(): void {
    if (this.#unsent.length > 0) this.#connection.sendAll(this.#unsent);
    this.#unsent = [];
    this.#accepts = undefined;
  }

  #request(frame: ReceiveFrame | AcknowledgeFrame, waitMs = 0, signal?: AbortSignal): Promise<string> {
    return new Promise((resolve, reject) => {
      const settle = (response?: string | ProblemError) => {
        clearTimeout(timer);
        signal?.removeEventListener("abort", cancel);
        this.#pending.delete(frame.id);
        if (typeof response === "string") resolve(response);
        else reject(response ?? new ProblemError(noResponse(frame.t, `for queue ${this.queue}`)));
      };
      const cancel = () => {
        clearTimeout(timer);
        timer = setTimeout(() => settle(), CANCEL_MS);
        this.#connection.send({ t: "cancel", id: frame.id });
      };
      // A receive that is overdue must not acquire jobs later.
      let timer = setTimeout(frame.t === "receive" ? cancel : () => settle(), waitMs + RESPONSE_MS);
      signal?.addEventListener("abort", cancel);
      this.#pending.set(frame.id, settle);
      this.#unsent.push(frame);
    });
  }

  #onFrame(frame: SubscriptionFrame, text: string): void {
    if (!("id" in frame) || frame.id === undefined) return;
    this.#pending.get(frame.id)?.(frame.t === "error" ? new ProblemError(frame.problem) : text);
  }
}
