/** The permissions to write, locate and delete records (BA1). */
import { buildBatch, conditionalBatchTags, keyQueryTag, latestQueryTags } from "@vitrine/protocol";
import { expect, test } from "vitest";
import { ALLOWED, authorize, ID, naming, OK, TOPIC_DENIED, TRANSACTION_DENIED } from "./harness.ts";

const partition = (isTransactional = false) => ({
  index: 3,
  records: buildBatch([{ key: null, value: null, timestampMs: 1 }], { isTransactional, producerId: 7 }),
});
const topic = (name: string, fields = {}) => ({ name, partitions: [{ partitionIndex: 3, ...fields }] });

test("Produce needs WRITE on each topic, and leaves an unknown id to the handler (BA3)", () => {
  const topicData = [ID.other, ID.mine, ID.unknown].map((topicId) => ({ topicId, partitionData: [partition()] }));
  const partitionResponses = [{ index: 3, baseOffset: -1, ...naming(TOPIC_DENIED, "WRITE", "topic") }];
  const handled = { responses: [{ topicId: ID.mine }, { topicId: ID.unknown }] };
  expect(authorize("Produce", { topicData }, ["WRITE TOPIC mine"], { handled })).toMatchObject({
    served: { topicData: topicData.slice(1) },
    response: { responses: [...handled.responses, { topicId: ID.other, partitionResponses }] },
    denials: ["WRITE TOPIC other"],
  });
});

test("a condition needs READ as well as WRITE, and a query of latest records needs READ (CW6)", () => {
  const assumed = { topicId: ID.mine, partitionCount: 4 };
  const unknownTags = conditionalBatchTags(partition().records, { ...assumed, conditions: [] });
  const topicData = [{ name: "mine", partitionData: [{ index: 3, records: null, unknownTags }] }];
  expect(authorize("Produce", { topicData }, ["WRITE TOPIC mine", "READ TOPIC mine"])).toMatchObject(ALLOWED);
  for (const [granted, missing] of [
    ["READ", "WRITE"],
    ["WRITE", "READ"],
  ] as const)
    expect(authorize("Produce", { topicData }, [`${granted} TOPIC mine`])).toMatchObject({
      served: { topicData: [] },
      response: { responses: [{ partitionResponses: [naming(TOPIC_DENIED, missing, "topic")] }] },
    });
  const topics = [topic("mine", { unknownTags: latestQueryTags({ ...assumed, keys: [] }) })];
  expect(authorize("ListOffsets", { topics }, ["WRITE TOPIC mine"])).toMatchObject({ served: { topics: [] } });
  expect(authorize("ListOffsets", { topics }, ["READ TOPIC mine"])).toMatchObject({ served: { topics } });
});

test("one transactional batch makes a whole Produce request need WRITE on the transactional id", () => {
  const produce = (transactionalId: string | null, isTransactional: boolean) => {
    const topicData = [
      { name: "a", partitionData: [partition()] },
      { name: "b", partitionData: [partition(), partition(isTransactional)] },
    ];
    return authorize("Produce", { transactionalId, topicData }, ["WRITE TOPIC *", "WRITE TRANSACTIONAL_ID x"]);
  };
  expect([produce("x", true), produce("y", false), produce(null, true)]).toMatchObject([ALLOWED, ALLOWED, ALLOWED]);
  const error = naming(TRANSACTION_DENIED, "WRITE", "transactional id");
  expect(produce("y", true)).toMatchObject({
    served: { topicData: [] },
    response: { responses: [{ partitionResponses: [error] }, { partitionResponses: [error, error] }] },
    denials: ["WRITE TRANSACTIONAL_ID y"],
  });
});

test.each([
  ["ListOffsets", "DESCRIBE", { ...TOPIC_DENIED, offset: -1 }],
  ["DeleteRecords", "DELETE", { ...TOPIC_DENIED, lowWatermark: -1 }],
  ["DescribeProducers", "READ", naming(TOPIC_DENIED, "READ", "topic")],
] as const)("%s needs %s on each topic", (name, operation, error) => {
  const topics = ["other", "mine"].map((one) => ({ ...topic(one), partitionIndexes: [3] }));
  const handled = { topics: [topic("mine")] };
  expect(authorize(name, { topics }, [`${operation} TOPIC mine`], { handled })).toMatchObject({
    served: { topics: [topics[1]] },
    response: { topics: [topic("mine", OK), topic("other", error)] },
    denials: [`${operation} TOPIC other`],
  });
});

test("a key search in one partition needs READ on the topic (BA7)", () => {
  const search = { partitionIndex: 1, unknownTags: [keyQueryTag({ hash: 1, from: 0, upTo: 0, order: "newest" })] };
  const result = authorize("ListOffsets", { topics: [{ name: "a", partitions: [{}, search] }] }, ["DESCRIBE TOPIC a"]);
  expect(result).toMatchObject({ served: { topics: [] }, denials: ["READ TOPIC a"] });
});

test("DescribeProducers leaves an invalid name to the handler", () => {
  expect(authorize("DescribeProducers", { topics: [{ name: "a b" }] }, [])).toMatchObject(ALLOWED);
});

test("OffsetForLeaderEpoch needs DESCRIBE on each topic, or CLUSTER_ACTION", () => {
  const topics = ["other", "mine"].map((name) => ({ topic: name, partitions: [{ partition: 3 }] }));
  expect(authorize("OffsetForLeaderEpoch", { topics }, ["CLUSTER_ACTION CLUSTER"])).toMatchObject(ALLOWED);
  expect(authorize("OffsetForLeaderEpoch", { topics }, ["DESCRIBE TOPIC mine"])).toMatchObject({
    served: { topics: [topics[1]] },
    response: { topics: [{ topic: "other", partitions: [{ partition: 3, endOffset: -1, ...TOPIC_DENIED }] }] },
    denials: ["DESCRIBE TOPIC other"],
  });
});
