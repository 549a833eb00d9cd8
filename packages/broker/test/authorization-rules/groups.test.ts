/** The permissions for classic, consumer and share groups (BA1). */
import { errorCode } from "@vitrine/core";
import { expect, test } from "vitest";
import {
  ALLOWED,
  authorize,
  BIT,
  CLUSTER_DENIED,
  expectNeeds,
  GROUP_DENIED,
  naming,
  NOT_COORDINATOR,
  OK,
  OMITTED,
  TOPIC_DENIED,
  TRANSACTION_DENIED,
} from "./harness.ts";

const [G, H] = [{ groupId: "g" }, { groupId: "h" }];
const NO_NODE = { nodeId: -1, host: "", port: -1 };

test.each([
  [0, "GROUP", naming(GROUP_DENIED, "DESCRIBE", "group")],
  [1, "TRANSACTIONAL_ID", naming(TRANSACTION_DENIED, "DESCRIBE", "transactional id")],
])("FindCoordinator for key type %i needs DESCRIBE on each %s", (keyType, type, error) => {
  const [needed, row] = [`DESCRIBE ${type} a`, { ...NO_NODE, ...error }];
  expectNeeds("FindCoordinator", { keyType, key: "a" }, { [needed]: row }, { version: 3 });
  expectNeeds("FindCoordinator", { keyType, coordinatorKeys: ["a"] }, { [needed]: { coordinators: [row] } });
  const options = { version: 4, handled: { coordinators: [{ key: "a" }] } };
  expect(authorize("FindCoordinator", { keyType, coordinatorKeys: ["b", "a"] }, [needed], options)).toMatchObject({
    served: { keyType, coordinatorKeys: ["a"] },
    response: { coordinators: [OK, { key: "b", ...row }] },
  });
});

test("finding a share coordinator needs CLUSTER_ACTION in the versions that have one", () => {
  const request = { keyType: 2, coordinatorKeys: ["a"] };
  const coordinators = [naming(CLUSTER_DENIED, "CLUSTER_ACTION", "cluster")];
  expectNeeds("FindCoordinator", request, { "CLUSTER_ACTION CLUSTER": { coordinators } }, { version: 6 });
  expect(authorize("FindCoordinator", request, [], { version: 5 })).toMatchObject(ALLOWED);
});

test("a classic member needs READ on its group", () => {
  expectNeeds("JoinGroup", G, { "READ GROUP g": { ...GROUP_DENIED, protocolName: "" } }, { version: 6 });
  expectNeeds("JoinGroup", G, { "READ GROUP g": { ...GROUP_DENIED, protocolName: null } }, { version: 7 });
  const needs = { "READ GROUP g": GROUP_DENIED };
  expectNeeds("SyncGroup", { ...G, protocolType: "consumer", protocolName: "range" }, needs);
  expectNeeds("SyncGroup", G, needs, { version: 4 });
  expectNeeds("SyncGroup", G, needs, { listener: "local" });
  expectNeeds("Heartbeat", G, needs);
  expectNeeds("LeaveGroup", G, needs);
});

test.each([{ protocolType: "consumer" }, { protocolName: "range" }])("SyncGroup with only %j is invalid", (request) => {
  const response = { errorCode: errorCode("INCONSISTENT_GROUP_PROTOCOL") };
  expect(authorize("SyncGroup", request, [], { version: 5 })).toMatchObject({ served: null, response, denials: [] });
});

test.each(["ConsumerGroupHeartbeat", "ShareGroupHeartbeat"] as const)("%s needs its group and topics", (name) => {
  const group = { "READ GROUP g": naming(GROUP_DENIED, "READ", "group") };
  const topics = { "DESCRIBE TOPIC a": TOPIC_DENIED, "DESCRIBE TOPIC b": naming(TOPIC_DENIED, "DESCRIBE", "topic: b") };
  expectNeeds(name, { ...G, subscribedTopicNames: null }, group);
  expectNeeds(name, { ...G, subscribedTopicNames: ["a", "b"] }, { ...group, ...topics });
  const longest = { ...G, subscribedTopicNames: ["x".repeat(32_767)] };
  const shortened = naming(TOPIC_DENIED, "DESCRIBE", "x{249}$");
  expect(authorize(name, longest, ["READ GROUP g"]).response).toMatchObject(shortened);
});

