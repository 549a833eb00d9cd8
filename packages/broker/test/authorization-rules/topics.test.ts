/** The permissions to list, create, grow and delete topics (BA1, BA3). */
import { errorCode, ZERO_UUID } from "@vitrine/core";
import { expect, test } from "vitest";
import { ALLOWED, authorize, BIT, ID, naming, OK, OMITTED, TOPIC_DENIED } from "./harness.ts";

const named = (...names: string[]) => names.map((name) => ({ name }));
const denied = (name: string | null) => ({ name, ...TOPIC_DENIED });
const REPEATED = { name: "twice", errorCode: errorCode("INVALID_REQUEST") };

test.each([
  [12, null, true, BIT.READ | BIT.DESCRIBE],
  [12, null, false, OMITTED],
  [0, [], false, OMITTED],
])("Metadata v%i for all topics hides those without DESCRIBE (%#)", (version, topics, isRequested, bits) => {
  const request = { topics, includeTopicAuthorizedOperations: isRequested };
  const handled = { topics: named("other", "mine") };
  expect(authorize("Metadata", request, ["READ TOPIC mine"], { version, handled })).toMatchObject({
    served: { topics },
    response: { topics: [{ name: "mine", topicAuthorizedOperations: bits }] },
    denials: [],
  });
});

test.each([0, 12])("Metadata v%i rejects each denied name once, whether or not it exists", (version) => {
  const [request, topics] = [{ topics: named("other", "missing", "other", "mine") }, named("mine")];
  expect(authorize("Metadata", request, ["DESCRIBE TOPIC mine"], { version, handled: { topics } })).toMatchObject({
    served: { topics },
    response: { topics: [{ name: "mine", ...OK }, denied("other"), denied("missing")] },
    denials: ["DESCRIBE TOPIC missing", "DESCRIBE TOPIC other"],
  });
});

test("Metadata v0 for only denied topics does not become a request for all", () => {
  const options = { version: 0, handled: { topics: named("mine", "other") } };
  const { response } = authorize("Metadata", { topics: named("other") }, ["DESCRIBE TOPIC mine"], options);
  expect(response).toMatchObject({ topics: [denied("other")] });
});

test.each([
  [11, ""],
  [12, null],
])("Metadata v%i does not reveal the name of a denied id", (version, name) => {
  const topics = [ID.other, ID.mine, ID.unknown].map((topicId) => ({ topicId, name }));
  const handled = { topics: [{ name: "mine" }, { name, errorCode: errorCode("UNKNOWN_TOPIC_ID") }] };
  expect(authorize("Metadata", { topics }, ["DESCRIBE TOPIC mine"], { version, handled })).toMatchObject({
    served: { topics: topics.slice(1) },
    response: { topics: [...handled.topics, { topicId: ID.other, ...denied(name) }] },
  });
});

test("Metadata needs CREATE on the topic or the cluster only if it would create the topic", () => {
  const request = { topics: named("mine", "new", "__consumer_offsets"), allowAutoTopicCreation: true };
  const acls = ["DESCRIBE TOPIC *"];
  expect(authorize("Metadata", request, acls)).toMatchObject({
    served: { topics: named("mine") },
    response: { topics: [denied("new"), { ...denied("__consumer_offsets"), isInternal: true }] },
    denials: ["CREATE TOPIC new", "CREATE TOPIC __consumer_offsets"],
  });
  expect(authorize("Metadata", request, [...acls, "CREATE TOPIC *"])).toMatchObject(ALLOWED);
  expect(authorize("Metadata", request, [...acls, "CREATE CLUSTER"])).toMatchObject(ALLOWED);
  expect(authorize("Metadata", request, acls, { autoCreatesTopics: false })).toMatchObject(ALLOWED);
  expect(authorize("Metadata", { ...request, allowAutoTopicCreation: false }, acls)).toMatchObject(ALLOWED);
});

