/**
 * Requests that name several topics and partitions, sent to every broker. Each row of a response must be that of its
 * own partition in the table from which the cluster was built.
 */
import { compareText, errorCode, ZERO_UUID } from "@vitrine/core";
import { buildBatch, readRecords, splitBatches } from "@vitrine/protocol";
import * as kafka from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import {
  FIRST_TIMESTAMP_MS,
  PARTITIONS,
  type TestPartition,
  TOPICS,
  UNKNOWN,
  UnevenCluster,
} from "../../test/uneven-cluster.ts";

const { ApiKey } = kafka;
const BROKERS = [1, 2, 3];
const RACKS = ["north", "south", "west"];
const NOT_LEADER = errorCode("NOT_LEADER_OR_FOLLOWER");
/** In another order than the table's, with an unknown partition and an unknown topic. */
const REQUESTED = [
  { name: "users", indexes: [1, 7, 0] },
  { name: "missing", indexes: [0] },
  { name: "orders", indexes: [2, 0, 1] },
];

const rowOf = (name: string, index: number) => TOPICS.get(name)?.[index];

/** For each requested partition, what its leader returns, or the error of another broker. */
function expectedAt<Row>(broker: number, row: (at: TestPartition) => Row, error: (code: number) => Row) {
  return REQUESTED.map(({ name, indexes }) => [
    name,
    indexes.map((index) => {
      const at = rowOf(name, index);
      return [index, at === undefined ? error(UNKNOWN) : at.replicas[0] === broker ? row(at) : error(NOT_LEADER)];
    }),
  ]);
}

test("each partition's leader deletes, looks up and returns that partition's records", () => {
  const cluster = new UnevenCluster();
  const logStartOf = ({ length }: TestPartition) => length - 2;
  for (const broker of BROKERS) {
    const topics = REQUESTED.map(({ name, indexes }) => ({
      name,
      partitions: indexes.map((partitionIndex) => {
        const at = rowOf(name, partitionIndex);
        return { partitionIndex, offset: at ? logStartOf(at) : 0 };
      }),
    }));
    const deleted = cluster.client.call(broker, ApiKey.DeleteRecords, 2, { topics, timeoutMs: 5_000 });
    expect(
      deleted.topics.map(({ name, partitions }) => [
        name,
        partitions.map((row) => [row.partitionIndex, [row.errorCode, row.lowWatermark]]),
      ]),
    ).toEqual(
      expectedAt(
        broker,
        (at) => [0, logStartOf(at)],
        (code) => [code, -1],
      ),
    );
  }
  // Followers learn the high watermark with their next fetch.
  cluster.pass(600);
  for (const broker of BROKERS) {
    const lastMs = ({ length }: TestPartition) => FIRST_TIMESTAMP_MS + 10 * (length - 1);
    const lookups: [timestampOf: (at: TestPartition) => number, result: (at: TestPartition) => number[]][] = [
      [() => -1, (at) => [at.length, -1]],
      [() => -2, (at) => [logStartOf(at), -1]],
      [() => -3, (at) => [at.length - 1, lastMs(at)]],
      [() => 0, (at) => [logStartOf(at), lastMs(at) - 10]],
      [(at) => lastMs(at) - 9, (at) => [at.length - 1, lastMs(at)]],
      [(at) => lastMs(at) + 1, () => [-1, -1]],
    ];
    for (const [timestampOf, result] of lookups) {
      const request = kafka.newListOffsetsRequest({
        replicaId: -1,
        topics: REQUESTED.map(({ name, indexes }) => ({
          name,
          partitions: indexes.map((partitionIndex) => ({
            partitionIndex,
            currentLeaderEpoch: -1,
            timestamp: timestampOf(rowOf(name, partitionIndex) ?? PARTITIONS[0]!),
          })),
        })),
      });
      expect(
        cluster.client
          .call(broker, ApiKey.ListOffsets, 9, request)
          .topics.map(({ name, partitions }) => [
            name,
            partitions.map((row) => [row.partitionIndex, row.errorCode || [row.offset, row.timestamp]]),
          ]),
      ).toEqual(expectedAt<unknown>(broker, result, (code) => code));
    }

    const fetch = kafka.newFetchRequest({
      topics: REQUESTED.map(({ name, indexes }) => ({
        topic: name,
        topicId: ZERO_UUID,
        partitions: indexes.map((partition) =>
          kafka.newFetchRequestFetchPartition({
            partition,
            fetchOffset: (rowOf(name, partition)?.length ?? 1) - 1,
            partitionMaxBytes: 10_000,
          }),
        ),
      })),
    });
    const fetched = cluster.client.call(broker, ApiKey.Fetch, 12, fetch).responses.flatMap(({ topic, partitions }) =>
      partitions
        .filter((row) => row.errorCode === 0)
        .map((row) => {
          const records = splitBatches(row.records!).batches.flatMap(({ bytes }) => readRecords(bytes));
          const bounds = [row.logStartOffset, row.lastStableOffset, row.highWatermark];
          return [topic, row.partitionIndex, ...bounds, records.at(-1)?.offset];
        }),
    );
    // Followers also serve consumers.
    expect(fetched.toSorted((a, b) => compareText(a.join(), b.join()))).toEqual(
      PARTITIONS.filter(({ replicas }) => replicas.includes(broker)).map((at) => {
        return [at.topic, at.index, logStartOf(at), at.length, at.length, at.length - 1];
      }),
    );
  }
  expect(cluster.audited("delete-records").toSorted()).toEqual(
    PARTITIONS.map((at) => `${at.topic}, log start of partition ${at.index}: 0 > ${logStartOf(at)}`),
  );
});

