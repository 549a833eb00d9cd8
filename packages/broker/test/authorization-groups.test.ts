import { errorFromCode } from "@vitrine/core";
import { ApiKey, type ConsumerGroupHeartbeatRequest, newConsumerGroupHeartbeatRequest } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { GroupClient } from "./group-client.ts";
import { ADMIN, ALICE, SecuredCluster } from "./secured-cluster.ts";

const JOINING = { memberEpoch: 0, rebalanceTimeoutMs: 60_000, topicPartitions: [] };

function groupWithTopics() {
  const cluster = new SecuredCluster();
  const group = new GroupClient(cluster, "g");
  for (const name of ["t-open", "t-secret"]) cluster.client.createTopic(name);
  cluster.setAcls("READ GROUP g", "READ TOPIC t-open*");
  const beat = (fields: Partial<ConsumerGroupHeartbeatRequest>, principal = ALICE) => {
    const request = newConsumerGroupHeartbeatRequest({ groupId: "g", memberId: principal.name, ...fields });
    const coordinator = group.coordinator();
    return cluster.as(principal, () => cluster.client.call(coordinator, ApiKey.ConsumerGroupHeartbeat, 1, request));
  };
  let memberEpoch = 0;
  /** Alice's topics once the group has settled. */
  const assigned = () => {
    const subscription = { ...JOINING, subscribedTopicRegex: "t-.*" };
    for (let round = 0; round < 3; round++) {
      cluster.pass(1_100);
      ({ memberEpoch } = beat({ ...subscription, memberEpoch }));
    }
    const { topicPartitions } = beat({ ...subscription, memberEpoch }).assignment!;
    return topicPartitions.map(({ topicId }) => cluster.broker(1).image.topicsById.get(topicId)!.name).toSorted();
  };
  return { cluster, group, beat, assigned };
}

test("BA6 a heartbeat that names one forbidden topic is denied, and the member does not join (KAFKA-18813)", () => {
  const { cluster, group, beat } = groupWithTopics();
  const { errorCode } = beat({ ...JOINING, subscribedTopicNames: ["t-open", "t-secret"] });
  expect(errorFromCode(errorCode).name).toBe("TOPIC_AUTHORIZATION_FAILED");
  expect(cluster.broker(group.coordinator()).groups.describe("g")).toBeNull();
});

test("BA6 a regular expression matches no forbidden topic, even right after a restart (KAFKA-19147)", () => {
  const { cluster, group, assigned } = groupWithTopics();
  expect(assigned()).toEqual(["t-open"]);
  for (const name of ["t-open-2", "t-secret-2"]) cluster.client.createTopic(name);
  for (const id of [1, 2, 3]) cluster.kill(id);
  for (const id of [1, 2, 3]) cluster.restart(id);
  cluster.until(() => cluster.nodes.values().every(({ broker }) => broker.isReady), "the restart");
  group.coordinator();
  expect(assigned()).toEqual(["t-open", "t-open-2"]);
});

test("BA6 a regular expression follows ACL changes, and is not resolved with another member's permissions", () => {
  const { cluster, beat, assigned } = groupWithTopics();
  expect(assigned()).toEqual(["t-open"]);
  cluster.client.createTopic("t-secret-2");
  cluster.pass(1_100);
  beat({ ...JOINING, subscribedTopicNames: ["other"] }, ADMIN);
  beat({ memberEpoch: -1 }, ADMIN);
  expect(assigned()).toEqual(["t-open"]);
  cluster.setAcls("READ GROUP g", "READ TOPIC t-secret");
  expect(assigned()).toEqual(["t-secret"]);
});
