/** The topics, groups and transactions that both servers get. Their names share prefixes across resource types. */
import { type Uuid, ZERO_UUID } from "@vitrine/core";
import { buildBatch } from "@vitrine/protocol";
import * as wire from "@vitrine/protocol/types";
import { waitFor } from "../../../fixtures/cluster/cluster.ts";
import type { Server, User } from "./servers.ts";

export const TOPICS = ["orders", "orders-eu", "billing"];
export const MISSING_TOPICS = ["orders-missing", "missing"];
/** Deleted by the comparison, and created again before each request. */
export const DOOMED_TOPICS = ["orders-doomed", "doomed"];
export const MISSING_TOPIC_ID = "bWlzc2luZy10b3BpYy1pZA" as Uuid;

/** Have committed offsets and no members. */
export const EMPTY_GROUPS = ["orders", "billing"];
export const CLASSIC_GROUP = "orders-classic";
/** Each has one member, which is assigned these topics. */
export const CONSUMER_GROUPS = new Map([
  ["orders-eu", ["orders", "orders-eu"]],
  ["billing-consumers", ["billing"]],
]);
/** Each has one member, which is assigned these topics. */
export const SHARE_GROUPS = new Map([
  ["orders-share", TOPICS],
  ["billing-share", ["billing"]],
]);
/** Has start offsets for all topics, and no members. */
export const EMPTY_SHARE_GROUP = "orders-empty-share";
export const MISSING_GROUP = "orders-missing";

/** Each has an open transaction on all topics. */
export const TRANSACTIONAL_IDS = ["orders", "billing"];
export const MISSING_TRANSACTIONAL_ID = "orders-missing";

export function batch(options?: Parameters<typeof buildBatch>[1]): Uint8Array {
  return buildBatch([{ key: null, value: new Uint8Array(1), headers: [], timestampMs: Date.now() }], options);
}

export function newTopic(name: string, numPartitions = 1) {
  return { name, numPartitions, replicationFactor: 1, assignments: [], configs: [] };
}

/** Creates the topics that do not exist, and adds their ids to `ids`. */
export async function createTopics(admin: User, names: readonly string[], partitions: number, ids: Map<string, Uuid>) {
  const request = wire.newCreateTopicsRequest({ topics: names.map((name) => newTopic(name, partitions)) });
  for (const { name, topicId } of (await admin.send("CreateTopics", 7, request)).topics)
    if (topicId !== ZERO_UUID) ids.set(name, topicId);
}

/** Repeats a request while leaders and coordinators are starting. */
async function until<Result>(what: string, send: () => Promise<Result>, isDone: (result: Result) => boolean) {
  let result: Result | undefined;
  const describe = () => `${what}; the last response was ${JSON.stringify(result)}`;
  await waitFor(async () => isDone((result = await send())), { timeoutMs: 120_000, everyMs: 25, what: describe });
  return result!;
}

const hasNoError = (response: object) => !/rrorCode":-?[1-9]/.test(JSON.stringify(response));

/** Returns the topics' ids. */
export async function createResources({ admin }: Server): Promise<Map<string, Uuid>> {
  const ids = new Map<string, Uuid>();
  await createTopics(admin, TOPICS, 2, ids);
  const partitionData = () => [0, 1].map((index) => ({ index, records: batch() }));
  const topicData = TOPICS.map((name) => ({ name, topicId: ZERO_UUID, partitionData: partitionData() }));
  const produce = wire.newProduceRequest({ acks: -1, timeoutMs: 30_000, topicData });
  await until("the first records", () => admin.send("Produce", 9, produce), hasNoError);
  for (const keyType of [0, 1]) {
    const find = wire.newFindCoordinatorRequest({ keyType, coordinatorKeys: ["any"] });
    await until("a coordinator", () => admin.send("FindCoordinator", 4, find), hasNoError);
  }
  await createGroups(admin);
  await createShareGroups(admin);
  await startSharePartitions(admin, ids);
  for (const transactionalId of TRANSACTIONAL_IDS) await beginTransaction(admin, transactionalId);
  return ids;
}

