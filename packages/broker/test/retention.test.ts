import { buildBatch } from "@vitrine/protocol";
import {
  ApiKey,
  newCreateTopicsRequest,
  newIncrementalAlterConfigsRequest,
  newProduceRequest,
  OWN_WRITER_TAG,
} from "@vitrine/protocol/types";
import { ZERO_UUID } from "@vitrine/core";
import { expect, test } from "vitest";
import { SmallCluster } from "./small-cluster.ts";

const BORN_MS = 1_700_000_000_000;

function clusterWith(configs: Record<string, string>, checkIntervalMs = 500) {
  const cluster = new SmallCluster({ "log.retention.check.interval.ms": `${checkIntervalMs}` });
  const topic = {
    name: "t",
    numPartitions: 1,
    replicationFactor: -1,
    assignments: [],
    configs: Object.entries(configs).map(([name, value]) => ({ name, value })),
  };
  cluster.call(1, ApiKey.CreateTopics, newCreateTopicsRequest({ topics: [topic], timeoutMs: 5_000 }), 7);
  const image = () => cluster.broker(1).image.topicsByName.get("t");
  cluster.until(() => [1, 2, 3].every((id) => cluster.broker(id).image.topicsByName.has("t")), "the topic");
  const write = (timestampMs: number, size = 10, isOwnWriter = false) => {
    const records = buildBatch([{ key: null, value: new Uint8Array(size), timestampMs }]);
    const body = newProduceRequest({
      acks: -1,
      timeoutMs: 2_000,
      unknownTags: isOwnWriter ? [{ tag: OWN_WRITER_TAG, data: new Uint8Array(0) }] : [],
      topicData: [{ name: "t", topicId: ZERO_UUID, partitionData: [{ index: 0, records }] }],
    });
    expect(cluster.call(image()!.partitions.get(0)!.leader, ApiKey.Produce, body, 9)).toMatchObject({
      responses: [{ partitionResponses: [{ errorCode: 0 }] }],
    });
  };
  /** Log starts of all three replicas. */
  const starts = () =>
    [...cluster.nodes.values()].map(
      ({ store }) => [...store.logs.values()].find((log) => log.descriptor.topicName === "t")!.logStartOffset as number,
    );
  return { cluster, write, starts };
}

test("B16 exactly the records older than retention.ms are deleted, on every replica", () => {
  const { cluster, write, starts } = clusterWith({ "retention.ms": "60000" });
  for (const ageMs of [90_000, 80_000, 70_000]) write(BORN_MS - ageMs);
  write(BORN_MS);
  cluster.until(() => starts().every((start) => start === 3), "the old records to be deleted");
  cluster.pass(2_000);
  expect(starts()).toEqual([3, 3, 3]);
  cluster.pass(70_000);
  expect(starts()).toEqual([4, 4, 4]);
});

test("B113 records with old timestamps are retained from their arrival, also while more arrive", () => {
  const { cluster, write, starts } = clusterWith({
    "retention.ms": "20000",
    "vitrine.retention.arrival.enable": "true",
  });
  const startsAfterWrites = Array.from({ length: 5 }, () => {
    write(1_000);
    cluster.pass(8_000);
    return starts().join();
  });
  expect(startsAfterWrites).toEqual(["0,0,0", "0,0,0", "1,1,1", "2,2,2", "3,3,3"]);
  const logs = [...cluster.nodes.values()].flatMap(({ store }) => [...store.logs.values()]);
  expect(logs.flatMap(({ arrivals }) => arrivals.at(-1)?.[0] ?? [])).toEqual([5, 5, 5]);
});

test("B120 imports are retained from their arrival on every replica, and a Kafka client's records are not", () => {
  const { cluster, write, starts } = clusterWith({ "retention.ms": "20000" });
  const startsAfterWrites = [false, true, true, false, false, true].map((isOwnWriter) => {
    write(1_000, 10, isOwnWriter);
    cluster.pass(8_000);
    return starts().join();
  });
  expect(startsAfterWrites).toEqual(["1,1,1", "1,1,1", "1,1,1", "2,2,2", "5,5,5", "5,5,5"]);
  const logs = [...cluster.nodes.values()].flatMap(({ store }) => [...store.logs.values()]);
  expect(logs.flatMap(({ arrivals }) => arrivals.at(-1)?.[0] ?? [])).toEqual([5, 5, 5]);
  cluster.pass(15_000);
  expect(starts()).toEqual([6, 6, 6]);
});

