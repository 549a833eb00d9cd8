/** GET /topics/{topic}/replica-logs, compared with each replica's files and with what the test has written. */
import type { GroupLagReply, PartitionLogs, ReplicaLog, ReplicaLogsReply } from "@vitrine/api";
import { readRecords } from "@vitrine/protocol";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { type RunningCluster, type Served, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { createTopic, json } from "../../fixtures/cluster/topics.ts";
import { fetchV4, KafkaSocket, KEY } from "../../fixtures/kafka/kafka-wire.ts";
import { readStored } from "../../fixtures/storage/data-files.ts";
import {
  checkTransactions,
  itemsOf,
  kafkaOf,
  logsOf,
  TRANSACTION_ITEMS,
  untilLogs,
} from "../../fixtures/workloads/replica-logs.ts";

/** The HTTP port of one broker, with the administrator's credentials. */
function portOf(cluster: RunningCluster, broker: number): Served {
  const url = cluster.ready.brokers.find(({ id }) => id === broker)!.http;
  const at = (path: string) => new URL(path, url).href;
  return {
    url,
    fetch: (path, init) => cluster.fetch(at(path), init),
    json: (path, init) => cluster.json(at(path), init),
  };
}

async function write(server: Served, topic: string, keys: string, acks = "all"): Promise<void> {
  for (const key of keys) {
    const init = { method: "POST", body: "1", headers: { "user-agent": "till/1.0" } };
    const response = await server.fetch(`/topics/${topic}/values?partition=0&key=${key}&acks=${acks}`, init);
    expect(response.ok, await response.text()).toBe(true);
  }
}

const numbered = (keys: string) => Array.from(keys, (key, offset) => `${offset} ${key}`);
const column = <Name extends keyof PartitionLogs["replicas"][number]>({ replicas }: PartitionLogs, name: Name) =>
  replicas.map((replica) => replica[name]);

/** The snapshot and the files of brokers 1, 2 and 3 must each have exactly these keys. */
async function expectKeys(cluster: RunningCluster, topic: string, keys: readonly string[]): Promise<PartitionLogs> {
  const ends = keys.map(({ length }) => length).join();
  const logs = await untilLogs(cluster, topic, (now) => column(now, "durable_end").join() === ends);
  expect(logs.replicas.map(itemsOf)).toEqual(keys.map(numbered));
  const stored = (broker: number) =>
    readStored(cluster.dataDir, broker, topic)
      ?.batches.flatMap(({ bytes }) => readRecords(bytes))
      .map(({ offset, key }) => `${offset} ${Buffer.from(key!).toString()}`);
  await expect.poll(() => [1, 2, 3].map(stored), { timeout: 30_000 }).toEqual(keys.map(numbered));
  return logs;
}

describe("a secured cluster", () => {
  let cluster: RunningCluster;
  beforeAll(async () => void (cluster = await startCluster({ secure: true })));
  afterAll(() => cluster?.stop());

  test("what a caller sees depends on its permissions", async () => {
    await createTopic(cluster, "guarded");
    await write(cluster, "guarded", "a");
    for (const group of ["open", "secret"])
      await cluster.fetch(`/groups/${group}/offsets`, json("PUT", { guarded: { 0: 1 } }));
    await untilLogs(cluster, "guarded", ({ groups }) => groups.length === 2);
    const seenWith = async (operation: "READ" | "DESCRIBE") => {
      const acls = [
        { resource_type: "TOPIC", resource_name: "guarded", operation },
        { resource_type: "GROUP", resource_name: "open", operation: "DESCRIBE" },
      ] as const;
      const logs = await logsOf(await cluster.createUser(operation.toLowerCase(), { acls }), "guarded");
      expect(logs).toMatchObject({ high_watermark: 1, groups: [{ group: "open" }], groups_omitted: 0 });
      const leader = logs.replicas.find(({ acts_as_leader }) => acts_as_leader)!;
      return [itemsOf(leader), leader.writers?.map(({ client_id }) => client_id), logs.readers];
    };
    expect(await seenWith("READ")).toEqual([["0 a"], [""], []]);
    expect(await seenWith("DESCRIBE")).toEqual([undefined, undefined, null]);
    const { topic_id } = await cluster.json<{ topic_id: string }>("/topics/guarded");
    const report = new URL(`/replica-reports/${topic_id}?partitions=0`, portOf(cluster, 1).url).href;
    expect((await cluster.as("read", "read-password").fetch(report)).status).toBe(403);
  });

  test("an isolated leader shows the records that only it has, and then that it discarded them", async () => {
    await createTopic(cluster, "split", { assignments: { 0: [1, 2, 3] } });
    await write(cluster, "split", "abc");
    await expectKeys(cluster, "split", ["abc", "abc", "abc"]);

    await cluster.control("/brokers/1/isolate");
    await write(portOf(cluster, 1), "split", "xyz", "1");
    await untilLogs(cluster, "split", ({ leader, high_watermark }) => leader > 1 && high_watermark === 3);
    await write(cluster, "split", "de");
    const split = await expectKeys(cluster, "split", ["abcxyz", "abcde", "abcde"]);
    expect(column(split, "diverges_at")).toEqual([3, null, null]);
    expect(column(split, "in_sync")).toEqual([false, true, true]);
    expect(column(split, "acts_as_leader")).toEqual([true, split.leader === 2, split.leader === 3]);
    await write(portOf(cluster, 1), "split", "w", "1");
    const writer = { client_id: cluster.security.username, acks: "1", last_offset: 6 };
    expect((await logsOf(cluster, "split")).replicas[0]!.writers![0]).toMatchObject(writer);
    // The isolated broker learns of the election only from the other replicas' reports.
    expect(await logsOf(portOf(cluster, 1), "split")).toMatchObject({
      leader: split.leader,
      high_watermark: 5,
      replicas: [{ diverges_at: 3, in_sync: false }, {}, {}],
    });

    await cluster.control("/brokers/1/rejoin");
    const healed = await expectKeys(cluster, "split", ["abcde", "abcde", "abcde"]);
    expect(column(healed, "diverges_at")).toEqual([null, null, null]);
    expect(column(healed, "discarded")).toMatchObject([{ from: 3, to: 7, acknowledged: 4, exact: true }, null, null]);
  });
});

describe("three brokers", () => {
  let cluster: RunningCluster;
  beforeAll(async () => void (cluster = await startCluster()));
  afterAll(() => cluster?.stop());

  test("every replica knows the state of each transaction, also from its disk after a restart", async () => {
    const { open } = await checkTransactions(cluster, cluster.bootstrapServers, "ledger", 3);
    const allHave = (items: string[]) => (logs: PartitionLogs) =>
      logs.replicas.every((replica) => replica.in_sync && itemsOf(replica)?.join() === items.join());
    await untilLogs(portOf(cluster, 2), "ledger", allHave(TRANSACTION_ITEMS));
    await cluster.control("/brokers/3/kill");
    expect((await logsOf(cluster, "ledger")).replicas.find(({ broker }) => broker === 3)!.source).toBe("none");
    await cluster.control("/brokers/3/restart");
    await untilLogs(cluster, "ledger", allHave(TRANSACTION_ITEMS));
    await open.commit();
    await untilLogs(cluster, "ledger", allHave([...TRANSACTION_ITEMS.with(4, "4 c committed"), "6 commit"]));
  });

  test("compaction leaves gaps in the outlines", async () => {
    await createTopic(cluster, "compacted", { config: { "cleanup.policy": "compact" } });
    await write(cluster, "compacted", "abacb");
    await expectKeys(cluster, "compacted", ["abacb", "abacb", "abacb"]);
    expect((await cluster.fetch("/topics/compacted/compact", { method: "POST" })).status).toBe(200);
    const isCompacted = (replica: ReplicaLog) => itemsOf(replica)?.join() === "2 a,3 c,4 b";
    const logs = await untilLogs(cluster, "compacted", ({ replicas }) => replicas.every(isCompacted));
    for (const { outline } of logs.replicas) expect(outline).toMatchObject({ from: 0, to: 5 });
  });

  test("writers and readers are listed by name, and a group's member is not among the readers", async () => {
    await createTopic(cluster, "busy", { assignments: { 0: [1, 2, 3] } });
    await write(cluster, "busy", "a", "0");
    await write(cluster, "busy", "b", "1");
    await write(cluster, "busy", "c");
    const written = await untilLogs(cluster, "busy", ({ high_watermark }) => high_watermark === 3);
    const writers = ["all", "1", "0"].map((acks) => ({ client_id: "till", acks }));
    expect(column(written, "writers")).toMatchObject([writers, [], []]);

    const member = kafkaOf(cluster.bootstrapServers, "member").consumer({ groupId: "team", maxWaitTimeInMs: 100 });
    onTestFinished(() => member.disconnect());
    await member.subscribe({ topic: "busy", fromBeginning: true });
    await member.run({ eachMessage: async () => {} });
    const tails = new AbortController();
    for (const [server, name] of [[cluster, "at-gateway"] as const, [portOf(cluster, 2), "at-broker"] as const]) {
      const headers = { accept: "application/x-ndjson", "user-agent": name };
      const response = await server.fetch("/topics/busy/records?follow=1", { headers, signal: tails.signal });
      response.text().catch(() => {});
    }
    await untilLogs(cluster, "busy", ({ groups }) => groups[0]?.committed === 3);
    const socket = await KafkaSocket.open(cluster.ready.brokers[0]!.kafka);
    socket.send(KEY.fetch, 4, fetchV4(-1, "busy", 0));
    await socket.readResponse("a fetch");
    expect(await logsOf(cluster, "busy")).toMatchObject({
      groups: [{ group: "team", lag: 0, member: { client_id: "member" } }],
      readers: [
        { client_id: "at-broker", position: 3, lag: 0 },
        { client_id: "at-gateway", position: 3, lag: 0 },
        { client_id: "e2e", position: 0, lag: 3 },
      ],
    });
    tails.abort();
    await untilLogs(cluster, "busy", ({ readers }) => readers?.length === 0);
    socket.destroy();
  });

  test("lag equals that of the group's own page, after a marker and in partitions without a commit", async () => {
    await createTopic(cluster, "lagging", { partitions: 3 });
    const kafka = kafkaOf(cluster.bootstrapServers, "lagging");
    const producer = kafka.producer({ transactionalId: "lagging" });
    await producer.connect();
    const transaction = await producer.transaction();
    await transaction.send({ topic: "lagging", messages: [0, 0, 1].map((partition) => ({ partition, value: "v" })) });
    await transaction.commit();
    await producer.disconnect();
    const member = kafka.consumer({ groupId: "left", maxWaitTimeInMs: 100 });
    await member.subscribe({ topic: "lagging", fromBeginning: true });
    const joined = new Promise((resolve) => member.on(member.events.GROUP_JOIN, resolve));
    await member.run({
      autoCommit: false,
      eachBatchAutoResolve: false,
      eachBatch: async (batch) => void batch.pause(),
    });
    await joined;
    await member.commitOffsets([{ topic: "lagging", partition: 0, offset: "2" }]);
    await member.disconnect();
    // A group that has never had members selects its partitions itself.
    await cluster.fetch("/groups/manual/offsets", json("PUT", { lagging: { 0: 1 } }));
    const expected = ["left 0: 0", "left 1: 2", "manual 0: 2"];

    const inSnapshot = async () => {
      const { partitions } = await cluster.json<ReplicaLogsReply>("/topics/lagging/replica-logs?outline=none");
      return partitions.flatMap(({ partition, groups }) =>
        groups.map((one) => `${one.group} ${partition}: ${one.lag}`),
      );
    };
    await expect.poll(async () => (await inSnapshot()).toSorted(), { timeout: 30_000 }).toEqual(expected);
    const pages = await Promise.all(["left", "manual"].map((id) => cluster.json<GroupLagReply>(`/groups/${id}/lag`)));
    expect(
      pages.flatMap(({ group, partitions }) => partitions.map((one) => `${group} ${one.partition}: ${one.lag}`)),
    ).toEqual(expected);

    // No group stands at the marker of partition 1, so nothing else has read it.
    const { leader } = await logsOf(cluster, "lagging", "partitions=1");
    const socket = await KafkaSocket.open(cluster.ready.brokers.find(({ id }) => id === leader)!.kafka);
    onTestFinished(() => socket.destroy());
    const readersAtMarker = async () => {
      socket.send(KEY.fetch, 4, fetchV4(-1, "lagging", 1, 1));
      await socket.readResponse("a fetch");
      return (await logsOf(cluster, "lagging", "partitions=1")).readers;
    };
    await expect.poll(readersAtMarker, { timeout: 30_000 }).toEqual([{ client_id: "e2e", position: 1, lag: 0 }]);
  });

  test("under a flow of writes and leader moves, every snapshot is consistent and shows no divergence", async () => {
    await createTopic(cluster, "flow", { assignments: { 0: [1, 2, 3] } });
    const flow = { isOn: true };
    const writing = (async () => {
      while (flow.isOn) await write(cluster, "flow", "k");
    })();
    onTestFinished(() => void (flow.isOn = false));
    let before = { leader_epoch: 0, high_watermark: 0 };
    for (let round = 0; round < 90; round++) {
      const moving = round % 30 === 10 && cluster.fetch("/topics/flow/partitions/0/leader", { method: "POST" });
      const { high_watermark, leader, leader_epoch, replicas } = await logsOf(cluster, "flow", "limit=5");
      if (moving) expect((await moving).ok).toBe(true);
      if (high_watermark === null) continue;
      if (leader_epoch === before.leader_epoch) expect(high_watermark).toBeGreaterThanOrEqual(before.high_watermark);
      before = { leader_epoch, high_watermark };
      const leaderEnd = replicas.find(({ broker }) => broker === leader)!.log_end!;
      for (const { in_sync, log_end, diverges_at, outline } of replicas.filter(({ source }) => source === "replica")) {
        // The one write that is in flight during a move may really exist only on the former leader or a follower.
        if (diverges_at !== null) expect(log_end! - diverges_at).toBe(1);
        else expect(log_end).toBeLessThanOrEqual(leaderEnd);
        if (in_sync) expect(log_end).toBeGreaterThanOrEqual(high_watermark);
        expect(outline!.to).toBeLessThanOrEqual(log_end!);
      }
    }
    flow.isOn = false;
    await writing;
    expect(before.leader_epoch).toBeGreaterThanOrEqual(3);
  });

  test("a frozen follower is unknown, while the others show records above the high watermark", async () => {
    await createTopic(cluster, "frozen", { assignments: { 0: [1, 2, 3] }, config: { "min.insync.replicas": "3" } });
    await write(cluster, "frozen", "a");
    await cluster.control("/brokers/3/freeze");
    await write(portOf(cluster, 1), "frozen", "bc", "1");
    // Only the gateway knows the state of the process. A broker has to find out by waiting.
    for (const server of [cluster, portOf(cluster, 2)]) {
      const logs = await untilLogs(server, "frozen", (now) => column(now, "log_end").join() === "3,3,");
      expect(logs.high_watermark).toBe(1);
      expect(column(logs, "source")).toEqual(["replica", "replica", "none"]);
      expect(logs.replicas.map(itemsOf)).toEqual([numbered("abc"), numbered("abc"), undefined]);
    }
    await cluster.control("/brokers/3/unfreeze");
    await expectKeys(cluster, "frozen", ["abc", "abc", "abc"]);
    const isBack = async () => (await logsOf(portOf(cluster, 2), "frozen")).replicas[2]!.source === "replica";
    await waitFor(isBack, { what: "broker 2 to hear from broker 3 again" });
  });

  test.each([
    ["partitions=12,0,1,2,3,4,5,6,7,8,9,10,11", 422, "names 13 partitions"],
    ["partitions=0&outline=1", 422, "names partition 1, which is not requested"],
    ["outline=0,0:..5", 422, "more than once"],
    ["outline=0:1..2", 422, "must be none, or a list"],
    ["limit=129", 422, "at most 128"],
    ["partitions=13", 404, "13"],
    ["", 200, '"partition":11'],
  ])("?%s gets %i", async (query, status, text) => {
    await cluster.fetch("/topics/wide", json("PUT", { partitions: 13 }));
    const response = await cluster.fetch(`/topics/wide/replica-logs?${query}`);
    expect([response.status, await response.text()]).toEqual([status, expect.stringContaining(text)]);
  });
});

test("a single broker without a gateway process describes itself", async () => {
  await using cluster = await startCluster({ ephemeral: true, args: ["--brokers", "1"] });
  const { logs } = await checkTransactions(cluster, cluster.bootstrapServers, "ledger", 1);
  expect(logs.replicas[0]!.writers!.map(({ client_id }) => client_id)).toEqual(["node", "ledger"]);
});
