import {
  type ClientFrame,
  type Cursor,
  formatCursor,
  type GapFrame,
  mergeCursor,
  parseCursor,
  type Problem,
  type SubId,
} from "@vitrine/api";
import { definedFields } from "./defined-fields.ts";
import type { Obstacle } from "./freshness.ts";
import { Lateness } from "./lateness.ts";
import type { SubscriptionFrame } from "./live-connection.ts";
import type { GroupRequest, RecordsGap, RecordsHandlers, RecordsRequest } from "./live-types.ts";
import { handlerFailed } from "./problem-error.ts";
import type { RecordBatch } from "./tail-record.ts";
import { TopicFreshness } from "./topic-freshness.ts";
import { WorkQueue } from "./work-queue.ts";

const DEFAULT_CREDIT = { records: 500, bytes: 1_048_576 };
/**
 * The default window grows to this size once so many records are processed. The server then prepares the next message
 * while the handler processes one. It starts small, because a store may abandon a backlog after its first records. It
 * stays small in a group, whose member must finish what it has received before it can hand over a partition.
 */
const GROWN_RECORDS = 2_000;
const NO_CREDIT = { records: 0, bytes: 0 };

/** A subscription's handle on its connection. */
export interface SubscriptionChannel {
  /** Drops the frame unless the subscription is active on the current connection. */
  send(frame: ClientFrame): void;
  /** Removes the subscription, so that it is not resumed after a reconnect. */
  ended(): void;
  /** Whether the server has a feature. It rejects a frame with a field that it does not know. */
  offers?(feature: string): boolean;
  /** Whether the connection's messages arrive late. */
  isLate?(): boolean;
}

/** The base of record and group subscriptions: sequential processing, positions, credit and pausing. */
export abstract class Subscription<
  Request extends RecordsRequest | GroupRequest = RecordsRequest | GroupRequest,
  Handlers extends RecordsHandlers = RecordsHandlers,
