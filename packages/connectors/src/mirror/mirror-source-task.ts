/** Consumes partitions of the source cluster, and records the offsets of the copies. */
import type {
  Position,
  SourceContext,
  SourceOffset,
  SourceRecord,
  SourceTask,
  WrittenRecord,
} from "@vitrine/connect/plugin";
import type { KafkaEngine } from "@vitrine/kafka-client/network-engine";
import { Consumer, type ConsumerBatch, KafkaError, type LogRecord } from "@vitrine/kafka-client";
import { pause } from "../pause.ts";
import { RetriableError } from "../retriable-error.ts";
import { consumerOf, namesOf, openCluster } from "./clusters.ts";
import { type OffsetSync, writeOffsetSync } from "./mirror-records.ts";
import { readShare } from "./plan-mirror.ts";
import { positionAfter, sourceOffsetOf } from "./source-offsets.ts";
import type { MirrorSourceConfig } from "./source-settings.ts";
import { type MirrorNames, offsetSyncsTopic, remoteTopic } from "./topic-names.ts";

const PREFETCH_BYTES = 1 << 20;
const POLL_MS = 500;
/** How long the source may be unreachable before the task reports it. */
const RETRY_TIMEOUT_MS = 10_000;

interface SourcePartition {
  readonly topic: string;
  readonly partition: number;
  /** The source offset of the last record or checkpoint that a poll returned, in this run or an earlier one. */
  given: Position | null;
  /** The last offset sync. */
  synced: { readonly upstream: number; readonly downstream: number; readonly topicId: unknown } | null;
}

export class MirrorSourceTask implements SourceTask {
  readonly #config: MirrorSourceConfig;
  readonly #names: MirrorNames;
  readonly #parts = new Map<string, SourcePartition>();
  readonly #share: string;
  readonly #syncs: OffsetSync[] = [];
  /** Positions that no record carries. Each is stored after an empty poll, before the next records are read. */
  readonly #checkpoints: SourceOffset[] = [];
  #consumer: Consumer | null = null;
  #engine: KafkaEngine | null = null;
  #context: SourceContext | null = null;
  #goodMs = performance.now();

  constructor(config: MirrorSourceConfig, share: string) {
    this.#config = config;
    this.#names = namesOf(config);
    this.#share = share;
  }

