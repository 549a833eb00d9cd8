/**
 * Consumer groups with real clients: members join, share partitions, are killed and rejoin as static members, and
 * topics gain partitions. All clients run the same scenarios; `CLIENTS_TARGET=kafka` runs them against Apache Kafka.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { assignedTo, type ClientAgent, recordsOf, untilShared } from "../../references/clients/agent.ts";
import type { Client } from "../../references/clients/available.ts";
import { HttpMember } from "../../references/clients/http-member.ts";
import { CLIENTS, ClientHarness, reportMissingClients } from "../../references/clients/client-harness.ts";
import { waitFor } from "../../fixtures/cluster/cluster.ts";

const SESSION_TIMEOUT_MS = 3_000;
/** Long enough for a member to come back within it on a busy machine. */
const STATIC_SESSION_TIMEOUT_MS = 30_000;

reportMissingClients();

let harness: ClientHarness;
beforeAll(async () => {
  harness = await ClientHarness.start("clients-groups.long.test.ts");
});
afterAll(async () => {
  await harness?.stop();
});

async function produceNumbers(agent: ClientAgent, topic: string, partitions: number, from: number, to: number) {
  const numbers = Array.from({ length: to - from }, (_, i) => from + i);
  const records = numbers.map((n) => ({ partition: n % partitions, key: null, value: String(n) }));
  await agent.call("produce", { topic, codec: "none", records });
}

/** Waits until each of these numbers has been read by some member. */
async function untilRead(members: readonly ClientAgent[], from: number, to: number): Promise<void> {
  const missing = () => {
    const read = new Set(members.flatMap((member) => recordsOf(member)).map((record) => Number(record.value)));
    return Array.from({ length: to - from }, (_, i) => from + i).filter((n) => !read.has(n));
  };
  await waitFor(() => missing().length === 0, {
    what: () => `numbers ${from} to ${to - 1} to be read; missing are ${missing().join()}`,
    timeoutMs: 40_000,
  });
}

/** kcat supports only automatic commits. */
const autoCommits = (client: Client) => client.name === "kcat";
/** @platformatic/kafka cannot send commit metadata, and @confluentinc/kafka-javascript 1.10 appends a NUL. */
const keepsMetadata = ({ name }: Client) => name === "kafkajs" || name === "librdkafka" || name === "java";

describe("a group", () => {
  test.concurrent.each(CLIENTS)(
    "$name: two members share a topic, one is killed, and the group commits and is described and deleted",
    async (client) => {
      const topic = `group-${client.name}`;
      const group = `g-${client.name}`;
      const admin = harness.admin(client);
      await harness.createTopic(client, { topic, partitions: 4, replication: 3 });
      const [first, second] = [harness.another(client), harness.another(client)];
      const settings = { group, topic, sessionTimeoutMs: SESSION_TIMEOUT_MS, autoCommit: autoCommits(client) };
      await first.call("join", settings);
      await untilShared([first], [0, 1, 2, 3]);
      await second.call("join", settings);
      await untilShared([first, second], [0, 1, 2, 3]);
      await produceNumbers(admin, topic, 4, 0, 40);
      await untilRead([first, second], 0, 40);
      expect(await admin.call("groups", {})).toContain(group);
      const described = await admin.call("describeGroup", { group });
      expect(described.state).toBe("stable");
      expect(described.members).toHaveLength(2);
      await second.kill();
      await untilShared([first], [0, 1, 2, 3]);
      await produceNumbers(admin, topic, 4, 40, 80);
      await untilRead([first], 40, 80);
      if (!autoCommits(client)) {
        const offsets = [0, 1, 2, 3].map((partition) => ({
          topic,
          partition,
          offset: 20,
          metadata: `at ${partition}`,
        }));
        await first.call("commit", { offsets });
      }
      await first.call("leave", {});
      const committed = (await admin.call("committed", { group, topic })).toSorted((a, b) => a.partition - b.partition);
      expect(committed.map(({ partition, offset }) => [partition, offset])).toEqual([0, 1, 2, 3].map((p) => [p, 20]));
      if (keepsMetadata(client))
        expect(committed.map((item) => item.metadata)).toEqual([0, 1, 2, 3].map((p) => `at ${p}`));
      await waitFor(async () => (await admin.call("describeGroup", { group })).state === "empty", {
        what: "the group to be empty",
      });
      await admin.call("deleteGroup", { group });
      await waitFor(async () => !(await admin.call("groups", {})).includes(group), { what: "the group to be gone" });
    },
  );
});

