/**
 * Writes to `_schemas`, with one writer at a time in the cluster. All registries use one transactional id, so a new
 * writer fences the previous one and aborts its write. A decision based on all existing records therefore stays valid
 * until its own records are committed. To avoid fencing each other endlessly, each registry waits until the others have
 * finished their writes.
 */
import { type ErrorName, SCHEMAS_TOPIC } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import {
  Admin,
  fail,
  type Failure,
  failureOf,
  KafkaError,
  type NewRecord,
  pollUntil,
  Producer,
} from "@vitrine/kafka-client";
import { type RegistryError, registryErrors } from "./registry-error.ts";
import { ID_MAX_HEADER } from "./schema-log.ts";
import type { RegistryRecord } from "./state/decision.ts";
import { formatKey } from "./state/record-key.ts";

const TRANSACTIONAL_ID = "vitrine-schema-registry";
/** The open transaction of a crashed registry is aborted after this time, or by the next writer. */
const TRANSACTION_TIMEOUT_MS = 10_000;
const WRITE_WITHIN_MS = 5_000;
/** The longest wait for a registry that crashed during a write, or that writes continuously. */
const OTHERS_WITHIN_MS = 2_000;
/** The transaction states after a finished write. In any other state, a registry is writing or about to. */
const ENDED: ReadonlySet<string> = new Set(["CompleteCommit", "CompleteAbort"]);
const REPLICAS_MAX = 3;
const CLEANUP_POLICY = "cleanup.policy";
const COMPACT = "compact";

/** The offsets of records that are written but not committed. */
export interface WrittenRecords {
  readonly first: number;
  readonly last: number;
}

export class SchemaWriter {
  readonly #engine: Engine;
  readonly #producer: Producer;
  /** True if this registry's last commit or abort failed without fencing, so its transaction may still be open. */
  #isUnsettled = false;