async function createGroups(admin: User): Promise<void> {
  const partitions = [wire.newOffsetCommitRequestOffsetCommitRequestPartition({ committedOffset: 1 })];
  const topics = TOPICS.map((name) => ({ name, topicId: ZERO_UUID, partitions }));
  for (const groupId of EMPTY_GROUPS)
    await until(
      "a commit",
      () => admin.send("OffsetCommit", 8, wire.newOffsetCommitRequest({ groupId, topics })),
      hasNoError,
    );
  const timeouts = { sessionTimeoutMs: 1_800_000, rebalanceTimeoutMs: 1_800_000 };
  const protocols = [{ name: "any", metadata: new Uint8Array() }];
  const join = wire.newJoinGroupRequest({ groupId: CLASSIC_GROUP, protocolType: "other", protocols, ...timeouts });
  const { memberId, generationId } = await admin.send("JoinGroup", 3, join);
  await admin.send("SyncGroup", 3, wire.newSyncGroupRequest({ groupId: CLASSIC_GROUP, memberId, generationId }));
  for (const [groupId, subscribedTopicNames] of CONSUMER_GROUPS) {
    const fields = {
      groupId,
      memberId: "member",
      rebalanceTimeoutMs: 60_000,
      subscribedTopicNames,
      topicPartitions: [],
    };
    await until(
      "an assignment",
      () => admin.send("ConsumerGroupHeartbeat", 1, wire.newConsumerGroupHeartbeatRequest(fields)),
      ({ assignment }) => assignment?.topicPartitions.length === subscribedTopicNames.length,
    );
  }
}

async function createShareGroups(admin: User): Promise<void> {
  const topics = TOPICS.map((topicName) => ({
    topicName,
    partitions: [0, 1].map((partitionIndex) => ({ partitionIndex, startOffset: 0 })),
  }));
  const alter = wire.newAlterShareGroupOffsetsRequest({ groupId: EMPTY_SHARE_GROUP, topics });
  await until("share group offsets", () => admin.send("AlterShareGroupOffsets", 0, alter), hasNoError);
  for (const [groupId, subscribedTopicNames] of SHARE_GROUPS) {
    const join = wire.newShareGroupHeartbeatRequest({ groupId, memberId: "member", subscribedTopicNames });
    await until(
      "a share group assignment",
      () => admin.send("ShareGroupHeartbeat", 1, join),
      ({ assignment }) => assignment?.topicPartitions.length === subscribedTopicNames.length,
    );
  }
}

/** A leader loads a share partition after the first fetch. Accepting an offset below its start then succeeds. */
async function startSharePartitions(admin: User, ids: ReadonlyMap<string, Uuid>): Promise<void> {
  const member = { groupId: "orders-share", memberId: "member" };
  const topicsOf = <Partition>(partition: Partition) =>
    TOPICS.map((name) => ({ topicId: ids.get(name)!, partitions: [partition] }));
  const fetched = topicsOf(wire.newShareFetchRequestFetchPartition({ partitionIndex: 1 }));
  const fetch = wire.newShareFetchRequest({ ...member, maxWaitMs: 100, maxRecords: 1, batchSize: 1, topics: fetched });
  const topics = topicsOf({
    partitionIndex: 1,
    acknowledgementBatches: [{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: [1] }],
  });
  const accept = wire.newShareAcknowledgeRequest({ ...member, shareSessionEpoch: 1, topics });
  const send = async () => [await admin.send("ShareFetch", 2, fetch), await admin.send("ShareAcknowledge", 2, accept)];
  await until("the share partitions", send, hasNoError);
}

async function beginTransaction(admin: User, transactionalId: string): Promise<void> {
  const init = wire.newInitProducerIdRequest({ transactionalId, transactionTimeoutMs: 900_000 });
  const { producerId, producerEpoch } = await until(
    "a producer id",
    () => admin.send("InitProducerId", 4, init),
    hasNoError,
  );
  const add = wire.newAddPartitionsToTxnRequest({
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: TOPICS.map((name) => ({ name, partitions: [1] })),
  });
  await until("a transaction", () => admin.send("AddPartitionsToTxn", 3, add), hasNoError);
}
