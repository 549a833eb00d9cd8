import { Producer } from "@vitrine/kafka-client";
import { expect, onTestFinished, test, vi } from "vitest";
import { StateTopic } from "../src/worker/state-topic.ts";
import { withNewLeader } from "./new-leader.ts";
import { startBroker } from "./one-broker.ts";

test("CN1 a worker starts with everything that was committed, even from a leader that was just elected", async () => {
  const broker = await startBroker();
  const closing = new AbortController();
  onTestFinished(() => {
    closing.abort();
    return broker.stop();
  });
  await broker.write("configs", [{ key: "connector-a", value: {} }]);
  const keys: string[] = [];
  await StateTopic.open({
    engine: withNewLeader(broker.engine, 3),
    producer: new Producer(broker.engine),
    closing: closing.signal,
    topic: { name: "configs", partitions: 1, replicationFactor: 1, configs: {} },
    apply: ({ key }) => keys.push(key),
    clear() {},
    changed() {},
    warn() {},
  });
  expect(keys).toEqual(["connector-a"]);
});

test("CN1 a worker that was cut off for longer than tombstones last replays the topic, once", async () => {
  const broker = await startBroker();
  const closing = new AbortController();
  onTestFinished(() => {
    vi.restoreAllMocks();
    closing.abort();
    return broker.stop();
  });
  const events: string[] = [];
  const topic = await StateTopic.open({
    engine: broker.engine,
    producer: new Producer(broker.engine),
    closing: closing.signal,
    topic: { name: "configs", partitions: 1, replicationFactor: 1, configs: { "cleanup.policy": "compact" } },
    apply: ({ key }) => events.push(key),
    clear: () => events.push("clear"),
    changed() {},
    warn() {},
  });
  await topic.write([{ key: "a", value: "1" }]);
  vi.spyOn(Date, "now").mockReturnValue(Date.now() + 2 * 86_400_000);
  // Too large to be passed to the reader in this process without a fetch.
  await topic.write([{ key: "b", value: "1".repeat(500_000) }]);
  await topic.write([{ key: "c", value: "1" }]);
  expect(events).toEqual(["a", "clear", "a", "b", "c"]);
});
