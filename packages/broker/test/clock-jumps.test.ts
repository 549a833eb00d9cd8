import { expect, test } from "vitest";
import { AdminClient } from "./admin-client.ts";
import { GroupClient } from "./group-client.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";
import { TransactionalClient } from "./transactional-client.ts";

const JUMP_MS = 30 * 86_400_000;
const PAUSE_MS = 5_000;

/** A cluster with one of everything that expires, two seconds after its clocks jumped. */
function afterJump() {
  const cluster = new SmallCluster({
    "vitrine.clock.jump.pause.ms": String(PAUSE_MS),
    "log.retention.check.interval.ms": "500",
    "offsets.retention.check.interval.ms": "500",
    "transaction.remove.expired.transaction.cleanup.interval.ms": "500",
    "offsets.topic.num.partitions": "1",
    "transaction.state.log.num.partitions": "1",
  });
  const client = new TestClient(cluster);
  const group = new GroupClient(cluster, "g");
  const producer = new TransactionalClient(cluster, "p");
  client.createTopic("t");
  producer.init();
  const record = { key: null, value: Uint8Array.of(97), timestampMs: 1_700_000_000_000 };
  client.produce("t", [record], { producerId: 99, producerEpoch: 0, baseSequence: 0 });
  group.commit("t", 1);
  cluster.pass(1_000);
  cluster.wallErrorMs = JUMP_MS;
  cluster.pass(2_000);
  const retained = () => [
    client.logOf("t").logStartOffset === 0,
    client.logOf("t").producers.get(99) !== null,
    group.fetch("t").offset === 1,
    producer.state() === "Empty",
  ];
  return { cluster, retained, jumpMs: () => cluster.broker(1).safeguards().clockJumpMs };
}

test("DG20 DG21 a jump expires nothing, is reported, and is forgotten when the clock returns", () => {
  const { cluster, retained, jumpMs } = afterJump();
  expect(jumpMs()).toBeCloseTo(JUMP_MS, -1);
  expect(cluster.logger.filter((line) => line.includes("warn the wall clock jumped 720.0 h ahead"))).toHaveLength(3);
  cluster.wallErrorMs = 0;
  expect(jumpMs()).toBe(0);
  cluster.pass(PAUSE_MS);
  expect(retained()).toEqual([true, true, true, true]);
});

test("DG21 a clock that stays ahead, as after a suspend, is accepted after the pause", () => {
  const { cluster, retained } = afterJump();
  cluster.pass(PAUSE_MS);
  expect(retained()).toEqual([false, false, false, false]);
});

test("DG21 a pause can be extended while it lasts", () => {
  const { cluster, retained } = afterJump();
  new AdminClient(cluster).setOnBroker("", { "vitrine.clock.jump.pause.ms": String(10 * PAUSE_MS) });
  cluster.pass(PAUSE_MS);
  expect(retained()).toEqual([true, true, true, true]);
});