test.each(["ShareFetch", "ShareAcknowledge"] as const)("%s needs a group, and READ on it", (name) => {
  expectNeeds(name, G, { "READ GROUP g": naming(GROUP_DENIED, "READ", "group") });
  const response = { errorCode: errorCode("INVALID_REQUEST") };
  expect(authorize(name, { groupId: null }, ["ALL GROUP *"])).toMatchObject({ served: null, response });
});

test.each([
  [3, true, BIT.READ | BIT.DESCRIBE],
  [3, false, OMITTED],
  [2, true, OMITTED],
])("DescribeGroups v%i needs DESCRIBE on each group (operations: %s)", (version, includeAuthorizedOperations, bits) => {
  const request = { groups: ["g", "h", "g2"], includeAuthorizedOperations };
  const handled = { groups: [G, { groupId: "g2", ...NOT_COORDINATOR }] };
  const described = [{ authorizedOperations: bits }, { authorizedOperations: OMITTED }];
  expect(authorize("DescribeGroups", request, ["READ GROUP g*"], { version, handled })).toMatchObject({
    served: { groups: ["g", "g2"] },
    response: { groups: [{ ...H, ...GROUP_DENIED }, ...described] },
    denials: ["DESCRIBE GROUP h"],
  });
});

const ASSIGNED = { topicPartitions: [{ topicName: "mine" }, { topicName: "other" }] };

test.each([
  ["ConsumerGroupDescribe", { assignment: ASSIGNED }],
  ["ConsumerGroupDescribe", { targetAssignment: ASSIGNED }],
  ["ShareGroupDescribe", { assignment: ASSIGNED }],
] as const)("%s needs DESCRIBE on each group and on all its topics (%#)", (name, member) => {
  const options = { handled: { groups: [{ ...G, members: [member] }] } };
  const acls = ["DESCRIBE GROUP g", "DESCRIBE TOPIC mine", "DESCRIBE TOPIC other"];
  expect(authorize(name, { groupIds: ["g"] }, acls, options)).toMatchObject(ALLOWED);
  expect(authorize(name, { groupIds: ["g"], includeAuthorizedOperations: true }, acls, options)).toMatchObject({
    response: { groups: [{ members: [member], authorizedOperations: BIT.DESCRIBE }] },
  });
  const groups = [
    { ...H, ...naming(GROUP_DENIED, "DESCRIBE", "group") },
    { ...G, ...TOPIC_DENIED, members: [] },
  ];
  expect(authorize(name, { groupIds: ["g", "h"] }, acls.slice(0, 2), options)).toMatchObject({
    served: { groupIds: ["g"] },
    response: { groups },
    denials: ["DESCRIBE GROUP h", "DESCRIBE TOPIC other"],
  });
});

test("ListGroups shows a group with DESCRIBE on it or on the cluster", () => {
  const list = (granted: string) => authorize("ListGroups", {}, [granted], { handled: { groups: [G, H] } });
  expect(list("DESCRIBE CLUSTER")).toMatchObject(ALLOWED);
  expect(list("DESCRIBE GROUP h")).toMatchObject({ response: { groups: [H] }, denials: [] });
});

test("DeleteGroups needs DELETE, and has one result for each group", () => {
  const request = { groupsNames: ["h", "g", "h", "g"] };
  expect(authorize("DeleteGroups", request, ["DELETE GROUP g"], { handled: { results: [G] } })).toMatchObject({
    served: { groupsNames: ["g"] },
    response: { results: [G, { ...H, ...GROUP_DENIED }] },
    denials: ["DELETE GROUP h"],
  });
});
