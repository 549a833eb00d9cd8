/** Unmodified share consumers and Apache Kafka's share tools. `CLIENTS_TARGET=kafka` runs them against Apache Kafka. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Codec, CODECS } from "../../references/clients/agent.ts";
import { coordinatorOf } from "../../references/clients/kafka-requests.ts";
import { franzGo, javaProgram } from "../../references/clients/available.ts";
import { CLIENTS, reportMissingClients } from "../../references/clients/client-harness.ts";
import { rowsOf } from "../../references/clients/tool-commands.ts";
import { ToolsSession } from "../../references/clients/tools-session.ts";
import { Client } from "../../references/comparisons/share-groups/client.ts";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { describeWith, reportSkipped } from "../../fixtures/system/prerequisite.ts";

/** What a consumer does with each delivery of a record. The last one reaches the delivery limit. */
const ACTIONS = ["accept", "reject", "release,accept", "release,reject", "release,release,release"];
const WITH_RENEW = [...ACTIONS, "renew", "release,renew"];
const GROUP_CONFIGS = {
  "share.auto.offset.reset": "earliest",
  "share.delivery.count.limit": "3",
  "share.record.lock.duration.ms": "60000",
};
const CONSUMERS = [
  ["java", { mode: "implicit" }, ["accept"]],
  ["java", { mode: "explicit" }, WITH_RENEW],
  ["java", { mode: "explicit", recordLimit: 4 }, WITH_RENEW],
  ["librdkafka", { mode: "implicit" }, ["accept"]],
  // librdkafka sends version 1, which has neither renewals nor acquire modes.
  ["librdkafka", { mode: "explicit" }, ACTIONS],
  ["franz-go", { mode: "explicit" }, WITH_RENEW],
  ["franz-go", { mode: "explicit", recordLimit: 4 }, WITH_RENEW],
] as const;
const RECORD_COUNT = 21;

const go = franzGo();
const clients = "reason" in go ? CLIENTS : [...CLIENTS, go];
if ("reason" in go) reportSkipped("client franz-go", go.reason);
reportMissingClients(["librdkafka"]);

let session: ToolsSession;
const java = () => clients.find(({ name }) => name === "java")!;

/** Creates a topic with records, and configures the group of the same name. */
async function createQueue(topic: string, partitions: number, values: readonly string[], codec: Codec = "none") {
  const { harness } = session;
  using admin = await Client.open(harness.target.addressOf(harness.target.brokerIds[0]!));
  // Before the topic, so that every broker that knows the topic has the configs.
  await admin.setConfigs(topic, GROUP_CONFIGS);
  await harness.createTopic(java(), { topic, partitions, replication: 3 });
  const records = Array.from({ length: RECORD_COUNT }, (_, at) => ({
    partition: at % partitions,
    key: `größe-${at}`,
    value: values[at % values.length]!,
  }));
  await harness.agent(java()).call("produce", { topic, records, codec });
  return records;
}

/** Waits until the group has no members and no lag. */
async function waitForEmptyGroup(groupId: string): Promise<void> {
  const { target } = session.harness;
  let seen = "";
  const isEmpty = async () => {
    using client = await Client.open(
      target.addressOf(await coordinatorOf(target.addressOf(target.brokerIds[0]!), groupId)),
    );
    const { groupState } = await client.describeGroup(groupId);
    const lags = (await client.describeOffsets(groupId, null)).topics[0]!.partitions.map((row) => row.lag);
    seen = `${groupState} with lags ${lags.join()}`;
    return groupState === "Empty" && lags.every((lag) => lag === 0);
  };
  await waitFor(isEmpty, { what: () => `${groupId} to be empty without lag; it is ${seen}`, everyMs: 100 });
}

const shareGroups = (...args: string[]) => session.tools.run("kafka-share-groups", ["--timeout", "60000", ...args]);

async function consoleConsume(name: string, count: number, ...options: string[]): Promise<string[]> {
  const shown = ["print.offset=true", "print.delivery=true", "print.value=false"].flatMap((property) => [
    "--formatter-property",
    property,
  ]);
  const args = ["--topic", name, "--group", name, "--max-messages", String(count), ...shown, ...options];
  return (await session.tools.run("kafka-console-share-consumer", args)).trimEnd().split("\n");
}

const consoleLines = (delivery: number) =>
  Array.from({ length: RECORD_COUNT }, (_, offset) => `Offset:${offset}\tDelivery:${delivery}`);

