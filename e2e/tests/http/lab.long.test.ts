/**
 * Runs every lab scenario once from the command line on one cluster, and compares its counts with the log as a Kafka
 * client reads it.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import {
  type ClusterReply,
  LAB_SCENARIO_NAMES,
  type LabClient,
  type LabLine,
  type LabScenarioName,
} from "@vitrine/api";
import { afterAll, beforeAll, expect, test } from "vitest";
import { fetchToEnd } from "../../references/clients/partition-requests.ts";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { repairEvents } from "../../fixtures/storage/repair-events.ts";
import { describeTopic } from "../../fixtures/cluster/topics.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";
import { runCommand } from "../../tools/run-command.ts";

let cluster: RunningCluster;
let entry: string;
beforeAll(async () => {
  cluster = await startCluster();
  entry = await vitrineEntry();
});
afterAll(() => cluster?.stop());

const vitrine = (...args: readonly string[]) =>
  runCommand("node", [entry, ...args, "--data-dir", cluster.dataDir], { timeoutMs: 55_000 });

interface ScenarioRun {
  readonly topics: readonly string[];
  readonly clients: ReadonlyMap<string, LabClient["counts"]>;
}

async function play(scenario: LabScenarioName): Promise<ScenarioRun> {
  const { exitCode, output } = await vitrine("lab", scenario, "--json", "--keep");
  const lines = output
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as LabLine);
  const [begins, ends] = [lines[0]!, lines.at(-1)!];
  if (begins.lab !== "begins" || ends.lab !== "ends") throw new Error(output);
  expect([exitCode, ends.outcome, ends.healthy], output).toEqual([0, "done", true]);
  expect(ends.seen.length).toBeGreaterThan(1);
  return { topics: begins.topics, clients: new Map(ends.clients.map(({ name, counts }) => [name, counts])) };
}

/** Counts the occurrences of each producer's records in these topics. */
async function inTheLog(topics: readonly string[]): Promise<Map<string, Map<number, number>>> {
  const { brokers } = cluster.ready;
  const target = {
    brokerIds: brokers.map(({ id }) => id),
    addressOf: (id: number) => brokers.find((broker) => broker.id === id)!.kafka,
  };
  const found = new Map<string, Map<number, number>>();
  for (const topic of topics)
    for (const { partition } of (await describeTopic(cluster, topic)).partitions)
      for (const value of await fetchToEnd(target, topic, partition, "read_committed")) {
        const { client, n } = JSON.parse(value) as { client: string; n: number };
        const numbers = found.get(client) ?? new Map<number, number>();
        found.set(client, numbers.set(n, (numbers.get(n) ?? 0) + 1));
      }
  return found;
}

async function clear(topics: readonly string[]): Promise<void> {
  for (const topic of topics) expect((await cluster.fetch(`/topics/${topic}`, { method: "DELETE" })).status).toBe(204);
}

/** Runs the scenario, and checks its found and duplicate counts against the log. */
async function playWithProducers(scenario: LabScenarioName): Promise<ScenarioRun["clients"]> {
  const { topics, clients } = await play(scenario);
  const log = await inTheLog(topics);
  for (const [name, counts] of clients) {
    const numbers = [...(log.get(name) ?? new Map<number, number>()).values()];
    const duplicated = numbers.filter((times) => times > 1).length;
    expect([name, counts.found, counts.doubled]).toEqual([name, numbers.length, duplicated]);
    // Unacknowledged records may also be in the log.
    expect(counts.found! + counts.lost!, name).toBeGreaterThanOrEqual(counts.acknowledged ?? counts.sent!);
  }
  await clear(topics);
  return clients;
}

test("LB7 acks: all loses nothing, 1 and 0 lose unreplicated records, and idempotence prevents duplicates", async () => {
  const clients = await playWithProducers("acks");
  expect(clients.get("acks=0")!.lost).toBeGreaterThan(0);
  expect(clients.get("acks=1")!.lost).toBeGreaterThan(0);
  expect(clients.get("acks=all")).toMatchObject({ lost: 0 });
  expect(clients.get("acks=all")!.doubled).toBeGreaterThan(0);
  expect(clients.get("acks=all, idempotent")).toMatchObject({ lost: 0, doubled: 0 });
});

test("min-insync: two of three replicas accept writes with a minimum of two, and reject them with three", async () => {
  const clients = await playWithProducers("min-insync");
  expect(clients.get("2 needed, acks=all")).toMatchObject({ lost: 0 });
  expect(clients.get("3 needed, acks=all")).toMatchObject({ lost: 0 });
  expect(clients.get("3 needed, acks=all")!.refused).toBeGreaterThan(0);
});

