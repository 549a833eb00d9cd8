/**
 * What a principal may do with topics and records. `e2e/tests/security/compare-authorization.long.test.ts` covers the
 * rest.
 */
import { errorFromCode, ZERO_UUID } from "@vitrine/core";
import {
  ApiKey,
  CLIENT_ADVERTISED,
  type FetchResponse,
  jsonTag,
  keyQueryTag,
  newDeleteTopicsRequest,
  newDescribeTopicPartitionsRequest,
  newFetchRequest,
  newFetchRequestFetchPartition,
  newFindCoordinatorRequest,
  newInitProducerIdRequest,
  newListGroupsRequest,
  newListOffsetsRequest,
  newListOffsetsRequestListOffsetsPartition,
  newMetadataRequest,
  newOffsetForLeaderEpochRequest,
  newProduceRequest,
  RETENTION_TAG,
  type UnknownTag,
} from "@vitrine/protocol/types";
import { buildBatch } from "@vitrine/protocol";
import { expect, test } from "vitest";
import { RULES } from "../src/authorization/rules.ts";
import { HANDLERS } from "../src/handlers/index.ts";
import { GroupClient } from "./group-client.ts";
import { acl, ALICE, SecuredCluster } from "./secured-cluster.ts";

const DENIED = "TOPIC_AUTHORIZATION_FAILED";
const RECORDS = [{ key: null, value: new TextEncoder().encode("secret"), headers: [], timestampMs: 1_700_000_000_000 }];
const errorOf = ({ errorCode }: { readonly errorCode: number }) => errorFromCode(errorCode).name;

/** Broker 1 leads the topics. */
function clusterWith(topics: readonly string[], properties: Record<string, string> = {}) {
  const cluster = new SecuredCluster(properties);
  for (const name of topics) cluster.client.createTopic(name, { replicas: [1, 2, 3] });
  const asAlice: typeof cluster.client.call = (...request) => cluster.as(ALICE, () => cluster.client.call(...request));
  const produce = (topic: string) => cluster.as(ALICE, () => cluster.client.produce(topic, RECORDS, { to: 1 }).error);
  return { cluster, asAlice, produce };
}

function fetchOf(topics: readonly string[]) {
  const partitions = [newFetchRequestFetchPartition({ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 << 20 })];
  return newFetchRequest({ topics: topics.map((topic) => ({ topic, topicId: ZERO_UUID, partitions })) });
}

function fetched({ responses }: FetchResponse): string[] {
  return responses.map(
    ({ topic, partitions: [data] }) => `${topic} ${data!.records?.length ? "records" : errorOf(data!)}`,
  );
}

test("BA1 every request that is served has a rule", () => {
  expect(new Set(RULES.keys())).toEqual(new Set([...HANDLERS.keys(), ...CLIENT_ADVERTISED.keys()]));
});

test("AC2 nested prefixes count with literals between them, even of one letter (KAFKA-14265, KAFKA-7702)", () => {
  const { cluster, produce } = clusterWith([]);
  const others = ["aa", "abb", "abca", "b"].map((name) => acl(`READ TOPIC ${name}`, { principal: "User:bob" }));
  const results = () => ["a", "abd", "abcd", "b"].map((topic) => produce(topic) !== DENIED);
  cluster.setAcls("WRITE TOPIC a*", "READ TOPIC ab*", "READ TOPIC abc*", ...others);
  expect(results()).toEqual([true, true, true, false]);
  cluster.setAcls("READ TOPIC a*", "WRITE TOPIC ab*", "DENY WRITE TOPIC abc*", ...others);
  expect(results()).toEqual([false, true, false, false]);
});

test("AC6 with allow.everyone.if.no.acl.found, another user's ACL closes only its own topic (KAFKA-14435)", () => {
  const { cluster, produce } = clusterWith(["t", "u"], { "allow.everyone.if.no.acl.found": "true" });
  cluster.setAcls(acl("READ TOPIC t", { principal: "User:bob" }));
  expect([produce("t"), produce("u")]).toEqual([DENIED, "NONE"]);
});

test("AC4 ALLOW ALL gives every operation, and DENY ALL takes every one (KAFKA-13697)", () => {
  const { cluster, asAlice, produce } = clusterWith(["t"]);
  const request = newMetadataRequest({ topics: null, includeTopicAuthorizedOperations: true });
  const operations = () => asAlice(1, ApiKey.Metadata, 12, request).topics.map((t) => t.topicAuthorizedOperations);
  cluster.setAcls("ALL TOPIC t");
  expect(operations()).toEqual([0b1101_1111_1000]);
  cluster.setAcls("ALL TOPIC *", "WRITE TOPIC t", "DENY ALL TOPIC t");
  expect([operations(), produce("t")]).toEqual([[], DENIED]);
});

