/**
 * A transactional producer that behaves like a client library: it finds its coordinator and retries retriable errors.
 */
import { errorFromCode, ZERO_UUID, type ErrorName, type NodeId } from "@vitrine/core";
import { buildBatch } from "@vitrine/protocol";
import {
  ApiKey,
  newAddOffsetsToTxnRequest,
  newAddPartitionsToTxnRequest,
  newDescribeTransactionsRequest,
  newEndTxnRequest,
  newFindCoordinatorRequest,
  newInitProducerIdRequest,
  newProduceRequest,
  newTxnOffsetCommitRequest,
  type ApiKeyNumber,
  type FindCoordinatorResponse,
  type RequestOf,
  type ResponseOf,
} from "@vitrine/protocol/types";
import type { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

/** Versions of clients before and after KIP-890. */
const OLD = { init: 4, produce: 11, end: 4, offsets: 4 };
const NEW = { init: 5, produce: 12, end: 5, offsets: 5 };

const REPEATED: ReadonlySet<ErrorName> = new Set<ErrorName>([
  "CONCURRENT_TRANSACTIONS",
  "COORDINATOR_LOAD_IN_PROGRESS",
  "COORDINATOR_NOT_AVAILABLE",
  "NOT_COORDINATOR",
  "NOT_LEADER_OR_FOLLOWER",
  "NOT_ENOUGH_REPLICAS",
  "REQUEST_TIMED_OUT",
]);

export class TransactionalClient {
  producerId = -1;
  producerEpoch = -1;
  /** A compacted topic needs keys. */
  keyOf: (value: string) => Uint8Array | null = () => null;
  readonly transactionalId: string;
  readonly #cluster: SmallCluster;
  readonly #client: TestClient;
  readonly #is: typeof OLD;
  /** By topic. Sequences restart in each epoch. */
  #sequences = new Map<string, number>();
  readonly #added = new Set<string>();

  constructor(cluster: SmallCluster, transactionalId: string, version: 1 | 2 = 2) {
    this.#cluster = cluster;
    this.#client = new TestClient(cluster);
    this.transactionalId = transactionalId;
    this.#is = version === 2 ? NEW : OLD;
  }

  coordinator(): NodeId {
    let nodeId = -1;
    this.#cluster.until(() => {
      const alive = [...this.#cluster.nodes].find(([, node]) => node.alive)![0];
      const request = newFindCoordinatorRequest({ keyType: 1, coordinatorKeys: [this.transactionalId] });
      const reply = this.#cluster.call<FindCoordinatorResponse>(alive, ApiKey.FindCoordinator, request, 4);
      nodeId = (reply as FindCoordinatorResponse).coordinators[0]!.nodeId;
      return nodeId >= 0 && this.#cluster.nodes.get(nodeId)!.alive;
    }, `a coordinator of ${this.transactionalId}`);
    return nodeId;
  }

  init(fields: { readonly timeoutMs?: number } = {}): ErrorName {
    const { transactionalId, producerId, producerEpoch } = this;
    const request = newInitProducerIdRequest({ transactionalId, transactionTimeoutMs: fields.timeoutMs ?? 60_000 });
    const { reply, error } = this.#call(
      ApiKey.InitProducerId,
      this.#is.init,
      request,
      (response) => response.errorCode,
    );
    this.#added.clear();
    if (error === "NONE") this.#become(reply.producerId, reply.producerEpoch);
    else this.#become(producerId, producerEpoch);
    return error;
  }

  /** One batch of these values. */
  write(topic: string, ...values: string[]): ErrorName {
    if (this.#is === OLD && !this.#added.has(topic)) {
      const error = this.addPartition(topic);
      if (error !== "NONE") return error;
      this.#added.add(topic);
    }
    const baseSequence = this.#sequences.get(topic) ?? 0;
    const { producerId, producerEpoch, transactionalId } = this;
    const records = values.map((value) => ({
      key: this.keyOf(value),
      value: new TextEncoder().encode(value),
      timestampMs: 1,
    }));
    const batch = () => buildBatch(records, { producerId, producerEpoch, baseSequence, isTransactional: true });
    let error: ErrorName = "NONE";
    this.#cluster.until(() => {
      const to = this.#client.leaderOf(topic);
      if (to < 0 || !this.#cluster.nodes.get(to)!.alive) return false;
      const topicData = [{ name: topic, topicId: ZERO_UUID, partitionData: [{ index: 0, records: batch() }] }];
      const request = newProduceRequest({ transactionalId, acks: -1, timeoutMs: 2_000, topicData });
      const { responses } = this.#client.call(to, ApiKey.Produce, this.#is.produce, request);
      error = errorFromCode(responses[0]!.partitionResponses[0]!.errorCode).name;
      return !REPEATED.has(error);
    }, `a write to ${topic}`);
    if (error === "NONE") this.#sequences.set(topic, baseSequence + values.length);
    return error;
  }

  commitOffset(groupId: string, topic: string, committedOffset: number): ErrorName {
    const { transactionalId, producerId, producerEpoch } = this;
    const producer = { transactionalId, producerId, producerEpoch };
    if (this.#is === OLD) {
      const request = newAddOffsetsToTxnRequest({ ...producer, groupId });
      const { error } = this.#call(ApiKey.AddOffsetsToTxn, 3, request, (response) => response.errorCode);
      if (error !== "NONE") return error;
    }
    const partitions = [{ partitionIndex: 0, committedOffset, committedLeaderEpoch: -1, committedMetadata: "" }];
    const request = newTxnOffsetCommitRequest({ ...producer, groupId, topics: [{ name: topic, partitions }] });
    const errorOf = (response: ResponseOf<typeof ApiKey.TxnOffsetCommit>) =>
      response.topics[0]!.partitions[0]!.errorCode;
    const find = () => this.#groupCoordinator(groupId);
    return this.#call(ApiKey.TxnOffsetCommit, this.#is.offsets, request, errorOf, find).error;
  }

  end(committed: boolean): ErrorName {
    const { transactionalId, producerId, producerEpoch } = this;
    const request = newEndTxnRequest({ transactionalId, producerId, producerEpoch, committed });
    const { reply, error } = this.#call(ApiKey.EndTxn, this.#is.end, request, (response) => response.errorCode);
    this.#added.clear();
    if (error === "NONE" && this.#is === NEW) this.#become(reply.producerId, reply.producerEpoch);
    return error;
  }

  /** State of the transaction at its coordinator. */
  state(): string {
    const request = newDescribeTransactionsRequest({ transactionalIds: [this.transactionalId] });
    const { reply } = this.#call(ApiKey.DescribeTransactions, 0, request, (all) => all.transactionStates[0]!.errorCode);
    return reply.transactionStates[0]!.transactionState;
  }

  #become(producerId: number, producerEpoch: number): void {
    if (producerId === this.producerId && producerEpoch === this.producerEpoch) return;
    this.producerId = producerId;
    this.producerEpoch = producerEpoch;
    this.#sequences = new Map();
  }

  addPartition(name: string): ErrorName {
    const request = newAddPartitionsToTxnRequest({
      v3AndBelowTransactionalId: this.transactionalId,
      v3AndBelowProducerId: this.producerId,
      v3AndBelowProducerEpoch: this.producerEpoch,
      v3AndBelowTopics: [{ name, partitions: [0] }],
    });
    return this.#call(
      ApiKey.AddPartitionsToTxn,
      3,
      request,
      (response) => response.resultsByTopicV3AndBelow[0]!.resultsByPartition[0]!.partitionErrorCode,
    ).error;
  }

  #groupCoordinator(groupId: string): NodeId {
    const request = newFindCoordinatorRequest({ keyType: 0, coordinatorKeys: [groupId] });
    const alive = [...this.#cluster.nodes].find(([, node]) => node.alive)![0];
    return this.#client.call(alive, ApiKey.FindCoordinator, 4, request).coordinators[0]!.nodeId;
  }

  /** Retries retriable errors, as clients do. */
  #call<K extends ApiKeyNumber>(
    apiKey: K,
    apiVersion: number,
    body: RequestOf<K>,
    codeOf: (reply: ResponseOf<K>) => number,
    find = () => this.coordinator(),
  ): { readonly reply: ResponseOf<K>; readonly error: ErrorName } {
    let response: { reply: ResponseOf<K>; error: ErrorName } | null = null;
    this.#cluster.until(() => {
      const to = find();
      if (to < 0 || !this.#cluster.nodes.get(to)!.alive) return false;
      const reply = this.#client.call(to, apiKey, apiVersion, body);
      response = { reply, error: errorFromCode(codeOf(reply)).name };
      return !REPEATED.has(response.error);
    }, `a final answer to request ${apiKey}`);
    return response!;
  }
}
