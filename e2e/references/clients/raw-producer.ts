/**
 * A low-level transactional producer. Each step is one request and returns the Kafka error name, so a test can stop in
 * the middle of a transaction or send requests that a real client never would.
 */
import { errorFromCode } from "@vitrine/core";
import {
  ApiKey,
  type ApiKeyNumber,
  buildBatch,
  newAddOffsetsToTxnRequest,
  newAddPartitionsToTxnRequest,
  newAddPartitionsToTxnRequestAddPartitionsToTxnTopic as newTxnTopic,
  newEndTxnRequest,
  newInitProducerIdRequest,
  newProduceRequest,
  newProduceRequestPartitionProduceData,
  newProduceRequestTopicProduceData,
  newTxnOffsetCommitRequest,
  newTxnOffsetCommitRequestTxnOffsetCommitRequestPartition as newTxnOffsetPartition,
  newTxnOffsetCommitRequestTxnOffsetCommitRequestTopic as newTxnOffsetTopic,
  type RequestOf,
  type ResponseOf,
} from "@vitrine/protocol";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { sendRequest, coordinatorOf } from "./kafka-requests.ts";
import { responsiveAddress, type Brokers, leaderOf } from "./partition-requests.ts";

/** The leader or coordinator is changing, or the previous transaction is still completing. */
const RETRIABLE = new Set([
  "NOT_LEADER_OR_FOLLOWER",
  "NOT_COORDINATOR",
  "COORDINATOR_NOT_AVAILABLE",
  "COORDINATOR_LOAD_IN_PROGRESS",
  "CONCURRENT_TRANSACTIONS",
  "UNKNOWN_TOPIC_OR_PARTITION",
]);
const RETRY_TIMEOUT_MS = 40_000;

/**
 * With transaction.version 1, the producer adds each partition before writing to it. With version 2 (KIP-890), the
 * leaders add partitions, and every transaction bumps the producer epoch.
 */
export type TransactionVersion = 1 | 2;

export class RawProducer {
  readonly transactionalId: string;
  readonly version: TransactionVersion;
  producerId = -1;
  producerEpoch = -1;
  readonly #target: Brokers;
  readonly #timeoutMs: number;
  readonly #sequences = new Map<string, number>();

  constructor(target: Brokers, transactionalId: string, version: TransactionVersion, timeoutMs = 60_000) {
    this.#target = target;
    this.transactionalId = transactionalId;
    this.version = version;
    this.#timeoutMs = timeoutMs;
  }

