/** The situations that the generated histories do not reach: patterns, missing topics, and a broker's restart. */
import { Admin } from "@vitrine/kafka-client";
import * as protocol from "@vitrine/protocol/types";
import { expect, onTestFinished, test, vi } from "vitest";
import { type OneBroker, startBroker } from "../../../connect/test/one-broker.ts";
import { GroupTimes, GroupWait, KnownRuns, whyNoMember } from "../../src/index.ts";
import { resembles } from "../../src/waits/group-topics.ts";
import { Connection, ScriptedService, type ServiceOptions, whilePolling } from "./scripted-service.ts";

const UNTIL = { timeout: 30_000, interval: 5 };

/** A group `billing` with one consumer of `orders.eu`, which has two records from before its start. */
async function scene(options: Partial<ServiceOptions> = {}) {
  let node = await startBroker({ "group.min.session.timeout.ms": "1", "auto.create.topics.enable": "false" });
  onTestFinished(() => node.stop());
  await node.write("orders.eu", [{ value: 1 }, { value: 2 }]);
  // The service keeps its members across a restart, and reaches whichever broker is running.
  const running = new Proxy({} as OneBroker, { get: (_, name) => Reflect.get(node, name) });
  const service = new ScriptedService(running, {
    group: "billing",
    topic: "orders.eu",
    partitionCount: 1,
    reset: "latest",
    ...options,
  });
  const member = await service.start("billing-1");
  const admin = () => new Admin(node.engine);
  let runs = new KnownRuns();
  return {
    node: running,
    service,
    member,
    admin,
    /** The result of a wait during which the consumers poll. */
    check: async (kind: "whyNotReady" | "whyNotCaughtUp", topics?: string[]) => {
      const wait = new GroupWait(admin(), new GroupTimes(node.engine), runs);
      const checkOnce = async () => wait[kind](await admin().describeGroup("billing"), topics);
      await checkOnce();
      const reasons = await whilePolling(() => Promise.all(service.members.map((one) => service.poll(one))), checkOnce);
      return { reasons, warnings: wait.warnings };
    },
    restart: async ({ forgetsEarlierWaits = false }) => {
      node = await node.restart();
      service.reconnect(member);
      if (forgetsEarlierWaits) runs = new KnownRuns();
      await vi.waitUntil(() => node.engine.topic("orders.eu")?.partitions[0]?.leader === 1, UNTIL);
    },
  };
}

const listAll = (connection: Connection) =>
  connection.send(protocol.ApiKey.Metadata, 8, protocol.newMetadataRequest({ topics: null }));
const PASSED = { reasons: [], warnings: [] };

test.each([false, true])(
  "GR3: after a restart, only an earlier wait knows the start (forgotten: %s)",
  async (forgets) => {
    const { check, restart } = await scene();
    expect(await check("whyNotReady")).toEqual(PASSED);
    await restart({ forgetsEarlierWaits: forgets });
    const unknown = expect.stringMatching(/lag of 2 .*counted from the log start/);
    expect((await check("whyNotCaughtUp")).reasons).toEqual(forgets ? [unknown] : []);
  },
);

test("GR3: a record that is being handled during a restart is still owed", async () => {
  const { node, service, member, check, restart } = await scene();
  await check("whyNotReady");
  await node.write("orders.eu", [{ value: 3 }]);
  await service.poll(member);
  await restart({});
  expect((await check("whyNotCaughtUp")).reasons).toEqual([expect.stringMatching(/lag of 1 .*offset 3\)$/)]);
});

test("GR5: an offset beyond the end is not a commit", async () => {
  const { service, member, check } = await scene();
  await service.commit(member, 0, 2);
  expect(await check("whyNotCaughtUp")).toEqual(PASSED);
  await service.commit(member, 0, 3);
  expect((await check("whyNotCaughtUp")).reasons).toEqual([expect.stringContaining("3, which is beyond")]);
});

test("GR5: a group whose consumer has timed out still owes the topic in which it never committed", async () => {
  const { node, admin, service, member, check } = await scene({ otherTopics: ["refunds", "unwritten"] });
  await admin().ensureTopic({ name: "unwritten", partitions: 2, replicationFactor: 1, configs: {} });
  await service.commit(member, 0, 2);
  await service.expire(member);
  expect(await check("whyNotCaughtUp")).toEqual(PASSED);
  await node.write("refunds", [{ value: 1 }]);
  expect((await check("whyNotCaughtUp")).reasons).toEqual([expect.stringContaining("nothing in refunds")]);
  expect(await check("whyNotCaughtUp", ["orders.eu"])).toEqual(PASSED);
  expect((await check("whyNotCaughtUp", ["orders.eu", "refunds"])).reasons).toEqual(["start its consumer"]);
});

