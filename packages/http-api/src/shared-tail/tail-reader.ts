/**
 * Follows one topic with the events of a `RecordTail`: from the shared tail when it can, and otherwise with its own
 * consumer (TL6). With keys, it starts with their history, and a `records` event may be empty, and then only reports
 * progress.
 */
import type { Uuid } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { findTailTopic, RecordTail, type TailEvent, type TailOptions, type TailStart } from "@vitrine/kafka-client";
import { type HistoryQuery, KeyHistory } from "./key-history.ts";
import type { LogBounds } from "./shared-tail.ts";
import { type Positions, selected } from "./state/tail-state.ts";
import { cursorAt, type MemberOptions, type TailContext, TailMember } from "./tail-member.ts";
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

export class TailReader {
  /** Called after `poll` returned null, when it may have something new. It must not poll synchronously. */
  onReady: (() => void) | null = null;
  readonly notify = (): void => this.onReady?.();
  readonly #context: TailContext;
  readonly #options: ReaderOptions;
  readonly #member: TailMember;
  readonly #counts: SubscriberCounts | null;
  #topic: TopicInfo;
  #own: RecordTail | null = null;
  #history: KeyHistory | null = null;
  /** From `#own.next`, for the next poll. */
  #received: TailEvent | null = null;
  #seek: TailStart | null = null;
  #error: { readonly cause: unknown } | null = null;
  /** An asynchronous step is in progress. There is one at a time. */
  #isBusy = false;
  #isCaughtUp = false;
  #isClosed = false;
  #rejoinAtMs = 0;

  /** Resolves once the start is known. Throws for an unknown topic or partition, or an unavailable leader. */
  static async open(context: TailContext, options: ReaderOptions, start: TailStart): Promise<OpenedReader> {
    const reader = new TailReader(context, options, await findTailTopic(context.engine, { ...options, start }));
    try {
      const bounds = await reader.#startAt(start);
      if (context.closing.aborted) reader.close();
      return { reader, bounds };
    } catch (error) {
      reader.close();
      throw error;
    }
  }

  private constructor(context: TailContext, options: ReaderOptions, topic: TopicInfo) {
    this.#context = context;
    this.#options = options;
    this.#topic = topic;
    this.#member = new TailMember(context, options, this);
    this.#counts = options.isGroupMember ? null : context.tails.all.subscribers.join(options.topic, performance.now());
  }

  get topicName(): string {
    return this.#topic.name;
  }

  get topicId(): Uuid {
    return (this.#own ?? this.#topic).topicId;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Valid after opening, and directly after `poll` has returned an event. */
  positions(): Positions {
    return (this.#history ?? this.#own ?? this.#member).positions();
  }

  /** The next event, or null. Throws if a seek or a fallback has failed. */
  poll(): TailEvent | null {
    while (!this.#isClosed && !this.#isBusy) {
      if (this.#error !== null) throw this.#error.cause;
      if (this.#seek !== null) {
        void this.#run(this.#startAt(this.#seek));
        this.#seek = null;
        return null;
      }
      const event = this.#pollSource();
      if (event === null) return null;
      // Each source reports the end of the log when the reader switches to it.
      if (event.type === "caught-up" && this.#isCaughtUp) continue;
      this.#isCaughtUp = event.type === "caught-up";
      if (event.type === "error") this.close();
      if (event.type === "records" && this.#counts !== null) this.#counts.records += event.records.length;
      return event;
    }
    return null;
  }

  /** Discards the events that were not taken. The next poll starts the lookup. */
  seek(start: TailStart): void {
    this.#seek = start;
    this.#isCaughtUp = false;
    this.#own?.interrupt();
  }

  close(): void {
    if (!this.#isClosed) this.notify();
    if (!this.#isClosed && this.#counts !== null) this.#context.tails.all.subscribers.leave(this.#options.topic);
    this.#isClosed = true;
    this.#own?.close();
    this.#member.close();
  }

  #pollSource(): TailEvent | null {
    const history = this.#history;
    if (history === null) return this.#own === null ? this.#pollShared() : this.#pollOwn(this.#own);
    const event = history.poll();
    if (event === null) void this.#run(history.isDone ? this.#moveTo(cursorAt(history.positions())) : history.load());
    return event;
  }

  #pollShared(): TailEvent | null {
    const event = this.#member.take();
    if (event === null && !this.#member.isAttached) void this.#run(this.#resume());
    return event;
  }

  #pollOwn(own: RecordTail): TailEvent | null {
    const event = this.#received ?? own.poll();
    this.#received = null;
    if (event === null) void this.#run(this.#receive(own));
    else if (event.type === "records") return selected(event, this.#member.keys);
    else if (event.type === "caught-up" && this.#member.mayAttach && performance.now() >= this.#rejoinAtMs)
      void this.#run(this.#rejoin(own));
    return event;
  }

  async #run(step: Promise<unknown>): Promise<void> {
    this.#isBusy = true;
    try {
      await step;
    } catch (cause) {
      this.#error = { cause };
    }
    this.#isBusy = false;
    if (this.#isClosed) this.close();
    else this.notify();
  }

  async #receive(own: RecordTail): Promise<void> {
    this.#received = await own.next();
  }

  async #rejoin(own: RecordTail): Promise<void> {
    if ((await this.#member.attach(own.topic, cursorAt(own.positions()))) !== null) this.#closeOwn();
    else this.#rejoinAtMs = performance.now() + this.#context.tails.all.rejoinBackoffMs;
  }

  /** Continues after the cursor was detached. */
  async #resume(): Promise<void> {
    const positions = new Map(this.#member.positions());
    this.#refreshTopic();
    // All records of an added partition are new.
    if (this.#options.partitions === undefined)
      for (const { partition } of this.#topic.partitions)
        if (!positions.has(partition)) positions.set(partition, { offset: 0, epoch: -1 });
    if ((await this.#moveTo(cursorAt(positions))) === null) this.#context.tails.all.fallbacks++;
  }

  /** Like `#moveTo`, but a reader with keys first gets their history (TL17, TL18). */
  async #startAt(start: TailStart): Promise<LogBounds | null> {
    const { keys } = this.#member;
    const { engine, closing } = this.#context;
    const isSelective = keys !== null || this.#options.matches !== undefined;
    // A group member's commits need the positions of a consumer.
    if (!isSelective || this.#options.isGroupMember === true || !this.#leaveSource()) return this.#moveTo(start);
    const query = { signal: closing, ...this.#options, topic: this.#topic, keys };
    const bounds = start.from === "last" ? null : await this.#member.attach(this.#topic, start);
    if (bounds !== null) return bounds;
    const history = await (start.from === "last"
      ? KeyHistory.last(engine, query, start.count)
      : KeyHistory.since(engine, query, start));
    if (history === null) await this.#openOwn(start);
    this.#history = history;
    return history?.bounds ?? null;
  }

  async #moveTo(start: TailStart): Promise<LogBounds | null> {
    const bounds = this.#leaveSource() ? await this.#member.attach(this.#topic, start) : null;
    if (bounds === null) await this.#openOwn(start);
    return bounds;
  }

  /** Returns false if the topic was deleted. */
  #leaveSource(): boolean {
    this.#history = null;
    this.#closeOwn();
    this.#member.detach();
    return this.#refreshTopic();
  }

  async #openOwn(start: TailStart): Promise<void> {
    if (this.#options.isLimited === true) this.#member.takePrivateSlot();
    // Given the topic that the positions are in, the tail reports its deletion or recreation.
    this.#own = new RecordTail(this.#context, this.#options, this.#topic);
    await this.#own.seek(start);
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
    this.#received = null;
  }
}