> {
  id: SubId = 0;
  readonly queue = new WorkQueue((error) => {
    this.#leave();
    this.fail(handlerFailed(error, this.afterFailure));
  });
  readonly request: Request;
  readonly handlers: Handlers;
  readonly channel: SubscriptionChannel;
  /** By topic: everything before it has been processed. */
  readonly processed = new Map<string, Cursor>();
  /** The part of the error message that states what happens to a batch whose handler throws. */
  abstract readonly afterFailure: string;
  /** Frames state a topic's id only once. Stored cursors need it, to detect a recreated topic after a reconnect. */
  readonly #topicIds = new Map<string, string>();
  /** The credit of processed records, which is returned once it reaches half of the window. */
  #owed = NO_CREDIT;
  /** On this connection. */
  #processedRecords = 0;
  #paused = false;
  /** By topic, on this connection. */
  readonly #freshness = new Map<string, TopicFreshness>();
  /** How long batches wait for the handler. */
  #queueDelay = new Lateness();
  #batchesReceived = 0;

  constructor(request: Request, handlers: Handlers, channel: SubscriptionChannel) {
    this.request = request;
    this.handlers = handlers;
    this.channel = channel;
  }

  abstract subFrame(id: SubId): ClientFrame;

  /** Takes a frame other than `records` and `error`. */
  abstract onFrame(frame: SubscriptionFrame, text: string): void;

  /** Returns whether the error ends the subscription. */
  abstract onError(problem: Problem): boolean;

  onRecords(batch: RecordBatch, chars: number): void {
    const topic = this.topicOf(batch);
    const { partition, records, highWatermark, lag } = batch;
    const next = this.positionOf(topic, batch.next);
    const [arrivedMs, number] = [performance.now(), ++this.#batchesReceived];
    this.queue.add(async (isCurrent) => {
      this.#sampleQueue(performance.now() - arrivedMs);
      if (batch.logStart) this.handlers.logStart?.(partition, batch.logStart);
      await this.handlers.records({ topic, partition, records, next, highWatermark, lag, bytes: chars });
      if (!isCurrent()) return;
      this.advance(topic, next);
      if (number === this.#batchesReceived) this.#sampleQueue(0);
      const { credit = DEFAULT_CREDIT, autoCredit = true } = this.request;
      const growth = this.#growthAfter(records.length);
      const owed = { records: this.#owed.records + records.length + growth, bytes: this.#owed.bytes + chars };
      const isDue = owed.records * 2 >= credit.records || owed.bytes * 2 >= credit.bytes;
      this.#owed = isDue ? NO_CREDIT : owed;
      if (isDue && autoCredit) this.credit(owed.records, owed.bytes);
    });
  }

  onCaughtUp(topic: string): void {
    const freshness = this.#freshnessOf(topic);
    this.queue.add(() => {
      freshness.hasCaughtUp = true;
      this.#report(topic);
    });
  }

  onAvailability(topic: string, unavailable: readonly number[]): void {
    this.#freshnessOf(topic).isUnavailable = unavailable.length > 0;
    this.#reportInOrder(topic);
  }

  onProgress(topic: string, behind: "transaction" | "lagging" | null): void {
    const freshness = this.#freshnessOf(topic);
    if (behind === null) {
      this.queue.add(freshness.onSent());
      this.queue.add(() => this.#report(topic));
    } else {
      freshness.onBehind(behind, performance.now());
      if (freshness.behind) this.#report(topic);
    }
  }

  onLogStart(cursor: string): void {
    this.queue.add(() => {
      for (const [partition, { offset }] of parseCursor(cursor) ?? []) this.handlers.logStart?.(partition, offset);
      this.handlers.expired?.();
    });
  }

  /** Call it when messages have become late, or are on time again. */
  onLateness(): void {
    for (const topic of this.request.topics) this.#reportInOrder(topic);
  }

  /** The topics have to catch up again. */
  interrupt(topics: Iterable<string>): void {
    for (const topic of topics) {
      this.#freshness.delete(topic);
      this.#report(topic);
    }
  }

  /** Call it when an SSE request is replaced. The next one knows nothing of what this one has reported (FR8). */
  carryOver(): void {
    for (const [topic, freshness] of this.#freshness)
      if (freshness.isUnavailable) this.interrupt([topic]);
      else if (this.request.wantsProgress && this.channel.isLate?.()) freshness.behind ??= "lagging";
  }

  /** Counts processed records, and returns the additional credit that they earn. */
  #growthAfter(count: number): number {
    const canGrow = this.#processedRecords < GROWN_RECORDS && !this.request.credit && !("group" in this.request);
    this.#processedRecords += count;
    return canGrow && this.#processedRecords >= GROWN_RECORDS ? GROWN_RECORDS - DEFAULT_CREDIT.records : 0;
  }

  #freshnessOf(topic: string): TopicFreshness {
    if (!this.#freshness.has(topic)) this.#freshness.set(topic, new TopicFreshness());
    return this.#freshness.get(topic)!;
  }

  #sampleQueue(waitedMs: number): void {
    const wasLate = this.#queueDelay.isLate;
    this.#queueDelay.sample(waitedMs, performance.now());
    if (this.#queueDelay.isLate !== wasLate) for (const topic of this.request.topics) this.#report(topic);
  }

  #obstacleOf(topic: string): Obstacle | null {
    const isLate = this.#queueDelay.isLate || this.channel.isLate?.() === true;
    return this.#freshnessOf(topic).obstacle(isLate && this.request.wantsProgress === true);
  }

  /** Only being current waits for the records that came before it. */
  #reportInOrder(topic: string): void {
    if (this.#obstacleOf(topic) === null) this.queue.add(() => this.#report(topic));
    else this.#report(topic);
  }

  #report(topic: string): void {
    this.handlers.obstacle?.(topic, this.#obstacleOf(topic));
  }

  cursors(positions = this.processed): ReadonlyMap<string, string> {
    return new Map(Array.from(positions, ([topic, cursor]) => [topic, formatCursor(cursor)]));
  }

  credit(records: number, bytes: number): void {
    this.channel.send({ t: "credit", id: this.id, records, bytes });
  }

  pause(): void {
    this.#paused = true;
    this.channel.send({ t: "pause", id: this.id });
  }

  resume(): void {
    if (this.#paused) for (const freshness of this.#freshness.values()) freshness.onResume();
    this.#paused = false;
    this.channel.send({ t: "resume", id: this.id });
  }

  close(): void {
    this.queue.close();
    this.#leave();
  }

  fail(problem: Problem): void {
    if (!this.queue.isClosed) this.handlers.failed?.(problem);
    this.queue.close();
  }

  /** Starts over on a new connection, and returns the common fields of the `sub` frame. */
  restart(id: SubId) {
    this.id = id;
    this.queue.restart();
    this.#owed = NO_CREDIT;
    this.#processedRecords = 0;
    this.#queueDelay = new Lateness();
    const {
      topics,
      credit = DEFAULT_CREDIT,
      isolation,
      maxWaitMs,
      preview,
      valueFormat,
      serdes,
      filter,
    } = this.request;
    const options = { isolation, max_wait_ms: maxWaitMs, preview, value_format: valueFormat, serdes, filter };
    const { isForPage: versions, wantsProgress } = this.request;
    const fields = definedFields({ ...options, versions, progress: wantsProgress || undefined });
    return { t: "sub" as const, id, topics: [...topics], credit, ...fields };
  }

  /** A pause must be sent again on a new connection. */
  restorePause(): void {
    if (this.#paused) this.pause();
  }

  advance(topic: string, next: Cursor | null, positions = this.processed): void {
    if (next !== null) positions.set(topic, mergeCursor(positions.get(topic) ?? next, next));
  }

  /** Frames omit the topic if there is only one. */
  topicOf(frame: { readonly topic?: string | null }): string {
    return frame.topic ?? this.request.topics[0]!;
  }

  learnTopicIds(ids: Readonly<Record<string, string>> = {}): void {
    for (const [topic, id] of Object.entries(ids)) this.#topicIds.set(topic, id);
  }

  /** Parses the position in a frame that has just arrived, and adds the topic id. Returns null if it is invalid. */
  positionOf(topic: string, text: string): Cursor | null {
    const [cursor, id] = [parseCursor(text), this.#topicIds.get(topic)];
    if (cursor === null || id === undefined) return cursor;
    return new Map(Array.from(cursor, ([partition, position]) => [partition, { topic: id, ...position }]));
  }

  /** Also takes the new id of a recreated topic. */
  readGap(frame: GapFrame): RecordsGap {
    const { p: partition = 0, from = 0, to = 0, reason, topic_id: id } = frame;
    if (id !== undefined) this.#topicIds.set(this.topicOf(frame), id);
    return { topic: this.topicOf(frame), partition, from, to, reason };
  }

  #leave(): void {
    this.channel.send({ t: "unsub", id: this.id });
    this.channel.ended();
  }
}

/** Frames have a plain position if the subscription has one topic, and otherwise an object by topic. */
export function wirePositions(topics: readonly string[], positions: ReadonlyMap<string, string>) {
  return topics.length === 1 ? positions.get(topics[0]!)! : Object.fromEntries(positions);
}
