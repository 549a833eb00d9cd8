/**
 * Validates produced batches and appends them to the logs that this broker leads (B64 to B68). Most are validated and
 * appended while their request is handled. A batch that must be decompressed is validated outside the turn. Later
 * batches for the same partition queue behind it, so that batches are appended in arrival order.
 */
import { SCHEMAS_TOPIC } from "@vitrine/core";
import type { LogKey } from "@vitrine/storage/log";
import type { TopicConfig } from "@vitrine/metadata";
import {
  buildDeadLetterBatch,
  validateProduceBatch,
  type ProduceCheck,
  type ProduceRules,
  type TopicCompression,
} from "@vitrine/protocol";
import { ATTRIBUTE, BATCH_AT, BATCH_HEADER_BYTES } from "@vitrine/protocol/batch";
import type { Partition } from "@vitrine/replication";
import type { BrokerOptions } from "../broker-options.ts";
import type { Partitions } from "../replicas/partitions.ts";
import type { BatchChecks } from "../ports.ts";
import type { Runtime } from "../runtime/runtime.ts";

export interface ArrivingBatch {
  readonly records: Uint8Array | null;
  readonly topicName: string;
  /** The request's version; negative for internal requests. */
  readonly apiVersion: number;
  /** Returns the partition to append to. If it cannot be written now, rejects the batch and returns null. */
  admit(): Partition | null;
  /** Called once, in arrival order, unless `admit` has returned null. */
  append(partition: Partition, check: ProduceCheck): void;
}

interface Waiting {
  readonly batch: ArrivingBatch;
  readonly arrivedMs: number;
  /**
   * The config of the asynchronous validation; null if the batch is validated when it reaches the head of the queue.
   */
  config: TopicConfig | null;
  check: ProduceCheck | null;
}

/** The total size of queued batches at which the listeners stop reading produce requests. */
const WAITING_BYTES_MAX = 64 * 1024 * 1024;
/**
 * A small batch can decompress to a large one, so validation within the turn stops at this multiple of
 * `inlineBytesMax`.
 */
const QUICK_RATIO_MAX = 8;

type CheckOptions = Pick<BrokerOptions, "batchChecks" | "scheduler">;

export class ArrivingBatches {
  readonly #runtime: Runtime;
  readonly #partitions: Partitions;
  readonly #checks: BatchChecks;
  /**
   * The queued batches of each partition, in arrival order. A queue is never empty, and its head is being validated.
   */
  readonly #queues = new Map<LogKey, Waiting[]>();
  #waitingBytes = 0;

  constructor(runtime: Runtime, partitions: Partitions, options: CheckOptions) {
    this.#runtime = runtime;
    this.#partitions = partitions;
    this.#checks = batchChecksOf(options);
  }

  get isFull(): boolean {
    return this.#waitingBytes >= WAITING_BYTES_MAX;
  }

  arrive(batch: ArrivingBatch): void {
    const partition = batch.admit();
    if (partition === null) return;
    const config = this.#partitions.topicConfig(partition.topicName);
    const arrivedMs = this.#runtime.clockGuard.stampMs();
    const { key } = partition.log.descriptor;
    const queue = this.#queues.get(key);
    const check = queue ? null : this.#validateSync(batch, config, arrivedMs);
    if (check !== null) {
      batch.append(partition, check);
      return;
    }
    const waiting: Waiting = { batch, arrivedMs, config: null, check: null };
    if (queue) queue.push(waiting);
    else this.#queues.set(key, [waiting]);
    this.#waitingBytes += sizeOf(batch);
    // The batches of one partition are validated in parallel.
    if (
      !queue ||
      needsSchemaValidation(batch, config) ||
      (isCompressing(batch.records, config) && sizeOf(batch) > this.#checks.inlineBytesMax)
    )
      this.#validateAsync(key, waiting, config);
  }

  #validateAsync(key: LogKey, waiting: Waiting, config: TopicConfig): void {
    const { batch, arrivedMs } = waiting;
    waiting.config = config;
    waiting.check = null;
    this.#checks.check(batch.records!, rulesOf(batch, config, arrivedMs), (check) =>
      this.#runtime.enqueue(() => {
        waiting.check = check;
        this.#advance(key);
      }),
    );
  }

  /** Appends batches from the head of the queue until it reaches one that is still being validated. */
  #advance(key: LogKey): void {
    const queue = this.#queues.get(key)!;
    for (let first = queue[0]; first !== undefined; first = queue[0]) {
      if (first.config !== null && first.check === null) return;
      if (!this.#settle(key, first)) return;
      queue.shift();
      this.#waitingBytes -= sizeOf(first.batch);
    }
    this.#queues.delete(key);
  }

  /**
   * Appends or rejects a queued batch. The leader, topic or config may have changed while it waited, so it is admitted
   * again. Returns false if it needs another asynchronous validation.
   */
  #settle(key: LogKey, waiting: Waiting): boolean {
    const { batch, arrivedMs } = waiting;
    const partition = batch.admit();
    if (partition === null) return true;
    const config = this.#partitions.topicConfig(partition.topicName);
    const check = waiting.config === config ? waiting.check : this.#validateSync(batch, config, arrivedMs);
    if (check === null) {
      this.#validateAsync(key, waiting, config);
      return false;
    }
    batch.append(partition, check);
    return true;
  }

  /** Returns null if validation would take too long for a turn. */
  #validateSync(batch: ArrivingBatch, config: TopicConfig, nowMs: number): ProduceCheck | null {
    const { records } = batch;
    if (needsSchemaValidation(batch, config)) return null;
    const rules = rulesOf(batch, config, nowMs);
    if (!isCompressing(records, config)) return validateProduceBatch(records, rules);
    const { inlineBytesMax } = this.#checks;
    if (records!.length > inlineBytesMax) return null;
    const check = validateProduceBatch(records, { ...rules, decompressedBytesMax: QUICK_RATIO_MAX * inlineBytesMax });
    return check.ok || check.error !== "MESSAGE_TOO_LARGE" ? check : null;
  }
}

