/**
 * Follows one topic through a `Consumer`, one event at a time: it finds the start, adds new partitions, and reports
 * gaps, the end of the log and the deletion of the topic. It fetches again only when every batch has been taken, so a
 * stalled reader holds one response (`fetchBytes`) per leader.
 */
import type { NodeId, Position, Uuid } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import type { RecordBytes } from "@vitrine/protocol";
import { sleep } from "../backoff.ts";
import { fail, type Failure, failureOf, KafkaError } from "../failure.ts";
import { untilMetadata } from "../metadata/metadata-wait.ts";
import { listConfirmedEnds, mayEndBeStale } from "../read/confirm-ends.ts";
import type { LogRecord } from "../read/log-record.ts";
import { pauseOutlastsTombstones } from "../read/missed-tombstones.ts";
import { earlierPositions, startPositions, type TailStart } from "../read/start-position.ts";
import { hiddenTopic } from "../metadata/authorization.ts";
import { awaitPartitions, findTopic, noPartition, refreshTopic } from "../metadata/topic-lookup.ts";
import { Consumer } from "./consumer.ts";
import type { ConsumerOptions, Isolation } from "./options.ts";
import { outsideLog } from "./state/consumer-state.ts";
import type { ConsumerBatch } from "./state/types.ts";

interface TailContext {
  readonly engine: Engine;
  /** Closes the tail. */
  readonly closing: AbortSignal;
}

export interface TailOptions {
  readonly topic: string;
  /** Default: all partitions, including those that are added later. */
  readonly partitions?: readonly number[];
  readonly start: TailStart;
  readonly isolation: Isolation;
  /** The size of one leader's response. Default: 1 MiB. */
  readonly fetchBytes?: number;
  /** Fetching continues until this much is buffered. Default: any record stops it. */
  readonly prefetchBytes?: number;
  /** Any start past the end is a gap, not an error, for a reader that would retry it forever. */
  readonly resetsPastEnd?: boolean;
}

export type TailEvent<Bytes = Uint8Array> =
  | {
      readonly type: "records";
      readonly partition: number;
      /** Never empty, ascending. */
      readonly records: readonly LogRecord<Bytes>[];
      /** The position before the batch, if its source provides it. */
      readonly start?: Position;
      /** The position after the last record. */
      readonly next: Position;
      readonly highWatermark: number;
      readonly logStart: number;
      readonly leader: NodeId;
    }
  /** Reading continues at `to`. After a truncation or recreation, the reader must discard what it has from `to` on. */
  | {
      readonly type: "gap";
      readonly partition: number;
      readonly from: number;
      readonly to: number;
      readonly reason: "retention" | "truncated" | "topic_recreated" | "not_searched";
      readonly next: Position;
    }
  /** Every partition is at its end. Reported once each time the end is reached. */
  | { readonly type: "caught-up" }
  /** The tail cannot continue, and is closed. */
  | { readonly type: "error"; readonly failure: Failure };

/** Long enough that thousands of idle tails cost almost nothing. */
const FETCH_WAIT_MS = 20_000;
const START_TIMEOUT_MS = 10_000;
const CONFIRM_RETRY_MS = 100;
/** How long a tail waits for its deleted topic to be recreated. */
const RECREATION_TIMEOUT_MS = 2_000;

/** Resolves once the start is known. Throws for an unknown topic or partition, or an unavailable leader. */
export async function openRecordTail(context: TailContext, options: TailOptions): Promise<RecordTail> {
  const tail = new RecordTail(context, options, await findTailTopic(context.engine, options));
  await tail.seek(options.start);
  context.closing.addEventListener("abort", tail.close, { once: true });
  if (context.closing.aborted) tail.close();
  return tail;
}

