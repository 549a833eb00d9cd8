import { errorFromCode, SCHEMAS_TOPIC } from "@vitrine/core";
import {
  type DeleteTopicsRequest,
  FORCE_DELETION_TAG,
  newDeleteTopicsRequest,
  numberTag,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { TestCluster } from "../../test/test-cluster.ts";

const POLICY = "cleanup.policy";
const DENIED = "POLICY_VIOLATION";
const [SET, DELETE, APPEND] = [0, 1, 2];
const RESOURCE = { resourceType: 2, resourceName: SCHEMAS_TOPIC };

function clusterWith(policy: string, others = ["a", "b", "__consumer_offsets"]) {
  const cluster = TestCluster.of(1);
  for (const name of [SCHEMAS_TOPIC, ...others])
    cluster.create(name, { numPartitions: 1, replicationFactor: 1, configs: [{ name: POLICY, value: policy }] });
  return cluster;
}

const errorsOf = ({ reply }: { reply: { responses: readonly { errorCode: number }[] } }) =>
  reply.responses.map(({ errorCode }) => errorFromCode(errorCode).name);

const remove = (cluster: TestCluster, fields: Partial<DeleteTopicsRequest>) =>
  errorsOf(cluster.run({ type: "deleteTopics", request: { ...newDeleteTopicsRequest({}), ...fields } }));

test("M158 _schemas is deleted only by force, even as the last topic", () => {
  const cluster = clusterWith("compact", []);
  const topics = [{ name: null, topicId: cluster.image.topicsByName.get(SCHEMAS_TOPIC)!.id }];
  expect(remove(cluster, { topics })).toEqual([DENIED]);
  expect(remove(cluster, { topics, unknownTags: [numberTag(FORCE_DELETION_TAG, 1)] })).toEqual(["NONE"]);
});

test.each([
  ["compact", [SCHEMAS_TOPIC, "a"], [DENIED, "NONE"]],
  ["compact", ["a", SCHEMAS_TOPIC, "b"], ["NONE", "NONE", "NONE"]],
  ["compact", [SCHEMAS_TOPIC, "a", "b", "b"], [DENIED, "NONE", "INVALID_REQUEST", "INVALID_REQUEST"]],
  ["delete", [SCHEMAS_TOPIC], ["NONE"]],
])("M158 with the policy %s, deleting %j gives %j", (policy, topicNames, errors) => {
  expect(remove(clusterWith(policy), { topicNames })).toEqual(errors);
});

test.each([
  ["compact", SET, POLICY, "delete", DENIED],
  ["compact", APPEND, POLICY, "delete", DENIED],
  ["compact", DELETE, POLICY, null, DENIED],
  ["compact", SET, "retention.ms", "1", "NONE"],
  ["delete", SET, "retention.ms", "-1", "NONE"],
  ["delete", SET, POLICY, "compact", "NONE"],
])("M158 with the policy %s, operation %i on %s=%s gives %s", (policy, configOperation, name, value, error) => {
  const request = { resources: [{ ...RESOURCE, configs: [{ name, configOperation, value }] }], validateOnly: false };
  expect(errorsOf(clusterWith(policy).run({ type: "incrementalAlterConfigs", request }))).toEqual([error]);
});

test("M158 the legacy AlterConfigs cannot drop the policy by omitting it", () => {
  const request = { resources: [{ ...RESOURCE, configs: [] }], validateOnly: false };
  expect(errorsOf(clusterWith("compact").run({ type: "alterConfigs", request }))).toEqual([DENIED]);
});
