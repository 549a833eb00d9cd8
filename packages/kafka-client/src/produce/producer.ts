/**
 * Sends records to partition leaders. Each lane (topic, partition, acks, timeout) has one Produce request in flight.
 * Records that arrive meanwhile form the next batch, so small requests share batches and a lane preserves arrival
 * order. Batches linger only when many requests are concurrent. `queueBytesMax` limits the bytes queued in all lanes;
 * at the limit, `room` waits.
 */
import type { Random } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/engine";
import type { Compression } from "@vitrine/protocol";
import type { Failure } from "../failure.ts";
import { FULL_BATCH_BYTES, StickyPartitioner } from "../sticky-partitioner.ts";
import { sendWithKey } from "./idempotency-key.ts";
import { LaneQueue } from "./lane-queue.ts";
import type { Ended, Job } from "./lane-queue.ts";
import { recordBytesMax } from "./new-record.ts";
import type { NewRecord } from "./new-record.ts";
import { ProducerSequences } from "./producer-sequences.ts";
import { sendBatch, type BatchIdentity } from "./send-batch.ts";
import { notSentInTime } from "./why.ts";
import type { IdentifiedWrite, WriteIdentity } from "./write-identity.ts";
import { type Writer, Writers } from "./writers.ts";

export type Acks = "0" | "1" | "all";

export interface Delivery {
  readonly topic: TopicInfo;
  readonly partition: number;
  readonly acks: Acks;
  readonly timeoutMs: number;
  /** Default: none. */
  readonly compression?: Compression;
}

export type ProduceOutcome =
  | {
      readonly ok: true;
      /** Offset of the job's first record; the others follow without a hole. */
      readonly firstOffset: number;
      /** Set where the topic stamps records itself (message.timestamp.type=LogAppendTime). */
      readonly logAppendTimeMs: number | null;
      readonly leader: number;
      readonly leaderEpoch: number;
      /** The batch had been written before; these are its old offsets. */
      readonly duplicate?: true;
    }
  | {
      readonly ok: false;
      readonly failure: Failure;
      /** The records at fault, by index, where the leader names them. */
      readonly faults?: readonly RecordFault[];
    };

export interface RecordFault {
  readonly index: number;
  readonly failure: Failure;
}

/** Told once for each run of neighbouring records that share an outcome. */
export type TellRecords = (index: number, count: number, outcome: ProduceOutcome) => void;

/** Records, and the sum of their sizes as `recordBytesMax` has them. */
interface Load {
  readonly records: readonly NewRecord[];
  readonly bytes: number;
}

interface Lane {
  readonly key: string;
  /** Topic id and partition. */
  readonly place: string;
  readonly writer: Writer;
  readonly delivery: Delivery;
  readonly queue: LaneQueue;
  running: boolean;
  /** Jobs whose batch is under way. */
  away: number;
}

/** Requests under way at the same time that are a crowd. */
const CROWD_JOBS = 16;
/** It is over when nobody has seen one for so long: between two batches nearly all of them wait for their writers. */
const CROWD_MS = 50;
/**
 * So long a batch waits for more records in a crowd; less than Kafka's producers wait by default (`linger.ms`, 5 since 4.0). With 64 writers that nearly
 * halves what the brokers spend on each record.
 */
const LINGER_MS = 3;
/** Header of a batch, and a little air. */
const BATCH_OVERHEAD = 128;
const BATCH_BYTES_MAX = 1_048_588;
/** A partition whose batch has been away for so long gets no more records without a key: its leader may be gone. */
const SLOW_MS = 50;

/** Largest sum of record sizes that fits one batch of the topic. */
export function batchRoom({ config }: TopicInfo): number {
  const set = Number(config.get("max.message.bytes") ?? BATCH_BYTES_MAX);
  return Math.max(1, Math.min(set, BATCH_BYTES_MAX) - BATCH_OVERHEAD);
}

function bytesOf(records: readonly NewRecord[]): number {
  return records.reduce((sum, record) => sum + recordBytesMax(record), 0);
}

