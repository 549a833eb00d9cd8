/**
 * Drives the `WriteQueue`: chooses between a WebSocket and HTTP, and opens a connection if it has none (WB5 to WB7).
 */
import { httpProblem, type ProduceReply } from "@vitrine/api";
import type { ProducedRange } from "../browser-types.ts";
import { LiveConnection, type SubscriptionFrame } from "../live-connection.ts";
import type { LiveSocketOptions } from "../live-types.ts";
import { ProblemError } from "../problem-error.ts";
import { producedRanges } from "../produce-json.ts";
import { FRAME_GAP_MS, WriteQueue } from "./write-queue.ts";

/**
 * Node cannot exit while a WebSocket is open, so a connection that the producer opened closes after one interval
 * without calls.
 */
const CHECK_MS = 100;
/** This many calls without an idle interval open a connection, even if they are not concurrent. */
const BURST_CALLS = 10;
const CONNECT_MS = 2_000;
/** Above the server's ping interval, and early enough to resend the calls of a half-open connection. */
const SILENT_MS = 30_000;
const UNAVAILABLE_MS = 60_000;
const PENDING_MIB_MAX = 256;
/** An estimate of a call's objects. */
const CALL_BYTES = 500;

interface ProducerHost {
  post(topic: string, body: string, delayMs: number): Promise<ProduceReply>;
  socketOptions(): LiveSocketOptions;
}

export class Producer {
  readonly #host: ProducerHost;
  // `randomUUID` is missing in pages that are not served over HTTPS.
  readonly #queue = new WriteQueue(() => crypto.getRandomValues(new Uint32Array(4)).join());
  #connection: LiveConnection | undefined;
  #isOwn = false;
  /** Until when calls wait for the connection. Once it has offered `produce`, they wait for its reconnects too. */
  #waitUntilMs = 0;
  #openAfterMs = 0;
  #timer: ReturnType<typeof setInterval> | undefined;
  #isScheduled = false;
  #pendingCalls = 0;
  #pendingBytes = 0;
  #burstCalls = 0;
  #wasActive = false;

  /** The owner of a shared connection passes its frames to `onFrame`. */
  constructor(host: ProducerHost, shared?: LiveConnection) {
    this.#host = host;
    if (shared) this.#use(shared);
  }

  produce(topic: string, body: string, delayMs = 0): Promise<ProducedRange[]> {
    return new Promise((resolve, reject) => {
      if (this.#pendingBytes > PENDING_MIB_MAX * 2 ** 20) {
        const detail = `${PENDING_MIB_MAX} MiB of records are in progress; await earlier calls`;
        const problem = { status: 429, slug: "too-many-requests", title: "Too many requests", detail, retriable: true };
        throw new ProblemError(httpProblem(problem));
      }
      const count = (change: number) => {
        this.#pendingCalls += change;
        this.#pendingBytes += change * (body.length + CALL_BYTES);
        this.#wasActive = true;
        this.#schedule();
      };
      this.#queue.add(topic, {
        write: delayMs > 0 ? { body, delay_ms: delayMs } : { body },
        startMs: performance.now(),
        settle(result) {
          if ("status" in result) reject(new ProblemError(result));
          else resolve(producedRanges(result));
          count(-1);
        },
        post: (onEnd) =>
          void this.#host
            .post(topic, body, delayMs)
            .then(producedRanges)
            .finally(() => {
              onEnd();
              count(-1);
            })
            .then(resolve, reject),
      });
      this.#burstCalls++;
      count(1);
    });
  }

  onFrame(frame: SubscriptionFrame): void {
    if (frame.t !== "produced" && frame.t !== "error") return;
    // The flush follows all settlements, so that it cannot split the callers that continue at once.
    this.#isScheduled = true;
    this.#queue.onResponse(frame);
    this.#isScheduled = false;
    if (this.#pendingCalls > 0) this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#timer ??= setInterval(() => this.#check(), CHECK_MS);
    (this.#timer as { unref?(): void }).unref?.();
    void Promise.resolve().then(() => this.#flush());
  }

  #flush(): void {
    this.#isScheduled = false;
    const nowMs = performance.now();
    const isBusy = this.#pendingCalls > (this.#burstCalls >= BURST_CALLS || this.#queue.hasFrames ? 0 : 1);
    if (!this.#connection && isBusy && nowMs >= this.#openAfterMs && typeof WebSocket !== "undefined") this.#open();
    const connection = this.#connection;
    if (connection?.offers("produce"))
      for (const frame of this.#queue.takeFrames(nowMs)) {
        connection.send(frame);
        // Sends the calls that wait for the gap. A timer can fire a millisecond or two early.
        setTimeout(() => this.#flush(), FRAME_GAP_MS + 2);
      }
    else if (nowMs >= this.#waitUntilMs) this.#queue.postAll();
  }

  #check(): void {
    if (this.#pendingCalls > 0) {
      this.#connection?.checkSilence(SILENT_MS);
      this.#queue.expire(performance.now());
      this.#flush();
    } else if (!this.#wasActive) {
      if (this.#isOwn) this.#connection?.stop();
      clearInterval(this.#timer);
      this.#timer = undefined;
      this.#burstCalls = 0;
    }
    this.#wasActive = false;
  }

  #open(): void {
    const connection = new LiveConnection(
      { ...this.#host.socketOptions(), transport: "websocket" },
      { welcomed() {}, records() {}, isWatching: () => false, frame: (frame) => this.onFrame(frame) },
    );
    this.#isOwn = true;
    this.#openAfterMs = performance.now() + UNAVAILABLE_MS;
    this.#use(connection);
    connection.start();
  }

  #use(connection: LiveConnection): void {
    this.#connection = connection;
    this.#waitUntilMs = performance.now() + CONNECT_MS;
    connection.onStatus(({ state, isUnauthorized }) => {
      if (this.#connection !== connection) return;
      const mayConnect = state === "connecting" || (state === "waiting" && this.#waitUntilMs === Infinity);
      if (connection.offers("produce")) {
        this.#waitUntilMs = Infinity;
        this.#openAfterMs = 0;
        for (const frame of this.#queue.resend()) connection.send(frame);
      } else if (!mayConnect || isUnauthorized) this.#waitUntilMs = 0;
      if (state === "stopped") this.#connection = undefined;
      if (this.#pendingCalls > 0) this.#schedule();
    });
  }
}