test("frozen-follower: acks=all waits until the follower is out of the in-sync replicas", async () => {
  const clients = await playWithProducers("frozen-follower");
  expect(clients.get("acks=all")).toMatchObject({ lost: 0 });
  expect(clients.get("acks=all")!.longest_wait_ms).toBeGreaterThan(clients.get("acks=1")!.longest_wait_ms!);
});

test("split: writes that only the old leader acknowledged are lost, and replicated ones are not", async () => {
  const clients = await playWithProducers("split");
  expect(clients.get("cut off, acks=1")!.lost).toBeGreaterThan(0);
  expect(clients.get("cut off, acks=all")).toMatchObject({ lost: 0 });
  expect(clients.get("on the other side")).toMatchObject({ lost: 0 });
});

test("LB6 full-disk: writes are rejected, and nothing is lost", async () => {
  const clients = await playWithProducers("full-disk");
  expect(clients.get("tries once")!.refused).toBeGreaterThan(0);
  expect(clients.get("tries again")).toMatchObject({ lost: 0 });
});

test("LB8 damaged-replica: only the lab's topic is damaged, and nothing is lost", async () => {
  expect((await playWithProducers("damaged-replica")).get("producer")).toMatchObject({ lost: 0, doubled: 0 });
  const events = (await repairEvents(cluster)).map(({ topic, change }) => `${topic} ${change}`);
  expect([...new Set(events)]).toEqual(["lab-damaged-replica damaged", "lab-damaged-replica repaired"]);
});

test("LB10 scale-out: nothing is lost, and the added broker is removed, also if the run is stopped", async () => {
  const processes = async () => (await cluster.json<ClusterReply>("/cluster")).processes.map(({ id }) => id);
  const intact = { lost: 0, doubled: 0 };
  expect([...(await playWithProducers("scale-out")).values()]).toMatchObject([intact, intact, intact]);
  expect(await processes()).toEqual([1, 2, 3]);
  const headers = { authorization: `Bearer ${cluster.ready.token}` };
  let output = "";
  for await (const text of (await cluster.control("/lab/scale-out")).body!.pipeThrough(new TextDecoderStream())) {
    output += text;
    if (text.includes("broker 4 leads")) await cluster.fetch("/lab", { method: "DELETE", headers });
  }
  expect(output).toContain('"healthy":true,"outcome":"stopped"');
  expect(await processes()).toEqual([1, 2, 3]);
});

test("zombie-producer: with a transactional id every order is written once", async () => {
  const { topics, clients } = await play("zombie-producer");
  const log = await inTheLog(topics);
  const duplicatesOf = (way: string) => [...log.get(way)!.values()].filter((times) => times > 1).length;
  for (const way of ["without transactions", "with a transactional.id"])
    expect(clients.get(`Its replacement, ${way}`)).toMatchObject({ found: 40, doubled: duplicatesOf(way) });
  expect([duplicatesOf("without transactions"), duplicatesOf("with a transactional.id")]).toEqual([40, 0]);
  await clear(topics);
});

test("LB9 delivery-semantics: a crash loses or duplicates part of a batch, unless it is in a transaction", async () => {
  const { topics, clients } = await play("delivery-semantics");
  const log = await inTheLog(topics);
  const ordersWith = (name: string, copies: number) =>
    [...log.get("orders")!.keys()].filter((order) => (log.get(name)!.get(order) ?? 0) === copies);
  expect(Array.from(clients.keys(), (name) => [name, ordersWith(name, 0), ordersWith(name, 2)])).toEqual([
    ["at-most-once", [25, 26, 27, 28, 29, 30], []],
    ["at-least-once", [], [21, 22, 23, 24]],
    ["exactly-once", [], []],
  ]);
  expect([...clients.values()]).toMatchObject([
    { found: 34, lost: 6, doubled: 0, aborted: 0 },
    { found: 40, lost: 0, doubled: 4, aborted: 0 },
    { found: 40, lost: 0, doubled: 0, aborted: 4, read_again: 4 },
  ]);
  await clear(topics);
});

