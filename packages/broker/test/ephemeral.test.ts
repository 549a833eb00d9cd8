import { errorFromCode } from "@vitrine/core";
import { ApiKey, newConsumerGroupHeartbeatRequest, newShareGroupHeartbeatRequest } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { GroupClient } from "./group-client.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";
import { TransactionalClient } from "./transactional-client.ts";

test.each([
  [true, "UNKNOWN_MEMBER_ID"],
  [false, "GROUP_ID_NOT_FOUND"],
])("only a test cluster makes the member of a deleted group rejoin (ephemeral: %s; B46)", (ephemeral, error) => {
  const cluster = new SmallCluster({}, { ephemeral });
  const group = new GroupClient(cluster, "deleted");
  const member = { groupId: "deleted", memberId: "m", memberEpoch: 3 };
  for (const [apiKey, request] of [
    [ApiKey.ConsumerGroupHeartbeat, newConsumerGroupHeartbeatRequest(member)],
    [ApiKey.ShareGroupHeartbeat, newShareGroupHeartbeatRequest(member)],
  ] as const) {
    const { errorCode } = group.await(cluster.send<{ errorCode: number }>(group.coordinator(), apiKey, request, 1));
    expect(errorFromCode(errorCode).name).toBe(error);
  }
});

test("a test cluster keeps the other heartbeat results, such as a join to a group of another type (B46)", () => {
  const cluster = new SmallCluster({}, { ephemeral: true });
  const group = new GroupClient(cluster, "g");
  const member = { groupId: "g", memberId: "m", memberEpoch: 0, subscribedTopicNames: ["t"] };
  const errors = (
    [
      [ApiKey.ShareGroupHeartbeat, newShareGroupHeartbeatRequest(member)],
      [ApiKey.ShareGroupHeartbeat, newShareGroupHeartbeatRequest({ ...member, memberEpoch: 99 })],
      [
        ApiKey.ConsumerGroupHeartbeat,
        newConsumerGroupHeartbeatRequest({ ...member, rebalanceTimeoutMs: 1_000, topicPartitions: [] }),
      ],
    ] as const
  ).map(([apiKey, request]) =>
    group.await(cluster.send<{ errorCode: number }>(group.coordinator(), apiKey, request, 1)),
  );
  expect(errors.map(({ errorCode }) => errorFromCode(errorCode).name)).toEqual([
    "NONE",
    "FENCED_MEMBER_EPOCH",
    "GROUP_ID_NOT_FOUND",
  ]);
});

/** An open transaction with a record in a topic of its coordinator, and one in a topic of another broker. */
function openTransaction(ephemeral: boolean, version: 1 | 2 = 2) {
  const cluster = new SmallCluster({}, { ephemeral });
  const client = new TestClient(cluster);
  const producer = new TransactionalClient(cluster, "till", version);
  producer.init();
  cluster.addBroker(4);
  cluster.until(() => cluster.broker(4).isReady, "broker 4");
  for (const [topic, leader] of Object.entries({ near: producer.coordinator(), far: 4 })) {
    client.createTopic(topic, { replicas: [leader], configs: { "min.insync.replicas": "1" } });
    expect(producer.write(topic, "a")).toBe("NONE");
  }
  const commit = () => {
    const startMs = cluster.nowMs;
    return { error: producer.end(true), waitedS: Math.round((cluster.nowMs - startMs) / 1_000) };
  };
  return { cluster, client, commit };
}

test.each([1, 2] as const)("a test cluster acknowledges a commit when it can be read (version %i; B84)", (version) => {
  const { client, commit } = openTransaction(true, version);
  expect(commit()).toEqual({ error: "NONE", waitedS: 0 });
  for (const topic of ["far", "near"]) expect(client.fetch(topic, {}, { isolationLevel: 1 }).lastStableOffset).toBe(2);
});

test.each([
  [true, 5],
  [false, 0],
])("a commit succeeds although a partition is offline (ephemeral: %s, after %i s; B84)", (ephemeral, waitedS) => {
  const { cluster, commit } = openTransaction(ephemeral);
  cluster.kill(4);
  expect(commit()).toEqual({ error: "NONE", waitedS });
});
