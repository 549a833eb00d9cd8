/** A leader that is cut off, or killed, loses acks=1 writes. Exactly those are reported, until a dismissal. */
import type { LiveEvent, ProblemList } from "@vitrine/api";
import { ZERO_UUID } from "@vitrine/core";
import { ClientConnection } from "@vitrine/kafka-connections";
import { ApiKey, buildBatch, newProduceRequest } from "@vitrine/protocol";
import { expect, test } from "vitest";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { createTopic, describeTopic, produce, valuesOf } from "../../fixtures/cluster/topics.ts";

const vitrine = await commandLine(() => ({}));
const POLL = { timeout: 30_000 };
const TOPICS = ["clicks", "payments"];

/** Isolates the leader of both topics, and writes to it. Returns the values that it has acknowledged with acks=1. */
async function writeToIsolatedLeader(cluster: RunningCluster, leader: number, count: number): Promise<string[]> {
  const [host, port] = cluster.ready.brokers.find(({ id }) => id === leader)!.kafka.split(":") as [string, string];
  const connection = await ClientConnection.open({ host, port: Number(port) });
  const write = async (name: string, acks: number, value: string) => {
    const records = buildBatch([{ key: null, value: Buffer.from(value), timestampMs: Date.now() }]);
    const topicData = [{ name, topicId: ZERO_UUID, partitionData: [{ index: 0, records }] }];
    const response = await connection.request(ApiKey.Produce, 9, newProduceRequest({ acks, timeoutMs: 10, topicData }));
    return response.responses[0]!.partitionResponses[0]!.errorCode === 0;
  };
  await cluster.control(`/brokers/${leader}/isolate`);
  const acknowledged: string[] = [];
  for (let at = 0; at < count; at++) {
    const value = `click ${at} on ${leader}`;
    if (await write("clicks", 1, value)) acknowledged.push(value);
    if (at === 10) for (const topic of TOPICS) expect(await write(topic, -1, "never acknowledged")).toBe(false);
  }
  connection.close();
  return acknowledged;
}

async function untilPartitions(
  cluster: RunningCluster,
  what: string,
  holds: (state: { leader: number; isr: readonly number[] }) => boolean,
) {
  for (const topic of TOPICS)
    await waitFor(async () => holds((await describeTopic(cluster, topic)).partitions[0]!), { what, timeoutMs: 30_000 });
}

async function discardsOf(cluster: RunningCluster, topic: string) {
  const { data } = await cluster.json<{ data: { e: LiveEvent }[] }>("/cluster/events?limit=1000");
  return data.flatMap(({ e }) => (e.type === "discard" && e.topic === topic ? e : []));
}

async function problemsOf(cluster: RunningCluster) {
  const { problems } = await cluster.json<ProblemList>("/cluster/problems");
  return problems.filter(({ kind }) => kind === "writes-discarded" || kind === "data-loss");
}

test("DW6 PB92 PB93 the reported losses equal the producer's books, after an isolation and after a kill", async () => {
  await using cluster = await startCluster();
  for (const topic of TOPICS) {
    await createTopic(cluster, topic, { assignments: { 0: [1, 2, 3] } });
    await produce(cluster, topic, "first");
  }
  const expected: object[] = [];
  const expectedRows: string[][] = [];
  let total = 0;
  for (const [leader, cause] of [
    [1, "leader-change"],
    [2, "restart"],
  ] as const) {
    const acknowledged = await writeToIsolatedLeader(cluster, leader, 50 + leader);
    if (cause === "restart") await cluster.control(`/brokers/${leader}/kill`);
    await untilPartitions(cluster, "a new leader", (state) => state.leader > 0 && state.leader !== leader);
    await cluster.control(`/brokers/${leader}/${cause === "restart" ? "restart" : "rejoin"}`);
    await untilPartitions(cluster, "a full ISR", ({ isr }) => isr.length === 3);
    const stored = await valuesOf(cluster, "clicks");
    const lost = acknowledged.filter((value) => !stored.includes(value)).length;
    expect(lost).toBeGreaterThan(10);
    total += lost;
    const offsets = { first_offset: stored.length, last_offset: stored.length + lost };
    expected.push({ broker: leader, p: 0, cause, ...offsets, acknowledged: lost, exact: cause !== "restart" });
    const count = cause === "restart" ? `up to ${lost}` : `${lost}`;
    expectedRows.push(["0", `${leader}`, `offsets ${offsets.first_offset} to ${offsets.last_offset}`, count]);
    await expect.poll(() => discardsOf(cluster, "clicks"), POLL).toMatchObject(expected);
    const metrics = await fetch(`${cluster.ready.brokers.find(({ id }) => id === leader)!.http}/metrics`);
    expect((await metrics.text()).split("\n").filter((line) => line.startsWith("vitrine_discarded_"))).toEqual([
      `vitrine_discarded_records_total ${lost + 2}`,
      `vitrine_discarded_acknowledged_records_total ${lost}`,
    ]);
  }
  await expect
    .poll(() => discardsOf(cluster, "payments"), POLL)
    .toMatchObject([{ acknowledged: 0 }, { acknowledged: 0 }]);

  const title = `Topic clicks lost up to ${total} records written with acks=0 or acks=1`;
  await expect.poll(() => problemsOf(cluster), POLL).toMatchObject([{ title: expect.stringContaining(title) }]);
  const described = await vitrine.run(["topics", "describe", "clicks", "--data-dir", cluster.dataDir]);
  const rows = described.stdout.split("LOST-RECORDS\n")[1]!.trim().split("\n");
  expect(rows.map((row) => row.split(/ {2,}/))).toEqual(expectedRows);
  const { stdout } = await vitrine.run(["status", "--data-dir", cluster.dataDir]);
  const [, id] = new RegExp(`${title}[^]*?To dismiss: .*dismiss (\\w+)`).exec(stdout)!;
  expect(await vitrine.run(["dismiss", id!, "--data-dir", cluster.dataDir])).toMatchObject({ code: 0 });
  expect(await problemsOf(cluster)).toEqual([]);
});