test("one Produce request gets each partition's own offset or error", () => {
  const cluster = new UnevenCluster();
  const batch = () => buildBatch([{ key: null, value: null, timestampMs: FIRST_TIMESTAMP_MS }]);
  for (const broker of BROKERS) {
    const topicData = REQUESTED.map(({ name, indexes }) => ({
      name,
      topicId: ZERO_UUID,
      partitionData: indexes.map((index) => ({ index, records: batch() })),
    }));
    const request = kafka.newProduceRequest({ acks: -1, timeoutMs: 5_000, topicData });
    const { responses, nodeEndpoints } = cluster.client.call(broker, ApiKey.Produce, 12, request);
    expect(
      responses.map(({ name, partitionResponses }) => [
        name,
        partitionResponses.map((row) => [row.index, [row.errorCode, row.baseOffset]]),
      ]),
    ).toEqual(
      expectedAt(
        broker,
        (at) => [0, at.length],
        (code) => [code, -1],
      ),
    );
    // KIP-951: the response names the leader of each partition that this broker does not lead, and its address.
    for (const { name, partitionResponses } of responses)
      for (const row of partitionResponses.filter((one) => one.errorCode === NOT_LEADER))
        expect(row.currentLeader).toEqual({ leaderId: rowOf(name, row.index)!.replicas[0], leaderEpoch: 0 });
    expect(nodeEndpoints.toSorted((a, b) => a.nodeId - b.nodeId)).toEqual(
      BROKERS.filter((id) => id !== broker).map((nodeId) => {
        return { nodeId, host: "node", port: 9090 + nodeId, rack: RACKS[nodeId - 1] };
      }),
    );
  }
});

