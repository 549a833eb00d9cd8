/** A real broker on a stopped clock, so that heartbeats and rebalances take no real time. */
import { Admin, Producer } from "@vitrine/kafka-client";
import { onTestFinished } from "vitest";
import { startBroker } from "../../connect/test/one-broker.ts";
import { finish, stopClock } from "./stopped-clock.ts";

/** A member learns of a rebalance within this time. */
export const HEARTBEAT_MS = 3_250;

/** The topic `t` has two partitions with three records each. */
export async function groupBroker() {
  stopClock();
  const node = await finish(startBroker({ "offsets.topic.num.partitions": "1" }));
  onTestFinished(() => finish(node.stop()));
  const { engine } = node;
  const admin = new Admin(engine);
  const write = async (name: string, partition: number, count: number) => {
    const record = { key: null, value: Buffer.from("1"), headers: [], timestampMs: Date.now() };
    const target = { topic: engine.topic(name)!, partition, acks: "all", timeoutMs: 5_000 } as const;
    await finish(
      new Producer(engine).send(
        target,
        Array.from({ length: count }, () => record),
      ),
    );
  };
  const create = async (name: string, counts: readonly number[]) => {
    await finish(admin.ensureTopic({ name, partitions: counts.length, replicationFactor: 1, configs: {} }));
    for (const [partition, count] of counts.entries()) if (count > 0) await write(name, partition, count);
  };
  /** The offsets of the group `g`, by topic-partition. */
  const committed = async () => {
    const rows = await finish(admin.fetchOffsets("g"));
    return Object.fromEntries(rows.map(({ topic, partition, offset }) => [`${topic}-${partition}`, offset]));
  };
  const members = async () => (await finish(admin.describeGroup("g"))).members;
  await create("t", [3, 3]);
  // The first group request creates the offsets topic.
  await committed();
  return { engine, admin, write, create, committed, members };
}
