/**
 * Acknowledged records survive SIGKILL of all processes, corrupted bytes and a truncated WAL. The files are verified
 * with SQLite alone.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TopicDetail } from "@vitrine/api";
import Database from "better-sqlite3";
import { Kafka, logLevel } from "kafkajs";
import { afterEach, beforeEach, expect, test } from "vitest";
import { startCluster, waitFor, type RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { truncateWal, filesOf, flipByte, readStored } from "../../fixtures/storage/data-files.ts";
import { LiveClient } from "../../fixtures/http/live-client.ts";
import { expectProblem } from "../../fixtures/http/problems.ts";
import { childrenOf } from "../../fixtures/system/process-memory.ts";
import { QueueClient } from "../../fixtures/http/queue-client.ts";
import { repairEvents } from "../../fixtures/storage/repair-events.ts";
import { SseReader } from "../../fixtures/http/sse.ts";
import { createTopic, describeTopic, produce, valuesOf } from "../../fixtures/cluster/topics.ts";
import { findAnomalies, readAll, WriteLoad } from "../../fixtures/workloads/write-load.ts";

let dataDir: string;
let cluster: RunningCluster | null = null;
beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), "vitrine-durable-"));
});
afterEach(async () => {
  await cluster?.stop();
  cluster = null;
  rmSync(dataDir, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
});

const isGone = (pid: number) => {
  try {
    process.kill(pid, 0);
    return false;
  } catch {
    return true;
  }
};

/** Sends SIGKILL to the supervisor, the gateway and every broker at once. */
async function killEverything(running: RunningCluster): Promise<void> {
  const pids = [
    running.ready.pid,
    ...childrenOf(running.ready.pid).map((child) => child.pid),
    ...running.ready.brokers.map((broker) => broker.pid),
  ];
  const ended = new Promise((resolve) => running.supervisor.once("exit", resolve));
  for (const pid of new Set(pids)) {
    try {
      process.kill(pid, "SIGKILL");
    } catch {
      // The process has already exited with its supervisor.
    }
  }
  await ended;
  await waitFor(() => pids.every(isGone), { what: "every process to be gone" });
}

const isFull = async (topic: string) =>
  (await describeTopic(cluster!, topic)).partitions.every((partition) => partition.isr.length === 3);

test("after all processes are killed under load, every acknowledged record is at its offset, once and in order", async () => {
  cluster = await startCluster({ dataDir });
  await createTopic(cluster, "killed", { partitions: 3 });
  const load = new WriteLoad(cluster, "killed", { partitions: 3, timeout: "2s" });
  await waitFor(() => load.acknowledgedCount > 500, { what: "five hundred acknowledgements" });
  await killEverything(cluster);
  const report = await load.stop();
  cluster = await startCluster({ dataDir });
  await waitFor(() => isFull("killed"), { what: "every ISR to be full after the restart", timeoutMs: 30_000 });
  for (let partition = 0; partition < 3; partition++)
    expect(findAnomalies(report, partition, await readAll(cluster, "killed", partition))).toEqual([]);
  // Writes continue at the end of the log.
  expect(
    (await cluster.fetch("/topics/killed/values?acks=all&partition=0", { method: "POST", body: "-1" })).status,
  ).toBe(201);
});

test("every replica's files open with SQLite, describe their contents, and hold the produced bytes", async () => {
  cluster = await startCluster({ dataDir });
  await createTopic(cluster, "plain");
  const values = Array.from({ length: 20 }, (_, i) => `needle-${i}-in-the-haystack`);
  for (const value of values) await produce(cluster, "plain", value);
  // The files are also readable while the broker runs.
  const live = readStored(dataDir, 1, "plain");
  expect(live?.logEnd).toBeGreaterThan(0);
  await cluster.stop();
  cluster = null;
  for (const broker of [1, 2, 3]) {
    const stored = readStored(dataDir, broker, "plain");
    expect(stored, `broker ${broker}`).toMatchObject({ logStart: 0, logEnd: 20 });
    const bytes = Buffer.concat(stored!.batches.map((batch) => batch.bytes));
    for (const value of values) expect(bytes.includes(value), `${value} on broker ${broker}`).toBe(true);
    expect(stored!.batches.at(0)!.base).toBe(0);
    for (const [at, batch] of stored!.batches.entries())
      if (at > 0) expect(batch.base).toBe(stored!.batches[at - 1]!.last + 1);
    const db = new Database(stored!.file, { readonly: true });
    expect(db.pragma("integrity_check", { simple: true })).toBe("ok");
    expect(db.pragma("journal_mode", { simple: true })).toBe("wal");
    expect(db.prepare("SELECT topic_name, log_end FROM v_partitions WHERE topic_name = 'plain'").get()).toEqual({
      topic_name: "plain",
      log_end: 20,
    });
    db.close();
  }
});

