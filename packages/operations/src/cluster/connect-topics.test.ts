import { Admin, EARLIEST } from "@vitrine/kafka-client";
import { afterAll, expect, test } from "vitest";
import { startEphemeralBroker, type TestValue } from "../../../connect/test/one-broker.ts";
import { clearCluster } from "./clear-cluster.ts";

const node = await startEphemeralBroker();
afterAll(() => node.stop());
const admin = new Admin(node.engine);
let topics = 0;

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
  ["connector-lines", { properties: {} }],
  ["target-state-lines", { state: "PAUSED" }],
  ["task-lines-0", { properties: {} }],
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
  ["connector-7", { voltage: 230 }],
  ["session-key", "secret"],
  ['["eu","berlin"]', { count: 1 }],
  ["connector-lines", null],
])("a clear empties an application's compacted topic with similar keys: %s", async (key, value) => {
  expect(await survivesClear([{ key, value }])).toBe(false);
});

test("a clear empties a copy of Connect's records that no worker could use", async () => {
  expect(await survivesClear([{ key: "connector-lines", value: { properties: {} } }], "delete")).toBe(false);
});