/** Throws for an unknown topic or partition. */
export async function findTailTopic(engine: Engine, options: TailOptions): Promise<TopicInfo> {
  const known = await awaitPartitions(engine, await findTopic(engine, options.topic), options.partitions ?? []);
  // A cursor with another topic id may be newer than this process's metadata.
  const topic = earlierPositions(known, options.start).size === 0 ? known : await refreshTopic(engine, known);
  const missing = options.partitions?.find((partition) => topic.partitions[partition] === undefined);
  if (missing !== undefined) fail(noPartition(topic, missing));
  return topic;
}

/** The gaps between a cursor's positions in an earlier topic and the `positions` at which reading starts. */
export function recreationGaps(topic: TopicInfo, start: TailStart, positions: ReadonlyMap<number, Position>) {
  return [...earlierPositions(topic, start)].flatMap(([partition, { offset: from }]) => {
    const to = positions.get(partition)?.offset;
    return to === undefined ? [] : { partition, from, to, reason: "topic_recreated" as const };
  });
}

/** A batch as records or as a gap, for a reader of the topic with this id. */
export function eventOf<Bytes>(batch: ConsumerBatch<Bytes>, topicId: Uuid): TailEvent<Bytes> {
  const { partition, records, reset, log, leader } = batch;
  const next = local(batch.next, topicId);
  if (reset !== null) {
    const reason = reset.reason === "beyond_end" ? "truncated" : reset.reason;
    return { type: "gap", partition, from: reset.from.offset, to: next.offset, next, reason };
  }
  const { highWatermark, logStart } = log!;
  return { type: "records", partition, records, next, highWatermark, logStart, leader };
}

function local(position: Position, topicId: Uuid): Position {
  return position.topic === topicId ? { offset: position.offset, epoch: position.epoch } : position;
}

export class RecordTail<Bytes extends RecordBytes = Uint8Array> {
  readonly #context: TailContext;
  readonly #options: Omit<TailOptions, "start">;
  readonly #consumer: Consumer<Bytes>;
  #topic: TopicInfo;
  /** Events that come before the consumer's next batch. */
  #events: TailEvent<Bytes>[] = [];
  /** A cursor's positions in an earlier topic. They stay until their gap is taken, so a reconnect reports it too. */
  #earlier = new Map<number, Position>();
  #isCaughtUp = false;
  /** The offsets still to reach before the first `caught-up`; Infinity while one is unknown. Null before the check. */
  #ends: Map<number, number> | null = null;
  #isClosed = false;
  #awaitsRecreation = false;
  #isInterrupted = false;
  readonly #wakeUp = () => this.#consumer.wakeUp();