async function readWithKafkajs(from: RunningCluster, topic: string, count: number): Promise<string[]> {
  const kafka = new Kafka({ brokers: from.bootstrapServers.split(","), logLevel: logLevel.NOTHING });
  // Every batch exceeds this limit, including the one after the gap.
  const consumer = kafka.consumer({ groupId: "kafkajs", maxBytesPerPartition: 1, maxWaitTimeInMs: 100 });
  const values: string[] = [];
  try {
    await consumer.subscribe({ topic, fromBeginning: true });
    await consumer.run({ eachMessage: ({ message }) => Promise.resolve(void values.push(String(message.value))) });
    await waitFor(() => values.length >= count, { what: () => `${count} records after ${values.join()}` });
    return values;
  } finally {
    await consumer.disconnect();
  }
}

test("a flipped bit is repaired from another replica; without one, readers get its offset until the loss is accepted", async () => {
  cluster = await startCluster({ dataDir });
  // One topic has its only replica on broker 1. The other has three replicas, and broker 1 leads it.
  await createTopic(cluster, "single", { assignments: { "0": [1] }, config: { "min.insync.replicas": "1" } });
  await createTopic(cluster, "threefold", { assignments: { "0": [1, 2, 3] } });
  for (let i = 0; i < 10; i++) {
    await produce(cluster, "single", `single-value-${i}!`);
    await produce(cluster, "threefold", `threefold-value-${i}!`);
  }
  await cluster.stop();
  for (const needle of ["single-value-5!", "threefold-value-5!"]) {
    const hit =
      filesOf(dataDir, 1, ".db").some((file) => flipByte(file, needle)) ||
      filesOf(dataDir, 1, ".db-wal").some((file) => flipByte(file, needle));
    expect(hit, `${needle} in a file of broker 1`).toBe(true);
  }
  const vitrine = await commandLine(() => ({}));
  const run = (...args: string[]) => vitrine.run([...args, "--data-dir", dataDir]);
  const verified = await run("verify");
  expect(verified.code, verified.stderr).toBe(2);
  expect(verified.stdout).toMatch(/broker-1.data-.*: single-0, offset 5 .* No good copy/);
  expect(verified.stdout).toMatch(/threefold-0, offset 5 .* Good copy on broker-2, broker-3\./);
  cluster = await startCluster({ dataDir });
  const running = cluster;
  await waitFor(() => isFull("threefold"), { what: "a full ISR" });
  await cluster.fetch("/elections", { method: "POST" });
  const written = (topic: string) => Array.from({ length: 10 }, (_, i) => `${topic}-value-${i}!`);
  const changesOf = async (name: string) =>
    (await repairEvents(running)).filter(({ topic }) => topic === name).map(({ change }) => change);

  expect(await run("verify")).toMatchObject({ code: 1, stderr: expect.stringContaining("is in use") });
  const backup = join(dataDir, "backup");
  expect(await run("backup", backup)).toMatchObject({ code: 0 });
  rmSync(filesOf(backup, 2, ".db").find((file) => file.includes("data-delete"))!);
  expect((await run("verify", backup)).stdout).toMatch(/is missing from .*broker-2/);
  const consumed = await run("consume", "threefold", "--exit-at-end");
  expect(consumed.stdout.trim().split("\n"), consumed.stderr).toEqual(written("threefold"));
  await expect.poll(() => changesOf("threefold")).toEqual(["damaged", "repaired"]);

  const detail = /single-0 is damaged at offset 5, .* `vitrine topics accept-loss single --partition 0`/;
  const response = await cluster.fetch("/topics/single/partitions/0/records?offset=5&limit=1");
  await expectProblem(response, { status: 500, kafka: [2, "CORRUPT_MESSAGE"], detail, retriable: false });
  for (const offset of [0, 4, 6, 9]) {
    const value = await cluster.fetch(`/topics/single/partitions/0/records/${offset}/value`);
    expect(value.status, `offset ${offset}`).toBe(200);
    expect(await value.text()).toBe(`single-value-${offset}!`);
  }
  const stuck = await run("consume", "single", "--exit-at-end");
  expect(stuck).toMatchObject({ code: 1, stderr: expect.stringMatching(detail) });
  const socket = await LiveClient.open(cluster.url);
  socket.send({ t: "sub", id: 1, topics: ["single"], from: "earliest" });
  await socket.nextWhere((frame) => detail.test(JSON.stringify(frame)), "the damage");
  const stream = await SseReader.open(new URL("/topics/single/records?offset=earliest", cluster.url));
  await stream.next(({ data }) => detail.test(data), "the damage");
  socket.socket.close();
  stream.close();
  const queue = await new QueueClient(cluster, "jobs").create({ topic: "single" });
  await queue.acceptAll(await queue.take(5));
  await expect.poll(async () => (await queue.call("POST", "/receive")).body.detail).toMatch(detail);
  const damageOf = async () => (await running.json<TopicDetail>("/topics/single")).damage;
  const ranges = [{ first_offset: 5, last_offset: 5 }];
  await expect.poll(damageOf).toMatchObject([{ partition: 0, broker: 1, state: "no-copy", ranges }]);

  expect((await run("topics", "accept-loss", "single", "--partition", "0")).stdout).toContain("offset 5 of single-0");
  const remaining = written("single").toSpliced(5, 1);
  expect(await valuesOf(cluster, "single")).toEqual(remaining);
  expect(await readWithKafkajs(cluster, "single", 9)).toEqual(remaining);
  expect((await queue.take(4)).map(({ offset }) => offset)).toEqual([6, 7, 8, 9]);
  await expect.poll(damageOf).toBeUndefined();
  await expect.poll(() => changesOf("single")).toEqual(["damaged", "no-copy", "loss-accepted"]);
  await expect
    .poll(() => running.json("/actions?action=accept-loss"))
    .toMatchObject({ data: [{ changes: [{ name: "single", after: "offset 5" }] }] });
  const internal = await cluster.json("/topics/__consumer_offsets/partitions/0/accept-loss", { method: "POST" });
  expect(internal).toMatchObject({ lost: [] });
  // Both topics still accept writes.
  expect(await produce(cluster, "single", "after")).toBe(10);
  expect(await produce(cluster, "threefold", "after")).toBe(10);
});

