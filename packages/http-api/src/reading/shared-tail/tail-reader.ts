/**
 * Drives the `ReaderState` of a stream: it opens and loads the sources that the state requests, and runs the transport
 * from the delivery queue. With keys, a `records` event may be empty, and then only reports progress.
 */
import { expectedProblem, type Problem } from "@vitrine/api";
import { HTTP_CLIENT_ID, type Uuid } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import {
  findTailTopic,
  RecordTail,
  sleep,
  type TailEvent,
  type TailOptions,
  type TailStart,
} from "@vitrine/kafka-client";
import { toProblem } from "../../errors/to-problem.ts";
import { cursorAt, type Positions, ReaderState, type Request, type Source } from "../reader/reader-state.ts";
import { recordReplayWork, runSoon, sliceTimeMs } from "./delivery-queue.ts";
import { type HistoryQuery, KeyHistory } from "./key-history.ts";
import type { LogBounds } from "./shared-tail.ts";
import { selected } from "./state/tail-state.ts";
import { type MemberOptions, type TailContext, TailMember } from "./tail-member.ts";
import type { SubscriberCounts } from "./topic-subscribers.ts";

export interface OpenedReader {
  readonly reader: TailReader;
  /** null if opening did not look them up. */
  readonly bounds: LogBounds | null;
}

export interface ReaderOptions
  extends
    MemberOptions,
    Pick<TailOptions, "fetchBytes" | "prefetchBytes" | "resetsPastEnd">,
    Pick<HistoryQuery, "matches"> {
  /** Ends the search for the start. */
  readonly signal?: AbortSignal;
  /** Its own consumer counts against the limit on private streams. */
  readonly isLimited?: boolean;
  /** It is shown as its group, so it does not count as a subscriber. */
  readonly isGroupMember?: boolean;
}

export interface Transport {
  /** Takes the events that it has room for. An exception ends the reader. */
  deliver(): void;
  /** Called once. `problem` is null after `close`, and after an `error` event. */
  ended(problem: Problem | null): void;
}

/** A shorter replay, such as that of a page that loads, never pauses. */
const UNPACED_DELIVERIES = 8;