export class Producer {
  readonly #engine: Engine;
  readonly #queueBytesMax: number;
  readonly #lanes = new Map<string, Lane>();
  readonly #queuedBytes = new Map<string, number>();
  readonly #sticky: StickyPartitioner;
  readonly #writers = new Writers();
  readonly #sequences = new ProducerSequences();
  /** When the batch that is away left, by topic id and partition. */
  readonly #leftAtMs = new Map<string, number>();
  #bytes = 0;
  #waiters: (() => void)[] = [];
  #crowdSeenMs = -Infinity;

  constructor(options: { engine: Engine; queueBytesMax: number; random: Random }) {
    this.#engine = options.engine;
    this.#queueBytesMax = options.queueBytesMax;
    this.#sticky = new StickyPartitioner(options.random);
  }

  /** Bytes that wait or are in flight. */
  get queuedBytes(): number {
    return this.#bytes;
  }

  /** Resolves when the queue has room again; a body is read only then. */
  async room(): Promise<void> {
    while (this.#bytes >= this.#queueBytesMax) await new Promise<void>((resolve) => this.#waiters.push(resolve));
  }

  /** Partition for records without a key: sticky per batch, adaptive. */
  stickyPartition({ topicId, partitions }: TopicInfo): number {
    const queued = (partition: number) => this.#queuedBytes.get(`${topicId}/${partition}`) ?? 0;
    const partition = this.#sticky.choose(topicId, partitions, queued);
    const leftAtMs = this.#leftAtMs.get(`${topicId}/${partition}`);
    if (leftAtMs === undefined || performance.now() - leftAtMs < SLOW_MS) return partition;
    this.#sticky.leave(topicId, partition);
    return this.#sticky.choose(topicId, partitions, queued);
  }

  /** Sends records as part of one batch: all of them are written, next to each other, or none. */
  send(delivery: Delivery, records: readonly NewRecord[]): Promise<ProduceOutcome> {
    const { promise, resolve } = Promise.withResolvers<ProduceOutcome>();
    this.#add(delivery, { records, bytes: bytesOf(records) }, true, (_index, _count, outcome) => resolve(outcome));
    return promise;
  }

  /** Sends records as a batch of its own, which its leader knows when it comes again. */
  sendAs(identity: BatchIdentity, delivery: Delivery, records: readonly NewRecord[]): Promise<ProduceOutcome> {
    return this.#sendAlone(delivery, records, ({ send }) => send(identity));
  }

  /** The same for a caller that identifies its request, so that a repeat writes nothing. */
  sendOnce(identity: WriteIdentity, delivery: Delivery, records: readonly NewRecord[]): Promise<ProduceOutcome> {
    return this.#sendAlone(delivery, records, (write) =>
      identity.kind === "key" ? sendWithKey(identity, write) : this.#sequences.send(identity, write),
    );
  }

