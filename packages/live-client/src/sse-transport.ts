/**
 * A transport that emulates the WebSocket with SSE over fetch, for proxies that block WebSockets. It opens streams for
 * the client's frames and returns their events as frames. All views share one stream, and each record subscription has
 * its own.
 */
import {
  type ClientFrame,
  CLOSE_UNAUTHENTICATED,
  httpProblem,
  type Problem,
  type SubId,
  type SubRecordsFrame,
  type SubViewFrame,
} from "@vitrine/api";
import { definedFields } from "./defined-fields.ts";
import { ProblemError, problemOf } from "./problem-error.ts";
import { filterRecords } from "./record-filter.ts";
import { SseCredit } from "./sse-credit.ts";
import { sseEvents } from "./sse-events.ts";
import type { Transport, TransportEvents } from "./transport.ts";

/** View changes within this period reopen the stream only once. */
const DEBOUNCE_MS = 30;
/** A longer cursor is sent in the body, because servers and proxies limit URLs to a few thousand characters. */
const URL_CURSOR_MAX = 1_000;

interface StreamOptions {
  readonly body?: string;
  /** The subscriptions that the stream serves. */
  readonly ids: readonly SubId[];
  /** Whether a response with this status ends those subscriptions, and not the connection. */
  readonly isFinal: (status: number) => boolean;
}

export function openSse(baseUrl: string, events: TransportEvents, token?: string): Transport {
  return new SseTransport(baseUrl, events, token);
}

class SseTransport implements Transport {
  readonly kind = "sse";
  readonly #baseUrl: string;
  readonly #events: TransportEvents;
  readonly #views = new Map<SubId, SubViewFrame>();
  readonly #records = new Map<SubId, SseCredit>();
  /** Each view's sequence number, which must continue when the shared stream is reopened. */
  readonly #sent = new Map<SubId, number>();
  #viewStream: AbortController | null = null;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #token: string | undefined;
  #paused = false;
  #closed = false;

  constructor(baseUrl: string, events: TransportEvents, token: string | undefined) {
    this.#token = token;
    this.#baseUrl = baseUrl;
    this.#events = events;
    queueMicrotask(() => {
      if (!this.#closed) events.open();
    });
  }

  send(frame: ClientFrame): void {
    switch (frame.t) {
      case "hello":
        void this.#hello();
        return;
      case "auth":
        // The owner subscribes again, from its cursors.
        this.#token = frame.token;
        this.#endStreams();
        return;
      case "sub":
        if ("view" in frame) this.#changeViews(() => this.#views.set(frame.id, frame));
        else if ("group" in frame)
          this.#reject(frame.id, "no-groups", "consumer groups; join with POST /groups/{group}/members and poll");
        else void this.#openRecords(frame);
        return;
      case "unsub":
        if (this.#views.has(frame.id)) this.#changeViews(() => this.#views.delete(frame.id));
        this.#records.get(frame.id)?.abort();
        this.#records.delete(frame.id);
        return;
      case "pause":
      case "resume":
        // Pausing all views closes their stream, and resuming reopens it with a snapshot.
        if (frame.id === undefined) this.#changeViews(() => (this.#paused = frame.t === "pause"));
        else this.#records.get(frame.id)?.update(0, frame.t === "pause");
        return;
      case "credit":
        this.#records.get(frame.id)?.update(frame.bytes);
        return;
      case "seek":
        this.#reject(frame.id, "no-seek", "seek; subscribe again");
        return;
      default:
        return;
    }
  }

  close(): void {
    this.#closed = true;
    clearTimeout(this.#timer);
    this.#endStreams();
  }

  #endStreams(): void {
    this.#viewStream?.abort();
    for (const stream of this.#records.values()) stream.abort();
    for (const subscriptions of [this.#views, this.#records, this.#sent]) subscriptions.clear();
  }

  #headers(accept: string): Record<string, string> {
    return this.#token === undefined ? { accept } : { accept, authorization: `Bearer ${this.#token}` };
  }

  /** Sends a small request to detect an unreachable gateway immediately. */
  async #hello(): Promise<void> {
    try {
      const response = await fetch(`${this.#baseUrl}/v1/live?view=clusters`, {
        headers: this.#headers("application/json"),
      });
      const text = await response.text();
      if (!response.ok) throw new ProblemError(problemOf(response.status, text));
      this.#emit({ t: "welcome", session: "sse", broker: null });
    } catch (error) {
      this.#fail(error);
    }
  }

  #changeViews(change: () => void): void {
    change();
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      void this.#openViews();
    }, DEBOUNCE_MS);
  }

