/** Records as objects in S3 or a compatible store. Offsets are committed up to the last batch that is stored. */
import type {
  ClosedPartition,
  SinkContext,
  SinkRecord,
  SinkTask,
  TopicOffset,
  TopicPartition,
} from "@vitrine/connect/plugin";
import { defineSink } from "@vitrine/connect/plugin";
import { Deletions } from "../deletions.ts";
import { type Target, writeBatches } from "./batch-writer.ts";
import { byteArrayFormat, jsonFormat } from "./object-format.ts";
import { checkPrefix, prefixOf } from "./object-names.ts";
import { openStore } from "./object-store.ts";
import { type Buffered, PartitionBuffer } from "./partition-buffer.ts";
import { type Partitioner, partitionerOf } from "./partitioner.ts";
import { formatName, S3_SETTINGS, type S3Config, validateS3Sink } from "./s3-settings.ts";

const BATCH_BYTES_MAX = 64 * 1024 * 1024;
/** The limit across a task's partitions. Beyond it, the largest batch is written early. */
const BUFFERED_BYTES_MAX = 256 * 1024 * 1024;

const idOf = ({ topic, partition }: TopicPartition) => `${topic}-${partition}`;

async function loadFormat({ config, store, warn }: Omit<Target, "format">): Promise<Target["format"]> {
  const name = formatName(config["format.class"]);
  if (name === "parquet") return (await import("./parquet-format.ts")).parquetFormat(config, store, warn);
  if (name === "avro") return (await import("./avro-format.ts")).avroObjectFormat(config);
  return (name === "json" ? jsonFormat : byteArrayFormat)(config);
}

class S3SinkTask implements SinkTask {
  readonly #config: S3Config;
  readonly #partitioner: Partitioner;
  readonly #deletions: Deletions;
  readonly #buffers = new Map<string, PartitionBuffer>();
  #target: Target | null = null;
  #context: SinkContext | null = null;
  /** The last prefix that was found valid. Consecutive records share the string. */
  #prefix = "";

  constructor(config: S3Config) {
    this.#config = config;
    this.#partitioner = partitionerOf(config);
    this.#deletions = new Deletions(
      config["behavior.on.null.values"],
      "ignore, or store deletes as rows with delete.tombstone.handling.mode=rewrite in ExtractNewRecordState",
    );
  }

  async start(context: SinkContext): Promise<void> {
    const config = this.#config;
    const warn = (message: string) => context.log("warn", message);
    const store = await openStore(config, context.signal);
    const format = await loadFormat({ config, store, warn });
    this.#context = context;
    this.#target = { config, format, store, warn };
  }

  open(partitions: readonly TopicPartition[]): void {
    for (const partition of partitions) this.#buffers.delete(idOf(partition));
    this.#deletions.forget(partitions);
  }

  /**
   * Unwritten records are dropped, because the partition's next task rereads them. Those of a deleted topic are written
   * now.
   */
  async close(partitions: readonly ClosedPartition[]): Promise<void> {
    for (const partition of partitions) {
      const buffer = this.#buffers.get(idOf(partition));
      if (buffer !== undefined && partition.deleted === true) await writeBatches(this.#target!, buffer, true);
      this.#buffers.delete(idOf(partition));
    }
  }

  async put(records: readonly SinkRecord[]): Promise<void> {
    const arrivedMs = performance.now();
    this.#deletions.observe(records);
    for (const record of records) {
      const buffer = this.#bufferOf(record.original);
      if (record.original.offset < buffer.next) continue;
      try {
        if (!this.#deletions.isOmitted(record)) buffer.add(this.#prepare(record, arrivedMs));
      } catch (error) {
        await this.#context!.report(record, error as Error);
      }
      buffer.next = record.original.offset + 1;
    }
    await this.#write();
  }

  async commit(offsets: readonly TopicOffset[]): Promise<readonly TopicOffset[]> {
    await this.#write();
    return this.#deletions.committable(offsets).map((at) => ({
      ...at,
      offset: Math.min(at.offset, this.#buffers.get(idOf(at))?.first?.original.offset ?? at.offset),
    }));
  }

  stop(): void {
    this.#buffers.clear();
    this.#target?.store.close();
  }

  #bufferOf(partition: TopicPartition): PartitionBuffer {
    return this.#buffers.getOrInsertComputed(idOf(partition), () => {
      const { "flush.size": records, "rotate.interval.ms": spanMs } = this.#config;
      return new PartitionBuffer({ records, bytes: BATCH_BYTES_MAX, spanMs: spanMs > 0 ? spanMs : Infinity });
    });
  }

  #prepare(record: SinkRecord, arrivedMs: number): Buffered {
    this.#deletions.check(record);
    const { topic, original, timestampMs } = record;
    const { folder, timeMs, period } = this.#partitioner(record);
    const prefix = prefixOf(this.#config, topic, folder);
    if (prefix !== this.#prefix) {
      checkPrefix(prefix, original.topic);
      this.#prefix = prefix;
    }
    // Without topic ids, the timestamp is what tells two records at the same offset apart.
    const origin = original.topicId ?? `t${timestampMs}`;
    const { encoder, row, sizeBytes } = this.#target!.format.prepare(record.value, record.headers);
    return { encoder, row, sizeBytes, original, origin, topic, prefix: this.#prefix, timeMs, period, arrivedMs };
  }

  /** Writes complete batches, overdue ones, and the largest ones while the memory limit is exceeded. */
  async #write(): Promise<void> {
    const target = this.#target!;
    const waitMs = this.#config["rotate.schedule.interval.ms"];
    const buffers = [...this.#buffers.values()];
    for (const buffer of buffers) {
      await writeBatches(target, buffer, false);
      const waitedMs = performance.now() - (buffer.first?.arrivedMs ?? Infinity);
      if (waitMs > 0 && waitedMs >= waitMs) await writeBatches(target, buffer, true);
    }
    let bytes = buffers.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    if (bytes <= BUFFERED_BYTES_MAX) return;
    for (const buffer of buffers.toSorted((a, b) => b.sizeBytes - a.sizeBytes)) {
      if (bytes <= BUFFERED_BYTES_MAX) break;
      bytes -= buffer.sizeBytes;
      await writeBatches(target, buffer, true);
    }
  }
}

export const s3Sink = defineSink({
  name: "S3Sink",
  aliases: ["S3SinkConnector", "io.confluent.connect.s3.S3SinkConnector"],
  version: "1.0",
  type: "sink",
  doc: "Writes records to S3 objects, as lines of JSON, Avro, Parquet or raw bytes.",
  config: S3_SETTINGS,
  validate: validateS3Sink,
  task: (config) => new S3SinkTask(config),
});