export function batchChecksOf({ batchChecks, scheduler }: CheckOptions): BatchChecks {
  return batchChecks ?? checksInThisThread((run) => scheduler.soon(run));
}

/**
 * Validates batches on the current thread, for single-threaded setups (tests, the simulator) and nodes without writes.
 * `later` must defer its callback.
 */
export function checksInThisThread(later: (run: () => void) => void): BatchChecks {
  return {
    inlineBytesMax: 0,
    check: (records, rules, onChecked) => later(() => onChecked(validateProduceBatch(records, rules))),
    buildDeadLetters: (source, spec, onBuilt) => later(() => onBuilt(buildDeadLetterBatch(source, spec))),
  };
}

function sizeOf({ records }: ArrivingBatch): number {
  return records?.length ?? 0;
}

/** Whether the records must reference registered schemas, which requires an asynchronous lookup (B88). */
function needsSchemaValidation(
  { records, topicName }: ArrivingBatch,
  { needsSchemas: { keys, values } }: TopicConfig,
): boolean {
  const isBatch = records !== null && records.length >= BATCH_HEADER_BYTES;
  // Validating writes to the registry's own topic would deadlock.
  return (keys || values) && isBatch && topicName !== SCHEMAS_TOPIC;
}

/** Whether validation must decompress or compress the records. */
function isCompressing(records: Uint8Array | null, { compressionType }: TopicConfig): boolean {
  if (records === null || records.length < BATCH_HEADER_BYTES) return false;
  const isCompressed = (records[BATCH_AT.attributes + 1]! & ATTRIBUTE.compressionMask) !== 0;
  return isCompressed || (compressionType !== "producer" && compressionType !== "uncompressed");
}

function rulesOf(batch: ArrivingBatch, config: TopicConfig, nowMs: number): ProduceRules {
  const { apiVersion, topicName } = batch;
  const rules: { -readonly [Name in keyof ProduceRules]: ProduceRules[Name] } = {
    maxMessageBytes: config.maxMessageBytes,
    nowMs,
    timestampAfterMaxMs: config.messageTimestampAfterMaxMs,
    timestampBeforeMaxMs: config.messageTimestampBeforeMaxMs,
    timestampType: config.messageTimestampType,
    compacted: config.cleanupPolicy.compact,
  };
  // Assignments, because V8 builds a literal that starts with a spread on a slow path.
  if (needsSchemaValidation(batch, config)) rules.schemas = { topic: topicName, ...config.needsSchemas };
  // In-process requests have no version, and count as the newest.
  if (apiVersion >= 0) rules.apiVersion = apiVersion;
  if (config.compressionType !== "producer") rules.compression = codecOf(config);
  return rules;
}

/** The topic's codec and level, if `compression.type` is not `producer`. */
function codecOf({ compressionType, values }: TopicConfig): TopicCompression {
  const type = compressionType as TopicCompression["type"];
  const level = values.get(`compression.${type}.level`);
  return level === undefined ? { type } : { type, level: Number(level) };
}