test("LB4 LB9 delivery-semantics runs in a single process, and cleans up if it is stopped after the crash", async () => {
  await using single = await startCluster({ ephemeral: true, args: ["--brokers", "1"] });
  const headers = { authorization: `Bearer ${single.ready.token}` };
  const run = async (stopsAt: string | null) => {
    let output = "";
    for await (const text of (await single.control("/lab/delivery-semantics")).body!.pipeThrough(
      new TextDecoderStream(),
    )) {
      output += text;
      if (stopsAt !== null && text.includes(stopsAt)) await single.fetch("/lab", { method: "DELETE", headers });
    }
    for (const path of ["/topics", "/groups"]) expect(JSON.stringify(await single.json(path))).not.toContain("lab-");
    return output;
  };
  expect(await run("All three crash")).toContain('"outcome":"stopped"');
  const output = await run(null);
  expect(output).toContain("removed (no heartbeat within its session timeout)");
  expect(output).toContain("at-most-once: 6 orders lost, 0 duplicated");
});

test("slow-consumer: a slow member is evicted, but stays with smaller polls", async () => {
  const { topics, clients } = await play("slow-consumer");
  expect(clients.get("slow, 50 at once")!.thrown_out).toBeGreaterThan(0);
  expect(clients.get("slow, 10 at once")).toMatchObject({ thrown_out: 0 });
  await clear(topics);
});

test("rebalance-storm: the consumer protocol revokes fewer partitions and pauses them for less time", async () => {
  const { topics, clients } = await play("rebalance-storm");
  const [classic, consumer] = [clients.get("classic protocol")!, clients.get("consumer protocol")!];
  expect(consumer.taken_away).toBeLessThan(classic.taken_away!);
  await clear(topics);
});

test("LB5 after Ctrl-C during a run, the cluster recovers and the lab's resources are removed", async () => {
  const child = spawn(process.execPath, [entry, "lab", "split", "--json", "--data-dir", cluster.dataDir], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const exited = once(child, "exit");
  let end: LabLine | null = null;
  for await (const text of createInterface({ input: child.stdout })) {
    const line = JSON.parse(text) as LabLine;
    if (line.lab === "step" && line.text.includes("is isolated")) child.kill("SIGINT");
    end = line;
  }
  expect(await exited).toEqual([130, null]);
  expect(end).toMatchObject({ lab: "ends", outcome: "stopped", healthy: true });
  const { data } = await cluster.json<{ data: { name: string }[] }>("/topics?prefix=lab-split");
  expect(data).toEqual([]);
  // The audit log records the broker's isolation.
  expect(JSON.stringify(await cluster.json("/actions"))).toMatch(/"before":"running","after":"isolated"/);
});

test("LB5 if the gateway dies during a run, the supervisor restores the broker", async () => {
  const { processes } = JSON.parse(readFileSync(join(cluster.dataDir, "cluster.lock"), "utf8")) as {
    processes: { pid: number }[];
  };
  const brokers = new Set(cluster.ready.brokers.map(({ pid }) => pid));
  const states = async () => {
    const { data } = await cluster.json<{ data: { process: { state: string; pid: number } }[] }>("/brokers");
    for (const { process: row } of data) brokers.add(row.pid);
    return data.map((broker) => broker.process.state);
  };
  await states();
  const gateway = processes.find(({ pid }) => !brokers.has(pid))!;
  const run = await cluster.control("/lab/split");
  for await (const text of run.body!.pipeThrough(new TextDecoderStream()))
    if (text.includes("was elected leader")) {
      expect(await states()).toContain("isolated");
      process.kill(gateway.pid, "SIGKILL");
      break;
    }
  await waitFor(async () => (await states()).every((state) => state === "running"), { what: "every broker to run" });
  await clear(["lab-split"]);
  // A process that runs again is still fenced until its next heartbeat, and its replicas rejoin the ISR after that.
  const unavailableReason = async () =>
    (await cluster.json<{ hindrance: string | null }>("/lab/split?dry_run=1", { method: "POST" })).hindrance;
  await waitFor(async () => (await unavailableReason()) === null, {
    what: "the cluster to be ready for the next scenario",
  });
});

test("LB2 LB3 guests learn which access they need, and an unknown scenario's error lists the valid ones", async () => {
  const guest = await cluster.fetch("/lab/split", { method: "POST" });
  expect([guest.status, await guest.text()]).toEqual([401, expect.stringContaining("token")]);
  const outlook = await cluster.json("/lab/split?dry_run=1", { method: "POST" });
  expect(outlook).toMatchObject({ hindrance: null, acts: [{ verb: "isolate" }], under_load: [] });
  const unknown = await vitrine("lab", "splitt");
  expect(unknown.exitCode).toBe(1);
  for (const name of LAB_SCENARIO_NAMES) expect(unknown.output).toContain(name);
});
