/** The situations that the generated histories do not reach: patterns, missing topics, and a broker's restart. */
import { Admin } from "@vitrine/kafka-client";
import * as protocol from "@vitrine/protocol/types";
import { expect, onTestFinished, test, vi } from "vitest";
import { BROKER_ID, type OneBroker, startBroker } from "../../../connect/test/one-broker.ts";
import { skipWaits } from "../../../connect/test/skipped-waits.ts";
import { GroupTimes, GroupWait, KnownRuns, whyNoMember } from "../../src/index.ts";
import { resembles, unnoticedTopics } from "../../src/waits/group-topics.ts";
import { Connection, ScriptedService, type ServiceOptions, whilePolling } from "./scripted-service.ts";

skipWaits();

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
      await vi.waitUntil(() => node.engine.topic("orders.eu")?.partitions[0]?.leader === BROKER_ID, UNTIL);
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

test("GR3: a consumer that timed out before a restart still owes its record when it returns", async () => {
  const { node, service, member, check, restart } = await scene();
  await check("whyNotReady");
  await node.write("orders.eu", [{ value: 3 }]);
  await service.poll(member);
  await service.expire(member);
  await restart({});
  await service.start("billing-1");
  expect((await check("whyNotCaughtUp")).reasons).toEqual([expect.stringContaining("lag of 1 ")]);
});

test("GR3: the start of an earlier run does not apply after a restart", async () => {
  const { service, member, check, restart } = await scene();
  await check("whyNotReady");
  await service.leave(member);
  await service.start("billing-2");
  await restart({});
  expect((await check("whyNotCaughtUp")).reasons).toEqual([expect.stringContaining("counted from the log start")]);
});

test("GR2: a new run owes what the first fetch of an earlier connection received", async () => {
  const { node, service, member, check } = await scene();
  await service.poll(member);
  await node.write("orders.eu", [{ value: 3 }]);
  service.reconnect(member);
  await service.poll(member);
  await service.leave(member);
  await service.start("billing-2");
  expect((await check("whyNotCaughtUp")).reasons).toEqual([expect.stringContaining("lag of 1 ")]);
});

test("GR2: records that were written between two runs are a warning", async () => {
  const { node, service, member, check } = await scene();
  await service.poll(member);
  await service.leave(member);
  const second = await service.start("billing-2");
  expect(await check("whyNotCaughtUp")).toEqual(PASSED);
  await service.leave(second);
  await node.write("orders.eu", [{ value: 3 }, { value: 4 }, { value: 5 }]);
  await service.start("billing-3");
  expect((await check("whyNotReady")).warnings).toHaveLength(1);
  expect(await check("whyNotCaughtUp")).toEqual({
    reasons: [],
    warnings: [expect.stringContaining("skipped 3 offsets")],
  });
});

test.each(["librdkafka", "kgo"])("GR7: %s has asked for a missing topic, and joined without it", async (software) => {
  const { node, service, member, check } = await scene({ software });
  const topics = [protocol.newMetadataRequestMetadataRequestTopic({ name: "refunds" })];
  await member.connection.send(protocol.ApiKey.Metadata, 8, protocol.newMetadataRequest({ topics }));
  await nameTopic(member.connection);
  const ifRdkafka = (text: string) => (software === "kgo" ? [] : [expect.stringContaining(text)]);
  expect(await check("whyNotReady")).toEqual({ reasons: [], warnings: ifRdkafka("refunds does not exist") });
  await node.write("refunds", [{ value: 1 }]);
  expect(await check("whyNotCaughtUp")).toEqual({ reasons: ifRdkafka("not noticed that refunds"), warnings: [] });
  // Its successor does not subscribe to that topic.
  await service.leave(member);
  await service.start("billing-1");
  expect(await check("whyNotCaughtUp")).toEqual(PASSED);
});

