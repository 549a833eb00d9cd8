/** Failing some items of a request: the rest is served, and the response has every item in the request's order. */
import { type Uuid, ZERO_UUID } from "@vitrine/core";
import { expect, test } from "vitest";
import { ApiKey } from "./gen/api-map.ts";
import * as kafka from "./gen/types.ts";
import { type ItemFailure, RequestItems } from "./request-items.ts";

const DENIED = { errorCode: 29, errorMessage: "denied" };
const topicsOf = (topics: Record<string, number[]>) =>
  Object.entries(topics).map(([name, indexes]) => ({
    name,
    partitions: indexes.map((partitionIndex) => ({ partitionIndex, offset: 10 + partitionIndex })),
  }));

test("failed partitions are removed from the request, and merged into its response", () => {
  const body = { timeoutMs: 5, topics: topicsOf({ a: [2, 0, 1], b: [0], c: [1] }) };
  const items = new RequestItems(ApiKey.DeleteRecords, 2, body);
  const listed = items.list().map(({ depth, topic = "", partition = "" }) => `${depth}${topic}${partition}`);
  expect(listed).toEqual(["0", "1a", "2a2", "2a0", "2a1", "1b", "2b0", "1c", "2c1"]);
  const failure: ItemFailure = { depth: 2, errorOf: ({ partition }) => (partition === 0 ? DENIED : null) };
  expect(items.without(failure)).toEqual({ timeoutMs: 5, topics: topicsOf({ a: [2, 1], c: [1] }) });
  expect(items.without({ depth: 2, errorOf: () => DENIED })).toBeNull();

  const ok = (partitionIndex: number, lowWatermark: number) => ({ partitionIndex, lowWatermark, errorCode: 0 });
  const served = kafka.newDeleteRecordsResponse({
    topics: [
      { name: "c", partitions: [ok(1, 31)] },
      { name: "a", partitions: [ok(1, 11), ok(2, 12)] },
    ],
  });
  const failed = { partitionIndex: 0, errorCode: 29 };
  expect(items.respond(failure, served)).toMatchObject({
    topics: [
      { name: "a", partitions: [ok(2, 12), failed, ok(1, 11)] },
      { name: "b", partitions: [failed] },
      { name: "c", partitions: [ok(1, 31)] },
    ],
  });
  const { topics } = items.reject(DENIED) as kafka.DeleteRecordsResponse;
  expect(topics.map(({ partitions }) => partitions.map(({ errorCode }) => errorCode))).toEqual([
    [29, 29, 29],
    [29],
    [29],
  ]);
});

test("a topic ID is resolved to its name, and only version 0 of Metadata means all topics by an empty list", () => {
  const topicId = "B".repeat(22) as Uuid;
  const topics = [
    { name: null, topicId },
    { name: "named", topicId: ZERO_UUID },
  ];
  const listed = (version: number, body: Partial<kafka.MetadataRequest>) =>
    new RequestItems(ApiKey.Metadata, version, kafka.newMetadataRequest(body), (id) => `of ${id}`).list();
  expect(listed(12, { topics }).map(({ topic }) => topic)).toEqual([undefined, `of ${topicId}`, "named"]);
  expect(
    [listed(0, { topics: [] }), listed(1, { topics: [] }), listed(1, { topics: null })].map(([top]) => top!.wantsAll),
  ).toEqual([true, false, true]);
});