test("B24 a topic's retention setting starts a check of that topic only", () => {
  const { cluster, write, starts } = clusterWith({ "retention.ms": "60000" }, 300_000);
  write(BORN_MS - 90_000);
  const configs = [{ name: "retention.ms", value: "70000", configOperation: 0 }];
  const topics = [{ name: "other", numPartitions: 1, replicationFactor: -1, assignments: [], configs }];
  cluster.call(1, ApiKey.CreateTopics, newCreateTopicsRequest({ topics, timeoutMs: 5_000 }), 7);
  cluster.pass(2_000);
  expect(starts()).toEqual([0, 0, 0]);
  const resources = [{ resourceType: 2, resourceName: "t", configs }];
  cluster.call(1, ApiKey.IncrementalAlterConfigs, newIncrementalAlterConfigsRequest({ resources }), 1);
  cluster.pass(2_000);
  expect(starts()).toEqual([1, 1, 1]);
});

test("B16 only the records beyond retention.bytes are deleted", () => {
  const { cluster, write, starts } = clusterWith({ "retention.bytes": "1000" });
  for (let i = 0; i < 10; i++) write(BORN_MS, 300);
  cluster.until(() => starts().every((start) => start > 0), "the first records to be deleted");
  cluster.pass(3_000);
  // Three batches of some 370 bytes are needed to hold 1,000 bytes.
  expect(starts()).toEqual([7, 7, 7]);
});

test("B16 records without a timestamp do not expire immediately", () => {
  const { cluster, write, starts } = clusterWith({ "retention.ms": "60000" });
  write(-1);
  cluster.pass(5_000);
  expect(starts()).toEqual([0, 0, 0]);
  write(BORN_MS);
  write(-1);
  cluster.pass(5_000);
  expect(Math.max(...starts())).toBeLessThan(2);
});

test("B16 records without a timestamp expire by their append time", () => {
  const { cluster, write, starts } = clusterWith({ "retention.ms": "60000" });
  write(-1);
  cluster.pass(30_000);
  write(-1);
  cluster.pass(25_000);
  expect(starts()).toEqual([0, 0, 0]);
  cluster.pass(10_000);
  expect(starts()).toEqual([1, 1, 1]);
  cluster.pass(30_000);
  expect(starts()).toEqual([2, 2, 2]);
});

test("B16 local.retention.ms has no effect, because there is no tiered storage", () => {
  const { cluster, write, starts } = clusterWith({ "retention.ms": "60000", "local.retention.ms": "50000" });
  write(BORN_MS - 55_000);
  cluster.pass(2_000);
  expect(starts()).toEqual([0, 0, 0]);
  cluster.pass(10_000);
  expect(starts()).toEqual([1, 1, 1]);
});

test("B16 unlimited retention deletes nothing", () => {
  const { cluster, write, starts } = clusterWith({ "retention.ms": "-1" });
  write(BORN_MS - 1e9);
  cluster.pass(5_000);
  expect(starts()).toEqual([0, 0, 0]);
});

test("B16 concurrent lookups are bounded, and every log is eventually checked", () => {
  const cluster = new SmallCluster({ "log.retention.check.interval.ms": "500" });
  const topic = { name: "t", numPartitions: 100, replicationFactor: 1, assignments: [], configs: [] };
  cluster.call(1, ApiKey.CreateTopics, newCreateTopicsRequest({ topics: [topic], timeoutMs: 5_000 }), 7);
  cluster.until(() => cluster.broker(1).image.topicsByName.has("t"), "the topic");
  const { partitions } = cluster.broker(1).image.topicsByName.get("t")!;
  const led = [...partitions].filter(([, { leader }]) => leader === 1).map(([index]) => index);
  const { store } = cluster.nodes.get(1)!;
  const logOf = (index: number) =>
    [...store.logs.values()].find(
      ({ descriptor: { topicName, partition } }) => topicName === "t" && partition === index,
    )!;
  cluster.until(() => led.every((index) => logOf(index)), "the logs");
  const requested = new Set<number>();
  const held: (() => void)[] = [];
  for (const index of led) {
    const log = logOf(index);
    const find = log.findTimeRetentionOffset.bind(log);
    log.findTimeRetentionOffset = (id, sinceMs) => {
      requested.add(index);
      held.push(() => find(id, sinceMs));
    };
  }
  const records = () => buildBatch([{ key: null, value: new Uint8Array(10), timestampMs: BORN_MS }]);
  const partitionData = led.map((index) => ({ index, records: records() }));
  const body = newProduceRequest({
    acks: 1,
    timeoutMs: 2_000,
    topicData: [{ name: "t", topicId: ZERO_UUID, partitionData }],
  });
  cluster.call(1, ApiKey.Produce, body, 9);
  cluster.pass(2_000);
  expect(held).toHaveLength(20);
  while (requested.size < led.length) {
    for (const response of held.splice(0)) response();
    cluster.until(() => held.length > 0, "the next lookups");
    expect(held.length).toBeLessThanOrEqual(20);
  }
});
