/** Which batches are validated outside the turn, and in which order they are appended (B64 to B68). */
import { gzipSync } from "node:zlib";
import { SCHEMAS_TOPIC } from "@vitrine/core";
import { BATCH_AT, buildBatch, type ProduceRules, sealBatch, validateProduceBatch } from "@vitrine/protocol";
import { BATCH_HEADER_BYTES } from "@vitrine/protocol/batch";
import { expect, test } from "vitest";
import { LogHost, type Settings } from "../../test/log-host.ts";
import type { BrokerOptions } from "../broker-options.ts";
import type { BatchChecks } from "../ports.ts";
import { type ArrivingBatch, ArrivingBatches } from "./arriving-batches.ts";

const plain = (valueBytes: number) => buildBatch([{ key: null, value: new Uint8Array(valueBytes), timestampMs: 1 }]);

function gzipped(valueBytes: number): Uint8Array {
  const batch = plain(valueBytes);
  const bytes = Buffer.concat([batch.subarray(0, BATCH_HEADER_BYTES), gzipSync(batch.subarray(BATCH_HEADER_BYTES))]);
  bytes.writeInt32BE(bytes.length - 12, 8);
  bytes.writeInt16BE(1, BATCH_AT.attributes);
  sealBatch(bytes);
  return bytes;
}

const [SMALL, LARGE] = [plain(50), plain(51)];
const GZIP = { "compression.type": "gzip" };
const SCHEMAS = { "confluent.value.schema.validation": true };

function setUp(settings: Settings) {
  const host = new LogHost();
  host.configure(settings);
  const partition = host.add(0);
  const checks: { rules: ProduceRules; finish: () => void }[] = [];
  const check: BatchChecks["check"] = (records, rules, onChecked) =>
    void checks.push({ rules, finish: () => [onChecked(validateProduceBatch(records, rules)), host.settle()] });
  const options = { batchChecks: { inlineBytesMax: SMALL.length, check } } as BrokerOptions;
  const batches = new ArrivingBatches(host.runtime(), host.partitions, options);
  const results: string[] = [];
  const arrive = (records: Uint8Array | null, name = "ok", more: Partial<ArrivingBatch> = {}) =>
    batches.arrive({
      records,
      topicName: "t",
      apiVersion: -1,
      admit: () => (partition.isLeader ? partition : null),
      append: (_, { ok }) => void results.push(ok ? name : "rejected"),
      ...more,
    });
  return { host, partition, batches, checks, results, arrive };
}

test.each<[string, Settings, string, Uint8Array | null]>([
  ["a large batch", {}, "ok", LARGE],
  ["a large batch", { "compression.type": "uncompressed" }, "ok", LARGE],
  ["a large batch", { "max.message.bytes": 100 }, "rejected", LARGE],
  ["a large batch", GZIP, "deferred", LARGE],
  ["a small batch", GZIP, "ok", SMALL],
  ["a batch without keys", { ...GZIP, "cleanup.policy": "compact" }, "rejected", SMALL],
  ["a batch that inflates a little", {}, "ok", gzipped(800)],
  ["a batch that inflates a lot", {}, "deferred", gzipped(1_000)],
  ["a small batch", { "confluent.key.schema.validation": true }, "deferred", SMALL],
  ["a header", SCHEMAS, "deferred", SMALL.subarray(0, BATCH_HEADER_BYTES)],
  ["less than a header", SCHEMAS, "rejected", SMALL.subarray(0, BATCH_HEADER_BYTES - 1)],
  ["no batch", { ...SCHEMAS, ...GZIP }, "rejected", null],
])("%s with %j is %s", (_, settings, outcome, records) => {
  const { checks, results, arrive } = setUp(settings);
  arrive(records);
  expect([...results, ...checks.map(() => "deferred")]).toEqual([outcome]);
});

test("schemas are validated in parallel, but not in the registry's own topic (B88)", () => {
  const { host, checks, results, arrive } = setUp(SCHEMAS);
  arrive(SMALL, "schema", { topicName: SCHEMAS_TOPIC });
  arrive(SMALL);
  host.configure({ ...GZIP, "compression.gzip.level": 3 });
  arrive(SMALL, "ok", { apiVersion: 0 });
  host.configure({ "confluent.value.schema.validation": false, "compression.type": "snappy" });
  arrive(LARGE);
  const schemas = { topic: "t", keys: false, values: true };
  expect([results, ...checks.map(({ rules }) => [rules.schemas, rules.apiVersion, rules.compression])]).toEqual([
    ["schema"],
    [schemas, undefined, undefined],
    [schemas, 0, { type: "gzip", level: 3 }],
    [undefined, undefined, { type: "snappy" }],
  ]);
});

test("batches are appended in arrival order, whichever is validated first", () => {
  const { checks, results, arrive } = setUp(GZIP);
  for (const [at, records] of [LARGE, SMALL, null, LARGE, gzipped(1_000)].entries()) arrive(records, String(at));
  checks[1]!.finish();
  expect([results, checks.length]).toEqual([[], 2]);
  checks[0]!.finish();
  expect(results.splice(0)).toEqual(["0", "1", "rejected", "3"]);
  checks[2]!.finish();
  arrive(SMALL);
  expect(results).toEqual(["4", "ok"]);
});

test("a batch is validated again if its topic has changed meanwhile", () => {
  const { host, checks, results, arrive } = setUp(GZIP);
  arrive(LARGE);
  host.configure({ "cleanup.policy": "compact" });
  for (const { finish } of checks) finish();
  expect([results, checks.length]).toEqual([["rejected"], 2]);
});

test("the queues are full at 64 MiB, and a deposed leader drops them", () => {
  const { partition, batches, checks, results, arrive } = setUp({});
  const first = gzipped(1_000);
  for (const records of [first, new Uint8Array(2 ** 26 - first.length - 1)]) arrive(records);
  expect([batches.isFull, checks.length]).toEqual([false, 1]);
  arrive(new Uint8Array(1));
  expect(batches.isFull).toBe(true);
  partition.isLeader = false;
  checks[0]!.finish();
  arrive(SMALL);
  expect([batches.isFull, results]).toEqual([false, []]);
});