test("after a broker's failure, all descriptions agree on leaders, epochs, replicas and brokers", () => {
  const cluster = new UnevenCluster();
  const { client } = cluster;
  cluster.kill(2);
  cluster.pass(6_000);
  const stateOf = ({ index, replicas }: TestPartition) => ({
    partitionIndex: index,
    leaderId: replicas.find((id) => id !== 2),
    leaderEpoch: replicas[0] === 2 ? 1 : 0,
    replicaNodes: replicas,
    isrNodes: replicas.filter((id) => id !== 2),
    offlineReplicas: replicas.filter((id) => id === 2),
  });
  const topicOf = (name: string) => ({
    name,
    topicId: cluster.topicId(name),
    errorCode: 0,
    partitions: TOPICS.get(name)!.map(stateOf),
  });
  const addressOf = (id: number) => ({ host: "node", port: 9090 + id, rack: RACKS[id - 1] });
  const { controllerId } = cluster;

  const topics = [
    { name: null, topicId: cluster.topicId("users") },
    ...["missing", "orders", "bad name"].map((name) => ({ name, topicId: ZERO_UUID })),
  ];
  const metadata = kafka.newMetadataRequest({ topics, allowAutoTopicCreation: false });
  expect(client.call(1, ApiKey.Metadata, 12, metadata)).toMatchObject({
    controllerId,
    brokers: [1, 3].map((nodeId) => ({ nodeId, ...addressOf(nodeId) })),
    topics: [
      topicOf("users"),
      { name: "missing", errorCode: UNKNOWN },
      topicOf("orders"),
      { name: "bad name", errorCode: errorCode("INVALID_TOPIC_EXCEPTION") },
    ],
  });
  const page = kafka.newDescribeTopicPartitionsRequest({
    responsePartitionLimit: 3,
    cursor: { topicName: "orders", partitionIndex: 1 },
  });
  expect(client.call(3, ApiKey.DescribeTopicPartitions, 0, page)).toMatchObject({
    topics: [
      { ...topicOf("orders"), partitions: topicOf("orders").partitions.slice(1) },
      { ...topicOf("users"), partitions: topicOf("users").partitions.slice(0, 1) },
    ],
    nextCursor: { topicName: "users", partitionIndex: 1 },
  });
  for (const includeFencedBrokers of [false, true])
    expect(
      client.call(3, ApiKey.DescribeCluster, 2, kafka.newDescribeClusterRequest({ includeFencedBrokers })),
    ).toMatchObject({
      controllerId,
      brokers: (includeFencedBrokers ? [1, 3, 2] : [1, 3]).map((id) => {
        return { brokerId: id, ...addressOf(id), isFenced: id === 2 };
      }),
    });

  const quorum = { topics: [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0 }] }] };
  const { topics: logs, nodes } = client.call(controllerId, ApiKey.DescribeQuorum, 2, quorum);
  const { leaderId, highWatermark, currentVoters, observers } = logs[0]!.partitions[0]!;
  expect([leaderId, observers]).toEqual([controllerId, []]);
  expect(
    Object.fromEntries(currentVoters.map((voter) => [voter.replicaId, voter.logEndOffset >= highWatermark])),
  ).toEqual({ 1: true, 2: false, 3: true });
  expect(nodes).toMatchObject(BROKERS.map((nodeId) => ({ nodeId, listeners: [{ port: 9190 + nodeId }] })));

  // Broker 3 has taken over orders-2 and users-1. Their first epoch ends where it did so.
  for (const at of [PARTITIONS[2]!, PARTITIONS[4]!]) cluster.write(at, 2);
  const epochs = kafka.newOffsetForLeaderEpochRequest({
    topics: [
      { topic: "users", partitions: [{ partition: 1, currentLeaderEpoch: 1, leaderEpoch: 1 }] },
      {
        topic: "orders",
        partitions: [
          ...[2, 1, 9].map((partition) => ({ partition, currentLeaderEpoch: -1, leaderEpoch: 0 })),
          ...[0, 2].map((currentLeaderEpoch) => ({ partition: 2, currentLeaderEpoch, leaderEpoch: 0 })),
          { partition: 2, currentLeaderEpoch: 1, leaderEpoch: 1 },
        ],
      },
      { topic: "missing", partitions: [{ partition: 0, currentLeaderEpoch: -1, leaderEpoch: 0 }] },
    ],
  });
  expect(client.call(3, ApiKey.OffsetForLeaderEpoch, 4, epochs).topics).toEqual([
    { topic: "users", partitions: [{ partition: 1, errorCode: 0, leaderEpoch: 1, endOffset: 6 + 2 }] },
    {
      topic: "orders",
      partitions: [
        { partition: 2, errorCode: 0, leaderEpoch: 0, endOffset: 8 },
        { partition: 1, errorCode: NOT_LEADER, leaderEpoch: -1, endOffset: -1 },
        { partition: 9, errorCode: UNKNOWN, leaderEpoch: -1, endOffset: -1 },
        { partition: 2, errorCode: errorCode("FENCED_LEADER_EPOCH"), leaderEpoch: -1, endOffset: -1 },
        { partition: 2, errorCode: errorCode("UNKNOWN_LEADER_EPOCH"), leaderEpoch: -1, endOffset: -1 },
        { partition: 2, errorCode: 0, leaderEpoch: 1, endOffset: 8 + 2 },
      ],
    },
    { topic: "missing", partitions: [{ partition: 0, errorCode: UNKNOWN, leaderEpoch: -1, endOffset: -1 }] },
  ]);
});

test("log directories and config resources are listed by what the request selects", () => {
  const cluster = new UnevenCluster();
  const sizes = (topics: kafka.DescribeLogDirsRequest["topics"]) =>
    Object.fromEntries(
      cluster.client
        .call(3, ApiKey.DescribeLogDirs, 4, { topics })
        .results[0]!.topics.flatMap(({ name, partitions }) =>
          partitions.map((row) => [`${name}-${row.partitionIndex}`, row.partitionSize]),
        ),
    );
  const before = sizes(null);
  const added = cluster.write(PARTITIONS[2]!, 4);
  expect(
    sizes([
      { topic: "orders", partitions: [2] },
      { topic: "users", partitions: [1, 5] },
    ]),
  ).toEqual({ "orders-2": before["orders-2"]! + added, "users-1": before["users-1"] });

  const [BROKER, CLIENT_METRICS, GROUP] = [4, 16, 32];
  cluster.admin.set(GROUP, "billing", { "share.auto.offset.reset": "earliest" });
  cluster.admin.set(CLIENT_METRICS, "everything", { metrics: "*" });
  cluster.pass(50);
  const listed = (version: number, resourceTypes: number[]) =>
    cluster.client
      .call(2, ApiKey.ListConfigResources, version, { resourceTypes })
      .configResources.map(({ resourceType, resourceName }) => `${resourceType} ${resourceName}`);
  expect(listed(0, [])).toEqual(["16 everything"]);
  expect(listed(1, [GROUP, BROKER, GROUP])).toEqual(["32 billing", "4 1", "4 2", "4 3"]);
  expect(listed(1, [2])).toEqual(["2 orders", "2 users"]);
});