test("a named topic that does not exist prevents ready, and is a warning for caught up", async () => {
  const { check } = await scene();
  expect((await check("whyNotReady", ["ordrs"])).reasons).toEqual([expect.stringMatching(/^topic ordrs does not/)]);
  expect(await check("whyNotCaughtUp", ["ordrs"])).toEqual({ reasons: [], warnings: ["topic ordrs does not exist"] });
});

test.each([
  ["confluent-kafka-python", "orders.us", "reasons"],
  ["apache-kafka-java", "invoices", "warnings"],
  ["sarama", "orders.us", "warnings"],
  ["sarama", "invoices", null],
] as const)("GR6: if %s has not listed the new topic %s, the result has %s", async (software, topic, field) => {
  const { node, member, check } = await scene({ software });
  await listAll(member.connection);
  await node.write(topic, [{ value: 1 }]);
  const expected = { ...PASSED, ...(field && { [field]: [expect.stringContaining(`the new topic ${topic};`)] }) };
  expect([await check("whyNotReady"), await check("whyNotCaughtUp")]).toEqual([expected, expected]);
  expect([await check("whyNotReady", ["orders.eu"]), await check("whyNotCaughtUp", ["orders.eu"])]).toEqual([
    PASSED,
    PASSED,
  ]);
});

test("GR6: the wait ends soon after a listing that the consumer does not react to", async () => {
  const { admin, member, check } = await scene({ software: "kgo" });
  await listAll(member.connection);
  await admin().ensureTopic({ name: "orders.dead", partitions: 1, replicationFactor: 1, configs: {} });
  // An empty topic cannot keep a group from having caught up.
  expect([(await check("whyNotReady")).reasons.length, await check("whyNotCaughtUp")]).toEqual([1, PASSED]);
  await listAll(member.connection);
  await expect.poll(() => check("whyNotReady"), UNTIL).toEqual(PASSED);
});

test("GR6: a listing by an admin client with the same client id does not count", async () => {
  const { node, check } = await scene({ software: "confluent-kafka-python" });
  await listAll(new Connection(node, "billing-1", "confluent-kafka-python"));
  await node.write("orders.us", [{ value: 1 }]);
  expect(await check("whyNotReady")).toEqual(PASSED);
});

test("GR6: a pattern of the consumer protocol counts before the coordinator has resolved it again", async () => {
  const { node, admin } = await scene();
  const request = { groupId: "audit", memberId: "m", subscribedTopicRegex: "orders\\..*", rebalanceTimeoutMs: 60_000 };
  const body = protocol.newConsumerGroupHeartbeatRequest({ ...request, topicPartitions: [] });
  const connection = new Connection(node, "audit");
  const join = () => connection.send(protocol.ApiKey.ConsumerGroupHeartbeat, 1, body);
  await expect.poll(join, UNTIL).toMatchObject({ errorCode: 0, errorMessage: null });
  for (const topic of ["orders.us", "old-orders.us"]) await node.write(topic, [{ value: 1 }]);
  const wait = new GroupWait(admin(), new GroupTimes(node.engine), new KnownRuns());
  const group = await admin().describeGroup("audit");
  expect(await wait.whyNotReady(group)).toEqual(["orders.us-0 is assigned to no member"]);
  expect(await wait.whyNotCaughtUp(group)).toEqual(["orders.us-0 is assigned to no member"]);
});

test.each([
  ["orders.eu", "orders.us", true],
  ["eu-log", "us-log", true],
  ["tenant1", "tenant22", true],
  ["orders", "invoices", false],
  ["eu.orders", "orders.eu2.x", false],
])("GR6: whether %s resembles %s", (topic, other, expected) => expect(resembles(topic, other)).toBe(expected));

test("GR7: a group that cannot form names the topic that its client is waiting for", async () => {
  const { node, admin } = await scene();
  const request = async (clientId: string, group: string, ...topics: string[]) => {
    const lookUp = protocol.newFindCoordinatorRequest({ key: group });
    await new Connection(node, clientId).send(protocol.ApiKey.FindCoordinator, 2, lookUp);
    const wanted = topics.map((name) => protocol.newMetadataRequestMetadataRequestTopic({ name }));
    await new Connection(node, clientId).send(
      protocol.ApiKey.Metadata,
      8,
      protocol.newMetadataRequest({ topics: wanted }),
    );
  };
  await request("shipping-1", "shipping", "orders.eu", "parcels", "labels");
  await request("audit-1", "audit", "logins");
  await node.write("labels", [{ value: 1 }]);
  expect(await whyNoMember(admin(), "shipping")).toEqual([expect.stringMatching(/^topic parcels does not exist/)]);
  expect(await whyNoMember(admin(), "other")).toEqual(["start its consumer"]);
});
