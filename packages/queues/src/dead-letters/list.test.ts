import { Admin, Producer } from "@vitrine/kafka-client";
import { afterAll, beforeAll, expect, test } from "vitest";
import { FEW_COORDINATORS, type OneBroker, startBroker } from "../../../connect/test/one-broker.ts";
import { discardDeadJob, listDeadJobs } from "../index.ts";

let broker: OneBroker;
beforeAll(async () => void (broker = await startBroker(FEW_COORDINATORS)));
afterAll(() => broker.stop());

test("QD8: each partition of a dead-letter topic omits only its own handled letters", async () => {
  const { engine } = broker;
  const target = { queue: "mail", topics: [], deadLetterTopic: "failed" };
  await new Admin(engine).createTopic({ name: "failed", partitions: 3, replicationFactor: 1, configs: {} });
  const producer = new Producer(engine);
  for (const [partition, discarded] of [[0, 2], [1], [3]].entries()) {
    const letters = [0, 1, 2, 3].map((offset) => ({
      key: null,
      value: Buffer.from("job"),
      timestampMs: Date.now(),
      headers: Object.entries({ group: "mail", topic: "orders", partition, offset }).map(([name, value]) => ({
        key: `__dlq.errors.${name}`,
        value: Buffer.from(String(value)),
      })),
    }));
    const to = { topic: engine.topic("failed")!, partition, acks: "all", timeoutMs: 30_000 } as const;
    expect(await producer.send(to, letters)).toMatchObject({ ok: true });
    for (const offset of discarded) await discardDeadJob(engine, target, { partition, offset });
  }
  const listed = await listDeadJobs(engine, target, 100);
  const positions = listed.map(({ partition, record }) => `${partition}@${record.offset}`);
  expect(positions).toEqual(["0@1", "0@3", "1@0", "1@2", "1@3", "2@0", "2@1", "2@2"]);
});
