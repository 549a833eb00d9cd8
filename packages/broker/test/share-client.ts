/** A share group on a test cluster, with its consumers and its queue requests. */
import { type NodeId, type Uuid, ZERO_UUID } from "@vitrine/core";
import { buildBatch, readRecords, splitBatches } from "@vitrine/protocol";
import {
  ApiKey,
  type ApiKeyNumber,
  jsonTag,
  newProduceRequest,
  newShareAcknowledgeRequest,
  newShareFetchRequest,
  newShareGroupHeartbeatRequest,
  QUEUE_TAG,
  type RequestOf,
  type ResponseOf,
  type SettleAction,
  type Settlement,
  type ShareAcknowledgeRequest,
  type ShareFetchRequest,
  type ShareFetchResponse,
  type SharePartitionStatus,
  tagJson,
} from "@vitrine/protocol/types";
import { expect } from "vitest";
import { AdminClient } from "./admin-client.ts";
import { errorName, GroupClient } from "./group-client.ts";
import type { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

export const [ACCEPT, RELEASE, RENEW] = [1, 2, 4];
export const GROUP_ID = "billing:eu 1";
export const SHARE_PROPERTIES = {
  "offsets.topic.num.partitions": "1",
  "transaction.state.log.num.partitions": "1",
  "group.share.min.record.lock.duration.ms": "1000",
};
const GROUP_RESOURCE = 32;

/** First offset, last offset, and acknowledge type. */
export type Ack = readonly [number, number, number];

interface QueueOptions {
  readonly partitions?: number;
  readonly configs?: Readonly<Record<string, string>>;
  readonly topicConfigs?: Readonly<Record<string, string>>;
  /** A member subscribes, so the start offset follows `share.auto.offset.reset`. By default it is 0. */
  readonly isSubscribed?: boolean;
}

export interface Pending<Body> {
  body: Body | null;
}

/** The group's coordinator and the leader of every partition of the topic "jobs" are different brokers. */
export class TestQueue {
  readonly cluster: SmallCluster;
  readonly client: TestClient;
  readonly group: GroupClient;
  readonly topicId: Uuid;
  readonly partitions: readonly number[];

  constructor(cluster: SmallCluster, { partitions = 1, configs, topicConfigs = {}, isSubscribed }: QueueOptions = {}) {
    this.cluster = cluster;
    this.client = new TestClient(cluster);
    this.group = new GroupClient(cluster, GROUP_ID);
    this.partitions = Array.from({ length: partitions }, (_, index) => index);
    const coordinator = this.group.coordinator();
    const brokerIds = [(coordinator % 3) + 1, ((coordinator + 1) % 3) + 1, coordinator];
    const topic = {
      name: "jobs",
      numPartitions: -1,
      replicationFactor: -1,
      assignments: this.partitions.map((partitionIndex) => ({ partitionIndex, brokerIds })),
      configs: Object.entries(topicConfigs).map(([name, value]) => ({ name, value })),
    };
    this.client.call(1, ApiKey.CreateTopics, 7, { topics: [topic], timeoutMs: 5_000, validateOnly: false });
    this.configure(configs ?? {});
    this.topicId = cluster.broker(1).image.topicsByName.get("jobs")!.id;
    if (!isSubscribed) this.reset(0);
    else {
      const join = newShareGroupHeartbeatRequest({ groupId: GROUP_ID, memberId: "m", subscribedTopicNames: ["jobs"] });
      expect(this.client.call(coordinator, ApiKey.ShareGroupHeartbeat, 1, join).errorCode).toBe(0);
    }
  }

  get leader(): NodeId {
    return this.client.leaderOf("jobs");
  }

  configure(configs: Readonly<Record<string, string>>): void {
    expect(new AdminClient(this.cluster, this.group.coordinator()).set(GROUP_RESOURCE, GROUP_ID, configs)).toBe("NONE");
    this.cluster.pass(20);
  }

  reset(startOffset: number): void {
    const partitions = this.partitions.map((partitionIndex) => ({ partitionIndex, startOffset }));
    const request = { groupId: GROUP_ID, topics: [{ topicName: "jobs", partitions }] };
    expect(this.client.call(this.group.coordinator(), ApiKey.AlterShareGroupOffsets, 0, request).errorCode).toBe(0);
  }

  /** The start offset of partition 0 at the coordinator. */
  storedStartOffset(): number {
    const request = { groups: [{ groupId: GROUP_ID, topics: null }] };
    const { groups } = this.client.call(this.group.coordinator(), ApiKey.DescribeShareGroupOffsets, 0, request);
    return groups[0]!.topics[0]!.partitions[0]!.startOffset;
  }

  /** Writes one batch per count. */
  write(counts: readonly number[], { partition = 0, valueBytes = 10, key = "", ageMs = 0 } = {}): void {
    for (const count of counts) {
      const timestampMs = 1_700_000_000_000 + Math.floor(this.cluster.nowMs) - ageMs;
      const record = { key: new TextEncoder().encode(key), value: new Uint8Array(valueBytes), timestampMs };
      const partitionData = [{ index: partition, records: buildBatch(Array.from({ length: count }, () => record)) }];
      const topicData = [{ name: "jobs", topicId: ZERO_UUID, partitionData }];
      const request = newProduceRequest({ acks: -1, timeoutMs: 2_000, topicData });
      const { responses } = this.client.call(this.leader, ApiKey.Produce, 9, request);
      expect(responses[0]!.partitionResponses[0]!.errorCode).toBe(0);
    }
  }

  /** Kills the leader, and waits for the next one. */
  failOver(): void {
    const { leader } = this;
    this.cluster.kill(leader);
    const isMoved = () =>
      [...this.cluster.nodes.values()].every(({ alive, broker }) => {
        const current = broker.image.topicsById.get(this.topicId)!.partitions.get(0)!.leader;
        return !alive || (current >= 0 && current !== leader);
      });
    this.cluster.until(isMoved, "another leader");
  }

  result<Body>(pending: Pending<Body>): Body {
    this.cluster.until(() => pending.body !== null, "a response");
    return pending.body!;
  }

  /** A ShareFetch with a queue tag. */
  send(tag: unknown, fields: Partial<ShareFetchRequest> = {}): Pending<ShareFetchResponse> {
    const request = this.fetchRequest({ memberId: "lease", maxRecords: 1, ...fields });
    request.unknownTags = [jsonTag(QUEUE_TAG, tag)];
    return new Connection(this.cluster, this.leader).send(ApiKey.ShareFetch, 2, request);
  }

  /** Returns the receipts of the jobs. */
  receive(maxRecords = 1, lockMs: number | null = null): Omit<Settlement, "action">[] {
    const response = this.result(this.send({ type: "receive", worker: "w", lockMs }, { maxRecords }));
    return rowsOf(response).flatMap((row) => {
      expect(errorName(row.errorCode)).toBe("NONE");
      const { stateEpoch } = tagJson(row, QUEUE_TAG) as { stateEpoch: number };
      return row.acquiredRecords.flatMap(({ firstOffset, lastOffset, deliveryCount }) =>
        Array.from({ length: lastOffset - firstOffset + 1 }, (_, index) => {
          return { offset: firstOffset + index, leaseId: "lease", deliveryCount, stateEpoch };
        }),
      );
    });
  }

  /** The status of each settlement in partition 0, or the error. */
  settleAll(settlements: unknown, tag: unknown = { type: "settle" }): string[] {
    const row = { partitionIndex: 0, acknowledgementBatches: [], unknownTags: [jsonTag(QUEUE_TAG, settlements)] };
    const topics = [{ topicId: this.topicId, partitions: [row] }];
    const request = newShareAcknowledgeRequest({ groupId: GROUP_ID, memberId: "lease", topics });
    request.unknownTags = [jsonTag(QUEUE_TAG, tag)];
    const { errorCode, responses } = this.client.call(this.leader, ApiKey.ShareAcknowledge, 2, request);
    const result = responses[0]?.partitions[0];
    if (result?.errorCode !== 0) return [errorName(result?.errorCode ?? errorCode)];
    return (tagJson(result, QUEUE_TAG) as { status: string }[]).map(({ status }) => status);
  }

  settle(receipt: Omit<Settlement, "action"> | undefined, action: SettleAction): string {
    return this.settleAll([{ ...receipt, action }])[0]!;
  }

  /** The status of partition 0, or the error. */
  describe(tag: object = {}, groupId = GROUP_ID): SharePartitionStatus | string {
    const unknownTags = [jsonTag(QUEUE_TAG, { type: "describe", list: null, listMax: 0, ...tag })];
    const request = { groups: [{ groupId, topics: [{ topicName: "jobs", partitions: [0] }] }], unknownTags };
    const group = this.client.call(this.leader, ApiKey.DescribeShareGroupOffsets, 1, request).groups[0]!;
    const row = group.topics[0]?.partitions[0];
    return row?.errorCode === 0
      ? (tagJson(row, QUEUE_TAG) as SharePartitionStatus)
      : errorName(row?.errorCode ?? group.errorCode);
  }

  fetchRequest(fields: Partial<ShareFetchRequest>, acks: readonly Ack[] = []): ShareFetchRequest {
    const partitions = this.partitions.map((partitionIndex) => ({
      partitionIndex,
      partitionMaxBytes: 0,
      acknowledgementBatches: partitionIndex === 0 ? batchesOf(acks) : [],
    }));
    const topics = [{ topicId: this.topicId, partitions }];
    return newShareFetchRequest({ groupId: GROUP_ID, minBytes: 1, maxRecords: 500, batchSize: 500, topics, ...fields });
  }

  /** How many requests with this key the brokers have served. */
  requestCount(apiKey: number): number {
    return [...this.cluster.nodes.values()].reduce(
      (sum, { broker }) => sum + (broker.traffic.byApi.get(apiKey) ?? 0),
      0,
    );
  }
}

let lastConnectionId = 0;

class Connection {
  readonly #cluster: SmallCluster;
  readonly #to: NodeId;
  readonly #id = `client-${++lastConnectionId}`;
  #listeners: (() => void)[] | null = [];

  constructor(cluster: SmallCluster, to: NodeId) {
    this.#cluster = cluster;
    this.#to = to;
  }

  send<K extends ApiKeyNumber>(apiKey: K, apiVersion: number, body: RequestOf<K>): Pending<ResponseOf<K>> {
    const pending: Pending<ResponseOf<K>> = { body: null };
    const onClosed = (listener: () => void) => (this.#listeners ? this.#listeners.push(listener) : listener());
    const { principal } = this.#cluster;
    const from = { listener: "client", connectionId: this.#id, remote: "test", principal, onClosed } as const;
    this.#cluster.broker(this.#to).submit({ apiKey, apiVersion, clientId: "test", body }, from, (response) => {
      if (pending.body !== null || response === "close") throw new Error("a second response, or a closed connection");
      pending.body = response as ResponseOf<K>;
    });
    return pending;
  }

  close(): void {
    const listeners = this.#listeners ?? [];
    this.#listeners = null;
    for (const listener of listeners) listener();
  }
}

/** A share consumer with one connection to the current leader. */
export class TestConsumer {
  readonly connection: Connection;
  epoch = 0;
  readonly #queue: TestQueue;
  readonly #memberId: string;

  constructor(queue: TestQueue, memberId: string, to = queue.leader) {
    this.#queue = queue;
    this.#memberId = memberId;
    this.connection = new Connection(queue.cluster, to);
  }

  send(fields: Partial<ShareFetchRequest> = {}, acks: readonly Ack[] = []): Pending<ShareFetchResponse> {
    const shareSessionEpoch = fields.shareSessionEpoch ?? this.epoch++;
    const request = this.#queue.fetchRequest({ memberId: this.#memberId, ...fields, shareSessionEpoch }, acks);
    return this.connection.send(ApiKey.ShareFetch, 2, request);
  }

  /** Starts a long poll, and checks that it waits. */
  poll(fields: Partial<ShareFetchRequest> = {}): Pending<ShareFetchResponse> {
    const pending = this.send({ maxWaitMs: 60_000, ...fields });
    this.#queue.cluster.pass(50);
    expect(pending.body).toBeNull();
    return pending;
  }

  fetch(fields: Partial<ShareFetchRequest> = {}, acks: readonly Ack[] = []): string[] {
    return summaryOf(this.#queue.result(this.send(fields, acks)));
  }

  sendAcks(acks: readonly Ack[], fields: Partial<ShareAcknowledgeRequest> = {}) {
    const topics = [
      { topicId: this.#queue.topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches: batchesOf(acks) }] },
    ];
    const shareSessionEpoch = fields.shareSessionEpoch ?? this.epoch++;
    const request = { groupId: GROUP_ID, memberId: this.#memberId, topics, ...fields, shareSessionEpoch };
    return this.connection.send(ApiKey.ShareAcknowledge, 2, newShareAcknowledgeRequest(request));
  }

  ack(acks: readonly Ack[], fields: Partial<ShareAcknowledgeRequest> = {}): string {
    const { errorCode, responses } = this.#queue.result(this.sendAcks(acks, fields));
    return errorName(errorCode || responses[0]!.partitions[0]!.errorCode);
  }
}

function batchesOf(acks: readonly Ack[]) {
  return acks.map(([firstOffset, lastOffset, type]) => ({ firstOffset, lastOffset, acknowledgeTypes: [type] }));
}

export function rowsOf({ responses }: ShareFetchResponse) {
  return responses.flatMap(({ partitions }) => partitions);
}

/** The offsets of the records in a response's batches. */
export function sentOffsets(response: ShareFetchResponse): number[] {
  const batches = rowsOf(response).flatMap(({ records }) => splitBatches(records!).batches);
  return batches.flatMap(({ bytes }) => Array.from(readRecords(bytes), ({ offset }) => offset));
}

/** The errors, and the acquired ranges as `first-last xCount`, with a prefix for partitions other than 0. */
export function summaryOf(response: ShareFetchResponse): string[] {
  if (response.errorCode !== 0) return [errorName(response.errorCode)];
  return rowsOf(response).flatMap(({ partitionIndex, errorCode, acknowledgeErrorCode, acquiredRecords }) =>
    [
      ...(acknowledgeErrorCode === 0 ? [] : [`ack ${errorName(acknowledgeErrorCode)}`]),
      ...(errorCode === 0 ? [] : [errorName(errorCode)]),
      ...acquiredRecords.map((range) => `${range.firstOffset}-${range.lastOffset} x${range.deliveryCount}`),
    ].map((text) => (partitionIndex === 0 ? text : `p${partitionIndex} ${text}`)),
  );
}
