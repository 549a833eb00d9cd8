/** Locks, delays and settings of queues across leader changes, retention and stale metadata. */
import { ZERO_UUID } from "@vitrine/core";
import { buildBatch } from "@vitrine/protocol";
import {
  ApiKey,
  DELAY_HEADER,
  jsonTag,
  newListOffsetsRequest,
  newProduceRequest,
  QUEUE_TAG,
  RETENTION_TAG,
  tagJson,
} from "@vitrine/protocol/types";
import { OPEN_RECORDS_MAX } from "@vitrine/coordinators/share-partition";
import { expect, test, vi } from "vitest";
import type { ApiRequest } from "../src/ports.ts";
import { rowsOf, SHARE_PROPERTIES, summaryOf, TestConsumer, TestQueue } from "./share-client.ts";
import { SmallCluster } from "./small-cluster.ts";

const HOUR_MS = 3_600_000;
const QUEUE = { "share.auto.offset.reset": "earliest", "share.isolation.level": "read_committed" };
const RECEIVE = { type: "receive", worker: "w", lockMs: null };
const ACCEPT = { type: "accept" } as const;

function start(options: ConstructorParameters<typeof TestQueue>[1] = {}, store = {}): TestQueue {
  const cluster = new SmallCluster({ ...SHARE_PROPERTIES, "log.retention.check.interval.ms": "500" }, store);
  return new TestQueue(cluster, { configs: QUEUE, ...options });
}

/** One batch, with a record for each value of the header. */
function add(queue: TestQueue, delays: readonly (number | string)[], name = "jobs"): void {
  const timestampMs = 1_700_000_000_000 + Math.floor(queue.cluster.nowMs);
  const headers = delays.map((delay) => ({ key: DELAY_HEADER, value: Buffer.from(String(delay)) }));
  const records = buildBatch(headers.map((header) => ({ key: null, value: null, timestampMs, headers: [header] })));
  const topicData = [{ name, topicId: ZERO_UUID, partitionData: [{ index: 0, records }] }];
  queue.client.call(queue.leader, ApiKey.Produce, 9, newProduceRequest({ acks: -1, timeoutMs: 2_000, topicData }));
}

function runNow(queue: TestQueue, offset: number): string {
  return queue.settle({ offset, leaseId: "none", deliveryCount: 1, stateEpoch: 0 }, { type: "run_now" });
}

/** The log start offset that the setting would produce. */
function preview({ client, leader }: TestQueue, setting: string, value: number): number {
  const request = newListOffsetsRequest({
    replicaId: -1,
    topics: [{ name: "jobs", partitions: [{ partitionIndex: 0, currentLeaderEpoch: -1, timestamp: -2 }] }],
    unknownTags: [jsonTag(RETENTION_TAG, [[setting, String(value)]])],
  });
  return client.call(leader, ApiKey.ListOffsets, 11, request).topics[0]!.partitions[0]!.offset;
}

/** The matching requests reach their brokers only when the returned function is called. */
function holdBack({ cluster }: TestQueue, matches: (request: ApiRequest) => boolean): () => void {
  const held: (() => void)[] = [];
  const spies = Array.from(cluster.nodes.values(), ({ broker }) => {
    const submit = broker.submit.bind(broker);
    return vi.spyOn(broker, "submit").mockImplementation((...call) => {
      if (matches(call[0])) held.push(() => submit(...call));
      else submit(...call);
    });
  });
  return () => {
    for (const spy of spies) spy.mockRestore();
    for (const submit of held) submit();
  };
}

test("SH41 SP51 a lock and its extension outlast the leader, and an expired lock counts as a delivery", () => {
  const queue = start();
  queue.write([3]);
  const [extended] = queue.receive(2, 1_000);
  queue.settle(extended, { type: "extend", lockMs: HOUR_MS });
  const [last] = queue.receive(1, HOUR_MS);
  queue.failOver();
  queue.cluster.pass(1_000);
  expect(queue.describe({ list: "in_flight", listMax: 3 })).toMatchObject({
    records: [0, 2].map((offset) => ({ offset, holder: "w", deliveryCount: 1 })),
  });
  expect([queue.settle(extended, ACCEPT), queue.settle(last, ACCEPT)]).toEqual(["ok", "ok"]);
  expect(queue.receive(3)).toMatchObject([{ offset: 1, deliveryCount: 2 }]);
});

