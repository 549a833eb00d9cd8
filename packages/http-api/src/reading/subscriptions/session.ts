/**
 * One WebSocket or `/frames` request: CONNECTING until a valid hello, then READY until closed. It dispatches incoming
 * frames to subscriptions by id. An invalid subscription gets an `error` frame; only protocol violations close the
 * socket.
 */
import { randomUUID } from "node:crypto";
import { type ClientFrame, CLOSE, type Problem, type SubId, throwProblem, WS_LIMITS } from "@vitrine/api";
import { CONNECTION_CLOSED, type FaultPoint, type FaultRule, unreachable } from "@vitrine/core";
import type { ErrorCounter, Identity } from "@vitrine/http-server";
import { toProblem } from "../../errors/to-problem.ts";
import { FrameFaults } from "../../faults/frame-faults.ts";
import type { MessageWriter } from "../../live/message-writer.ts";
import { type QueueHost, SessionQueues } from "../../queues/session-queues.ts";
import { type ProduceHost, SessionProduce } from "../../writing/socket-produce/session-produce.ts";
import { readFrame } from "./client-frames.ts";
import { DEFERRED_FRAMES_MAX, DeferredFrames } from "./deferred-frames.ts";
import { frameDenial } from "./frame-permissions.ts";
import { type AccessHost, SessionAccess } from "./session-access.ts";
import {
  SessionSubscriptions,
  type SubscriptionHost,
  type SessionConnection,
  VIEWS_BUFFER,
} from "./session-subscriptions.ts";

export interface SessionHost extends SubscriptionHost, AccessHost, QueueHost, ProduceHost {
  readonly timing: SessionTiming;
  /** null if fault rules do not apply to this connection. */
  readonly faults: FaultPoint | null;
  readonly countError: ErrorCounter;
  closed(session: Session): void;
}

export interface SessionTiming {
  readonly helloMs: number;
  readonly pingMs: number;
  readonly heartbeatMs: number;
  /** At shutdown, client reconnects are spread over this period. */
  readonly reconnectMs: number;
}

/** The connection is closed when this many bytes of responses are unread. */
const RESPONSES_BUFFER = 4 * 1024 * 1024;

/**
 * Exempt from the rate limit, because their rate follows the throughput. Produce and queue requests are limited by the
 * number in progress instead.
 */
const UNCOUNTED_FRAMES: ReadonlySet<unknown> = new Set([
  "credit",
  "pong",
  "produce",
  "receive",
  "cancel",
  "acknowledge",
]);

const VIOLATIONS = new Map<number, string>([
  [CLOSE.malformed, "The client sent a malformed message"],
  [CLOSE.duplicateId, "The client reused an id"],
  [CLOSE.tooMany, "The client sent too many messages, or did not read the responses"],
]);

const FEATURES = [
  ..."views records credits seek sample filter preview groups queues produce heartbeat versions progress".split(" "),
  ..."echo replaces tables".split(" "),
];
const HEARTBEAT = '{"t":"heartbeat"}';

const CONNECTION_IDS = { count: 0 };

export class Session implements SessionConnection {
  /** Includes a random part, because the id allows resuming this session's group members. */
  readonly id = `s-${++CONNECTION_IDS.count}-${randomUUID().slice(-12)}`;
  readonly #writer: MessageWriter;
  readonly #host: SessionHost;
  readonly #subs: SessionSubscriptions;
  readonly #queues: SessionQueues;
  readonly #access: SessionAccess;
  readonly #deferred: DeferredFrames;
  /** The hello timeout, and then the ping interval. */
  #timer: NodeJS.Timeout;
  #heartbeat: NodeJS.Timeout | undefined;
  #produces: SessionProduce | undefined;
  /** Created when the connection first meets a fault rule. */
  #faults: FrameFaults | undefined;
  #ready = false;
  resumed: string | undefined;
  #ended = false;
  #missedPings = 0;
  /** Rate-limited frames received in the second that began at `#windowMs`. */
  #frames = 0;
  #windowMs = 0;