test("BA3 a write to a missing topic without WRITE is denied, not unknown (KAFKA-19234)", () => {
  const { cluster, produce } = clusterWith([]);
  cluster.setAcls("DESCRIBE TOPIC *", "WRITE TOPIC mine");
  expect([produce("missing"), produce("mine")]).toEqual([DENIED, "UNKNOWN_TOPIC_OR_PARTITION"]);
});

test("BA3 DeleteTopics without DESCRIBE does not reveal whether a topic exists (KAFKA-12394)", () => {
  const { cluster, asAlice } = clusterWith(["t"]);
  const remove = (name: string | null, topicId = ZERO_UUID) =>
    asAlice(
      cluster.follower,
      ApiKey.DeleteTopics,
      6,
      newDeleteTopicsRequest({ topics: [{ name, topicId }], timeoutMs: 5_000 }),
    ).responses[0]!;
  expect({ ...remove("t"), name: "" }).toEqual({ ...remove("missing"), name: "" });
  expect(errorOf(remove("t"))).toBe(DENIED);
  expect(remove(null, cluster.broker(1).image.topicsByName.get("t")!.id)).toMatchObject({ name: null, errorCode: 29 });
  expect(cluster.broker(1).image.topicsByName.has("t")).toBe(true);
});

test("BA3 a denied write with acks=0 closes the connection, and the permitted topics are written", () => {
  const { cluster } = clusterWith(["t", "u"]);
  cluster.setAcls("WRITE TOPIC t");
  const partitionData = () => [{ index: 0, records: buildBatch(RECORDS) }];
  const topicData = ["t", "u"].map((name) => ({ name, topicId: ZERO_UUID, partitionData: partitionData() }));
  expect(cluster.as(ALICE, () => cluster.call(1, ApiKey.Produce, newProduceRequest({ acks: 0, topicData }), 9))).toBe(
    "close",
  );
  expect(["t", "u"].map((name) => cluster.client.logOf(name).logEndOffset)).toEqual([1, 0]);
});

test("AC7 an idempotent producer needs WRITE on only one topic (KAFKA-10619)", () => {
  const { cluster, asAlice } = clusterWith([]);
  const init = () =>
    errorOf(asAlice(cluster.follower, ApiKey.InitProducerId, 5, newInitProducerIdRequest({ transactionalId: null })));
  cluster.setAcls("WRITE TOPIC t");
  expect([init(), cluster.denials()]).toEqual(["NONE", []]);
  cluster.setAcls("READ TOPIC t");
  expect(init()).toBe("CLUSTER_AUTHORIZATION_FAILED");
});

test("AC2 a prefixed ACL on topics does not apply to groups with that prefix", () => {
  const { cluster, asAlice } = clusterWith([]);
  const request = newFindCoordinatorRequest({ keyType: 0, coordinatorKeys: ["team-group"] });
  const find = () => errorOf(asAlice(1, ApiKey.FindCoordinator, 4, request).coordinators[0]!);
  cluster.setAcls("ALL TOPIC team*");
  expect(find()).toBe("GROUP_AUTHORIZATION_FAILED");
  expect(cluster.broker(1).image.topicsByName.size).toBe(0);
  // The broker creates __consumer_offsets with its own permissions.
  cluster.setAcls("DENY ALL TOPIC team*", "READ GROUP team*");
  expect(find()).toBe("NONE");
});

test("BA5 a fetch of two topics returns the records of the permitted one", () => {
  const { cluster, asAlice } = clusterWith(["t", "u"]);
  for (const name of ["t", "u"]) cluster.client.produce(name, RECORDS);
  cluster.setAcls("READ TOPIC u");
  expect(fetched(asAlice(1, ApiKey.Fetch, 12, fetchOf(["t", "u"])))).toEqual([`t ${DENIED}`, "u records"]);
});

