/** Sends a transactional producer's requests to the coordinators. `TransactionState` makes the decisions. */
import { errorFromCode, errorInfo } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import {
  type AddPartitionsToTxnResponse,
  ApiKey,
  newAddOffsetsToTxnRequest,
  newAddPartitionsToTxnRequest,
  newEndTxnRequest,
  newInitProducerIdRequest,
  newTxnOffsetCommitRequest,
  type TxnOffsetCommitResponse,
} from "@vitrine/protocol/types";
import { Attempts } from "../requests/attempts.ts";
import { fail, type Failure, failureOf, KafkaError } from "../failure.ts";
import {
  coordinatorCall,
  groupFailure,
  isRetriableCoordinatorError,
  transactionCall,
} from "../requests/coordinator-call.ts";
import type { Delivery } from "./delivery.ts";
import { retry } from "../retry.ts";
import { type ProducerEpoch, TransactionState } from "./state/transaction-state.ts";

const TRANSACTION_TIMEOUT_MS = 60_000;
/** The coordinator may learn of a new topic later than the producer. */
const NEW_TOPIC_MS = 2_000;

/** Without the member fields, the coordinator accepts the offsets regardless of the group's members. */
export interface GroupMetadata {
  readonly groupId: string;
  readonly memberId?: string;
  /** With the consumer protocol (KIP-848), the member epoch. */
  readonly generation?: number;
  readonly instanceId?: string | null;
}

export interface OffsetToSend {
  readonly topic: string;
  readonly partition: number;
  /** The next offset to consume. */
  readonly offset: number;
  readonly leaderEpoch?: number;
  readonly metadata?: string;
}

export class TransactionDriver {
  readonly transactionalId: string;
  readonly state = new TransactionState();
  readonly #engine: Engine;
  readonly #timeoutMs: number;
  /** The AddPartitionsToTxn result of each partition in this transaction. */
  readonly #added = new Map<string, Promise<Failure | null>>();

  constructor(engine: Engine, transactionalId: string, timeoutMs = TRANSACTION_TIMEOUT_MS) {
    this.#engine = engine;
    this.transactionalId = transactionalId;
    this.#timeoutMs = timeoutMs;
  }

  async init(): Promise<void> {
    this.state.startInit();
    await this.#newEpoch(null);
  }

