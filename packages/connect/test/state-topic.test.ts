import { Producer } from "@vitrine/kafka-client";
import { expect, onTestFinished, test } from "vitest";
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
