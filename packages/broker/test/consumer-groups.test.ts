import { errorFromCode } from "@vitrine/core";
import {
  ApiKey,
  newConsumerGroupDescribeRequest,
  newConsumerGroupHeartbeatRequest,
  newCreatePartitionsRequest,
  newCreatePartitionsRequestCreatePartitionsTopic,
  newIncrementalAlterConfigsRequest,
  newIncrementalAlterConfigsRequestAlterConfigsResource as newResource,
  newIncrementalAlterConfigsRequestAlterableConfig as newConfig,
  newListGroupsRequest,
  newUpdateFeaturesRequest,
  newUpdateFeaturesRequestFeatureUpdateKey as newFeature,
  type ConsumerGroupDescribeResponse,
  type ConsumerGroupHeartbeatRequest,
  type ConsumerGroupHeartbeatResponse,
  type ListGroupsResponse,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { createTopic, GroupClient } from "./group-client.ts";
import { SmallCluster } from "./small-cluster.ts";

const GROUP_RESOURCE = 32;

function beat(cluster: SmallCluster, group: GroupClient, fields: Partial<ConsumerGroupHeartbeatRequest>) {
  const request = newConsumerGroupHeartbeatRequest({ groupId: group.groupId, memberId: "m", ...fields });
  const sent = cluster.send<ConsumerGroupHeartbeatResponse>(
    group.coordinator(),
    ApiKey.ConsumerGroupHeartbeat,
    request,
    1,
  );
  const reply = group.await(sent);
  return { ...reply, error: errorFromCode(reply.errorCode).name };
}

const joining = { memberEpoch: 0, rebalanceTimeoutMs: 60_000, subscribedTopicNames: ["t"], topicPartitions: [] };

test("B46 a member joins with one heartbeat, sees new partitions, outlives its coordinator, and is described", () => {
  const cluster = new SmallCluster();
  const group = new GroupClient(cluster, "my-group");
  createTopic(cluster, "t", 2);
  const joined = beat(cluster, group, joining);
  expect(joined).toMatchObject({ error: "NONE", memberEpoch: 2, heartbeatIntervalMs: 250 });
  expect(joined.assignment?.topicPartitions[0]?.partitions).toEqual([0, 1]);

  const more = newCreatePartitionsRequestCreatePartitionsTopic({ name: "t", count: 5, assignments: null });
  cluster.call(1, ApiKey.CreatePartitions, newCreatePartitionsRequest({ topics: [more], timeoutMs: 5_000 }), 3);
  cluster.pass(1_500);
  const grown = beat(cluster, group, { memberEpoch: 2 });
  expect([grown.memberEpoch, grown.assignment?.topicPartitions[0]?.partitions]).toEqual([3, [0, 1, 2, 3, 4]]);

  cluster.kill(group.coordinator());
  expect(beat(cluster, group, { memberEpoch: 3 })).toMatchObject({ error: "NONE", memberEpoch: 3, assignment: null });
  const at = group.coordinator();
  const describe = newConsumerGroupDescribeRequest({ groupIds: ["my-group", "none", ""] });
  const described = cluster.call<ConsumerGroupDescribeResponse>(at, ApiKey.ConsumerGroupDescribe, describe, 1);
  const { groups } = described as ConsumerGroupDescribeResponse;
  expect(groups[0]).toMatchObject({ groupState: "Stable", groupEpoch: 3, members: [{ memberId: "m", memberType: 1 }] });
  expect(groups.slice(1).map((row) => errorFromCode(row.errorCode).name)).toEqual([
    "GROUP_ID_NOT_FOUND",
    "INVALID_GROUP_ID",
  ]);
  const listed = cluster.call<ListGroupsResponse>(at, ApiKey.ListGroups, newListGroupsRequest(), 5);
  expect((listed as ListGroupsResponse).groups).toContainEqual(
    expect.objectContaining({ groupId: "my-group", groupType: "consumer", groupState: "Stable" }),
  );
});

test("B46 group configs apply from the next heartbeat, and the protocol requires group.version", () => {
  const cluster = new SmallCluster();
  const group = new GroupClient(cluster, "my-group");
  createTopic(cluster, "t", 2);
  const config = newConfig({ name: "consumer.heartbeat.interval.ms", configOperation: 0, value: "7000" });
  const resource = newResource({ resourceType: GROUP_RESOURCE, resourceName: "my-group", configs: [config] });
  const alter = newIncrementalAlterConfigsRequest({ resources: [resource] });
  cluster.call(1, ApiKey.IncrementalAlterConfigs, alter, 1);
  cluster.pass(500);
  expect(beat(cluster, group, joining).heartbeatIntervalMs).toBe(7_000);
  const off = newFeature({ feature: "group.version", maxVersionLevel: 0, upgradeType: 2 });
  cluster.call(1, ApiKey.UpdateFeatures, newUpdateFeaturesRequest({ featureUpdates: [off] }), 1);
  cluster.pass(500);
  expect(beat(cluster, group, { memberEpoch: 2 }).error).toBe("UNSUPPORTED_VERSION");
});
