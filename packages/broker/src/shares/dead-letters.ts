/**
 * Writes the failed records of this broker's share partitions to their groups' dead-letter topics (DL1 to DL6). Each
 * share partition has at most one write in progress, which is retried until it succeeds or the partition is closed.
 */
import { errorFromCode, type ErrorName } from "@vitrine/core";
import { DEAD_LETTER_TOPIC, effectiveTopicValue, type MetadataImage, type TopicImage } from "@vitrine/metadata";
import { buildDeadLetterBatch, type DeadLetterBatch } from "@vitrine/protocol";
import { ApiKey, newProduceRequest, type ProduceResponse } from "@vitrine/protocol/types";
import type { Partition } from "@vitrine/replication";
import type { DeadLetter } from "@vitrine/coordinators/share-partition";
import type { AccessControl } from "../authorization/access-control.ts";
import type { BatchChecks } from "../ports.ts";
import type { BrokerCalls } from "../requests/broker-calls.ts";
import type { BrokerPart } from "../runtime/broker-part.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { type FailedRecords, readFailedRecords, withoutRecords } from "./dead-letter-reads.ts";
import { ShareGroupConfigs, type ShareGroupSettings } from "./group-settings.ts";

/** A share partition that this broker leads. */
export interface DeadLetterSource {
  readonly groupId: string;
  readonly partition: Partition;
  /** Empty once the share partition is closed. */
  deadLetters(countMax: number): readonly DeadLetter[];
  /** Also called after the share partition is closed, if a write was in progress. */
  markDeadLettered(offsets: readonly number[]): void;
}

interface Dependencies {
  readonly runtime: Runtime;
  readonly access: AccessControl;
  readonly calls: BrokerCalls;
  readonly checks: BatchChecks;
  readonly image: () => MetadataImage;
}

/** Exists while a share partition has dead letters to write. */
interface Job {
  readonly source: DeadLetterSource;
  failures: number;
  retryAtMs: number;
  /** Narrows after MESSAGE_TOO_LARGE, because the topic may convert a batch to a larger form. */
  size: "batch" | "one" | "one_without_record";
}

const LETTERS_PER_BATCH_MAX = 500;
/** Bounds the memory of the batches that are being read, built or written. */
const RUNNING_MAX = 16;
/** Below the size limit of a request between brokers. */
const BATCH_BYTES_MAX = 64 * 1024 * 1024;
const PRODUCE_TIMEOUT_MS = 10_000;
const BACKOFF_MIN_MS = 100;
const BACKOFF_MAX_MS = 5_000;
/** The first failures are not logged, because a leader change or a topic that is being created causes them. */
const SILENT_FAILURES_MAX = 3;
const WARNING_INTERVAL_MS = 60_000;

const FIXES: { readonly [Name in ErrorName]?: string } = {
  MESSAGE_TOO_LARGE: "raise the topic's max.message.bytes",
  INVALID_RECORD: "use a topic that has cleanup.policy=delete and no schema validation",
  NOT_ENOUGH_REPLICAS: "restart the topic's replicas or lower its min.insync.replicas",
};

export class DeadLetters implements BrokerPart {
  readonly #dependencies: Dependencies;
  readonly #configs: ShareGroupConfigs;
  readonly #sources = new Set<DeadLetterSource>();
  /** In order of arrival, so that a busy share partition cannot starve the others. */
  readonly #ready = new Set<Job>();
  readonly #delayed = new Set<Job>();
  #retryAtMs = Infinity;
  #running = 0;
  readonly #warnedGroups = new Set<string>();
  #warningsResetAtMs = 0;

  constructor(dependencies: Dependencies) {
    this.#dependencies = dependencies;
    this.#configs = new ShareGroupConfigs(dependencies.runtime.config, dependencies.image);
  }