test("SH41 a lock that could not be written is reported as unconfirmed", () => {
  const queue = start();
  queue.write([1]);
  holdBack(queue, ({ apiKey }) => apiKey === ApiKey.WriteShareGroupState);
  expect(tagJson(rowsOf(queue.result(queue.send(RECEIVE)))[0]!, QUEUE_TAG)).toMatchObject({ isUnconfirmed: true });
});

test.for(["producer", "gzip"])("a producer's delay holds until it ends: compression %s (SH50 SP70 SP71)", (codec) => {
  const queue = start({ topicConfigs: { "compression.type": codec } });
  add(queue, [HOUR_MS, HOUR_MS, 500, "soon", -1]);
  expect(new TestConsumer(queue, "a").fetch()).toEqual(["3-4 x1"]);
  expect(queue.receive()).toEqual([]);
  queue.cluster.pass(500);
  expect(queue.receive(5)).toMatchObject([{ offset: 2, deliveryCount: 1 }]);
  expect([1, 1, 2, 5].map((offset) => runNow(queue, offset))).toEqual(["ok", "ok", "redelivered", "stale"]);
  queue.failOver();
  expect(queue.receive()).toMatchObject([{ offset: 1, deliveryCount: 1 }]);
});

test("SH50 SH51 a queue lists delays that no worker has read, and Kafka's share groups ignore them", () => {
  const queue = start({ configs: {} }, { tailBytesMax: 1 });
  add(queue, [HOUR_MS]);
  expect(new TestConsumer(queue, "a").fetch()).toEqual(["0-0 x1"]);
  queue.configure(QUEUE);
  add(queue, [0, HOUR_MS]);
  expect(queue.describe({ list: "delayed", listMax: 5 })).toMatchObject({ waiting: 1, records: [{ offset: 2 }] });
});

test("B93 SH56 a preview of retention.ms stops at the oldest open job, and one of retention.bytes does not", () => {
  const queue = start();
  for (const delayMs of [0, 0, 0, HOUR_MS, 0]) add(queue, [delayMs]);
  const [accepted, locked] = queue.receive(2, HOUR_MS);
  queue.settle(accepted, ACCEPT);
  queue.failOver();
  queue.cluster.pass(1_000);
  expect([preview(queue, "retention.ms", 1), preview(queue, "retention.bytes", 0)]).toEqual([1, 4]);
  queue.settle(locked, ACCEPT);
  queue.cluster.pass(1_000);
  expect(preview(queue, "retention.ms", 1)).toBe(2);
  expect(queue.describe()).toMatchObject({ waiting: 2, delayed: 1, totals: { failed: 0, lost: 0 } });
});

test("SH52 a Kafka share group holds only the records that HTTP workers have locked or delayed", () => {
  const queue = start({ configs: {}, topicConfigs: { "retention.ms": "2000" } });
  queue.write([1, 1, 1]);
  const [returned, delayed] = queue.receive(2);
  queue.settle(returned, { type: "return" });
  queue.settle(delayed, { type: "release", delayMs: HOUR_MS, reason: null });
  queue.cluster.pass(4_000);
  expect(queue.describe()).toMatchObject({ startOffset: 1, delayed: 1, waiting: 1, totals: { lost: 1 } });
});

test("SH56 a preview does not wait for an unavailable coordinator, and reports what could be deleted", () => {
  const queue = start();
  add(queue, [HOUR_MS]);
  holdBack(queue, ({ apiKey }) => apiKey === ApiKey.DescribeShareGroupOffsets);
  queue.cluster.pass(2_000);
  const startMs = queue.cluster.nowMs;
  expect(preview(queue, "retention.ms", 1)).toBe(1);
  expect(queue.cluster.nowMs - startMs).toBeLessThan(2_000);
});

