/** Waits for a group whose coordinator and partition leader are on hosts with different clocks (GR9). */
import { Admin, Producer } from "@vitrine/kafka-client";
import { ApiKey } from "@vitrine/protocol/types";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { OneBroker } from "../../../connect/test/one-broker.ts";
import { GroupTimes, GroupWait, KnownRuns } from "../../src/index.ts";
import { runningBrokers } from "../three-brokers.ts";
import { Connection, type Member, ScriptedService, whilePolling } from "./scripted-service.ts";

/** A `latest` service without members, whose topic has one record. */
async function scene(leaderAheadMs: number) {
  const { cluster, engine, stop } = runningBrokers({ "offsets.topic.num.partitions": "1" });
  onTestFinished(stop);
  const admin = new Admin(engine);
  // With one partition, the topic of the offsets has one coordinator.
  await admin.findGroup("billing");
  const coordinator = engine.topic("__consumer_offsets")!.partitions[0]!.leader;
  const leader = (coordinator % 3) + 1;
  cluster.clockErrorsMs.set(leader, leaderAheadMs);
  const topic = await admin.ensureTopic({
    name: "orders",
    partitions: -1,
    replicationFactor: -1,
    assignments: { 0: [leader] },
    configs: {},
  });
  const producer = new Producer(engine);
  onTestFinished(() => producer.cancel());
  const write = async () => {
    const record = { key: null, value: Buffer.from("1"), headers: [], timestampMs: cluster.wallMs };
    expect(await producer.send({ topic, partition: 0, acks: "all", timeoutMs: 30_000 }, [record])).toMatchObject({
      ok: true,
    });
  };
  await write();
  const submit: OneBroker["broker"]["submit"] = (request, ...rest) =>
    cluster.broker(request.apiKey === ApiKey.Fetch ? leader : coordinator).submit(request, ...rest);
  const node = { engine, broker: { submit } } as unknown as OneBroker;
  const service = new ScriptedService(node, { group: "billing", topic: "orders", partitionCount: 1, reset: "latest" });
  const wait = new GroupWait(admin, new GroupTimes(engine), new KnownRuns());
  const check = async (kind: "whyNotReady" | "whyNotCaughtUp") => wait[kind](await admin.describeGroup("billing"));
  const checkWhilePolling = (member: Member, kind: Parameters<typeof check>[0]) =>
    whilePolling(
      () => service.poll(member),
      () => check(kind),
    );
  return { cluster, node, service, write, check, checkWhilePolling };
}

describe.each([-600_000, 600_000])("GR9: with the leader's clock %i ms ahead", (leaderAheadMs) => {
  test("the member's fetch makes the group ready, and an earlier reader's does not", async () => {
    const { cluster, node, service, check, checkWhilePolling } = await scene(leaderAheadMs);
    const reader = new Connection(node, "rdkafka");
    const read = () => reader.fetch("orders", new Map([[0, 1]]));
    await read();
    // Far longer than the clocks take to read.
    cluster.pass(1_000);
    const member = await service.start("rdkafka");
    for (let polls = 0; polls < 20; polls++) {
      await read();
      expect(await check("whyNotReady")).toEqual([expect.stringContaining("client rdkafka is not fetching")]);
    }
    expect(await checkWhilePolling(member, "whyNotReady")).toEqual([]);
    expect(await checkWhilePolling(member, "whyNotCaughtUp")).toEqual([]);
  });

  test("a record that an earlier run has received is still owed", async () => {
    const { service, write, checkWhilePolling } = await scene(leaderAheadMs);
    const first = await service.start("rdkafka");
    await service.poll(first);
    await write();
    await vi.waitUntil(async () => (await service.poll(first))[0]!.until === 2, 30_000);
    await service.leave(first);
    const reasons = await checkWhilePolling(await service.start("rdkafka"), "whyNotCaughtUp");
    expect(reasons).toEqual(["orders-0 has a lag of 1 (committed offset none, end offset 2)"]);
  });
});