  /** Call it when a share partition may have new dead letters. The source is not changed within this call. */
  wake(source: DeadLetterSource): void {
    if (this.#sources.has(source) || source.deadLetters(1).length === 0) return;
    this.#sources.add(source);
    this.#ready.add({ source, failures: 0, retryAtMs: 0, size: "batch" });
  }

  tick(): void {
    const { nowMs } = this.#dependencies.runtime;
    if (nowMs >= this.#retryAtMs) this.#resume(nowMs);
    // A job that finishes at once is queued again, and waits for the next turn.
    for (let left = this.#ready.size; left > 0 && this.#running < RUNNING_MAX; left--) {
      const job = this.#ready.values().next().value!;
      this.#ready.delete(job);
      this.#running++;
      this.#start(job);
    }
  }

  nextDeadlineMs(): number {
    return this.#ready.size > 0 && this.#running < RUNNING_MAX ? this.#dependencies.runtime.nowMs : this.#retryAtMs;
  }

  /** A new topic, leader, config or ACL may have removed the cause of a failure. */
  applyDelta(): void {
    if (this.#delayed.size > 0) this.#resume(Infinity);
  }

  #resume(dueMs: number): void {
    this.#retryAtMs = Infinity;
    for (const job of this.#delayed) {
      if (job.retryAtMs > dueMs) this.#retryAtMs = Math.min(this.#retryAtMs, job.retryAtMs);
      else {
        this.#delayed.delete(job);
        this.#ready.add(job);
      }
    }
  }

  #start(job: Job): void {
    const { runtime, image } = this.#dependencies;
    const { source } = job;
    const letters = source.deadLetters(job.size === "batch" ? LETTERS_PER_BATCH_MAX : 1);
    if (letters.length === 0) {
      this.#running--;
      this.#sources.delete(source);
      return;
    }
    const settings = this.#configs.of(source.groupId);
    const name = settings.deadLetterTopic;
    if (name === null) return this.#complete(job, letters);
    if (name === source.partition.topicName) {
      const cause = "the group consumes its own dead-letter topic, so a copy would fail again";
      this.#warn(job, `are not dead-lettered: ${cause}; set ${DEAD_LETTER_TOPIC} to another topic`);
      return this.#complete(job, letters);
    }
    const denial = this.#denial(source, name, settings);
    if (denial !== null) return this.#fail(job, name, denial);
    const topic = image().topicsByName.get(name);
    if (!topic) return this.#fail(job, name, `the topic does not exist; create it, or change ${DEAD_LETTER_TOPIC}`);
    const onRead = (read: FailedRecords | string) =>
      typeof read === "string" ? this.#fail(job, name, read) : this.#build(job, topic, read);
    if (!settings.copiesDeadLetters) onRead(withoutRecords(letters, "copy_disabled"));
    else if (job.size === "one_without_record") onRead(withoutRecords(letters, "too_large"));
    else readFailedRecords(runtime, source.partition, letters, onRead);
  }

  /** BA14. It applies without record copies too, because a worker's reason can quote the record. */
  #denial({ partition }: DeadLetterSource, topicName: string, settings: ShareGroupSettings): string | null {
    const access =
      settings.deadLetterPrincipal && this.#dependencies.access.of(settings.deadLetterPrincipal, ApiKey.Produce);
    if (access === null) return null;
    const needs = [
      ["READ", partition.topicName],
      ["WRITE", topicName],
    ] as const;
    const missing = needs.find(([operation, name]) => !access.check(operation, "TOPIC", name));
    if (missing === undefined) return null;
    return (
      `${access.principalText}, who configured the dead-letter topic, lacks ${missing[0]} on ${missing[1]}; grant it, ` +
      `or set ${DEAD_LETTER_TOPIC} again as a user who has it`
    );
  }