test.each(["in a session", "without a session"])("BA5 a waiting fetch %s ends when its ACL is deleted", (kind) => {
  const { cluster, asAlice } = clusterWith(["t"]);
  cluster.setAcls("READ TOPIC t");
  const { sessionId } = asAlice(1, ApiKey.Fetch, 12, { ...fetchOf(["t"]), sessionEpoch: 0 });
  const next = kind === "in a session" ? { ...fetchOf([]), sessionId, sessionEpoch: 1 } : fetchOf(["t"]);
  const request = { ...next, maxWaitMs: 60_000, minBytes: 1 };
  const waiting = cluster.as(ALICE, () => cluster.send<FetchResponse>(1, ApiKey.Fetch, request, 12));
  cluster.pass(100);
  expect(waiting.done).toBe(false);
  cluster.setAcls();
  cluster.until(() => waiting.done, "the fetch to end");
  expect(fetched(waiting.body as FetchResponse)).toEqual([`t ${DENIED}`]);
});

test("BA5 another user can neither continue nor close a fetch session", () => {
  const { cluster, asAlice } = clusterWith(["t"]);
  const { sessionId } = cluster.client.call(1, ApiKey.Fetch, 12, { ...fetchOf(["t"]), sessionEpoch: 0 });
  cluster.client.produce("t", RECORDS);
  const next = { ...fetchOf([]), sessionId, sessionEpoch: 1 };
  const foreign = asAlice(1, ApiKey.Fetch, 12, next);
  expect([errorOf(foreign), fetched(foreign)]).toEqual(["FETCH_SESSION_ID_NOT_FOUND", []]);
  asAlice(1, ApiKey.Fetch, 12, { ...next, sessionEpoch: -1 });
  expect(fetched(cluster.client.call(1, ApiKey.Fetch, 12, next))).toEqual(["t records"]);
});

test("BA4 a permitted OffsetForLeaderEpoch and filtered lists leave no denial; a rejection does", () => {
  const { cluster, asAlice, produce } = clusterWith(["t", "hidden"]);
  const group = new GroupClient(cluster, "hidden");
  group.commit("t", 0);
  cluster.setAcls("DESCRIBE TOPIC t");
  const topics = [{ topic: "t", partitions: [{ partition: 0, currentLeaderEpoch: -1, leaderEpoch: 0 }] }];
  const epochs = asAlice(1, ApiKey.OffsetForLeaderEpoch, 4, newOffsetForLeaderEpochRequest({ topics }));
  expect(errorOf(epochs.topics[0]!.partitions[0]!)).toBe("NONE");
  expect(asAlice(1, ApiKey.Metadata, 12, newMetadataRequest({ topics: null })).topics).toHaveLength(1);
  expect(asAlice(group.coordinator(), ApiKey.ListGroups, 5, newListGroupsRequest()).groups).toEqual([]);
  const page = asAlice(
    1,
    ApiKey.DescribeTopicPartitions,
    0,
    newDescribeTopicPartitionsRequest({ responsePartitionLimit: 1 }),
  );
  expect(page).toMatchObject({ topics: [{ name: "t" }], nextCursor: null });
  expect(cluster.denials()).toEqual([]);
  produce("t");
  expect(cluster.denials()).toEqual(["User:alice WRITE TOPIC t"]);
});

test("BA7 a key search needs READ, and a retention preview DESCRIBE_CONFIGS", () => {
  const { cluster, asAlice } = clusterWith(["t"]);
  const list = (onPartition: UnknownTag[], onRequest: UnknownTag[]) => {
    const partition = { ...newListOffsetsRequestListOffsetsPartition({ timestamp: -2 }), unknownTags: onPartition };
    const request = newListOffsetsRequest({
      replicaId: -1,
      topics: [{ name: "t", partitions: [partition] }],
      unknownTags: onRequest,
    });
    return errorOf(asAlice(1, ApiKey.ListOffsets, 7, request).topics[0]!.partitions[0]!);
  };
  const search = keyQueryTag({ hash: 1, from: 0, upTo: 0, order: "newest" });
  const results = () => [list([], []), list([search], []), list([], [jsonTag(RETENTION_TAG, [])])];
  cluster.setAcls("DESCRIBE TOPIC t");
  expect(results()).toEqual(["NONE", DENIED, DENIED]);
  cluster.setAcls("READ TOPIC t", "DESCRIBE_CONFIGS TOPIC t");
  expect(results()).toEqual(["NONE", "NONE", "NONE"]);
});

test("BA4 a flood of different denials does not flood the node's log", () => {
  const { cluster, produce } = clusterWith([]);
  const lines = () => cluster.logger.filter((line) => line.includes("denied User:alice")).length;
  for (let at = 0; at < 200; at++) produce(`t${at}`);
  expect([lines(), cluster.denials().length]).toEqual([100, 200]);
  cluster.pass(10_000);
  produce("later");
  expect(lines()).toBe(101);
});