test("SH53 retention waits for an unavailable coordinator", () => {
  const queue = start({ topicConfigs: { "retention.ms": "500" } });
  const resume = holdBack(queue, ({ apiKey }) => apiKey === ApiKey.DescribeShareGroupOffsets);
  add(queue, [HOUR_MS]);
  queue.cluster.pass(queue.cluster.broker(1).settings.peerRequestTimeoutMs + 2_000);
  resume();
  expect(queue.describe()).toMatchObject({ delayed: 1, totals: { lost: 0 } });
});

test("SH53 an unavailable coordinator does not stop the retention of a topic without queues", () => {
  const queue = start({ topicConfigs: { "retention.ms": "500" } });
  const { cluster, client, leader } = queue;
  const assignments = [{ partitionIndex: 0, brokerIds: [leader, queue.group.coordinator()] }];
  const configs = [{ name: "retention.ms", value: "500" }];
  const topics = [{ name: "plain", numPartitions: -1, replicationFactor: -1, assignments, configs }];
  client.call(leader, ApiKey.CreateTopics, 7, { topics, timeoutMs: 5_000, validateOnly: false });
  queue.write([1]);
  queue.settle(queue.receive()[0], ACCEPT);
  cluster.pass(3_000);
  holdBack(queue, ({ apiKey }) => apiKey === ApiKey.DescribeShareGroupOffsets);
  for (const name of ["jobs", "plain"]) add(queue, [HOUR_MS], name);
  cluster.pass(cluster.broker(1).settings.peerRequestTimeoutMs + 3_000);
  const partitions = [{ partitionIndex: 0, currentLeaderEpoch: -1, timestamp: -2 }];
  const request = newListOffsetsRequest({
    replicaId: -1,
    topics: ["jobs", "plain"].map((name) => ({ name, partitions })),
  });
  const starts = client.call(leader, ApiKey.ListOffsets, 7, request).topics.map((topic) => topic.partitions[0]!.offset);
  expect(starts).toEqual([1, 1]);
});

test("SH50 one batch cannot add unlimited delays, and the rest of it keeps its delays", () => {
  const queue = start({ topicConfigs: { "max.message.bytes": "8000000" } });
  const count = 1.25 * OPEN_RECORDS_MAX;
  add(queue, [...Array<number>(count).fill(HOUR_MS), 2 * HOUR_MS]);
  expect(queue.receive()).toEqual([]);
  expect(queue.describe()).toMatchObject({ delayed: count, waiting: 1 });
  const topics = [{ name: "jobs", partitions: [{ partitionIndex: 0, offset: count }] }];
  queue.client.call(queue.leader, ApiKey.DeleteRecords, 2, { topics, timeoutMs: 2_000 });
  expect(queue.receive()).toEqual([]);
  expect(queue.describe()).toMatchObject({ delayed: 1, waiting: 0 });
});

test("SH54 a leader that lacks a queue's configs delivers nothing until it has them", () => {
  const queue = start({ configs: {} });
  expect(queue.leader).not.toBe(queue.cluster.controllerId);
  const { leader, cluster } = queue;
  queue.write([2]);
  const resume = holdBack(queue, ({ apiKey, clientId }) => apiKey === ApiKey.Fetch && clientId === `node-${leader}`);
  // This ends the metadata fetch that is already waiting.
  queue.configure({ "share.auto.offset.reset": "earliest" });
  queue.configure({ ...QUEUE, "vitrine.share.partition.max.record.locks": "1" });
  const pending = queue.send(RECEIVE, { maxRecords: 2 });
  cluster.pass(400);
  expect(pending.body).toBeNull();
  resume();
  expect(summaryOf(queue.result(pending))).toEqual(["0-0 x1"]);
});

test.for([1, 25])("SH55 a job fails after exactly %i deliveries", (limit) => {
  const queue = start({ configs: { "vitrine.share.delivery.count.limit": String(limit) } });
  queue.write([1]);
  for (let count = 0; count < limit; count++)
    expect(queue.settle(queue.receive()[0], { type: "release", delayMs: 0, reason: null })).toBe("ok");
  expect(queue.describe()).toMatchObject({ waiting: 0, totals: { failed: 1 } });
});