test("GR4: the fetch of an earlier consumer without a group does not make a group ready", async () => {
  const { node, admin, service, member } = await scene();
  await service.leave(member);
  const reader = new Connection(node, "rdkafka");
  const read = () => reader.fetch("orders.eu", new Map([[0, 2]]));
  await read();
  const readMs = Date.now();
  await vi.waitUntil(() => Date.now() > readMs, UNTIL);
  const twin = await service.start("rdkafka");
  const wait = new GroupWait(admin(), new GroupTimes(node.engine), new KnownRuns());
  const whyNotReady = async () => wait.whyNotReady(await admin().describeGroup("billing"));
  for (let polls = 0; polls < 20; polls++) {
    await read();
    expect(await whyNotReady()).toEqual([expect.stringContaining("client rdkafka is not fetching")]);
  }
  expect(await whilePolling(() => service.poll(twin), whyNotReady)).toEqual([]);
});

test("GR4: the fetch of another group with the same client id does not make a group ready", async () => {
  const { node, admin, service, member } = await scene();
  const audit = new ScriptedService(node, { ...service.options, group: "audit" });
  const twin = await audit.start("billing-1");
  const wait = new GroupWait(admin(), new GroupTimes(node.engine), new KnownRuns());
  const whyNotReady = async () => wait.whyNotReady(await admin().describeGroup("billing"));
  await whyNotReady();
  for (let polls = 0; polls < 20; polls++) {
    await audit.poll(twin);
    expect(await whyNotReady()).toEqual([expect.stringContaining("in this group or in audit")]);
  }
  expect(await whilePolling(() => service.poll(member), whyNotReady)).toEqual([]);
});

test("GR4: neither a fetch out of range nor one before a rebalance makes a group ready", async () => {
  const { node, admin, service, member } = await scene();
  const wait = new GroupWait(admin(), new GroupTimes(node.engine), new KnownRuns());
  const group = await admin().describeGroup("billing");
  await wait.whyNotReady(group);
  for (let polls = 0; polls < 20; polls++) {
    await member.connection.fetch("orders.eu", new Map([[0, 3]]));
    expect(await wait.whyNotReady(group)).toEqual([expect.stringContaining("is not fetching it")]);
  }
  await service.commit(member, 0, 2);
  await service.start("billing-2");
  expect(await wait.whyNotReady(group)).toEqual(["it is rebalancing"]);
});

test("GR7: a topic that was missing at first no longer holds a consumer that has subscribed to it", async () => {
  const { node, member, check } = await scene({ software: "librdkafka", otherTopics: ["refunds"] });
  const topics = [protocol.newMetadataRequestMetadataRequestTopic({ name: "refunds" })];
  await member.connection.send(protocol.ApiKey.Metadata, 8, protocol.newMetadataRequest({ topics }));
  const group = await new Admin(node.engine).describeGroup("billing");
  expect(await unnoticedTopics(new Admin(node.engine), group, ["orders.eu"])).toMatchObject([{ topic: "refunds" }]);
  expect(await unnoticedTopics(new Admin(node.engine), group, ["orders.eu", "refunds"])).toEqual([]);
  expect(await check("whyNotCaughtUp")).toEqual(PASSED);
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

const nameTopic = (connection: Connection) => {
  const topics = [protocol.newMetadataRequestMetadataRequestTopic({ name: "orders.eu" })];
  return connection.send(protocol.ApiKey.Metadata, 8, protocol.newMetadataRequest({ topics }));
};
const BEFORE_JOINING = { lists: listAll, names: nameTopic, nothing: () => Promise.resolve() };

test.each([
  ["confluent-kafka-python", "lists", "orders.us", "reasons"],
  ["confluent-kafka-python", "lists", "invoices", "reasons"],
  ["confluent-kafka-python", "nothing", "orders.us", "reasons"],
  ["apache-kafka-java", "nothing", "orders.us", "reasons"],
  ["apache-kafka-java", "names", "orders.us", null],
  ["apache-kafka-java", "names", "invoices", null],
  ["sarama", "lists", "orders.us", "reasons"],
  ["sarama", "lists", "invoices", null],
] as const)("GR6: %s, which %s before joining, has not listed %s: %s", async (software, before, topic, field) => {
  const { node, member, check } = await scene({ software, beforeJoining: BEFORE_JOINING[before] });
  // A listing in the millisecond of the join would count as one before it.
  const joinedMs = Date.now();
  await vi.waitUntil(() => Date.now() > joinedMs, UNTIL);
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
  const { node, check } = await scene({ software: "kgo" });
  await listAll(new Connection(node, "billing-1", "kgo"));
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