  #build(job: Job, topic: TopicImage, { letters, source, omission }: FailedRecords): void {
    const { runtime, checks, image } = this.#dependencies;
    const { groupId, partition } = job.source;
    const node = { brokerId: runtime.config.nodeId, staticConfigs: runtime.config.properties };
    const messageBytesMax = Number(effectiveTopicValue(image(), topic.name, "max.message.bytes", node));
    const spec = {
      groupId,
      topic: partition.topicName,
      partition: partition.log.descriptor.partition,
      ...(partition.log.maxTimestampMs > runtime.clockGuard.stampMs() && { topicId: partition.topicId }),
      letters,
      omission,
      timestampMs: Math.floor(runtime.clockGuard.stampMs()),
      batchBytesMax: Math.min(messageBytesMax, BATCH_BYTES_MAX),
    };
    const onBuilt = (batch: DeadLetterBatch | null) => {
      if (batch === null) this.#fail(job, topic.name, "the batch could not be built");
      else this.#produce(job, topic, batch.bytes, letters.slice(0, batch.count));
    };
    if (source.length === 0) onBuilt(buildDeadLetterBatch(source, spec));
    else checks.buildDeadLetters(source, spec, (batch) => runtime.enqueue(() => onBuilt(batch)));
  }

  #produce(job: Job, { id, name }: TopicImage, records: Uint8Array, letters: readonly DeadLetter[]): void {
    const { calls, image } = this.#dependencies;
    // While the records were read, the share partition may have been closed, and its log truncated or deleted.
    if (job.source.deadLetters(1).length === 0) return this.#requeue(job);
    const topic = image().topicsById.get(id);
    if (!topic) return this.#requeue(job);
    const index = job.source.partition.log.descriptor.partition % topic.partitions.size;
    const { leader } = topic.partitions.get(index)!;
    if (leader < 0) return this.#fail(job, name, `partition ${index} has no leader; restart its replicas`);
    const topicData = [{ name, topicId: id, partitionData: [{ index, records }] }];
    const body = newProduceRequest({ acks: -1, timeoutMs: PRODUCE_TIMEOUT_MS, topicData });
    calls.call<ProduceResponse>(leader, "dead-letters", { apiKey: ApiKey.Produce, body }, (response) => {
      const result = response?.responses[0]?.partitionResponses[0];
      if (!result) return this.#fail(job, name, `broker ${leader} did not respond`);
      const error = errorFromCode(result.errorCode).name;
      if (error === "NONE") return this.#complete(job, letters);
      if (error === "MESSAGE_TOO_LARGE" && job.size !== "one_without_record") {
        job.size = letters.length > 1 ? "one" : "one_without_record";
        return this.#requeue(job);
      }
      const fix = FIXES[error] ?? `check the topic's leader, broker ${leader}`;
      this.#fail(job, name, `${error} (${result.errorMessage ?? "no message"}); ${fix}`);
    });
  }

  #complete(job: Job, letters: readonly DeadLetter[]): void {
    job.failures = 0;
    job.size = "batch";
    job.source.markDeadLettered(letters.map(({ offset }) => offset));
    this.#requeue(job);
  }

  #requeue(job: Job): void {
    this.#running--;
    this.#ready.add(job);
  }

  #fail(job: Job, topicName: string, cause: string): void {
    const backoffMs = Math.min(BACKOFF_MAX_MS, BACKOFF_MIN_MS * 2 ** job.failures++);
    if (job.failures > SILENT_FAILURES_MAX)
      this.#warn(job, `cannot be written to ${topicName} and are retried: ${cause}`);
    // The topic may have room for the record by the next attempt.
    job.size = "batch";
    job.retryAtMs = this.#dependencies.runtime.nowMs + backoffMs;
    this.#retryAtMs = Math.min(this.#retryAtMs, job.retryAtMs);
    this.#running--;
    this.#delayed.add(job);
  }

  #warn({ source: { groupId, partition } }: Job, problem: string): void {
    const { nowMs, logger } = this.#dependencies.runtime;
    if (nowMs >= this.#warningsResetAtMs) {
      this.#warnedGroups.clear();
      this.#warningsResetAtMs = nowMs + WARNING_INTERVAL_MS;
    }
    if (this.#warnedGroups.has(groupId)) return;
    this.#warnedGroups.add(groupId);
    logger("warn", `the failed records of share group ${groupId} in ${partition.label} ${problem}`);
  }
}