  /** The owner passes the client's messages to `receive`, and calls `end` when the connection has closed. */
  constructor(writer: MessageWriter, host: SessionHost) {
    this.#writer = writer;
    this.#host = host;
    this.#subs = new SessionSubscriptions(this, host);
    this.#queues = new SessionQueues(this, host);
    this.#access = new SessionAccess(this, host, this.#subs, this.#queues);
    this.#deferred = new DeferredFrames(host.engine, (frame) => this.#takeFrame(frame));
    this.#timer = setTimeout(() => this.close(CLOSE.helloTimeout, "timed out waiting for hello"), host.timing.helloMs);
    writer.onDrain(() => this.#subs.wake());
  }

  get identity(): Identity {
    return this.#access.identity;
  }

  get caller(): string {
    return this.#access.description.caller;
  }

  get bufferedAmount(): number {
    return this.#writer.unsentBytes;
  }

  get roomBytes(): number {
    return this.#writer.roomBytes;
  }

  /** Only sessions with a view subscription receive `clock` frames, and not while the socket's view buffer is full. */
  sendClock(textOf: (host: SessionHost) => string): void {
    if (this.#subs.hasView && this.bufferedAmount <= VIEWS_BUFFER) this.send(textOf(this.#host));
  }

  /** Sends `goodbye` and closes the connection. */
  drain(reason: string, reconnectMs: number, alt: readonly string[]): void {
    this.send(JSON.stringify({ t: "goodbye", reason, reconnect_ms: reconnectMs, alt }));
    this.close(CLOSE.shutdown, reason);
  }

  close(code: number, reason: string): void {
    if (this.#ended) return;
    if (VIOLATIONS.has(code))
      this.#host.countError("a frame", {}, { status: 400, type: CONNECTION_CLOSED, title: VIOLATIONS.get(code)! });
    this.#writer.close(code, reason);
    this.end();
  }

  /** `frames` is null for a message that is not a frame or an array of frames. */
  receive(frames: readonly Record<string, unknown>[] | null): void {
    if (this.#ended) return;
    this.#missedPings = 0;
    if (frames === null) {
      this.close(CLOSE.malformed, "a message must be text containing one JSON object or an array of objects");
      return;
    }
    for (const value of frames) {
      if (this.#ended) return;
      if (!this.#count(value["t"])) return;
      this.#onFrame(value);
    }
  }

  /** Applies the rate limit. Returns false if that closed the socket. */
  #count(t: unknown): boolean {
    if (UNCOUNTED_FRAMES.has(t)) return true;
    const nowMs = performance.now();
    if (nowMs - this.#windowMs >= 1_000) {
      this.#windowMs = nowMs;
      this.#frames = 0;
    }
    if (++this.#frames <= WS_LIMITS.messages_per_second) return true;
    this.close(CLOSE.tooMany, `more than ${WS_LIMITS.messages_per_second} messages per second`);
    return false;
  }

  #onFrame(value: Record<string, unknown>): void {
    const read = readFrame(value);
    if (!this.#ready) {
      if (read.ok && read.frame.t === "hello") this.#welcome(read.frame.resume);
      else this.close(CLOSE.malformed, read.ok ? "the first frame must be hello" : read.problem.detail);
      return;
    }
    const id = idOf(value["id"]);
    if (!read.ok) {
      this.error(id, read.problem);
      return;
    }
    if (!this.#deferred.isFull) this.#deferred.take(read.frame);
    else this.close(CLOSE.tooMany, `more than ${DEFERRED_FRAMES_MAX} frames are waiting for this process to start`);
  }

  #takeFrame(frame: ClientFrame): void {
    const faults = this.#host.faults?.ruleCount ? this.#frameFaults() : this.#faults;
    // A frame that is not permitted gets its denial, and is no hit.
    if (faults === undefined || frameDenial(this.identity, frame) !== null) this.#tryFrame(frame);
    else faults.take(frame);
  }

  /** Lets a new rule that disconnects take this connection's record subscriptions. */
  offerSubscriptions(rule: FaultRule): void {
    const frames = this.#host.faults === null ? [] : this.#subs.recordFrames();
    if (frames.length > 0) void this.#frameFaults().offer(frames, rule);
  }

  #frameFaults(): FrameFaults {
    return (this.#faults ??= new FrameFaults(this.#host.faults!, {
      serve: (frame) => this.#ended || this.#tryFrame(frame),
      write: (text, onUnsent) => this.#write(text, onUnsent),
      close: (code, reason) => this.close(code, reason),
      destroy: () => {
        this.#writer.destroy();
        this.end();
      },
      groupOf: (id) => this.#subs.groupOf(id),
    }));
  }

  #tryFrame(frame: ClientFrame): void {
    if (this.#reusesId(frame))
      return this.close(CLOSE.duplicateId, `the id of this ${frame.t} frame is already in use`);
    try {
      const denial = frameDenial(this.identity, frame);
      if (denial !== null) throwProblem(denial);
      this.#dispatch(frame);
    } catch (error) {
      this.error("id" in frame ? frame.id : undefined, toProblem(error), frame);
    }
  }

  /** Subscriptions and requests share their ids, because an `error` frame can refer to either. */
  #reusesId(frame: ClientFrame): boolean {
    if (frame.t !== "sub" && frame.t !== "produce" && frame.t !== "receive" && frame.t !== "acknowledge") return false;
    const { t, id } = frame;
    return this.#queues.has(id) || this.#produces?.has(id) === true || (t !== "sub" && this.#subs.has(id));
  }

  #welcome(resume: string | undefined): void {
    this.#ready = true;
    this.resumed = resume;
    clearTimeout(this.#timer);
    this.#timer = setInterval(() => this.#ping(), this.#host.timing.pingMs);
    const { frame, subs, partitions, messages_per_second } = WS_LIMITS;
    const { selfId, clusterId } = this.#host.engine;
    this.sendJson({
      t: "welcome",
      session: this.id,
      broker: selfId,
      cluster: clusterId,
      ping_ms: this.#host.timing.pingMs,
      limits: { frame, subs, partitions, messages_per_second },
      features: FEATURES,
      ...this.#access.description,
      ...this.#access.expiry,
    });
  }

  #dispatch(frame: ClientFrame): void {
    switch (frame.t) {
      case "hello":
        this.close(CLOSE.malformed, "hello was already sent");
        return;
      case "auth":
        void this.#access.renew(frame.token);
        return;
      case "sub":
        if ("table" in frame || ("progress" in frame && frame.progress)) this.#writer.showClock();
        this.#subs.subscribe(frame);
        return;
      case "credit":
        this.#subs.credit(frame);
        return;
      case "seek":
        this.#subs.seek(frame);
        return;
      case "pause":
      case "resume":
        this.#subs.pauseOrResume(frame.t, frame.id);
        return;
      case "unsub":
        this.#subs.drop(frame.id);
        return;
      case "ack":
        this.#subs.ack(frame);
        return;
      case "produce":
        (this.#produces ??= new SessionProduce(this, this.#host)).produce(frame);
        return;
      case "receive":
        this.#queues.receive(frame);
        return;
      case "cancel":
        this.#queues.cancel(frame.id);
        return;
      case "acknowledge":
        this.#queues.acknowledge(frame);
        return;
      case "heartbeat":
        this.#writer.showProgress();
        this.#heartbeat ??= setInterval(() => this.#beat(), this.#host.timing.heartbeatMs);
        if (frame.echo === undefined) this.#beat();
        else this.sendJson({ t: "heartbeat", clock_ms: Math.floor(performance.now()), echo: frame.echo });
        return;
      case "pong":
        return;
      default:
        unreachable(frame);
    }
  }

  #ping(): void {
    if (this.#missedPings >= 2) {
      this.close(CLOSE.pongMissed, "no response to two pings");
      return;
    }
    if (!this.#writer.isOneWay) this.#missedPings++;
    this.sendJson({ t: "ping", ts: Date.now() });
  }

  /** Data that is still unsent shows the client that the connection is alive, once it arrives. */
  #beat(): void {
    if (this.bufferedAmount === 0) this.send(HEARTBEAT);
  }

