import { Admin, EARLIEST } from "@vitrine/kafka-client";
import { afterAll, expect, test } from "vitest";
import { startEphemeralBroker, type TestValue } from "../../../connect/test/one-broker.ts";
import { clearCluster } from "./clear-cluster.ts";

const node = await startEphemeralBroker();
afterAll(() => node.stop());
const admin = new Admin(node.engine);
let topics = 0;
const CONFIG = { properties: { "connector.class": "FileStreamSource" } };

for (const [name, connector] of [
  ["own-configs", "lines"],
  ["connect-configs", "hidden"],
] as const) {
  await admin.ensureTopic({ name, partitions: 1, replicationFactor: 1, configs: { "cleanup.policy": "compact" } });
  await node.write(name, [{ key: "target-state-old", value: { state: "PAUSED" } }]);
  await node.write(name, [{ key: `connector-${connector}`, value: CONFIG }]);
}

async function survivesClear(records: readonly TestValue[], policy = "compact"): Promise<boolean> {
  const spec = { name: `topic-${++topics}`, partitions: 2, replicationFactor: 1 };
  const topic = await admin.ensureTopic({ ...spec, configs: { "cleanup.policy": policy } });
  await node.write(topic.name, records);
  await clearCluster(admin);
  const query = { partitions: [0], timestamp: EARLIEST, isolation: "uncommitted", timeoutMs: 5_000 } as const;
  return (await admin.listOffsets(topic, query)).get(0)!.offset === 0;
}

test.each([
  ["session-key", { key: "AAAA", algorithm: "HmacSHA256", "creation-timestamp": 1 }],
  ["connector-new", CONFIG],
  ["task-new-0", { properties: { "task.class": "FileStreamSourceTask" } }],
  ['["hidden",{"filename":"a"}]', { position: 4 }],
  ["status-task-lines-0", { state: "RUNNING", worker_id: "a:1" }],
  ["status-topic-t:connector-lines", { topic: { name: "t" } }],
  ['["lines",{"filename":"a"}]', { position: 4 }],
])("a clear keeps a Connect topic of any name, even after a tombstone: %s", async (key, value) => {
  expect(
    await survivesClear([
      { key, value: null },
      { key, value },
    ]),
  ).toBe(true);
});

test.each([
  ["task-1", { properties: {} }],
  ["connector-17", { properties: { voltage: 230 } }],
  ["task-todo-1", { properties: { done: true } }],
  ["target-state-door", { state: "PAUSED" }],
  ["commit-abc", { tasks: 2 }],
  ["session-key", { "creation-timestamp": 1 }],
  ["status-task-acme-0", { state: "RUNNING", worker_id: "a:1" }],
  ['["acme",{"id":1}]', { total: 1 }],
  ["connector-7", { voltage: 230 }],
  ["session-key", "secret"],
  ['["eu","berlin"]', { count: 1 }],
  ["connector-lines", null],
])("a clear empties an application's compacted topic with similar keys: %s", async (key, value) => {
  expect(await survivesClear([{ key, value }])).toBe(false);
});

test("a clear empties a copy of Connect's records that no worker could use", async () => {
  expect(await survivesClear([{ key: "connector-lines", value: CONFIG }], "delete")).toBe(false);
});

test("a clear keeps a config topic, and offsets, that begin with the records of a deleted connector", async () => {
  const state = { key: "target-state-gone", value: { state: "PAUSED" } };
  expect(await survivesClear([state, { key: "connector-later", value: CONFIG }])).toBe(true);
  const offsets = ["gone", "later"].map((name) => ({ key: `["${name}",{"filename":"a"}]`, value: { position: 4 } }));
  expect(await survivesClear(offsets)).toBe(true);
});
