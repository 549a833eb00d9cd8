import { expect, test } from "vitest";
import { replayRoute } from "./dead-letter-replay.ts";

const partitionCountOf = (topic: string) => (topic === "orders" ? 201 : null);
const envelope = (headers: unknown, end = "") =>
  `{"key":"\\"headers\\":","headers":${JSON.stringify(headers)},` +
  `"value":{"id":12345678901234567890,"headers":[1.0]}${end}}`;
const route = (headers: unknown, target: string | null = null, keepsErrorHeaders = false) =>
  replayRoute(envelope(headers), { target, keepsErrorHeaders, partitionCountOf });
const failure = (prefix: string, topic: string, ...partition: string[]) => [
  [`${prefix}topic`, topic],
  [`${prefix}partition`, ...partition],
];

test.each([
  ["__connect.errors.", ["2"], 2],
  ["__dlq.errors.", ["0"], 0],
  ["__streams.errors.", ["17"], 17],
  ["kafka_dlt-original-", ["\0\0\0\x31"], 49],
  ["kafka_original-", ["AAAAyA==", "base64"], 200],
])("%s: a dead letter returns verbatim to the partition of its last failure", (prefix, stored, partition) => {
  const headers = [...failure("__dlq.errors.", "earlier", "9"), ["mine", "]"], ...failure(prefix, "orders", ...stored)];
  const end = `,"partition":${partition}`;
  expect(route(headers)).toEqual({ topic: "orders", line: envelope([["mine", "]"]], end) });
  expect(route(headers, "orders", true)).toEqual({ topic: "orders", line: envelope(headers, end) });
  expect(route(headers, "other", true)).toEqual({ topic: "other", line: envelope(headers) });
});

test("Spring Cloud Stream adds a later failure behind the earlier ones, and Quarkus in front", () => {
  const returned = { topic: "orders", line: envelope([["mine", "1"]], ',"partition":7') };
  const spring = [
    ...failure("x-original-", "earlier", "\0\0\0\x09"),
    ...failure("x-original-", "orders", "\0\0\0\x07"),
  ];
  expect(route([["mine", "1"], ...spring, ["x-original-timestamp-type", "CreateTime"]])).toEqual(returned);
  const quarkus = [...failure("dead-letter-", "orders", "7"), ...failure("dead-letter-", "earlier", "9")];
  expect(route([["dead-letter-cause", "x"], ...quarkus, ["mine", "1"]])).toEqual(returned);
  const retried = [...failure("delayed-retry-", "orders_retry_1000", "7"), ...failure("delayed-retry-", "orders", "7")];
  expect(route([...retried, ["mine", "1"], ["delayed-retry-count", "1"]])).toEqual(returned);
});

test("an edited letter may have its headers as an object", () => {
  expect(route({ "dead-letter-topic": "orders", a: "b" })).toEqual({ topic: "orders", line: envelope([["a", "b"]]) });
});

test("a value that Quarkus could not deserialize is not replayed as a tombstone", () => {
  const headers = [...failure("dead-letter-", "orders", "0"), ["deserialization-failure-data", "{"]];
  const line = JSON.stringify({ key: "k", headers, tombstone: true });
  expect(replayRoute(line, { target: null, keepsErrorHeaders: false, partitionCountOf })).toHaveProperty("error");
});

test("a partition that no longer exists is left to the key, and other records are not changed", () => {
  expect(route(failure("__dlq.errors.", "orders", "201"))).toEqual({ topic: "orders", line: envelope([]) });
  expect(route({ a: "b" }, "other")).toEqual({ topic: "other", line: envelope({ a: "b" }) });
});

test.each([
  ["no header", []],
  ["gone is unknown", failure("__dlq.errors.", "gone", "0")],
  ["does not contain", [...failure("__dlq.errors.", "orders", "0"), ["__dlq.errors.omitted", "too_large"]]],
])("a record that cannot be replayed has a reason: %s", (reason, headers) => {
  expect(route(headers)).toEqual({ error: expect.stringContaining(reason) as string });
});

test("a letter without key and value is not replayed, but a key's tombstone is", () => {
  const letter = { headers: failure("__dlq.errors.", "orders", "0"), tombstone: true };
  const replay = (key: object) =>
    replayRoute(JSON.stringify({ ...key, ...letter }), { target: null, keepsErrorHeaders: false, partitionCountOf });
  expect([{}, { key: null }, { key: "k" }, { key_b64: "/w==" }].map((key) => "error" in replay(key))).toEqual([
    true,
    true,
    false,
    false,
  ]);
});
