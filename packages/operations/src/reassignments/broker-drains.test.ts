/** Moves replicas between four real brokers. A new replica cannot copy from a silent leader, so its move lasts. */
import { Admin, Producer } from "@vitrine/kafka-client";
import { expect, onTestFinished, test } from "vitest";
import { runningBrokers } from "../../test/three-brokers.ts";
import { leaderEpochs } from "../topics/leader-epochs.ts";
import { putTopic } from "../topics/put-topic.ts";
import { BrokerDrains } from "./broker-drains.ts";
import { moveLeader } from "./move-leader.ts";
import { Reassignments } from "./reassignments.ts";

const ASSIGNMENTS = {
  orders: [
    [1, 4],
    [4, 2],
    [2, 3],
  ],
  audit: [[3, 1, 4]],
};

async function fourBrokers() {
  const { cluster, engine, stop } = runningBrokers({ "min.insync.replicas": "1" });
  const closing = new AbortController();
  onTestFinished(stop);
  onTestFinished(() => closing.abort());
  cluster.addBroker(4);
  const admin = new Admin(engine);
  await admin.reloadMetadata();
  for (const [name, lists] of Object.entries(ASSIGNMENTS))
    await putTopic(admin, name, { assignments: Object.fromEntries(lists.entries()) }, false);
  const reassignments = new Reassignments(admin, closing.signal);
  const replicas = () =>
    Object.fromEntries(
      [...engine.topics()].map(({ name, partitions }) => [name, partitions.map((one) => one.replicas)]),
    );
  const write = (topic: string, partition: number, count: number) =>
    new Producer(engine).produceAll(
      Array.from({ length: count }, () => ({ topic, partition, value: "v".repeat(100) })),
    );
  const sizeOf = async (broker: number, topic: string, partition: number) =>
    (await admin.describeLogDirs(broker, [{ topic, partition }], 5_000))![0]!.replicas[0]!.sizeBytes;
  return {
    cluster,
    engine,
    admin,
    reassignments,
    drains: new BrokerDrains(admin, reassignments),
    replicas,
    write,
    sizeOf,
  };
}

test("a drain replaces only its broker's replicas, and only a drained non-voter can be unregistered", async () => {
  const { engine, drains, replicas } = await fourBrokers();
  expect(await drains.status(4)).toMatchObject({ broker: 4, state: "none", voter: false, replicas: 3 });
  expect(await drains.status(2)).toMatchObject({ broker: 2, state: "none", voter: true, replicas: 2 });
  await expect(drains.unregister(4)).rejects.toThrow("broker 4 has 3 replicas; drain it first");
  await expect(drains.checkRemovable(2)).rejects.toThrow("broker 2 is a voter");
  await expect(drains.checkRemovable(5)).rejects.toThrow("the brokers are 1, 2, 3, 4");

  const { partitions } = await drains.start(4, {});
  expect(
    partitions.map(({ topic, partition, before }) => `${topic}-${partition}: ${before.join()}`).toSorted(),
  ).toEqual(["audit-0: 3,1,4", "orders-0: 1,4", "orders-1: 4,2"]);
  await expect.poll(() => drains.status(4), { interval: 2 }).toMatchObject({ state: "drained", replicas: 0 });
  const other = expect.toBeOneOf([1, 2, 3]);
  expect(replicas()).toEqual({
    orders: [
      [1, other],
      [other, 2],
      [2, 3],
    ],
    audit: [[3, 1, 2]],
  });
  await expect(drains.plan(3, {})).rejects.toThrow("audit-0 needs 3 replicas, but only brokers 1, 2 can host it");
  expect([await drains.isUnknown(4), await drains.isUnknown(5)]).toEqual([false, true]);
  await drains.unregister(4);
  await expect.poll(() => engine.brokers().map(({ id }) => id), { interval: 2 }).toEqual([1, 2, 3]);
});