test("a killed broker whose WAL is truncated to 70 % rejoins, loses nothing acknowledged, and restores its files", async () => {
  cluster = await startCluster({ dataDir });
  await createTopic(cluster, "shortened", { assignments: { "0": [1, 2, 3], "1": [2, 3, 1], "2": [3, 1, 2] } });
  const load = new WriteLoad(cluster, "shortened", { partitions: 3, timeout: "3s" });
  await waitFor(() => load.acknowledgedCount > 500, { what: "five hundred acknowledgements" });
  expect((await cluster.control("/brokers/1/kill")).status).toBe(200);
  await waitFor(async () => (await describeTopic(cluster!, "shortened")).partitions.every((p) => p.leader !== 1), {
    what: "the leaders to move",
  });
  const wals = filesOf(dataDir, 1, ".db-wal").filter((file) => !file.includes("metadata"));
  expect(Math.max(...wals.map((file) => truncateWal(file, 0.7))), "frames that were cut off").toBeGreaterThan(0);
  expect((await cluster.control("/brokers/1/restart")).status).toBe(200);
  await waitFor(() => isFull("shortened"), { what: "broker 1 to be back in every ISR", timeoutMs: 30_000 });
  const report = await load.stop();
  for (let partition = 0; partition < 3; partition++)
    expect(findAnomalies(report, partition, await readAll(cluster, "shortened", partition))).toEqual([]);
  await cluster.stop();
  cluster = null;
  for (let partition = 0; partition < 3; partition++) {
    const [damaged, sound] = [
      readStored(dataDir, 1, "shortened", partition)!,
      readStored(dataDir, 2, "shortened", partition)!,
    ];
    expect(damaged.logEnd).toBe(sound.logEnd);
    const whole = (stored: typeof damaged) => Buffer.concat(stored.batches.map((batch) => batch.bytes));
    expect(whole(damaged).equals(whole(sound)), `partition ${partition} byte for byte as on broker 2`).toBe(true);
  }
});

test("a broker whose data and metadata WALs were truncated in a full outage does not lead, and no record is lost", async () => {
  cluster = await startCluster({ dataDir });
  await createTopic(cluster, "cut-cold", { assignments: { "0": [1, 2, 3] } });
  const load = new WriteLoad(cluster, "cut-cold", { partitions: 1, timeout: "2s" });
  await waitFor(() => load.acknowledgedCount > 300, { what: "three hundred acknowledgements" });
  await killEverything(cluster);
  const report = await load.stop();
  const wals = filesOf(dataDir, 1, ".db-wal");
  expect(Math.max(...wals.map((file) => truncateWal(file, 0.7))), "frames that were cut off").toBeGreaterThan(0);
  cluster = await startCluster({ dataDir });
  await waitFor(() => isFull("cut-cold"), { what: "broker 1 to be back in the ISR", timeoutMs: 30_000 });
  expect(findAnomalies(report, 0, await readAll(cluster, "cut-cold", 0))).toEqual([]);
});
