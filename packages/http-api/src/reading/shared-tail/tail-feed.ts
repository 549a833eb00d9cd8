/**
 * The consumer that fills a topic's shared buffers. It handles only appended records, and stops on any other change
 * (TL8).
 */
import type { Position } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { Consumer, KafkaError, type TailOptions } from "@vitrine/kafka-client";
import { Latch } from "../../latch.ts";
import type { PartitionBuffer } from "./state/partition-buffer.ts";
import { readSharedBatch, type SharedRecord } from "./state/shared-record.ts";
import { TailState } from "./state/tail-state.ts";

export interface FeedHost {
  /** The limit of one partition's buffer. */
  readonly partitionBytes: number;
  /** Called before records are added to the buffers. */
  reserve(records: readonly SharedRecord[]): void;
  onError(error: unknown): void;
}

/** Long enough that idle feeds cost almost nothing. */
const FETCH_WAIT_MS = 20_000;
/** Bounds what one step adds to the buffers, however well the batches were compressed. */
const POLL = { timeoutMs: Infinity, maxRecords: 2_000, maxBytes: 256 * 1024 };
const FETCH_BYTES = 512 * 1024;
const SWEEP_MS = 1_000;
/** Long polls leave between their requests, so an unused partition stays for this many sweeps. */
const LINGER_SWEEPS = 5;
/** Records stay for this many sweeps, so that the buffer does not keep what compaction has removed. */
const EXPIRY_SWEEPS = 60;
const PROGRESS_EVENTS_PER_SWEEP = 200;

/** Whether a feed of one can serve the readers of the other. */
export function isSameTopic(one: TopicInfo | undefined, other: TopicInfo): boolean {
  return one?.topicId === other.topicId && one.partitions.length === other.partitions.length;
}

export class TailFeed {
  readonly engine: Engine;
  readonly topic: TopicInfo;
  readonly isolation: TailOptions["isolation"];
  readonly host: FeedHost;
  readonly state = new TailState(() => this.#demand.open());
  /** Changes whenever a quota may have changed. */
  metadataVersion = 0;
  /** While set, no partition is removed. */
  isAdmitting = false;
  readonly #consumer: Consumer;
  readonly #demand = new Latch();
  readonly #advanced = new Latch();
  readonly #release: () => void;
  /** For each partition, the last sweep that found it in use, and its head offset at each recent sweep. */
  readonly #ages = new Map<number, { usedSweep: number; readonly heads: number[] }>();
  #sweeps = 0;
  #readSweep = 0;
  #isAwaited = false;
  #isStopped = false;

  constructor(source: Pick<TailFeed, "engine" | "topic" | "isolation" | "host">, onStopped: () => void) {
    const { engine, topic, isolation, host } = source;
    this.engine = engine;
    this.topic = topic;
    this.isolation = isolation;
    this.host = host;
    this.#consumer = new Consumer(engine, {
      isolation,
      offsetReset: "none",
      fetchMaxWaitMs: FETCH_WAIT_MS,
      fetchMaxBytes: FETCH_BYTES,
      prefetchBytes: FETCH_BYTES,
      readBatch: readSharedBatch,
      takesEchoes: true,
    });
    const timer = setInterval(() => this.#sweep(), SWEEP_MS).unref();
    const stopMetadata = engine.onMetadata(() => {
      this.metadataVersion++;
      if (!isSameTopic(engine.topic(topic.name), topic) || engine.quota("fetch") !== null) this.stop();
    });
    this.#release = () => {
      clearInterval(timer);
      stopMetadata();
      onStopped();
    };
    void this.#run();
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Whether the last request for a partition failed. The consumer is retrying it. */
  get hasErrors(): boolean {
    return this.#consumer.assignment().some(({ lastError }) => lastError !== null);
  }

