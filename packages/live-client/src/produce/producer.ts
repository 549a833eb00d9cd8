/**
 * Drives the `WriteQueue`: chooses between a WebSocket and HTTP, and opens a connection if it has none (WB5 to WB7).
 */
import { clientProblem, isProblem, type ProduceReply, type ServerFrame } from "@vitrine/api";
import { runningMs } from "@vitrine/core/running-time";
import { Backoff } from "../backoff.ts";
import type { ProducedRange } from "../browser-types.ts";
import { nextCallNumber } from "../call-order.ts";
import { requestFrames } from "../frames-request.ts";
import { LiveConnection, type SubscriptionFrame } from "../live-connection.ts";
import type { LiveSocketOptions } from "../live-types.ts";
import { timeoutSignal } from "../platform.ts";
import { ProblemError } from "../problem-error.ts";
import { producedRanges } from "../produce-json.ts";
import type { TokenSource } from "../token-source.ts";
import { type Call, FRAME_GAP_MS, type Framed, uploadMs, WriteQueue } from "./write-queue.ts";

/**
 * Node cannot exit while a WebSocket is open, so a connection that the producer opened closes after one interval
 * without calls.
 */
const CHECK_MS = 100;
/** This many calls without an idle interval open a connection, even if they are not concurrent. */
const BURST_CALLS = 10;
const CONNECT_MS = 2_000;
const UNAVAILABLE_MS = 60_000;
/** A request without a response is repeated after this long, plus the time for its upload at a slow rate. */
const REQUEST_MS = 15_000;
const PENDING_MIB_MAX = 256;
/** An estimate of a call's objects. */
const CALL_BYTES = 500;

interface ProducerHost {
  post(topic: string, body: string, delayMs: number): Promise<ProduceReply>;
  socketOptions(): LiveSocketOptions;
  /** Calls from this number on wait, until `wake` is called. */
  heldFrom?(topic: string): number;
}

export class Producer {
  readonly #host: ProducerHost;
  readonly #tokens: TokenSource | undefined;
  readonly #mayRenew: boolean;
  // `randomUUID` is missing in pages that are not served over HTTPS.
  readonly #queue = new WriteQueue(() => crypto.getRandomValues(new Uint32Array(4)).join());
  #connection: LiveConnection | undefined;
  #isOwn = false;
  /** Until when calls wait for the connection. Once it has offered `produce`, they wait for its reconnects too. */
  #waitUntilMs: number | undefined = 0;
  #openAfterMs = 0;
  #framesRouteAfterMs = 0;
  readonly #backoff = new Backoff(Math.random);
  #failedRequests = 0;
  #wasTokenRejected = false;
  #caller: string | undefined;
  #timer: ReturnType<typeof setInterval> | undefined;
  #isScheduled = false;
  #pendingCalls = 0;
  #pendingBytes = 0;
  #burstCalls = 0;
  #wasActive = false;

  /** The owner of a shared connection passes its frames to `onFrame`. */
  constructor(host: ProducerHost, shared?: LiveConnection) {
    this.#host = host;
    this.#tokens = host.socketOptions().tokens;
    this.#mayRenew = this.#tokens?.isRenewable === true;
    if (shared) this.#use(shared);
  }