/** kafkajs and @platformatic/kafka lack the range assignor. */
const withRangeAssignor = CLIENTS.filter(({ name }) => name !== "kafkajs" && name !== "platformatic");

test("members of different clients, one of them over HTTP, share a topic in one group", async () => {
  const [topic, group, all] = ["mixed", "g-mixed", [0, 1, 2, 3, 4, 5, 6, 7]];
  const admin = harness.agent(CLIENTS[0]!);
  await harness.createTopic(CLIENTS[0]!, { topic, partitions: all.length, replication: 3 });
  const members: ClientAgent[] = withRangeAssignor.map((client) => harness.another(client));
  // Apache Kafka has no HTTP API.
  if (harness.target.httpUrl !== null) members.push(new HttpMember(harness.target.httpUrl));
  const settings = { group, topic, sessionTimeoutMs: SESSION_TIMEOUT_MS, autoCommit: true };
  try {
    await Promise.all(members.map((member) => member.call("join", settings)));
    await untilShared(members, all);
    await produceNumbers(admin, topic, all.length, 0, 80);
    await untilRead(members, 0, 80);
    expect((await admin.call("describeGroup", { group })).members).toHaveLength(members.length);
    const [first, ...others] = members as [ClientAgent, ...ClientAgent[]];
    await first.kill();
    if (others.length === 0) return;
    await untilShared(others, all);
    await produceNumbers(admin, topic, all.length, 80, 160);
    await untilRead(others, 80, 160);
  } finally {
    await Promise.all(members.map((member) => member.kill()));
  }
});

describe("static members", () => {
  /** kafkajs and kcat do not support static membership. */
  const withStaticMembers = CLIENTS.filter(({ name }) => name !== "kafkajs" && name !== "kcat");

  test.concurrent.each(withStaticMembers)(
    "$name: a member that restarts within its session regains its partitions without a rebalance",
    async (client) => {
      const topic = `static-${client.name}`;
      const group = `g-${topic}`;
      // kafkajs, the fallback admin client, does not report instance ids.
      const admin = harness.agent(CLIENTS.find(({ name }) => name === "platformatic")!);
      await harness.createTopic(client, { topic, partitions: 4, replication: 3 });
      const settings = { group, topic, sessionTimeoutMs: STATIC_SESSION_TIMEOUT_MS, autoCommit: false };
      const [first, second] = [harness.another(client), harness.another(client)];
      await first.call("join", { ...settings, instanceId: "one" });
      await untilShared([first], [0, 1, 2, 3]);
      await second.call("join", { ...settings, instanceId: "two" });
      await untilShared([first, second], [0, 1, 2, 3]);
      const ids = (await admin.call("describeGroup", { group })).members.map((member) => member.instanceId);
      expect(new Set(ids)).toEqual(new Set(["one", "two"]));
      const before = { events: first.events.length, share: assignedTo(second)! };
      await second.kill();
      const returned = harness.another(client);
      await returned.call("join", { ...settings, instanceId: "two" });
      await untilShared([returned], before.share);
      expect(first.events.length).toBe(before.events);
      const after = await admin.call("describeGroup", { group });
      expect(after.state).toBe("stable");
      expect(after.members).toHaveLength(2);
      await Promise.all([first.kill(), returned.kill()]);
    },
  );
});