  constructor(engine: Engine) {
    this.#engine = engine;
    this.#producer = new Producer(engine, {
      transactionalId: TRANSACTIONAL_ID,
      transactionTimeoutMs: TRANSACTION_TIMEOUT_MS,
      // The records may be outdated by the time of a retry, so the registry recomputes and resends them itself.
      shouldRetry: () => false,
    });
  }

  /** Whether this registry still holds the transactional id. It can be wrong, because only a write detects fencing. */
  get hasTurn(): boolean {
    return this.#producer.transactionPhase === "ready";
  }

  /** Resolves when no other registry is writing, or at a timeout, so that fencing rarely aborts a write. */
  async untilOthersEnd(): Promise<void> {
    if (this.#isUnsettled) return;
    const check = async () => ((await this.#hasActiveWriter()) ? null : true);
    await pollUntil(check, { timeoutMs: OTHERS_WITHIN_MS, wakeOn: this.#engine });
  }

  /** Ends the last transaction if its end was not confirmed. This fences the other registries. */
  async settle(): Promise<void> {
    if (this.#isUnsettled) await this.#takeTurn();
  }

  /**
   * Writes the records in one transaction, and commits if `mayCommit` agrees. Returns null if the commit was sent; the
   * log then shows its outcome. Otherwise returns the reason: a string if a retry may succeed, else a `RegistryError`.
   */
  async write(
    records: readonly RegistryRecord[],
    mayCommit: (written: WrittenRecords) => Promise<boolean>,
  ): Promise<string | RegistryError | null> {
    const topic = await this.#topic();
    if (!this.hasTurn) await this.#takeTurn();
    const delivery = { topic, partition: 0, acks: "all", timeoutMs: WRITE_WITHIN_MS } as const;
    const batch = records.map((record) => toRecord(record, Date.now()));
    let shouldCommit = false;
    this.#producer.beginTransaction();
    try {
      const outcome = await this.#producer.send(delivery, batch);
      if (!outcome.ok) throw new KafkaError(outcome.failure);
      shouldCommit = await mayCommit({ first: outcome.firstOffset, last: outcome.firstOffset + batch.length - 1 });
      return shouldCommit ? null : "another registry instance wrote first";
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      if (error.failure.reason?.kind === "batch-too-large") return registryErrors.tooLarge(error.message);
      // Without a commit the records have no effect, even if they were written.
      if (isTransient(error.failure)) return error.message;
      throw error;
    } finally {
      await this.#end(shouldCommit);
    }
  }

  /** Fences the other registries, and completes or aborts their transaction. */
  async #takeTurn(): Promise<void> {
    await this.#producer.initTransactions().catch(({ failure }: KafkaError) => {
      const message = failure.message.replace("cannot begin a transaction", "the registry cannot write its schemas");
      fail({ ...failure, message });
    });
    this.#isUnsettled = false;
  }

  async #hasActiveWriter(): Promise<boolean> {
    try {
      return !ENDED.has((await new Admin(this.#engine).describeTransaction(TRANSACTIONAL_ID)).state);
    } catch (error) {
      if (error instanceof KafkaError && WRITER_UNKNOWN.has(error.failure.error)) return false;
      throw error;
    }
  }

  /** A registry that fenced this one has ended the transaction. After any other failure it may still be open. */
  async #end(shouldCommit: boolean): Promise<void> {
    try {
      await (shouldCommit ? this.#producer.commitTransaction() : this.#producer.abortTransaction());
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      this.#isUnsettled = !FENCED.has(error.failure.error);
    }
  }

  async #createTopic(): Promise<TopicInfo> {
    const admin = new Admin(this.#engine);
    // Brokers that are down count too, because a topic keeps its replication factor.
    const replicationFactor = Math.min(REPLICAS_MAX, await admin.brokerCount());
    const configs = { [CLEANUP_POLICY]: COMPACT };
    return admin.ensureTopic({ name: SCHEMAS_TOPIC, partitions: 1, replicationFactor, configs });
  }

  async #topic(): Promise<TopicInfo> {
    const topic = this.#engine.topic(SCHEMAS_TOPIC) ?? (await this.#createTopic());
    const policy = topic.config.get(CLEANUP_POLICY) ?? (await this.#policyInEffect());
    if (policy === COMPACT) return topic;
    return fail(
      failureOf(
        "POLICY_VIOLATION",
        `the topic ${SCHEMAS_TOPIC} has ${CLEANUP_POLICY}=${policy}, so retention would delete schemas; ` +
          `set it to ${COMPACT}`,
      ),
    );
  }

  /** A topic that was created externally or automatically may inherit the broker default. */
  async #policyInEffect(): Promise<string> {
    const resource = { type: "topic", name: SCHEMAS_TOPIC } as const;
    try {
      const [policy] = await new Admin(this.#engine).describeConfigs(resource, { names: [CLEANUP_POLICY] });
      return policy?.value ?? COMPACT;
    } catch (error) {
      // Without permission to describe the topic's config, assume compaction rather than reject every write.
      if (error instanceof KafkaError && error.failure.error !== "BROKER_NOT_AVAILABLE") return COMPACT;
      throw error;
    }
  }
}

/** Errors that leave the current writer unknown: no transaction yet, an Apache Kafka before 3.0, or no permission. */
const WRITER_UNKNOWN: ReadonlySet<ErrorName> = new Set([
  "TRANSACTIONAL_ID_NOT_FOUND",
  "UNSUPPORTED_VERSION",
  "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
]);

/** Another registry has taken over, and has ended the transaction. */
const FENCED: ReadonlySet<ErrorName> = new Set(["PRODUCER_FENCED", "INVALID_PRODUCER_EPOCH"]);

/** After fencing or a transaction timeout, the decision is made again from the current log. */
const TRANSIENT: ReadonlySet<ErrorName> = new Set([
  ...FENCED,
  "INVALID_TXN_STATE",
  "INVALID_PRODUCER_ID_MAPPING",
  "TRANSACTION_ABORTABLE",
  "OUT_OF_ORDER_SEQUENCE_NUMBER",
  "UNKNOWN_PRODUCER_ID",
]);

function isTransient({ error, retriable, sideEffects }: Failure): boolean {
  return retriable || sideEffects === "possible" || TRANSIENT.has(error);
}

function toRecord({ key, value, idMax }: RegistryRecord, timestampMs: number): NewRecord {
  return {
    key: Buffer.from(formatKey(key)),
    value: value === null ? null : Buffer.from(JSON.stringify(value)),
    headers: idMax === undefined ? [] : [{ key: ID_MAX_HEADER, value: Buffer.from(String(idMax)) }],
    timestampMs,
  };
}
