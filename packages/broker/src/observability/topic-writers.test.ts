import { jsonTag, WRITER_TAG } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { recordsByAgent, TopicWriters, WRITERS_MAX, WRITERS_PER_TOPIC_MAX } from "./topic-writers.ts";

const rowsOf = (writers: TopicWriters, nowMs: number) =>
  writers.report(nowMs).map(({ topic, clientId, user, records }) => [topic, clientId, user, records]);

test("FW1 records are counted by topic, client id and user, and long names are cut", () => {
  const writers = new TopicWriters();
  writers.add("orders", "till", "ann", 2, 0);
  writers.add("orders", "till", "ann", 3, 0);
  writers.add("orders", "till", "bob", 1, 0);
  writers.add("refunds", "x".repeat(30_000), "ann", 4, 0);
  expect(rowsOf(writers, 0)).toEqual([
    ["orders", "till", "ann", 5],
    ["orders", "till", "bob", 1],
    ["refunds", "x".repeat(128), "ann", 4],
  ]);
});

test.each([
  [1, WRITERS_PER_TOPIC_MAX],
  [200, WRITERS_MAX],
])("FW2 changing client ids on %i topics use %i entries, and every record is counted", (topics, limit) => {
  const writers = new TopicWriters();
  for (let at = 0; at < 20_000; at++) writers.add(`t${at % topics}`, `client-${at}`, "ann", 1, 0);
  const reports = writers.report(0);
  expect(reports).toHaveLength(limit + topics);
  expect(reports.reduce((sum, { records }) => sum + records, 0)).toBe(20_000);

  writers.add("t0", "client-0", "ann", 1, 10_000);
  writers.add("t0", "late", "ann", 1, 10_000);
  writers.report(10_000);
  writers.add("t0", "late", "ann", 1, 11_000);
  expect(writers.report(11_000).flatMap(({ clientId }) => clientId ?? [])).toEqual(["client-0", "late"]);
});

test("FW3 a writer is removed after 15 idle minutes, or with its topic", () => {
  const writers = new TopicWriters();
  for (let at = 0; at < WRITERS_MAX; at++) {
    writers.add("deleted", "till", "ann", 1, 0);
    writers.forget("deleted");
  }
  writers.add("orders", "till", "ann", 1, 0);
  expect(rowsOf(writers, 899_999)).toEqual([["orders", "till", "ann", 1]]);
  expect(rowsOf(writers, 900_000)).toEqual([]);
});

test.each([
  ['[["curl",2],["node",3]]', "curl,2 node,3"],
  ['[["curl",2]]', "curl,2 ,3"],
  ['[["curl",2],["node",9]]', "curl,2 ,3"],
  ['[["curl",-1]]', ",5"],
  ["[null]", ",5"],
  ['"curl"', ",5"],
])("FW1 the tag %s divides five records into %s", (json, expected) => {
  expect(recordsByAgent({ unknownTags: [jsonTag(WRITER_TAG, JSON.parse(json))] }, 5).join(" ")).toBe(expected);
});

test("FW2 many HTTP names leave room for Kafka clients, and all their records are counted", () => {
  const writers = new TopicWriters();
  for (let n = 0; n < 500; n++) writers.add("orders", "vitrine-http", "", 1, 0, `device-${n}`);
  writers.add("orders", "till", "", 7, 0);
  expect(rowsOf(writers, 0).slice(20)).toEqual([
    ["orders", "vitrine-http", "", 480],
    ["orders", "till", "", 7],
  ]);
});

test("PB78 a timestamp in seconds is reported until a correct one follows 10 s later", () => {
  const writers = new TopicWriters();
  const write = (nowMs: number, seconds: number | null) => {
    writers.add("orders", "till", "ann", 1, nowMs, "", seconds);
    return writers.report(nowMs)[0]!.secondsTimestamp;
  };
  expect([write(0, 1.8e9), write(9_999, null), write(10_000, null)]).toEqual([1.8e9, 1.8e9, null]);
});