describe("a member that stops polling", () => {
  const MAX_POLL_INTERVAL_MS = 6_000;
  /** @confluentinc/kafka-javascript 1.10 does not report rejected commits, on Apache Kafka either. */
  const reportsRejectedCommits = ({ name }: Client) => name !== "kafka-javascript";
  /** kafkajs and @platformatic/kafka have no max.poll.interval.ms, and kcat cannot be stalled. */
  const withPollTimeout = CLIENTS.filter(({ name }) => ["java", "librdkafka", "kafka-javascript"].includes(name));

  test.concurrent.each(withPollTimeout)(
    "$name: loses its partitions, cannot commit, and rejoins when it polls again",
    async (client) => {
      const topic = `stalled-${client.name}`;
      const group = `g-${topic}`;
      const admin = harness.admin(client);
      await harness.createTopic(client, { topic, partitions: 4, replication: 3 });
      const [first, second] = [harness.another(client), harness.another(client)];
      const timing = { sessionTimeoutMs: MAX_POLL_INTERVAL_MS, maxPollIntervalMs: MAX_POLL_INTERVAL_MS };
      const settings = { group, topic, ...timing, autoCommit: false };
      await first.call("join", settings);
      await untilShared([first], [0, 1, 2, 3]);
      await second.call("join", settings);
      await untilShared([first, second], [0, 1, 2, 3]);
      await produceNumbers(admin, topic, 4, 0, 40);
      await untilRead([first, second], 0, 40);
      const lost = assignedTo(first)!;
      await first.call("stall", {});
      await produceNumbers(admin, topic, 4, 40, 80);
      await untilShared([second], [0, 1, 2, 3]);
      // Nothing was committed, so the other member starts from the beginning.
      await untilRead([second], 0, 80);
      expect((await admin.call("describeGroup", { group })).members).toHaveLength(1);
      const offsets = lost.map((partition) => ({ topic, partition, offset: 10, metadata: "" }));
      const rejected = await first.call("commit", { offsets }).then(
        () => false,
        () => true,
      );
      expect(rejected).toBe(reportsRejectedCommits(client));
      expect(await admin.call("committed", { group, topic })).toEqual([]);
      await first.call("resume", {});
      await waitFor(() => assignedTo(first)!.length === 2 && assignedTo(second)!.length === 2, {
        what: () => `both to have two; they have ${assignedTo(first)?.join()} and ${assignedTo(second)?.join()}`,
        timeoutMs: 40_000,
      });
      await untilShared([first, second], [0, 1, 2, 3]);
      await produceNumbers(admin, topic, 4, 80, 120);
      await untilRead([first, second], 80, 120);
      expect((await admin.call("describeGroup", { group })).members).toHaveLength(2);
      const again = assignedTo(first)!.map((partition) => ({ topic, partition, offset: 10, metadata: "" }));
      await first.call("commit", { offsets: again });
      await Promise.all([first.call("leave", {}), second.call("leave", {})]);
    },
    100_000,
  );
});

describe("a topic that grows", () => {
  /** @platformatic/kafka 2.12 refreshes a topic's partitions only when it joins. */
  const withMetadataRefresh = CLIENTS.filter((client) => client.name !== "platformatic");

  test.concurrent.each(withMetadataRefresh)("$name discovers and reads the new partitions", async (client) => {
    const topic = `growing-${client.name}`;
    const admin = harness.admin(client);
    await harness.createTopic(client, { topic, partitions: 1, replication: 3 });
    const member = harness.another(client);
    const group = `g-${topic}`;
    await member.call("join", { group, topic, sessionTimeoutMs: SESSION_TIMEOUT_MS, autoCommit: false });
    await untilShared([member], [0]);
    await produceNumbers(admin, topic, 1, 0, 5);
    await untilRead([member], 0, 5);
    await admin.call("createPartitions", { topic, count: 3 });
    await untilShared([member], [0, 1, 2]);
    await produceNumbers(harness.another(client), topic, 3, 5, 20);
    await untilRead([member], 5, 20);
    await member.call("leave", {});
  });
});