test("CreateTopics needs CREATE on each topic or on the cluster", () => {
  const request = { topics: named("a", "b", "twice", "twice", "__cluster_metadata") };
  expect(authorize("CreateTopics", request, ["CREATE CLUSTER"])).toMatchObject(ALLOWED);
  expect(authorize("CreateTopics", request, ["CREATE TOPIC a"])).toMatchObject({
    served: { topics: named("a", "__cluster_metadata") },
    response: { topics: [{ name: "b", ...naming(TOPIC_DENIED, "CREATE", "topic") }, REPEATED] },
    denials: ["CREATE TOPIC b", "CREATE TOPIC twice"],
  });
});

test("CreateTopics returns a new topic's settings only with DESCRIBE_CONFIGS", () => {
  const shown = { topicConfigErrorCode: 0, numPartitions: 2, replicationFactor: 3, configs: named("retention.ms") };
  const hidden = {
    topicConfigErrorCode: TOPIC_DENIED.errorCode,
    numPartitions: -1,
    replicationFactor: -1,
    configs: [],
  };
  const failed = { name: "c", errorCode: errorCode("TOPIC_ALREADY_EXISTS"), topicConfigErrorCode: 0 };
  const handled = { topics: [{ name: "a", ...shown }, { name: "b", ...shown }, failed] };
  const acls = ["CREATE CLUSTER", "DESCRIBE_CONFIGS TOPIC a"];
  const result = authorize("CreateTopics", { topics: named("a", "b", "c") }, acls, { handled });
  expect(result).toMatchObject({ response: { topics: [shown, hidden, failed] }, denials: [] });
});

test("CreatePartitions needs ALTER on each topic", () => {
  const request = { topics: named("a", "b", "twice", "twice") };
  expect(authorize("CreatePartitions", request, ["ALTER TOPIC a"], { handled: { results: named("a") } })).toMatchObject(
    {
      served: { topics: named("a") },
      response: { results: [OK, { name: "b", ...naming(TOPIC_DENIED, "ALTER", "topic") }, REPEATED] },
    },
  );
});

test.each([
  ["mine", ["DELETE TOPIC mine"], []],
  ["mine", ["DESCRIBE TOPIC mine"], ["DELETE TOPIC mine"]],
  ["mine", ["DELETE TOPIC mine", "DENY DESCRIBE TOPIC mine"], ["DESCRIBE TOPIC mine"]],
  ["missing", ["DESCRIBE TOPIC missing"], []],
  ["missing", [], ["DELETE TOPIC missing"]],
])("deleting the topic %s with %j lacks %j", (name, acls, denials) => {
  const row = { name, topicId: ZERO_UUID };
  const expected = {
    served: { topics: denials.length === 0 ? [row] : [], topicNames: [] },
    response: { responses: denials.map(() => ({ ...row, ...naming(TOPIC_DENIED, "DELETE", "topic") })) },
    denials,
  };
  expect(authorize("DeleteTopics", { topicNames: [name] }, acls, { version: 5 })).toMatchObject(expected);
  expect(authorize("DeleteTopics", { topics: [row] }, acls)).toMatchObject(expected);
});

test("deleting by id needs DELETE on the topic or the cluster, and reveals the name only with DESCRIBE", () => {
  const invalid = [{ topicId: ID.unknown }, { topicId: ID.other, name: "other" }];
  const request = { topics: [{ topicId: ID.mine }, { topicId: ID.other }, { topicId: ID.other }, ...invalid] };
  expect(authorize("DeleteTopics", request, ["DELETE CLUSTER"])).toMatchObject(ALLOWED);
  expect(authorize("DeleteTopics", request, ["DELETE TOPIC *"])).toMatchObject(ALLOWED);
  expect(authorize("DeleteTopics", request, ["DESCRIBE TOPIC mine"])).toMatchObject({
    served: { topics: invalid },
    response: { responses: [denied("mine"), { topicId: ID.other, ...denied(null) }] },
  });
});