  async start(context: SourceContext): Promise<void> {
    this.#context = context;
    const share = readShare(this.#share);
    const stored = await context.offsets(share.map((part) => this.#sourcePartition(part)));
    for (const [i, { topic, partition }] of share.entries())
      this.#parts.set(`${topic}:${partition}`, { topic, partition, given: stored[i] ?? null, synced: null });
  }

  async poll(signal: AbortSignal): Promise<readonly SourceRecord[]> {
    if (this.#parts.size === 0) {
      await pause(60_000, signal);
      return [];
    }
    while (!signal.aborted) {
      const consumer = (this.#consumer ??= await this.#open());
      if (this.#checkpoints.length > 0) return [];
      if (this.#syncs.length > 0) return this.#syncs.splice(0).map((sync) => this.#syncRecord(sync));
      const batches = await consumer.poll({ timeoutMs: POLL_MS, signal }).catch((error: unknown) => {
        // An unreadable partition is reported below, while the others are copied.
        if (error instanceof KafkaError) return [];
        throw error;
      });
      const records = batches.flatMap((batch) => this.#take(batch));
      this.#notePositions(consumer);
      if (!signal.aborted) this.#checkConnection(consumer, batches.length > 0);
      if (records.length > 0) return records;
    }
    return [];
  }

  checkpoint(): SourceOffset | null {
    return this.#checkpoints.shift() ?? null;
  }

  written(records: readonly WrittenRecord[]): void {
    if (!this.#config["emit.offset-syncs.enabled"]) return;
    const syncsTopic = offsetSyncsTopic(this.#names);
    for (const { record, offset } of records) {
      const { topic, partition } = record.sourcePartition;
      const part = this.#parts.get(`${String(topic as string)}:${Number(partition)}`);
      if (part === undefined || offset < 0 || record.topic === syncsTopic) continue;
      const upstream = Number(record.sourceOffset["offset"]);
      const { synced } = part;
      const topicId = record.sourceOffset["topic_id"];
      const isSteady =
        synced !== null && synced.topicId === topicId && upstream - synced.upstream === offset - synced.downstream;
      if (isSteady && upstream - synced.upstream < this.#config["offset.lag.max"]) continue;
      part.synced = { upstream, downstream: offset, topicId };
      this.#syncs.push({ topic: part.topic, partition: part.partition, upstream, downstream: offset });
    }
  }

  stop(): void {
    void this.#consumer?.close();
    this.#engine?.close();
  }

  #sourcePartition({ topic, partition }: Pick<SourcePartition, "topic" | "partition">) {
    return { cluster: this.#config["source.cluster.alias"], topic, partition };
  }

  async #open(): Promise<Consumer> {
    const parts = [...this.#parts.values()];
    const engine = (this.#engine = await openCluster("source", this.#config));
    await engine.loadTopics(parts.map(({ topic }) => topic));
    const { isolation, from } = consumerOf(this.#config);
    // `auto.offset.reset` applies only without a stored offset. A log that has become shorter is copied again.
    const options = {
      isolation,
      offsetReset: "earliest",
      prefetchBytes: PREFETCH_BYTES,
      verifyTopicIds: true,
    } as const;
    const consumer = new Consumer(engine, options);
    consumer.assign(parts);
    const start = from === "latest" ? "latest" : "earliest";
    for (const part of parts) consumer.seek(part, positionAfter(part.given, this.#hasTopicId(part.topic)) ?? start);
    return consumer;
  }

  /**
   * Stores where a partition starts, and that transaction markers and aborted records were passed. Otherwise a later
   * task could not tell whether the offsets that have been deleted since held records (IO92b).
   */
  #notePositions(consumer: Consumer): void {
    for (const { topic, partition, position } of consumer.assignment()) {
      const part = this.#parts.get(`${topic}:${partition}`)!;
      if (position === null || (part.given !== null && position.offset <= Number(part.given["offset"]) + 1)) continue;
      part.given = sourceOffsetOf(position.offset - 1, position, this.#hasTopicId(topic));
      this.#checkpoints.push({ sourcePartition: this.#sourcePartition(part), sourceOffset: part.given });
    }
  }

  /** Throws once no partition has been readable for a while. */
  #checkConnection(consumer: Consumer, hasBatches: boolean): void {
    const statuses = consumer.assignment();
    if (hasBatches || statuses.some(({ log, lastError }) => log !== null && lastError === null)) {
      this.#goodMs = performance.now();
      const failed = statuses.find(({ failure }) => failure !== null);
      // A poll does not return while there are no records, so it cannot show the recovery that way.
      this.#context!.reportConnection(
        failed ? `${failed.topic}-${failed.partition} cannot be read: ${failed.lastError}` : null,
      );
      return;
    }
    const errors = statuses.flatMap(({ lastError }) => lastError ?? []);
    if (errors.length === 0 || performance.now() - this.#goodMs <= RETRY_TIMEOUT_MS) return;
    this.#goodMs = performance.now();
    const error = errors.find((name) => name !== "LEADER_NOT_AVAILABLE");
    // Kafka's error names are upper case, and the engine's connection failures are not.
    const why = error === undefined ? "no partition has a leader" : /^[A-Z]/.test(error) ? error : "no response";
    throw new RetriableError(`cannot fetch from the source cluster ${this.#config["source.cluster.alias"]}: ${why}`);
  }

  #take(batch: ConsumerBatch): SourceRecord[] {
    const { topic, partition, records, next } = batch;
    const part = this.#parts.get(`${topic}:${partition}`)!;
    // Compaction keeps the last record of each key, so it loses nothing where it moves the log start.
    const isCompacted = this.#engine!.topic(topic)?.config.get("cleanup.policy") === "compact";
    const loss = describeLoss(batch, part.given !== null && !isCompacted);
    if (loss !== null) {
      const message = `${topic}-${partition} of ${this.#names.source} ${loss}`;
      if (batch.reset?.reason === "retention" && this.#config["fail.on.data.loss"])
        throw new Error(`${message}; to continue without them, set fail.on.data.loss=false`);
      // An error in the log is also the task's `last_error`.
      this.#context!.log("error", message);
    }
    const hasTopicId = this.#hasTopicId(topic);
    // The stored offset belongs to the log as it was before, so the new position must replace it.
    if (batch.reset !== null) part.given = null;
    return records.map((record) => {
      part.given = sourceOffsetOf(record.offset, next, hasTopicId);
      return this.#copy(part, record, part.given);
    });
  }

  #hasTopicId(topic: string): boolean {
    return this.#engine!.topic(topic)?.hasSubstituteId !== true;
  }

  #copy(part: SourcePartition, { key, value, headers, timestampMs }: LogRecord, sourceOffset: Position): SourceRecord {
    return {
      topic: remoteTopic(part.topic, this.#names),
      partition: part.partition,
      key: { schema: BYTES, value: key },
      value: { schema: BYTES, value },
      headers: headers.map((header) => ({ key: header.key, schema: BYTES, value: header.value })),
      timestampMs,
      sourcePartition: this.#sourcePartition(part),
      sourceOffset,
    };
  }

  /** Built when it is polled, so that its source offset cannot overwrite a newer one. */
  #syncRecord(sync: OffsetSync): SourceRecord {
    const part = this.#parts.get(`${sync.topic}:${sync.partition}`)!;
    const { key, value } = writeOffsetSync(sync);
    return {
      topic: offsetSyncsTopic(this.#names),
      partition: 0,
      key: { schema: BYTES, value: key },
      value: { schema: BYTES, value },
      sourcePartition: this.#sourcePartition(part),
      // An offset sync does not advance the source offset.
      sourceOffset: part.given!,
    };
  }
}

function describeLoss({ reset, next }: ConsumerBatch, isLossPossible: boolean): string | null {
  if (reset === null) return null;
  const { offset } = reset.from;
  switch (reset.reason) {
    case "topic_recreated":
      return "was deleted and recreated; the new topic is copied from its start";
    case "truncated":
      return next.offset < offset ? `was truncated to offset ${next.offset}; copying continues from there` : null;
    case "beyond_end":
      return `now ends before offset ${offset}; it is copied again from its start`;
    case "retention":
      return isLossPossible ? `lost offsets ${offset} to ${next.offset - 1} before they were copied` : null;
  }
}

const BYTES = { type: "bytes", optional: true } as const;