  /** Call `seek` first. Unlike a tail from `openRecordTail`, it does not close with its context. */
  constructor(
    context: TailContext,
    options: Omit<TailOptions, "start"> & Pick<ConsumerOptions<Bytes>, "readBatch">,
    topic: TopicInfo,
  ) {
    this.#context = context;
    this.#options = options;
    this.#topic = topic;
    this.#consumer = new Consumer(context.engine, {
      isolation: options.isolation,
      offsetReset: "latest",
      fetchMaxWaitMs: FETCH_WAIT_MS,
      prefetchBytes: options.prefetchBytes ?? 1,
      takesEchoes: true,
      ...(options.readBatch !== undefined && { readBatch: options.readBatch }),
      ...(options.fetchBytes !== undefined && { fetchMaxBytes: options.fetchBytes }),
    });
  }

  /** Changes when the topic is recreated, but only during `poll` and `next`. */
  get topicId(): Uuid {
    return this.#topic.topicId;
  }

  get topic(): TopicInfo {
    return this.#topic;
  }

  /** Whether it was cut off for so long since the last `seek` that compaction may have removed unread tombstones. */
  mayHaveMissedTombstones(): boolean {
    return this.#consumer
      .assignment()
      .some(({ longestPauseMs }) => pauseOutlastsTombstones(this.#topic, longestPauseMs));
  }

  /** The positions after the events that were taken. Only those in an earlier topic have a topic id. */
  positions(): ReadonlyMap<number, Position> {
    const positions = new Map<number, Position>();
    for (const { partition, next } of this.#consumer.positions()) positions.set(partition, local(next, this.topicId));
    for (const [partition, position] of this.#earlier) positions.set(partition, position);
    return positions;
  }

  /** Discards the events that were not taken. */
  async seek(start: TailStart): Promise<void> {
    const topic = this.#topic;
    const deadline = performance.now() + START_TIMEOUT_MS;
    const query = { topic, partitions: this.#partitions(), start, isolation: this.#options.isolation, deadline };
    const positions = await startPositions(this.#context.engine, query);
    if (this.#isClosed) return;
    this.#assign(positions);
    // This start has already listed the ends.
    this.#ends = start.from === "latest" ? new Map() : null;
    this.#isCaughtUp = false;
    this.#earlier = new Map([...earlierPositions(topic, start)].filter(([partition]) => positions.has(partition)));
    const gaps = recreationGaps(topic, start, positions);
    this.#events = gaps.map((gap) => ({ type: "gap", ...gap, next: positions.get(gap.partition)! }));
  }

  /** The next event if one is available now, else null. */
  poll(): TailEvent<Bytes> | null {
    if (this.#isClosed) return null;
    // A reader that collects records for a while gets them together, so the end is checked again.
    if (this.#options.prefetchBytes !== undefined && this.#events[0]?.type === "caught-up") {
      this.#events.shift();
      this.#isCaughtUp = false;
    }
    if (this.#events.length === 0) this.#followTopic();
    if (this.#events.length === 0) this.#add(this.#consumer.pollBuffered({ maxBatches: 1 })[0]);
    const event = this.#events.shift() ?? null;
    if (event?.type === "gap") this.#earlier.delete(event.partition);
    if (event?.type === "error") this.close();
    return event;
  }

  /** The next event; null when the tail is closed or interrupted, or the signal fires. One call at a time. */
  async next(signal?: AbortSignal): Promise<TailEvent<Bytes> | null> {
    this.#isInterrupted = false;
    for (;;) {
      const event = this.poll();
      if (event !== null || this.#isClosed || this.#isInterrupted || signal?.aborted === true) return event;
      const stopMetadata = this.#context.engine.onMetadata(this.#wakeUp);
      signal?.addEventListener("abort", this.#wakeUp);
      try {
        const [batch] = await this.#consumer.poll({ timeoutMs: Infinity, maxBatches: 1 });
        if (batch === undefined) continue;
        if (batch.next.topic !== this.topicId) this.#followTopic();
        this.#add(batch);
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        this.#fail(error.failure);
      } finally {
        stopMetadata();
        signal?.removeEventListener("abort", this.#wakeUp);
      }
    }
  }

  /** Ends the call of `next` that is waiting. */
  interrupt(): void {
    this.#isInterrupted = true;
    this.#wakeUp();
  }

  readonly close = (): void => {
    // The positions stay readable, for the last frame or event id.
    this.#earlier = new Map(this.positions());
    this.#isClosed = true;
    this.#context.closing.removeEventListener("abort", this.close);
    void this.#consumer.close();
  };

  #partitions(): readonly number[] {
    return this.#options.partitions ?? this.#topic.partitions.map(({ partition }) => partition);
  }

  /** Assigns all partitions, and moves those in `positions`. */
  #assign(positions: ReadonlyMap<number, Position>): void {
    const { name: topic, topicId } = this.#topic;
    this.#consumer.assign(this.#partitions().map((partition) => ({ topic, partition })));
    for (const [partition, position] of positions)
      this.#consumer.seek({ topic, partition }, { ...position, topic: topicId });
  }

  /** Queues the event for a batch, and `caught-up` if the end has been reached. */
  #add(batch: ConsumerBatch<Bytes> | undefined): void {
    if (batch !== undefined) this.#events.push(this.#eventOf(batch));
    if (batch?.reset === null) this.#isCaughtUp = false;
    if (batch?.reset) this.#ends = null;
    if (this.#isCaughtUp || !this.#consumer.isCaughtUp() || !this.#hasReachedEnds()) return;
    this.#isCaughtUp = true;
    this.#events.push({ type: "caught-up" });
  }

  /** Call it when the consumer is caught up, which may be with a new leader's stale high watermark (RD14). */
  #hasReachedEnds(): boolean {
    if (this.#ends === null) {
      const topic = this.#context.engine.topicById(this.topicId) ?? this.#topic;
      const suspects = this.#consumer
        .assignment()
        .filter(({ partition, position, log }) => mayEndBeStale(topic, partition, position!, log!.end));
      this.#ends = new Map(suspects.map(({ partition }) => [partition, Infinity]));
      this.#listEnds(this.#ends).catch((error: unknown) =>
        this.#fail(failureOf("UNKNOWN_SERVER_ERROR", String(error))),
      );
    }
    for (const [partition, end] of this.#ends)
      if ((this.#consumer.position({ topic: this.#topic.name, partition })?.offset ?? end) >= end)
        this.#ends.delete(partition);
    return this.#ends.size === 0;
  }

  /** Retries for as long as the fetches do: until the tail moves or closes. */
  async #listEnds(ends: Map<number, number>): Promise<void> {
    const { engine } = this.#context;
    const { isolation } = this.#options;
    for (let partitions = [...ends.keys()]; partitions.length > 0 && ends === this.#ends && !this.#isClosed;) {
      const listed = await listConfirmedEnds(engine, engine.topicById(this.topicId) ?? this.#topic, {
        partitions,
        isolation,
      });
      for (const [partition, { error, offset }] of listed) if (error === "NONE") ends.set(partition, offset);
      partitions = partitions.filter((partition) => ends.get(partition) === Infinity);
      if (partitions.length === 0) this.#wakeUp();
      else await sleep(CONFIRM_RETRY_MS, undefined, engine);
    }
  }

  #eventOf(batch: ConsumerBatch<Bytes>): TailEvent<Bytes> {
    const { reset, log } = batch;
    if (reset?.reason === "topic_recreated") this.#isCaughtUp = false;
    // Without an epoch, the position was never in the log: the reader requested an offset that does not exist yet.
    if (reset?.reason === "beyond_end" && reset.from.epoch < 0 && this.#options.resetsPastEnd !== true)
      return { type: "error", failure: outsideLog(batch, reset.from.offset, log!) };
    return eventOf(batch, this.topicId);
  }

  #followTopic(): void {
    const before = this.#topic;
    const topic = this.#context.engine.topic(before.name);
    if (topic === undefined) return void this.#awaitRecreation();
    this.#topic = topic;
    if (topic.partitions.length === before.partitions.length) return;
    const missing = this.#options.partitions?.find((partition) => topic.partitions[partition] === undefined);
    if (missing !== undefined) return this.#fail(noPartition(topic, missing));
    // All records of an added partition are new.
    const added = this.#partitions().filter((partition) => partition >= before.partitions.length);
    this.#assign(new Map(added.map((partition) => [partition, { offset: 0, epoch: -1 }])));
  }

  /** An engine that has lost its brokers keeps its metadata, so a missing topic was deleted or is hidden by ACLs. */
  async #awaitRecreation(): Promise<void> {
    if (this.#awaitsRecreation) return;
    this.#awaitsRecreation = true;
    const { engine } = this.#context;
    const { name } = this.#topic;
    const isSettled = () => this.#isClosed || engine.topic(name) !== undefined;
    const isFound = await untilMetadata(engine, isSettled, performance.now() + RECREATION_TIMEOUT_MS, [name]);
    const hidden = isFound ? null : await hiddenTopic(engine, name);
    this.#awaitsRecreation = false;
    if (!isSettled())
      this.#fail(hidden ?? failureOf("UNKNOWN_TOPIC_OR_PARTITION", `the topic ${name} was deleted`, { topic: name }));
  }

  #fail(failure: Failure): void {
    this.#events.push({ type: "error", failure });
    this.#wakeUp();
  }
}