  async #sendAlone(
    delivery: Delivery,
    records: readonly NewRecord[],
    run: (write: IdentifiedWrite) => Promise<ProduceOutcome>,
  ): Promise<ProduceOutcome> {
    const engine = this.#engine;
    const deadline = performance.now() + delivery.timeoutMs;
    const send = (identity: BatchIdentity) => sendBatch(engine, delivery, records, deadline, identity);
    const bytes = bytesOf(records);
    this.#count(delivery, bytes);
    try {
      return await run({ engine, delivery, records, deadline, send });
    } finally {
      this.#count(delivery, -bytes);
    }
  }

  /** Sends records of which each stands for itself: one that is refused does not keep the others from being written, in their order. */
  sendEach(delivery: Delivery, load: Load, tell: TellRecords): void {
    this.#add(delivery, load, false, tell);
  }

  #add(delivery: Delivery, { records, bytes }: Load, whole: boolean, tell: TellRecords): void {
    const { topic, partition, acks, timeoutMs } = delivery;
    const key = `${topic.topicId}/${partition}/${acks}/${timeoutMs}`;
    let lane = this.#lanes.get(key);
    if (lane === undefined) {
      const place = `${topic.topicId}/${partition}`;
      const writer = this.#writers.take(place);
      lane = { key, place, writer, delivery, queue: new LaneQueue(), running: false, away: 0 };
      this.#lanes.set(key, lane);
    }
    this.#count(delivery, bytes);
    lane.queue.add({ records, bytes, from: 0, deadline: performance.now() + timeoutMs, whole, tell });
    if (!lane.running) {
      lane.running = true;
      // One turn of the loop later: requests that arrived in the same poll phase share the batch.
      setImmediate(() => void this.#run(lane));
    }
  }

  async #run(lane: Lane): Promise<void> {
    const { delivery, queue } = lane;
    while (!queue.isEmpty) {
      if (this.#isCrowded() && queue.bytes < FULL_BATCH_BYTES)
        await new Promise((resolve) => setTimeout(resolve, LINGER_MS));
      const { batch, late } = queue.take(performance.now(), this.#batchRoom(delivery.topic));
      for (const job of late)
        this.#end(lane, { job, outcome: { ok: false, failure: notSentInTime(this.#engine, delivery) } });
      if (batch.length > 0) await this.#ship(lane, batch);
    }
    lane.running = false;
    this.#lanes.delete(lane.key);
    this.#writers.giveBack(lane.place, lane.writer);
  }

  #isCrowded(): boolean {
    const nowMs = performance.now();
    let jobs = 0;
    // Each lane has one at least, so a few are looked at.
    for (const { queue, away } of this.#lanes.values()) {
      jobs += queue.length + away;
      if (jobs < CROWD_JOBS) continue;
      this.#crowdSeenMs = nowMs;
      return true;
    }
    return nowMs - this.#crowdSeenMs < CROWD_MS;
  }

  async #ship(lane: Lane, batch: readonly Job[]): Promise<void> {
    const { place } = lane;
    const { topic, partition } = lane.delivery;
    const records = batch.length === 1 ? batch[0]!.records : batch.flatMap((job) => job.records);
    const bytes = batch.reduce((sum, job) => sum + job.bytes, 0);
    this.#sticky.batchLeft(topic.topicId, partition, { records: records.length, bytes });
    this.#leftAtMs.set(place, performance.now());
    lane.away = batch.length;
    const outcome = await this.#sendOnceOrTell(lane, records, batch[0]!.deadline);
    lane.away = 0;
    this.#leftAtMs.delete(place);
    if (!outcome.ok) {
      for (const ended of lane.queue.refused(batch, outcome)) this.#end(lane, ended);
      return;
    }
    let index = 0;
    for (const job of batch) {
      this.#end(lane, { job, outcome: { ...outcome, firstOffset: outcome.firstOffset + index } });
      index += job.records.length;
    }
  }

  async #sendOnceOrTell(
    { delivery, writer }: Lane,
    records: readonly NewRecord[],
    deadline: number,
  ): Promise<ProduceOutcome> {
    for (;;) {
      const outcome = await sendBatch(this.#engine, delivery, records, deadline, writer.identity);
      if (writer.settle(outcome, records.length) === "again") continue;
      if (!outcome.ok) return outcome;
      // That a leader had it already is our own business: the caller has sent it once.
      const { duplicate: _, ...written } = outcome;
      return written;
    }
  }

  #batchRoom(topic: TopicInfo): number {
    return batchRoom(this.#engine.topicById(topic.topicId) ?? topic);
  }

  #end(lane: Lane, { job, outcome }: Ended): void {
    this.#count(lane.delivery, -job.bytes);
    job.tell(job.from, job.records.length, outcome);
  }

  #count(delivery: Delivery, bytes: number): void {
    this.#bytes += bytes;
    const key = `${delivery.topic.topicId}/${delivery.partition}`;
    const queued = (this.#queuedBytes.get(key) ?? 0) + bytes;
    if (queued <= 0) this.#queuedBytes.delete(key);
    else this.#queuedBytes.set(key, queued);
    if (this.#bytes < this.#queueBytesMax && this.#waiters.length > 0) {
      const waiters = this.#waiters;
      this.#waiters = [];
      for (const waiter of waiters) waiter();
    }
  }
}
