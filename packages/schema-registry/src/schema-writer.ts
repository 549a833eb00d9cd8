/**
 * Writes to `_schemas`, with one writer at a time in the cluster. All registries use one transactional id, so a new
 * writer fences the previous one and aborts its write. A decision based on all existing records therefore stays valid
 * until its own records are committed. To avoid fencing each other endlessly, each registry waits until the others have
 * finished their writes.
 */
import { type ErrorName, errorFromCode } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/engine";
import {
  addPartitionsToTransaction,
  brokerCall,
  check,
  ensureTopic,
  fail,
  type Failure,
  failureOf,
  KafkaError,
  type NewRecord,
  sendBatch,
  transactionCall,
  untilSettled,
  within,
} from "@vitrine/kafka-client";
import { findTransaction } from "@vitrine/operations";
import { ApiKey, newDescribeConfigsRequest, newEndTxnRequest, newInitProducerIdRequest } from "@vitrine/protocol/types";
import { type Refusal, refusals } from "./refusal.ts";
import { ID_MAX_HEADER, SCHEMAS_TOPIC } from "./schema-log.ts";
import type { RegistryRecord } from "./state/decision.ts";
import { formatKey } from "./state/record-key.ts";

const TRANSACTIONAL_ID = "vitrine-schema-registry";
/** What a registry that died leaves open is aborted after this time, or by the next one. */
const TRANSACTION_TIMEOUT_MS = 10_000;
const WRITE_WITHIN_MS = 5_000;
/** A registry that died in the middle of a write is not waited for longer, nor one that writes without a pause. */
const OTHERS_WITHIN_MS = 2_000;
/** The transactional id after a write. In every other state somebody writes, or has taken the turn to do so. */
const ENDED: ReadonlySet<string> = new Set(["CompleteCommit", "CompleteAbort"]);
const REPLICAS_MAX = 3;
const CLEANUP_POLICY = "cleanup.policy";
const KEPT = "compact";
/** Type of a resource that has settings. */
const TOPIC = 2;

/** Proof, where a write with it succeeds, that nobody else has written since it was taken. */
interface Turn {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** Offsets of records that are written and do not count yet. */
export interface WrittenRecords {
  readonly first: number;
  readonly last: number;
}

export class SchemaWriter {
  readonly #engine: Engine;
  #turn: Turn | null = null;
  /** Our last transaction may be open still, and nobody else ends it soon. */
  #isUnsettled = false;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** Whether the last write was ours, as far as we know: who takes over does not tell. */
  get hasTurn(): boolean {
    return this.#turn !== null;
  }