  get #renewedAt(): number {
    return this.#tokens?.requestNumber ?? 0;
  }

  produce(topic: string, body: string, delayMs = 0): Promise<ProducedRange[]> {
    return this.write(topic, delayMs > 0 ? { body, delay_ms: delayMs } : { body });
  }

  write(
    topic: string,
    write: Call["write"],
    flags?: Pick<Call, "isDeferred" | "hasSchema" | "isState">,
  ): Promise<ProducedRange[]> {
    const { body, delay_ms: delayMs = 0 } = write;
    return new Promise((resolve, reject) => {
      if (this.#pendingBytes > PENDING_MIB_MAX * 2 ** 20) {
        const detail = `${PENDING_MIB_MAX} MiB of records are in progress; await earlier calls`;
        throw new ProblemError(clientProblem("too-many-requests", detail));
      }
      const count = (change: number) => {
        this.#pendingCalls += change;
        this.#pendingBytes += change * (body.length + CALL_BYTES);
        this.#wasActive = true;
        this.#schedule();
      };
      this.#queue.add(topic, {
        write,
        ...flags,
        startMs: runningMs(),
        number: nextCallNumber(),
        mayRenew: this.#mayRenew,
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
    this.wake();
  }

  wake(): void {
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
    // The cool-off periods pass while the producer is idle too, when nothing keeps the running time going.
    const [nowMs, elapsedMs] = [runningMs(), performance.now()];
    const isBusy = this.#pendingCalls > (this.#burstCalls >= BURST_CALLS ? 0 : 1);
    if (!this.#connection && isBusy && elapsedMs >= this.#openAfterMs && typeof WebSocket !== "undefined") this.#open();
    const connection = this.#connection;
    const hasSocket = connection?.offers("produce") === true;
    const retryDenied = this.#mayRenew && this.#queue.takeDenied();
    if (retryDenied)
      void this.#renew()
        .then(retryDenied)
        .then(() => this.wake());
    if (!hasSocket && nowMs < (this.#waitUntilMs ??= nowMs + CONNECT_MS)) return;
    const heldFrom = (topic: string) => this.#host.heldFrom?.(topic) ?? Infinity;
    const hasFramesRoute = elapsedMs >= this.#framesRouteAfterMs;
    for (const framed of this.#queue.takeFrames(nowMs, {
      hasSocket,
      hasFramesRoute,
      heldFrom,
      renewedAt: this.#renewedAt,
    })) {
      if (framed.route === "http") void this.#request(framed);
      else {
        connection!.send(framed.frame);
        // Sends the calls that wait for the gap. A timer can fire a millisecond or two early.
        setTimeout(() => this.#flush(), FRAME_GAP_MS + 2);
      }
    }
  }

  /** Never rejects. */
  #renew(): Promise<unknown> {
    return this.#connection?.renew() ?? this.#tokens!.renew().catch(() => {});
  }

  /** Sends a frame over HTTP, and arranges its retry (WB5). Never rejects. */
  async #request(framed: Framed): Promise<void> {
    const { frame } = framed;
    const { gateways, tokens } = this.#host.socketOptions();
    let token: string | undefined;
    let problem: ProblemError["problem"] | undefined;
    try {
      token = await tokens?.get();
      const response = await this.#exchange(gateways[this.#failedRequests % gateways.length]!, token, framed);
      if (response?.t === "produced") {
        this.#backoff.reset();
        this.#wasTokenRejected = false;
        return this.onFrame(response);
      }
      problem = response?.problem;
    } catch (error) {
      problem = (error as Partial<ProblemError>).problem;
    }
    const isFromProxy = isProblem(problem, "unexpected-answer");
    const needsToken = problem?.status === 401 && token !== undefined && this.#mayRenew && !this.#wasTokenRejected;
    if (isFromProxy && [403, 404, 405].includes(problem!.status)) {
      this.#framesRouteAfterMs = performance.now() + UNAVAILABLE_MS;
      this.#queue.unframe(framed);
    } else if (problem === undefined || needsToken || (problem.retriable && problem.status >= 500)) {
      if (needsToken) tokens!.rejected(token);
      else this.#failedRequests++;
      this.#wasTokenRejected = needsToken;
      const delayMs = this.#backoff.nextMs();
      this.#queue.retry(framed, problem?.side_effects !== "none", runningMs() + delayMs);
      // Unlike the periodic check, this timer keeps Node from exiting with the call unsettled.
      setTimeout(() => this.#check(), delayMs + 2);
    } else {
      this.#wasTokenRejected = false;
      this.#queue.onResponse({ t: "error", id: frame.id, problem });
    }
    this.wake();
  }

  /** Undefined if the response ended without a result. */
  async #exchange(url: string, token: string | undefined, framed: Framed) {
    const { frame } = framed;
    const signal = timeoutSignal(REQUEST_MS + uploadMs(framed));
    let result: Extract<SubscriptionFrame, { t: "produced" | "error" }> | undefined;
    const { faults } = this.#host.socketOptions();
    // Reading to the end lets the connection be used again.
    for await (const events of requestFrames(url, token, { frames: [frame], caller: this.#caller }, signal, faults))
      for (const { data } of events) {
        const response = JSON.parse(data) as ServerFrame;
        if (response.t === "welcome") this.#identify(response.caller);
        else if ((response.t === "produced" || response.t === "error") && response.id === frame.id) result = response;
      }
    return result;
  }

  #identify(caller: string): void {
    if (caller !== (this.#caller ?? caller)) this.#queue.onCallerChanged(this.#renewedAt);
    this.#caller = caller;
  }

  #check(): void {
    if (this.#pendingCalls > 0) {
      this.#queue.expire(runningMs());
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
    this.#waitUntilMs = undefined;
    connection.onStatus(({ state, isUnauthorized }) => {
      if (this.#connection !== connection) return;
      const mayConnect = state === "connecting" || (state === "waiting" && this.#waitUntilMs === Infinity);
      if (state !== "live") this.#queue.onSocketLost();
      if (state === "live") this.#identify(connection.caller!);
      if (connection.offers("produce")) {
        this.#waitUntilMs = Infinity;
        this.#openAfterMs = 0;
      } else if (!mayConnect || isUnauthorized) this.#waitUntilMs = 0;
      if (state === "stopped") this.#connection = undefined;
      this.wake();
    });
  }
}