  async #openViews(): Promise<void> {
    this.#viewStream?.abort();
    if (this.#closed || this.#paused || this.#views.size === 0) return;
    this.#viewStream = new AbortController();
    const subs = [...this.#views.values()];
    const params = new URLSearchParams(subs.map((sub): [string, string] => ["view", sub.view]));
    const requested = subs.flatMap((sub) => sub.hz ?? []);
    if (requested.length > 0) params.set("hz", String(Math.max(...requested)));
    const from = subs.find((sub) => sub.from !== undefined)?.from;
    if (from !== undefined) params.set("from", from);
    await this.#read(
      `/v1/live?${params.toString()}`,
      this.#viewStream,
      (type, data) => {
        if (type === "clock") {
          this.#events.frame(`{"t":"clock",${data.slice(1)}`, 0);
          return;
        }
        const body = JSON.parse(data) as { view?: string; seq: number };
        for (const sub of subs) {
          if (subs.length > 1 && body.view !== sub.view) continue;
          const seq = (this.#sent.get(sub.id) ?? 0) + 1;
          this.#sent.set(sub.id, seq);
          this.#emit({ ...body, t: type, id: sub.id, seq });
        }
      },
      // The server responds with 403 only if all of the views are denied.
      { ids: subs.map(({ id }) => id), isFinal: (status) => status === 403 },
    );
  }

  async #openRecords(frame: SubRecordsFrame): Promise<void> {
    const topic = frame.topics[0]!;
    if (frame.topics.length > 1) {
      this.#reject(frame.id, "one-topic", "several topics; subscribe to each");
      return;
    }
    const stream = new SseCredit();
    stream.update(typeof frame.credit === "object" ? frame.credit.bytes : Infinity);
    this.#records.set(frame.id, stream);
    const from = typeof frame.from === "string" ? frame.from : "latest";
    const position = positionParameter(from);
    const inBody = position === "cursor" && from.length > URL_CURSOR_MAX;
    const params = new URLSearchParams(
      definedFields({
        [position]: inBody ? undefined : from,
        partitions: frame.partitions?.join(","),
        isolation: frame.isolation,
        value_format: frame.value_format,
        ...frame.serdes,
      }) as Record<string, string>,
    );
    await this.#read(
      `/v1/topics/${encodeURIComponent(topic)}/records${inBody ? "/read" : ""}?${params.toString()}`,
      stream,
      (type, data, cursor) => {
        if (type === "records") {
          const wanted = frame.filter ? filterRecords(data, frame.filter) : data;
          this.#events.frame(`{"t":"records","id":${JSON.stringify(frame.id)},${wanted.slice(1)}`, data.length);
        } else if (type === "caught_up") this.#emit({ t: "caught_up", id: frame.id, next: cursor ?? "" });
        else if (type === "error") this.#emit({ t: "error", id: frame.id, problem: JSON.parse(data) as unknown });
        else this.#emit({ ...(JSON.parse(data) as object), t: type, id: frame.id });
      },
      {
        ...(inBody && { body: JSON.stringify({ cursor: from }) }),
        ids: [frame.id],
        isFinal: isPermanent,
      },
    );
  }

  async #read(
    path: string,
    stream: AbortController,
    onEvent: (type: string, data: string, id: string | null) => void,
    { body, ids, isFinal }: StreamOptions,
  ): Promise<void> {
    try {
      const headers = this.#headers("text/event-stream");
      const response = await fetch(this.#baseUrl + path, {
        headers,
        ...(body && { method: "POST", body, headers: { ...headers, "content-type": "application/json" } }),
        signal: stream.signal,
      });
      if (!response.ok || response.body === null) {
        const problem = problemOf(response.status, await response.text());
        // A permanent error ends only this stream's subscriptions.
        if (!isFinal(response.status)) throw new ProblemError(problem);
        for (const id of ids) this.#emit({ t: "error", id, problem });
        return;
      }
      for await (const { type, data, id } of sseEvents(response.body)) {
        if (type === "records" && stream instanceof SseCredit)
          await stream.take(data.length, () => this.#emit({ t: "ping" }));
        if (stream.signal.aborted) break;
        if (type === "error") {
          // The problem of a view is wrapped, together with the view's name.
          const event = JSON.parse(data) as Problem & { problem?: Problem };
          const problem = event.problem ?? event;
          if (problem.status === 401) throw new ProblemError(problem);
        }
        onEvent(type, data, id);
      }
      throw new Error("the stream ended");
    } catch (error) {
      if (!stream.signal.aborted) this.#fail(error);
    }
  }

  /** Rejects a frame that SSE does not support. Like a server's response, the error arrives after `send` returns. */
  #reject(id: SubId, slug: string, featureAndFix: string): void {
    const detail = `this connection fell back to SSE, which does not support ${featureAndFix}`;
    const problem = httpProblem({ status: 501, slug, title: "Not supported over SSE", detail });
    queueMicrotask(() => this.#emit({ t: "error", id, problem }));
  }

  #emit(frame: object): void {
    if (!this.#closed) this.#events.frame(JSON.stringify(frame), 0);
  }

  #fail(error: unknown): void {
    if (this.#closed) return;
    this.close();
    const isRejected = this.#token !== undefined && (error as Partial<ProblemError>).problem?.status === 401;
    this.#events.closed(
      isRejected ? CLOSE_UNAUTHENTICATED : 1006,
      error instanceof Error ? error.message : String(error),
    );
  }
}

/** Whether a retry would fail too, even later and with a new token. */
function isPermanent(status: number): boolean {
  return status >= 400 && status < 500 && status !== 429 && status !== 401;
}

/** The parameter of the REST route that takes this position. */
function positionParameter(from: string): string {
  if (from.includes(":") && !/^\d{4}-/.test(from)) return "cursor";
  return /^(earliest|latest|-\d+)$/.test(from) ? "offset" : "timestamp";
}

/** The problem type for a multi-topic subscription over SSE. The caller must subscribe to each topic separately. */
export const ONE_TOPIC = "/problems/one-topic";