  /**
   * Resolves with null once the partitions are part of the transaction. Within a broker, their leaders add them
   * (KIP-890). Any other process adds them itself, which brokers of every version accept.
   */
  async addPartitions(partitions: readonly Delivery[]): Promise<Failure | null> {
    if (partitions.length === 0) return null;
    this.state.isStarted = true;
    if (this.#engine.selfId !== null) return null;
    const keyOf = ({ topic, partition }: Delivery) => `${topic.topicId}/${partition}`;
    const missing = partitions.filter((partition) => !this.#added.has(keyOf(partition)));
    if (missing.length > 0) {
      const isRetriable = (error: unknown) => failureIn(error).error === "UNKNOWN_TOPIC_OR_PARTITION";
      const adding = retry(() => this.#requestAdd(missing), { timeoutMs: NEW_TOPIC_MS, isRetriable });
      const added = adding.then(() => null, failureIn);
      for (const partition of missing) this.#added.set(keyOf(partition), added);
    }
    const results = await Promise.all(new Set(partitions.map((partition) => this.#added.get(keyOf(partition))!)));
    return results.find((failure) => failure !== null) ?? null;
  }

  async sendOffsets(offsets: readonly OffsetToSend[], group: GroupMetadata): Promise<void> {
    const rejection = this.state.writeRejection();
    if (rejection !== null) fail(rejection);
    if (offsets.length === 0) return;
    this.state.isStarted = true;
    try {
      // Vitrine's group coordinator adds its partition itself, but Kafka's does so only with transaction version 2.
      if (!this.#engine.extensions.has("implicit-offsets-partition")) await this.#addOffsets(group.groupId);
      await this.#commitOffsets(offsets, group);
    } catch (error) {
      this.state.onFailure(failureIn(error));
      throw error;
    }
  }

  /** `drain` resolves when no record or offset is pending. */
  async end(intent: "commit" | "abort", drain: () => Promise<void>): Promise<void> {
    const { state } = this;
    if (!state.startEnd(intent)) return;
    await drain();
    this.#added.clear();
    if (state.failure === null) {
      try {
        // The commit stands even if there is no new epoch. The next call reports that failure.
        if (!state.onEnded(await this.#endTxn(true))) await this.#newEpoch(state.epoch).catch(failureIn);
        return;
      } catch (error) {
        if (!state.onCommitFailed(failureIn(error))) throw error;
      }
    }
    const cause = state.failure!;
    const next = await this.#endTxn(false).catch((error: unknown) => this.#fatal(error));
    if (!state.onEnded(next)) await this.#newEpoch(state.epoch);
    if (intent === "commit") fail(cause);
  }

  #fatal(error: unknown): never {
    this.state.onFatal(failureIn(error));
    throw error;
  }

  /** With the current epoch, the request fails instead of fencing a producer that has taken over (KIP-360). */
  async #newEpoch(current: ProducerEpoch | null): Promise<void> {
    const { transactionalId } = this;
    try {
      const { body } = await transactionCall(this.#engine, transactionalId, {
        apiKey: ApiKey.InitProducerId,
        body: newInitProducerIdRequest({ transactionalId, transactionTimeoutMs: this.#timeoutMs, ...current }),
        errorOf: ({ errorCode }) => errorCode,
      });
      check(body.errorCode, "cannot begin a transaction");
      this.state.onReady(body);
    } catch (error) {
      this.#fatal(error);
    }
  }

  /** Returns null if no request was needed. */
  async #endTxn(committed: boolean): Promise<ProducerEpoch | null> {
    const { transactionalId, state } = this;
    if (!state.isStarted) return null;
    const attempts = new Attempts();
    const { body } = await transactionCall(this.#engine, transactionalId, {
      apiKey: ApiKey.EndTxn,
      body: newEndTxnRequest({ transactionalId, ...state.epoch, committed }),
      errorOf: ({ errorCode }) => errorCode,
      attempts,
    }).finally(() => (state.needsNewEpoch ||= attempts.mayBeApplied));
    attempts.checkResponse(body, `transaction ${transactionalId}`);
    // With transaction version 1, a transaction to which nothing could be added does not exist for the coordinator.
    if (!committed && errorFromCode(body.errorCode).name === "INVALID_TXN_STATE") return null;
    check(body.errorCode, "cannot end the transaction");
    return body;
  }

  async #requestAdd(partitions: readonly Delivery[]): Promise<void> {
    const { transactionalId, state } = this;
    const byTopic = Map.groupBy(partitions, ({ topic }) => topic.name);
    const request = newAddPartitionsToTxnRequest({
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: state.epoch.producerId,
      v3AndBelowProducerEpoch: state.epoch.producerEpoch,
      v3AndBelowTopics: Array.from(byTopic, ([name, rows]) => ({ name, partitions: rows.map((row) => row.partition) })),
    });
    // If one partition is rejected, the others report OPERATION_NOT_ATTEMPTED.
    const errorOf = ({ resultsByTopicV3AndBelow: topics }: AddPartitionsToTxnResponse) => {
      const codes = topics.flatMap((topic) => topic.resultsByPartition.map((row) => row.partitionErrorCode));
      const errors = codes.filter((code) => code !== 0);
      return errors.find((code) => errorFromCode(code).name !== "OPERATION_NOT_ATTEMPTED") ?? errors[0] ?? 0;
    };
    const call = { apiKey: ApiKey.AddPartitionsToTxn, body: request, errorOf };
    const { body } = await transactionCall(this.#engine, transactionalId, call);
    check(errorOf(body), "cannot add the partitions to the transaction");
  }

  async #addOffsets(groupId: string): Promise<void> {
    const { transactionalId, state } = this;
    const { body } = await transactionCall(this.#engine, transactionalId, {
      apiKey: ApiKey.AddOffsetsToTxn,
      body: newAddOffsetsToTxnRequest({ transactionalId, ...state.epoch, groupId }),
      errorOf: ({ errorCode }) => errorCode,
    });
    check(body.errorCode, `cannot add the offsets of group ${groupId} to the transaction`);
  }

  /** A rejection names the group, the topic and the partition. */
  async #commitOffsets(offsets: readonly OffsetToSend[], group: GroupMetadata): Promise<void> {
    const { groupId, memberId = "", generation: generationId = -1, instanceId: groupInstanceId = null } = group;
    const { transactionalId, state } = this;
    const topics = Array.from(
      Map.groupBy(offsets, ({ topic }) => topic),
      ([name, rows]) => ({
        name,
        partitions: rows.map(({ partition, offset, leaderEpoch = -1, metadata = "" }) => ({
          partitionIndex: partition,
          committedOffset: offset,
          committedLeaderEpoch: leaderEpoch,
          committedMetadata: metadata,
        })),
      }),
    );
    const member = { groupId, memberId, generationId, groupInstanceId };
    const rowsOf = (response: TxnOffsetCommitResponse) =>
      response.topics.flatMap(({ name, partitions }) => partitions.map((row) => ({ ...row, name })));
    const { body } = await coordinatorCall(this.#engine, groupId, {
      apiKey: ApiKey.TxnOffsetCommit,
      body: newTxnOffsetCommitRequest({ transactionalId, ...state.epoch, ...member, topics }),
      errorOf: (response) =>
        rowsOf(response).find((row) => isRetriableCoordinatorError(errorFromCode(row.errorCode).name))?.errorCode ?? 0,
    });
    const rejected = rowsOf(body).find((row) => row.errorCode !== 0);
    if (rejected === undefined) return;
    const { name: topic, partitionIndex: partition } = rejected;
    const error = errorFromCode(rejected.errorCode).name;
    const message = `the offset of ${topic}-${partition} for group ${groupId}: ${errorInfo(error).message}`;
    fail(groupFailure(error, groupId, message, { topic, partition }));
  }
}

function check(errorCode: number, context: string): void {
  const { name, message } = errorFromCode(errorCode);
  if (name !== "NONE") fail(failureOf(name, `${context}: ${message}`));
}

function failureIn(error: unknown): Failure {
  if (error instanceof KafkaError) return error.failure;
  throw error;
}