describe("groups of the consumer protocol", () => {
  /** kafkajs supports only the classic protocol; kcat and kafka-javascript have an older librdkafka. */
  const withConsumerProtocol = CLIENTS.filter(({ name }) => ["java", "librdkafka", "platformatic"].includes(name));
  /** @platformatic/kafka has no regex subscriptions, and its static members leave permanently. */
  const withFullSupport = withConsumerProtocol.filter(({ name }) => name !== "platformatic");
  const protocol = "consumer" as const;

  test("clients share a topic while a classic group is upgraded and downgraded online", async () => {
    const [topic, group, all] = ["changing", "g-changing", [0, 1, 2, 3, 4, 5]];
    const admin = harness.agent(CLIENTS[0]!);
    await harness.createTopic(CLIENTS[0]!, { topic, partitions: all.length, replication: 3 });
    const classic = harness.another(withRangeAssignor[0] ?? CLIENTS[0]!);
    const members = withConsumerProtocol.map((client) => harness.another(client));
    const settings = { group, topic, sessionTimeoutMs: SESSION_TIMEOUT_MS, autoCommit: true };
    await classic.call("join", settings);
    await untilShared([classic], all);
    await Promise.all(members.map((member) => member.call("join", { ...settings, protocol })));
    await untilShared([classic, ...members], all);
    await produceNumbers(admin, topic, all.length, 0, 60);
    await untilRead([classic, ...members], 0, 60);
    await Promise.all(members.map((member) => member.call("leave", {})));
    await untilShared([classic], all);
    await produceNumbers(admin, topic, all.length, 60, 120);
    await untilRead([classic], 60, 120);
    await classic.call("leave", {});
  });

  test.concurrent.each(withFullSupport)(
    "$name: a restarted static member regains its partitions without a rebalance",
    async (client) => {
      const [topic, group] = [`returning-${client.name}`, `g-returning-${client.name}`];
      await harness.createTopic(client, { topic, partitions: 4, replication: 3 });
      const [first, second] = [harness.another(client), harness.another(client)];
      const settings = { group, topic, sessionTimeoutMs: SESSION_TIMEOUT_MS, autoCommit: false, protocol };
      await first.call("join", { ...settings, instanceId: "one" });
      await untilShared([first], [0, 1, 2, 3]);
      await second.call("join", { ...settings, instanceId: "two" });
      await untilShared([first, second], [0, 1, 2, 3]);
      const before = { events: first.events.length, share: assignedTo(second)! };
      await second.call("leave", {});
      const returned = harness.another(client);
      await returned.call("join", { ...settings, instanceId: "two" });
      await untilShared([returned], before.share);
      expect(first.events.length).toBe(before.events);
      await Promise.all([first.kill(), returned.kill()]);
    },
  );

  test.concurrent.each(withFullSupport)(
    "$name reads all topics of a regular expression, new ones too",
    async (client) => {
      const topicOf = (name: string) => `found-${client.name}-${name}`;
      await harness.createTopic(client, { topic: topicOf("a"), partitions: 2, replication: 3 });
      const member = harness.another(client);
      const settings = {
        group: `g-${topicOf("x")}`,
        sessionTimeoutMs: SESSION_TIMEOUT_MS,
        autoCommit: false,
        protocol,
      };
      await member.call("join", { ...settings, topic: `^${topicOf("[a-z]")}` });
      await untilShared([member], [0, 1]);
      await harness.createTopic(client, { topic: topicOf("b"), partitions: 3, replication: 3 });
      await untilShared([member], [0, 0, 1, 1, 2]);
      await produceNumbers(harness.agent(client), topicOf("a"), 2, 0, 10);
      await produceNumbers(harness.agent(client), topicOf("b"), 3, 10, 20);
      await untilRead([member], 0, 20);
      await member.call("leave", {});
    },
  );
});
