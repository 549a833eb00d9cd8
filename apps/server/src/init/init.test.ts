import { expect, test } from "vitest";
import { failure } from "../outcome.ts";
import { parseInit } from "./parse-init.ts";
import { remainingBatches, startingPoint } from "./seed-plan.ts";
import { parseTopicFlag } from "./topic-flag.ts";

function parse(text: string) {
  const errors: string[] = [];
  const state = parseInit({ text, name: "f", readFile: (path) => failure(`Cannot read ${path}.`) }, errors);
  return { ...state, errors };
}

test("IN1 numbers keep their digits, and anchors and merge keys are applied", () => {
  const { topics, errors } = parse(`topics:
  - &base {name: a, config: {retention.ms: 9223372036854775807}}
  - <<: *base
    name: b
    records: [{key: "007", value: {n: 9007199254740993, f: 1.10, s: no}}, {value: null}]`);
  expect(errors).toEqual([]);
  expect(topics[1]).toMatchObject({
    name: "b",
    config: [["retention.ms", "9223372036854775807"]],
    records: [
      { key: { base64: btoa("007") }, value: { base64: btoa('{"n":9007199254740993,"f":1.10,"s":"no"}') } },
      { key: null, value: null },
    ],
  });
});

test.each([
  '{"id": 1, // in cents\n "url": "http://a/*b*/"}',
  '{"id": 1 // it\'s "one": 1\r\n, "url": "http://a/*b*/"}',
  '{/* a,\n b */"id":/**/1, "url": "http://a/*b*/", // last\n}',
])("IN1 comments in JSON are skipped: %j", (value) => {
  const { topics, errors } = parse(`// fees\n{"topics": [{"name": "a", "records": [{"value": ${value}}]}]} // end`);
  expect(errors).toEqual([]);
  expect(topics).toMatchObject([{ records: [{ value: { base64: btoa('{"id":1,"url":"http://a/*b*/"}') } }] }]);
});

test("IN1 unquoted URLs and paths in YAML are not comments", () => {
  const { topics, errors } = parse("{topics: [{name: a, records: [{value: [http://a/b, /*.csv, //host/in]}]}]}");
  expect(errors).toEqual([]);
  expect(topics).toMatchObject([{ records: [{ value: { base64: btoa('["http://a/b","/*.csv","//host/in"]') } }] }]);
});

test.each([
  ['/* a\n b */ {"topic": []}', "f:2:8: topic is not a known field"],
  ['topics: [{name: a, records: [{value: {"id": 1, // cents\n  "total": 5}}]}]', "f:1:48: // and /* start a comment"],
  ['topics: [{name: a, records: [{value: {"id": 1/* cents */}}]}]', "f:1:45: // and /* start a comment"],
  ["topics:\n- name: a\n  records:\n  - value:\n      // unit: cents", "f:5:7: // and /* start a comment"],
  ["topic: []", "f:1:1: topic is not a known field"],
  ["topics: [a]", "f:1:10: topics[0] must be a mapping"],
  ["topics:\n  - name: a\n    name: b", "f:3:5: Map keys must be unique"],
  ["topics: [{name: a, records: [{value: {1: a, '1': b}}]}]", "value.1 is given twice"],
  ["topics: [{name: a b}]", "f:1:11: topics[0].name: Topic name is invalid"],
  ["topics: [{name: a, config: {retention: 1}}]", "topics[0].config.retention is not a topic config"],
  ["topics: [{name: a, config: {retention.ms: 7d}}]", "Invalid value 7d"],
  ["topics: [{name: a, records: [{value: {zip: 007}}]}]", "records[0].value.zip is 007, which is not a JSON number"],
  ["topics: [{name: a, records: [{value_b64: '*'}]}]", "is not valid base64"],
  ["topics: [{name: a, records: [{value: !!binary YQ==}]}]", "value must be a string"],
  ["topics: [{name: a, records: [{value: v, timestamp: 2026-02-30T00:00:00Z}]}]", "not 2026-02-30T00:00:00Z"],
  ["topics: [{name: a, records: [{key: k}]}]", "records[0] needs value"],
  ["topics: [{name: a, partitions: 2, records: [{value: v, partition: 2}]}]", "from 0 to 1, not 2"],
  ["topics: [{name: a, records: [{value: &loop [*loop]}]}]", "too large or too deeply nested"],
  ["schemas: [{subject: s, file: s.avsc}]", "schemas[0].file: Cannot read s.avsc."],
  ["schemas: [{subject: s, schema: '{'}]", "schemas[0].schema is not valid JSON"],
  ["connectors: [{name: c, config: {topics: a}}]", "config needs connector.class"],
])("IN1 %j is rejected", (text, message) => {
  expect(parse(text).errors).toEqual([expect.stringContaining(message)]);
});

test.each(["a:", "a:0", "a:x", "a:1:1:1", ":3", "a:10001", "__consumer_offsets"])(
  "IN1 --topic %s is rejected",
  (text) => {
    const errors: string[] = [];
    parseTopicFlag(text, errors);
    expect(errors).toEqual([expect.stringContaining(`--topic ${text}: `)]);
  },
);

test("IN4 a topic that has held records is seeded only by the start that created it", () => {
  expect(startingPoint(null, [0, 3], false)).toBeNull();
  expect(startingPoint(null, [0, 3], true)).toMatchObject({ partitions: 2, written: 0 });
  expect(startingPoint(null, [0, 0], false)).toMatchObject({ partitions: 2, written: 0 });
});

test("IN5 IN6 after a crash, the batch in flight is sent again only if it was not written", () => {
  const seeds = [2, 0, 1, 1, 1, 1].map((partition, n) => ({
    at: String(n),
    key: null,
    partition,
    envelope: "x".repeat(50),
  }));
  const stored = { partitions: 3, partition: 1, written: 1, sending: 2, endBefore: 1 };
  const remaining = (ends: readonly number[]) =>
    Array.from(remainingBatches(seeds, startingPoint(stored, ends, false)!, 200), ({ records }) =>
      records.map(({ at }) => at).join(),
    );
  expect(remaining([1, 1, 0])).toEqual(["3,4", "5", "0"]);
  expect(remaining([1, 3, 0])).toEqual(["5", "0"]);
});
