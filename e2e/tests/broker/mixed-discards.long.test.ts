/** Discarded writes, "compact now" and replica logs beside a node of the previous release. */
import type { CompactReply, DiscardEvent, LiveEvent, ProblemList } from "@vitrine/api";
import { PREVIOUS_RELEASE } from "@vitrine/core";
import { expect, test } from "vitest";
import { type Served, waitFor } from "../../fixtures/cluster/cluster.ts";
import { earlierRelease } from "../../fixtures/cluster/earlier-release.ts";
import { stoppedCluster } from "../../fixtures/cluster/stopped-cluster.ts";
import { createTopic, describeTopic, produce, valuesOf } from "../../fixtures/cluster/topics.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { storedValues } from "../../fixtures/storage/data-files.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { itemsOf, untilLogs } from "../../fixtures/workloads/replica-logs.ts";

type Cluster = Awaited<ReturnType<typeof stoppedCluster>>;

/** A node that is never upgraded. */
const OLD = 3;

async function untilInSync(server: Served, topic: string): Promise<void> {
  const isInSync = async () => {
    const { leader, isr, replicas } = (await describeTopic(server, topic)).partitions[0]!;
    return leader > 0 && isr.length === replicas.length && (await server.fetch("/readyz")).ok;
  };
  await waitFor(isInSync, { what: `a full ISR of ${topic} at ${server.url}` });
}

/**
 * Creates a topic, freezes its followers, writes with acks=1, and kills and restarts its leader. Returns the event that
 * the writer's own books call for. A follower may still receive the first write, as the response to a waiting fetch.
 */
async function loseWrites(cluster: Cluster, topic: string, replicas: readonly number[], count: number) {
  const [leader, ...followers] = replicas as [number, ...number[]];
  const [server, old] = [cluster.servedBy(leader), cluster.servedBy(OLD)];
  const signalFollowers = (signal: NodeJS.Signals) => {
    for (const id of followers) cluster.nodes.get(id)!.child.kill(signal);
  };
  await createTopic(server, topic, { assignments: { 0: replicas } });
  await produce(server, topic, "first");

  const acknowledged = Array.from({ length: count }, (_, index) => `write ${index}`);
  signalFollowers("SIGSTOP");
  for (const value of acknowledged) await produce(server, topic, value, "partition=0&acks=1");
  await cluster.stop(leader, "SIGKILL");
  signalFollowers("SIGCONT");
  await waitFor(async () => followers.includes((await describeTopic(old, topic)).partitions[0]!.leader), {
    what: `a new leader of ${topic}`,
  });
  cluster.start(leader, await vitrineEntry());
  await untilInSync(server, topic);

  await produce(server, topic, "last");
  const stored = await valuesOf(server, topic);
  const lost = acknowledged.filter((value) => !stored.includes(value)).length;
  expect(lost).toBeGreaterThan(count / 2);
  expect(stored).toEqual(["first", ...acknowledged.slice(0, -lost), "last"]);
  expect(await (await server.fetch("/metrics")).text()).toContain(`discarded_acknowledged_records_total ${lost}\n`);
  const offsets = { first_offset: 1 + count - lost, last_offset: count };
  return { topic, broker: leader, cause: "restart" as const, ...offsets, acknowledged: lost, exact: false };
}

async function reportsOf(server: Served, topic: string) {
  const { data } = await server.json<{ data: { e: LiveEvent }[] }>("/cluster/events?limit=1000");
  const { problems } = await server.json<ProblemList>("/cluster/problems");
  return {
    events: data.flatMap(({ e }) => (e.type === "discard" && e.topic === topic ? e : [])),
    titles: JSON.stringify(problems).match(new RegExp(`Topic ${topic} lost .*?acks=1`, "g")) ?? [],
  };
}

async function untilReported(server: Served, event: Partial<DiscardEvent>): Promise<void> {
  const title = `Topic ${event.topic} lost up to ${event.acknowledged} records written with acks=0 or acks=1`;
  await expect.poll(() => reportsOf(server, event.topic!)).toMatchObject({ events: [event], titles: [title] });
}

/** `replicas` has the leader first. */
async function checkCompaction({ served, dataDir }: Cluster, replicas: readonly number[]): Promise<void> {
  const topic = `state-${replicas[0]}`;
  await createTopic(served, topic, { assignments: { 0: replicas }, config: { "cleanup.policy": "compact" } });
  const written = ["a1", "b1", "a2"];
  for (const value of written) await produce(served, topic, value, `key=${value[0]}`);
  const reply = await served.json<CompactReply>(`/topics/${topic}/compact`, { method: "POST" });
  expect(reply).toMatchObject({
    complete: true,
    records_removed: 1,
    partitions: [{ replicas: replicas.map((id) => ({ broker: id, status: "compacted" })) }],
  });
  for (const id of replicas) await expect.poll(() => storedValues(dataDir, id, topic)).toEqual(["b1", "a2"]);

  const logs = await untilLogs(served, topic, (it) => it.replicas.every(({ log_end }) => log_end === written.length));
  expect(logs.replicas.map((row) => `${row.broker} ${row.source} ${itemsOf(row)?.join() ?? "unknown"}`)).toEqual(
    replicas.map((id) => `${id} replica 1 b,2 a`),
  );
}

describeWith(earlierRelease(PREVIOUS_RELEASE), "the previous release", ({ entry: earlier }) => {
  test("DW5 M143 its controller records a new node's discards, and both compact", { timeout: 600_000 }, async () => {
    const current = await vitrineEntry();
    const cluster = await stoppedCluster(earlier);
    for (const id of [1, 2, OLD]) cluster.start(id, id === 1 ? current : earlier);
    await cluster.untilPreferred();

    // Only old nodes are left to elect a controller when node 1 is killed.
    const event = await loseWrites(cluster, "clicks", [1, 2, OLD], 20);
    for (const id of [1, OLD]) await untilReported(cluster.servedBy(id), event);

    await checkCompaction(cluster, [1, 2, OLD]);
    await checkCompaction(cluster, [OLD, 1, 2]);
  });
});