  /** InitProducerId: fences the previous producer with this id and aborts its open transaction. */
  async init(): Promise<string> {
    const { transactionalId } = this;
    const body = newInitProducerIdRequest({ transactionalId, transactionTimeoutMs: this.#timeoutMs });
    const response = await this.#sendToCoordinator(ApiKey.InitProducerId, 5, body);
    const error = nameOf(response.errorCode);
    if (error === "NONE") ({ producerId: this.producerId, producerEpoch: this.producerEpoch } = response);
    this.#sequences.clear();
    return error;
  }

  /** AddPartitionsToTxn, as clients of version 1 send it before the first record. */
  async add(topic: string, partitions: readonly number[]): Promise<string> {
    const body = newAddPartitionsToTxnRequest({
      v3AndBelowTransactionalId: this.transactionalId,
      v3AndBelowProducerId: this.producerId,
      v3AndBelowProducerEpoch: this.producerEpoch,
      v3AndBelowTopics: [newTxnTopic({ name: topic, partitions: [...partitions] })],
    });
    const first = (response: ResponseOf<typeof ApiKey.AddPartitionsToTxn>) =>
      response.resultsByTopicV3AndBelow[0]!.resultsByPartition[0]!.partitionErrorCode;
    return nameOf(first(await this.#sendToCoordinator(ApiKey.AddPartitionsToTxn, 3, body, first)));
  }

  /** Sends one batch. In version 1, adds the partition first unless `isAdded` is set. */
  async produce(topic: string, partition: number, values: readonly string[], isAdded = false): Promise<string> {
    if (this.version === 1 && !isAdded) {
      const added = await this.add(topic, [partition]);
      if (added !== "NONE") return added;
    }
    const key = `${topic}-${partition}`;
    const baseSequence = this.#sequences.get(key) ?? 0;
    const records = buildBatch(
      values.map((value) => ({ key: null, value: Buffer.from(value), timestampMs: Date.now() })),
      { producerId: this.producerId, producerEpoch: this.producerEpoch, baseSequence, isTransactional: true },
    );
    const partitionData = [newProduceRequestPartitionProduceData({ index: partition, records })];
    const topicData = [newProduceRequestTopicProduceData({ name: topic, partitionData })];
    const { transactionalId } = this;
    const body = newProduceRequest({ transactionalId, acks: -1, timeoutMs: 10_000, topicData });
    const error = await this.#untilDecided(async () => {
      const address = await leaderOf(this.#target, topic, partition);
      const response = await sendRequest(address, ApiKey.Produce, this.version === 1 ? 11 : 12, body);
      return nameOf(response.responses[0]!.partitionResponses[0]!.errorCode);
    });
    if (error === "NONE") this.#sequences.set(key, baseSequence + values.length);
    return error;
  }

  /** Commits a group offset within the transaction. */
  async sendOffset(group: string, topic: string, partition: number, committedOffset: number): Promise<string> {
    const { transactionalId, producerId, producerEpoch } = this;
    const me = { transactionalId, producerId, producerEpoch };
    if (this.version === 1) {
      const body = newAddOffsetsToTxnRequest({ ...me, groupId: group });
      const added = nameOf((await this.#sendToCoordinator(ApiKey.AddOffsetsToTxn, 3, body)).errorCode);
      if (added !== "NONE") return added;
    }
    const partitions = [newTxnOffsetPartition({ partitionIndex: partition, committedOffset, committedMetadata: "" })];
    const topics = [newTxnOffsetTopic({ name: topic, partitions })];
    const body = newTxnOffsetCommitRequest({ ...me, groupId: group, topics });
    return this.#untilDecided(async () => {
      const coordinator = await coordinatorOf(() => responsiveAddress(this.#target), group);
      const response = await sendRequest(
        this.#target.addressOf(coordinator),
        ApiKey.TxnOffsetCommit,
        this.version === 1 ? 3 : 5,
        body,
      );
      return nameOf(response.topics[0]!.partitions[0]!.errorCode);
    });
  }

  /** EndTxn. */
  async end(committed: boolean): Promise<string> {
    const { transactionalId, producerId, producerEpoch } = this;
    const body = newEndTxnRequest({ transactionalId, producerId, producerEpoch, committed });
    const response = await this.#sendToCoordinator(ApiKey.EndTxn, this.version === 1 ? 3 : 5, body);
    const error = nameOf(response.errorCode);
    if (error === "NONE" && this.version === 2) {
      if (response.producerId !== this.producerId || response.producerEpoch !== this.producerEpoch)
        this.#sequences.clear();
      ({ producerId: this.producerId, producerEpoch: this.producerEpoch } = response);
    }
    return error;
  }

  async #sendToCoordinator<K extends ApiKeyNumber>(
    apiKey: K,
    apiVersion: number,
    body: RequestOf<K>,
    errorOf: (response: ResponseOf<K>) => number = (response) => (response as { errorCode: number }).errorCode,
  ): Promise<ResponseOf<K>> {
    let response: ResponseOf<K>;
    await this.#untilDecided(async () => {
      const coordinator = await coordinatorOf(
        () => responsiveAddress(this.#target),
        this.transactionalId,
        "transaction",
      );
      response = await sendRequest(this.#target.addressOf(coordinator), apiKey, apiVersion, body);
      return nameOf(errorOf(response));
    });
    return response!;
  }

  /** Retries after retriable errors and connection failures. */
  #untilDecided(once: () => Promise<string>): Promise<string> {
    let last = "no answer";
    return waitFor(
      async () => {
        last = await once();
        return RETRIABLE.has(last) ? null : last;
      },
      { what: () => `a final response to ${this.transactionalId}; the last was ${last}`, timeoutMs: RETRY_TIMEOUT_MS },
    );
  }
}

const nameOf = (code: number): string => errorFromCode(code).name;