describeWith(javaProgram("KafkaTools.java"), "share groups", ({ classPath }) => {
  beforeAll(async () => {
    session = await ToolsSession.start("clients-share-groups.long.test.ts", classPath);
  });
  afterAll(() => session?.stop());

  test.concurrent("kafka-share-groups lists, describes, resets and deletes; the console consumer accepts and rejects", async () => {
    const name = "managed";
    const group = ["--group", name];
    await createQueue(name, 1, ["job"]);
    expect(await consoleConsume(name, RECORD_COUNT)).toEqual(consoleLines(1));
    await waitForEmptyGroup(name);
    expect(rowsOf(await shareGroups("--list", "--state"), 2)).toContainEqual([name, "Empty"]);
    expect(rowsOf(await session.tools.run("kafka-groups", ["--list", "--share"]), 3)).toContainEqual([
      name,
      "Share",
      "share",
    ]);
    for (const [offset, ...to] of [
      [RECORD_COUNT, "--to-latest"],
      [0, "--to-datetime", "2001-01-01T00:00:00.000"],
      [0, "--to-earliest"],
    ] as const) {
      const row = [name, name, "0", String(offset)];
      expect(
        rowsOf(await shareGroups("--reset-offsets", ...group, "--topic", name, ...to, "--execute"), 4),
      ).toContainEqual(row);
      expect(rowsOf(await shareGroups("--describe", ...group), 5)).toContainEqual([
        ...row,
        String(RECORD_COUNT - offset),
      ]);
    }
    expect(await consoleConsume(name, RECORD_COUNT, "--reject")).toEqual(consoleLines(1));
    await waitForEmptyGroup(name);
    expect(rowsOf(await shareGroups("--delete-offsets", ...group, "--topic", name), 2)).toContainEqual([
      name,
      "Successful",
    ]);
    expect(await shareGroups("--describe", ...group)).toContain("has no offset information");
    expect(await shareGroups("--delete", ...group)).toContain("was successful");
    expect((await shareGroups("--list")).split("\n")).not.toContain(name);
  });

  for (const [at, [clientName, options, actions]] of CONSUMERS.entries()) {
    const client = clients.find(({ name }) => name === clientName);
    if (!client) continue;
    test.concurrent(`${client.label} gets each delivery once: ${JSON.stringify(options)}`, async () => {
      const name = `${clientName}-${at}`;
      const records = await createQueue(name, 3, actions, CODECS[at % CODECS.length]);
      const expected = records.flatMap(({ key, value }) => value.split(",").map((_, index) => `${key} ${index + 1}`));
      const deliveries = await session.harness
        .agent(client)
        .call("shareConsume", { group: name, topic: name, count: expected.length, ...options });
      expect(deliveries.map(({ key, deliveryCount }) => `${key} ${deliveryCount}`).toSorted()).toEqual(
        expected.toSorted(),
      );
      await waitForEmptyGroup(name);
    });
  }

  test.concurrent("kafka-share-groups describes a running member", async () => {
    const name = "running";
    const [record] = await createQueue(name, 2, ["accept"]);
    const agent = session.harness.agent(java());
    const inspect = async () => {
      const members = () => shareGroups("--describe", "--group", name, "--members", "--verbose");
      await waitFor(async () => /\sjava\s.*\srunning:0,1/.test(await members()), {
        what: "the member's assignment",
        timeoutMs: 90_000,
      });
      expect(await shareGroups("--describe", "--group", name, "--state")).toMatch(/^running\s.*\sStable\s+1\b/m);
      await agent.call("produce", { topic: name, records: [record!], codec: "none" });
    };
    await Promise.all([
      agent.call("shareConsume", { group: name, topic: name, count: RECORD_COUNT + 1, mode: "implicit" }),
      inspect(),
    ]);
  });

  test.concurrent("kafka-features shows share.version, kafka-configs configures a group, the console consumer releases", async () => {
    const { tools } = session;
    const name = "released";
    expect(await tools.run("kafka-features", ["describe"])).toMatch(/share\.version\s.*FinalizedVersionLevel: 1/);
    const entity = ["--entity-type", "groups", "--entity-name", name];
    await tools.run("kafka-configs", [...entity, "--alter", "--add-config", "share.isolation.level=read_committed"]);
    await createQueue(name, 1, ["job"]);
    expect(await tools.run("kafka-configs", [...entity, "--describe"])).toContain(
      "share.isolation.level=read_committed",
    );
    const lines = await consoleConsume(name, 3 * RECORD_COUNT, "--release");
    expect(lines.toSorted()).toEqual([1, 2, 3].flatMap(consoleLines).toSorted());
    await waitForEmptyGroup(name);
  });

  test.concurrent("kafka-share-consumer-perf-test reads every record", async () => {
    const name = "measured";
    await createQueue(name, 3, ["job"]);
    const args = ["--topic", name, "--group", name, "--num-records", String(RECORD_COUNT), "--timeout", "60000"];
    const output = await session.tools.run("kafka-share-consumer-perf-test", args);
    const [header, row] = output
      .trimEnd()
      .split("\n")
      .map((line) => line.split(", "));
    expect(row![header!.indexOf("data.consumed.in.nMsg")]).toBe(String(RECORD_COUNT));
  });

  test.concurrent("kafka-verifiable-share-consumer acknowledges every record", async () => {
    const name = "verified";
    await createQueue(name, 3, ["job"]);
    const args = [
      "--topic",
      name,
      "--group-id",
      name,
      "--max-messages",
      String(RECORD_COUNT),
      "--acknowledgement-mode",
      "sync",
    ];
    const events = (await session.tools.run("kafka-verifiable-share-consumer", args))
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line) as { name: string; count: number; success?: boolean });
    const acknowledged = events.filter((event) => event.name === "offsets_acknowledged" && event.success);
    expect(acknowledged.reduce((sum, { count }) => sum + count, 0)).toBe(RECORD_COUNT);
    await waitForEmptyGroup(name);
  });
});