  /** Adds missing partitions at these offsets, and waits until all have reached them. Returns whether they did. */
  async reach(ends: ReadonlyMap<number, Position>, deadlineMs: number): Promise<boolean> {
    const { buffers } = this.state;
    const added = [...ends].filter(([partition]) => !buffers.has(partition));
    for (const [partition, { offset }] of added) {
      this.state.addPartition(partition, offset);
      this.#ages.set(partition, { usedSweep: 0, heads: [] });
    }
    if (added.length > 0) this.#assign();
    for (const [partition] of added) this.#seekToHead(buffers.get(partition)!);
    for (const partition of ends.keys()) this.#ages.get(partition)!.usedSweep = this.#sweeps;
    this.#readSweep = this.#sweeps;
    const isReached = () =>
      ends.entries().every(([partition, { offset }]) => {
        const buffer = buffers.get(partition);
        return buffer !== undefined && buffer.log !== null && buffer.head.offset >= offset;
      });
    this.#isAwaited = true;
    while (!this.#isStopped && !isReached() && performance.now() < deadlineMs) {
      this.#demand.open();
      await this.#advanced.wait(Math.max(1, deadlineMs - performance.now()));
    }
    this.#isAwaited = false;
    return isReached();
  }

  /** Records a position that the leader accepted or returned. With an epoch, the consumer detects truncation too. */
  confirm(buffer: PartitionBuffer, position: Position): void {
    buffer.confirm(position);
    if (this.state.learnEpoch(buffer, position)) this.#seekToHead(buffer);
  }

  stop(): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    void this.#consumer.close();
    this.state.close();
    this.#demand.open();
    this.#advanced.open();
    this.#release();
  }

  async #run(): Promise<void> {
    try {
      while (!this.#isStopped) {
        const isAhead = !this.#isAwaited && this.state.unreadBytes > this.host.partitionBytes / 4;
        await (isAhead ? this.#demand.wait() : this.#poll());
      }
    } catch (error) {
      // After a Kafka error, each reader falls back to its own consumer, which reports the error.
      if (!(error instanceof KafkaError)) this.host.onError(error);
      this.stop();
    }
  }

  async #poll(): Promise<void> {
    const batches = await this.#consumer.poll(POLL);
    if (this.#isStopped || batches.some(({ reset }) => reset !== null)) return this.stop();
    const { state, host } = this;
    // Evicting before appending lets readers see every record, even one that exceeds the limit.
    for (const { partition, records } of batches) {
      const buffer = state.buffers.get(partition)!;
      if (buffer.sizeBytes > host.partitionBytes) buffer.shrinkTo(host.partitionBytes * 0.75);
      host.reserve(records as readonly SharedRecord[]);
    }
    for (const { partition, records, next, log } of batches)
      state.append(partition, records as readonly SharedRecord[], next, log!);
    // Transaction markers and aborted records move positions without a batch.
    for (const { partition, position, log } of this.#consumer.assignment())
      if (log !== null) state.append(partition, [], position!, log);
    this.#advanced.open();
    // Readers get a turn before more of a large response is added.
    await new Promise(setImmediate);
  }

  #assign(): void {
    const topic = this.topic.name;
    this.#consumer.assign(Array.from(this.state.buffers.keys(), (partition) => ({ topic, partition })));
  }

  #seekToHead({ partition, head }: PartitionBuffer): void {
    this.#consumer.seek({ topic: this.topic.name, partition }, { ...head, topic: this.topic.topicId });
  }

  #sweep(): void {
    const { state } = this;
    const sweep = ++this.#sweeps;
    if (state.hasIdleCursor || state.wasRead) this.#readSweep = sweep;
    state.wasRead = false;
    const isUnused = (since: number) => !this.isAdmitting && sweep - since > LINGER_SWEEPS;
    if (isUnused(this.#readSweep)) return this.stop();
    const partitionCount = state.buffers.size;
    for (const [partition, buffer] of state.buffers) {
      const age = this.#ages.get(partition)!;
      if (buffer.readers > 0) age.usedSweep = sweep;
      if (isUnused(age.usedSweep)) state.removePartition(partition);
      if (age.heads.push(buffer.head.offset) > EXPIRY_SWEEPS) buffer.dropBefore(age.heads.shift()!);
    }
    if (state.buffers.size < partitionCount) this.#assign();
    state.reportProgress(PROGRESS_EVENTS_PER_SWEEP);
  }
}