test("progress, the throttle and a cancellation each concern the moves that they name", async () => {
  const { cluster, engine, admin, reassignments, replicas, write, sizeOf } = await fourBrokers();
  await Promise.all([write("orders", 0, 3), write("orders", 1, 7), write("audit", 0, 11)]);
  const [small, large] = [await sizeOf(4, "orders", 1), await sizeOf(3, "audit", 0)];
  for (const leader of [3, 4]) cluster.silentPorts.add(leader);
  const moves = [
    { topic: "orders", partition: 1, replicas: [4, 1, 3] },
    { topic: "audit", partition: 0, replicas: [3, 1, 2] },
  ];
  await reassignments.start({ partitions: moves, throttle: 12_345 }, admin);

  const all = await reassignments.progress();
  expect(all).toMatchObject({ partitions: 2, bytes_left: 2 * small + large, throttled_topics: ["audit", "orders"] });
  const audit = { topic: "audit", partition: 0, adding: [2], removing: [4], bytes: large, bytes_left: large };
  expect(all.data.toSorted((a, b) => a.partition - b.partition)).toMatchObject([
    audit,
    { topic: "orders", partition: 1, adding: [1, 3], removing: [2], bytes: 2 * small, bytes_left: 2 * small },
  ]);
  expect(await reassignments.progress(4)).toMatchObject({ partitions: 1, bytes_left: large, data: [audit] });

  // KIP-73: the current replicas are throttled as leaders, and the new ones as followers.
  const throttled = (topic: string, side: string) =>
    engine.topic(topic)!.config.get(`${side}.replication.throttled.replicas`)?.split(",").slice(0, -1);
  expect([throttled("orders", "leader"), throttled("orders", "follower")]).toEqual([
    ["1:4", "1:2"],
    ["1:1", "1:3"],
  ]);
  const rate = async () => {
    const names = ["follower.replication.throttled.rate"];
    return (await admin.describeConfigs({ type: "broker", name: "2" }, { names }))[0]?.value;
  };
  expect(await rate()).toBe("12345");
  await expect(moveLeader(admin, moves[1]!)).rejects.toThrow("is being reassigned");

  expect(await reassignments.cancel({ leaving: 4 }, admin)).toEqual({ cancelled: [{ topic: "audit", partition: 0 }] });
  expect(await reassignments.cancel({ topic: "orders", partition: 0 }, admin)).toEqual({ cancelled: [] });
  expect(await rate()).toBe("12345");
  expect(await reassignments.cancel({ topic: "orders" }, admin)).toEqual({
    cancelled: [{ topic: "orders", partition: 1 }],
  });
  expect(await reassignments.progress()).toMatchObject({ partitions: 0, throttled_topics: [] });
  expect(await rate()).not.toBe("12345");
  expect(replicas()).toEqual(ASSIGNMENTS);
});

test("a balance restores the replication factor that a drain has lowered, unless it is accepted", async () => {
  const { admin, reassignments, replicas } = await fourBrokers();
  const lowered = await reassignments.start({ empty: [3, 4], fewer_replicas: true }, admin);
  const intended = lowered.partitions.filter((one) => one.intended_replication !== undefined);
  expect(intended).toMatchObject([{ topic: "audit", replicas: { length: 2 }, intended_replication: 3 }]);
  await expect.poll(() => replicas()["audit"], { interval: 2 }).toMatchObject([{ length: 2 }]);
  const auditIn = async (body: object) => {
    const { partitions, effect } = await reassignments.plan({ topics: ["audit"], ...body });
    return [partitions.map((one) => one.replicas.length), /factor of 1 partition (.*)\./.exec(effect.text)?.[1]];
  };
  expect(await auditIn({ spread: true })).toEqual([[3], "is restored"]);
  expect(await auditIn({ accept_replication: true })).toEqual([[2], "is forgotten"]);
});

test("repeated leader moves visit every replica, and each leader's records form an epoch", async () => {
  const { engine, admin, write } = await fourBrokers();
  const audit = { topic: "audit", partition: 0 };
  const moved = [];
  for (const [count, to] of [[2], [3], [5, 1]]) {
    await write("audit", 0, count!);
    moved.push(await moveLeader(admin, audit, to));
  }
  await write("audit", 0, 7);
  expect(moved.map(({ previous_leader, leader }) => [previous_leader, leader])).toEqual([
    [3, 1],
    [1, 4],
    [4, 1],
  ]);
  await expect(moveLeader(admin, audit, 2)).rejects.toThrow("broker 2 is not an in-sync replica");
  const [found] = await leaderEpochs(admin, engine.topic("audit")!, { partitions: [0], last: 3 });
  expect(found!.epochs!.map((one) => [one.start_offset, one.end_offset])).toEqual([
    [10, 17],
    [5, 10],
    [2, 5],
  ]);
});

test("creating an existing topic names each difference, and ignores the spelling of a value", async () => {
  const { admin } = await fourBrokers();
  const config = { "cleanup.policy": "compact,delete", "retention.ms": 5_000 };
  expect(await putTopic(admin, "keyed", { partitions: 2, replication: 3, config }, false)).toBe(true);
  expect(await putTopic(admin, "keyed", { config: { "cleanup.policy": "delete, compact" } }, false)).toBe(false);
  const different = { partitions: 4, replication: 1, config: { ...config, "retention.ms": 6_000 } };
  await expect(putTopic(admin, "keyed", different, false)).rejects.toThrow(
    'it has 2 partitions, not 4, its replication factor is 3, not 1, its retention.ms is "5000", not "6000"',
  );
  await expect(putTopic(admin, "orders", { assignments: { 0: [1, 4], 1: [2, 4], 2: [2, 3] } }, false)).rejects.toThrow(
    "settings: the replicas of partition 1 are [4,2], not [2,4]",
  );
});