/** It extends its state, because a second object costs a cache miss for each subscriber of a broadcast. */
export class TailReader extends ReaderState {
  /** Schedules a delivery. Call it when the transport has room again. */
  readonly notify = (): void => runSoon(this.#topic.name, this.#deliver);
  readonly #context: TailContext;
  readonly #options: ReaderOptions;
  readonly #member: TailMember;
  #counts: SubscriberCounts | null;
  #topic: TopicInfo;
  #own: RecordTail | null = null;
  #transport: Transport | null = null;
  #problem: Problem | null = null;
  #rejoinAtMs = 0;
  /** Since the last seek; null once the reader has caught up. */
  #replayDeliveries: number | null = 0;

  /** Resolves once the start is known. Throws for an unknown topic or partition, or an unavailable leader. */
  static async open(context: TailContext, options: ReaderOptions, start: TailStart): Promise<OpenedReader> {
    const topic = await findTailTopic(context.engine, { ...options, start });
    const reader = new TailReader(context, options, topic, start);
    try {
      const bounds = await reader.#perform(reader.nextRequest()!);
      if (context.closing.aborted) reader.close();
      return { reader, bounds };
    } catch (error) {
      reader.close();
      throw error;
    }
  }

  private constructor(context: TailContext, options: ReaderOptions, topic: TopicInfo, start: TailStart) {
    super(start);
    this.#context = context;
    this.#options = options;
    this.#topic = topic;
    this.#member = new TailMember(context, options, this);
    const isConsole = context.tails.asGroupMember !== undefined;
    this.#counts =
      options.isGroupMember || isConsole
        ? null
        : context.tails.all.subscribers.join(options.topic, performance.now(), this);
  }

  get name(): string {
    return this.#context.tails.name || HTTP_CLIENT_ID;
  }

  reads(partition: number): boolean {
    return this.source !== null && this.#options.partitions?.includes(partition) !== false;
  }

  get topicName(): string {
    return this.#topic.name;
  }

  get topicId(): Uuid {
    return (this.#own ?? this.#topic).topicId;
  }

  start(transport: Transport): void {
    this.#transport = transport;
    this.notify();
  }

  /** Never throws, so that the transport still sends what it took before. */
  override peek(): TailEvent | null {
    try {
      const event = super.peek();
      const request = this.nextRequest();
      if (request !== null) void this.#settle(this.#perform(request));
      return event;
    } catch (error) {
      this.#fail(error);
      return null;
    }
  }

  override take(until = Infinity): void {
    const event = super.peek();
    if (event?.type === "records" && this.#counts !== null)
      this.#counts.records += Math.min(until, event.records.length) - this.taken;
    if (event?.type === "caught-up") this.#replayDeliveries = null;
    else if (event?.type === "records" && this.#replayDeliveries === null)
      this.#context.tails.all.replays.onLiveRecord(sliceTimeMs());
    super.take(until);
    if (event?.type === "error") this.close();
  }

  override seek(start: TailStart): void {
    super.seek(start);
    this.#replayDeliveries = 0;
    this.#own?.interrupt();
    this.notify();
  }

  /** Nothing is delivered until the transport's work is done. If that fails, the reader ends. */
  pauseFor(work: Promise<void>): void {
    this.isPaused = true;
    void this.#settle(work.finally(() => (this.isPaused = false)));
  }

  close(): void {
    this.end();
    if (this.#counts !== null) this.#context.tails.all.subscribers.leave(this.#options.topic, this);
    this.#counts = null;
    this.#own?.close();
    this.#member.close();
    this.notify();
  }

  readonly #deliver = (): void => {
    const transport = this.#transport;
    try {
      if (this.isEnded) {
        this.#transport = null;
        transport?.ended(this.#problem);
      } else if (!this.isPaused) {
        if (this.#replayDeliveries === null) transport?.deliver();
        else this.#deliverReplay(++this.#replayDeliveries > UNPACED_DELIVERIES);
      }
    } catch (error) {
      this.#fail(error);
    }
  };

  /** A long replay yields to the live readers (TL20). */
  #deliverReplay(isLong: boolean): void {
    const startMs = performance.now();
    const pauseMs = isLong ? this.#context.tails.all.replays.pauseMs(startMs) : 0;
    if (pauseMs > 0) return this.pauseFor(sleep(Math.ceil(pauseMs)));
    this.#transport?.deliver();
    recordReplayWork(performance.now() - startMs);
  }

  /** Ends only this reader. A bug is also logged and counted (RD9). */
  #fail(error: unknown): void {
    if (this.isEnded) return;
    if (expectedProblem(error) === null) this.#context.tails.all.onError(error);
    this.#problem = toProblem(error);
    this.close();
  }

  async #settle(work: Promise<unknown>): Promise<void> {
    await work.catch((error: unknown) => this.#fail(error));
    // A source may have opened after the reader ended.
    if (this.isEnded) this.close();
    else this.notify();
  }

  /** Returns the log's bounds if it looked them up. */
  async #perform(request: Request): Promise<LogBounds | null> {
    if (request.type === "seek" || request.type === "resume") return this.#openSource(request);
    if (request.type === "load") await request.source.load!();
    this.completed(request.type === "rejoin" ? await this.#rejoin(request.start) : null);
    return null;
  }

  /** Prefers the shared tail, then the history of the reader's keys, and then a private consumer (RD5). */
  async #openSource(request: Exclude<Request, { type: "load" }>): Promise<LogBounds | null> {
    const { engine, closing, tails } = this.#context;
    const { keys } = this.#member;
    const wasShared = request.type === "resume" && this.source === this.#member;
    this.#closeOwn();
    this.#member.detach();
    const exists = this.#refreshTopic();
    const start = wasShared ? this.#withAddedPartitions(request.start.positions) : request.start;
    // A group member's commits need the positions of a consumer.
    const isSelective = (keys !== null || this.#options.matches !== undefined) && this.#options.isGroupMember !== true;
    const maySearch = exists && isSelective && request.type === "seek";
    const query = { signal: closing, ...this.#options, topic: this.#topic, keys };
    let history = maySearch && start.from === "last" ? await KeyHistory.last(engine, query, start.count) : null;
    const bounds = exists && history === null ? await this.#member.attach(this.#topic, start) : null;
    if (maySearch && bounds === null) history ??= await KeyHistory.since(engine, query, start);
    this.completed(bounds === null ? (history ?? (await this.#openOwn(start))) : this.#member);
    if (wasShared && bounds === null) tails.all.fallbacks++;
    return history?.bounds ?? bounds;
  }

  async #openOwn(start: TailStart): Promise<Source> {
    if (this.#options.isLimited === true) this.#member.takePrivateSlot();
    // Given the topic that the positions are in, the tail reports its deletion or recreation.
    const own = (this.#own = new RecordTail(this.#context, this.#options, this.#topic));
    await own.seek(start);
    let loaded: TailEvent | null = null;
    return {
      isDone: false,
      positions: () => own.positions(),
      load: async () => (loaded = await own.next()),
      mayRejoin: () => this.#member.mayAttach && performance.now() >= this.#rejoinAtMs,
      poll: () => {
        const event = loaded ?? own.poll();
        loaded = null;
        return event?.type === "records" ? selected(event, this.#member.keys) : event;
      },
    };
  }

  async #rejoin(start: TailStart): Promise<Source | null> {
    const isAdmitted = (await this.#member.attach(this.#own!.topic, start)) !== null;
    if (isAdmitted) this.#closeOwn();
    else this.#rejoinAtMs = performance.now() + this.#context.tails.all.rejoinBackoffMs;
    return isAdmitted ? this.#member : null;
  }

  /** All records of an added partition are new. */
  #withAddedPartitions(positions: Positions): TailStart {
    const all = this.#options.partitions ?? this.#topic.partitions.map(({ partition }) => partition);
    return cursorAt(new Map(all.map((partition) => [partition, positions.get(partition) ?? { offset: 0, epoch: -1 }])));
  }

  /**
   * Returns false if the topic was deleted. Switching between a substitute id and a real one is not a deletion (CO8).
   */
  #refreshTopic(): boolean {
    const { name, topicId, hasSubstituteId = false } = this.#topic;
    const topic = this.#context.engine.topic(name);
    if (topic === undefined) return false;
    if (topic.topicId !== topicId && (topic.hasSubstituteId ?? false) === hasSubstituteId) return false;
    this.#topic = topic;
    return true;
  }

  #closeOwn(): void {
    if (this.#own === null) return;
    this.#topic = this.#own.topic;
    this.#own.close();
    this.#own = null;
  }
}