  /** Resolves when no other registry is in the middle of a write: whoever takes the turn then undoes nothing. */
  async untilOthersEnd(): Promise<void> {
    if (this.#isUnsettled) return;
    const ask = async () => ((await this.#isSomebodyWriting()) ? null : true);
    await untilSettled(this.#engine, ask, within(OTHERS_WITHIN_MS));
  }

  /** Brings about an end of the last transaction where it was not confirmed: by taking the turn, which others lose by it. */
  async settle(): Promise<void> {
    if (this.#isUnsettled) this.#turn = await this.#takeTurn();
  }

  /**
   * Writes the records as one. `mayCount` is asked before they do; afterwards the log tells whether they did. Gives null when the commit was sent, else
   * why nothing was written, which may go better the next time; a refusal where it never does.
   */
  async write(
    records: readonly RegistryRecord[],
    mayCount: (written: WrittenRecords) => Promise<boolean>,
  ): Promise<string | Refusal | null> {
    const topic = await this.#topic();
    const turn = this.#turn ?? (await this.#takeTurn());
    this.#turn = null;
    const identity = { transactionalId: TRANSACTIONAL_ID, ...turn };
    const delivery = { topic, partition: 0, acks: "all", timeoutMs: WRITE_WITHIN_MS } as const;
    const batch = records.map((record) => toRecord(record, Date.now()));
    try {
      await addPartitionsToTransaction(this.#engine, identity, [{ topic: topic.name, partition: 0 }]);
      const deadline = performance.now() + WRITE_WITHIN_MS;
      const outcome = await sendBatch(this.#engine, delivery, batch, deadline, { ...identity, baseSequence: 0 });
      if (!outcome.ok) throw new KafkaError(outcome.failure);
      const last = outcome.firstOffset + batch.length - 1;
      const counts = await mayCount({ first: outcome.firstOffset, last });
      await this.#end(turn, counts);
      return counts ? null : "another registry instance wrote first";
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      if (error.failure.reason?.kind === "batch-too-large") {
        await this.#end(turn, false);
        return refusals.tooLarge(error.message);
      }
      this.#isUnsettled = !FENCED.has(error.failure.error);
      // Without a commit nothing counts, whatever the answer that is missing would have said.
      if (mayPass(error.failure)) return error.message;
      throw error;
    }
  }

  /** After this nobody else can write without our noticing. Whatever others had begun is committed or aborted before. */
  async #takeTurn(): Promise<Turn> {
    const body = newInitProducerIdRequest({
      transactionalId: TRANSACTIONAL_ID,
      transactionTimeoutMs: TRANSACTION_TIMEOUT_MS,
    });
    const answer = await transactionCall(this.#engine, TRANSACTIONAL_ID, {
      apiKey: ApiKey.InitProducerId,
      body,
      errorOf: ({ errorCode }) => errorCode,
    });
    check(answer.body.errorCode, null, "the registry cannot write its schemas");
    this.#isUnsettled = false;
    return { producerId: answer.body.producerId, producerEpoch: answer.body.producerEpoch };
  }

  async #isSomebodyWriting(): Promise<boolean> {
    try {
      return !ENDED.has((await findTransaction(this.#engine, TRANSACTIONAL_ID)).state);
    } catch (error) {
      if (error instanceof KafkaError && UNTOLD.has(error.failure.error)) return false;
      throw error;
    }
  }

  /** Who took over from us has ended the transaction; an answer that is lost, or another refusal, leaves its end open. */
  async #end({ producerId, producerEpoch }: Turn, committed: boolean): Promise<void> {
    const body = newEndTxnRequest({ transactionalId: TRANSACTIONAL_ID, producerId, producerEpoch, committed });
    const call = { apiKey: ApiKey.EndTxn, body, errorOf: (reply: { readonly errorCode: number }) => reply.errorCode };
    const answer = await transactionCall(this.#engine, TRANSACTIONAL_ID, call).catch((error: unknown) => {
      if (error instanceof KafkaError) return null;
      throw error;
    });
    const error = answer === null ? null : errorFromCode(answer.body.errorCode).name;
    this.#isUnsettled = error !== "NONE" && (error === null || !FENCED.has(error));
    // The epoch of the next transaction (KIP-890), where the coordinator tells it.
    if (answer !== null && error === "NONE" && answer.body.producerId >= 0)
      this.#turn = { producerId: answer.body.producerId, producerEpoch: answer.body.producerEpoch };
  }

  async #topic(): Promise<TopicInfo> {
    const engine = this.#engine;
    const topic = await ensureTopic(engine, {
      name: SCHEMAS_TOPIC,
      partitions: 1,
      // Also on those that are down now: a topic keeps the replicas that it was made with.
      replicationFactor: Math.min(REPLICAS_MAX, engine.brokers().length),
      configs: { [CLEANUP_POLICY]: KEPT },
    });
    const policy = topic.config.get(CLEANUP_POLICY) ?? (await this.#policyInEffect());
    if (policy === KEPT) return topic;
    return fail(
      failureOf(
        "POLICY_VIOLATION",
        `the topic ${SCHEMAS_TOPIC} has ${CLEANUP_POLICY}=${policy}, so retention would delete schemas; ` +
          `set it to ${KEPT}`,
      ),
    );
  }

  /** A topic that was made by somebody else, or by reading from it, has the brokers' policy. */
  async #policyInEffect(): Promise<string> {
    const resources = [{ resourceType: TOPIC, resourceName: SCHEMAS_TOPIC, configurationKeys: [CLEANUP_POLICY] }];
    const { results } = await brokerCall(
      this.#engine,
      ApiKey.DescribeConfigs,
      newDescribeConfigsRequest({ resources }),
      null,
    );
    // Who may not see it has to trust that it is right.
    return results[0]?.configs[0]?.value ?? KEPT;
  }
}

/** The coordinator does not say who writes: nobody ever did, an older Kafka cannot say it, or we may not ask. */
const UNTOLD: ReadonlySet<ErrorName> = new Set([
  "TRANSACTIONAL_ID_NOT_FOUND",
  "UNSUPPORTED_VERSION",
  "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
]);

/** Somebody else took over, and has ended our transaction. */
const FENCED: ReadonlySet<ErrorName> = new Set(["PRODUCER_FENCED", "INVALID_PRODUCER_EPOCH"]);

/** Or the transaction ran out of time: the same decision is made again, from what is there then. */
const PASSES: ReadonlySet<ErrorName> = new Set([
  ...FENCED,
  "INVALID_TXN_STATE",
  "INVALID_PRODUCER_ID_MAPPING",
  "TRANSACTION_ABORTABLE",
  "OUT_OF_ORDER_SEQUENCE_NUMBER",
  "UNKNOWN_PRODUCER_ID",
]);

function mayPass({ error, retriable, sideEffects }: Failure): boolean {
  return retriable || sideEffects === "possible" || PASSES.has(error);
}

function toRecord({ key, value, idMax }: RegistryRecord, timestampMs: number): NewRecord {
  return {
    key: Buffer.from(formatKey(key)),
    value: value === null ? null : Buffer.from(JSON.stringify(value)),
    headers: idMax === undefined ? [] : [{ key: ID_MAX_HEADER, value: Buffer.from(String(idMax)) }],
    timestampMs,
  };
}