  countError(problem: Problem, frame?: ClientFrame): void {
    const topic = frame && "topics" in frame && frame.topics.length === 1 ? frame.topics[0] : problem["topic"];
    this.#host.countError(`${frame?.t ?? "a"} frame`, { topic, ...frame }, problem);
  }

  error(id: SubId | undefined, problem: Problem, frame?: ClientFrame): void {
    this.countError(problem, frame);
    this.sendJson(id === undefined ? { t: "error", problem } : { t: "error", id, problem });
  }

  sendJson(frame: unknown): void {
    this.send(JSON.stringify(frame));
  }

  send(text: string, onUnsent?: () => void): void {
    if (this.#faults?.intercept(text, onUnsent) !== true) this.#write(text, onUnsent);
  }

  #write(text: string, onUnsent?: () => void): void {
    if (this.#checkWritable()) this.#writer.send(text, onUnsent);
    else onUnsent?.();
  }

  sendBoth(first: string, second: string): void {
    if (this.#checkWritable()) this.#writer.sendBoth(first, second);
  }

  /** Closes the connection of a client that has stopped reading. */
  #checkWritable(): boolean {
    if (this.#ended) return false;
    if (this.#writer.piledUpBytes <= RESPONSES_BUFFER) return true;
    this.close(CLOSE.tooMany, "the client is not reading responses");
    return false;
  }

  end(): void {
    if (this.#ended) return;
    this.#ended = true;
    clearTimeout(this.#timer);
    clearInterval(this.#heartbeat);
    this.#deferred.clear();
    this.#faults?.end();
    this.#access.end();
    this.#queues.end();
    this.#subs.end({ grace: true });
    this.#produces?.close();
    this.#host.closed(this);
  }
}

function idOf(value: unknown): SubId | undefined {
  return typeof value === "number" || typeof value === "string" ? value : undefined;
}
