/** A backup that is started long after it was taken: what stays, and what must not run. */
import { hash } from "node:crypto";
import { cpSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import kafkajs from "kafkajs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { createTopic, json, produce, valuesOf } from "../../fixtures/cluster/topics.ts";
import { ConnectClient } from "../../fixtures/connect/connect.ts";

const DAY_MS = 86_400_000;
const POLL = { timeout: 60_000 };
const root = mkdtempSync(join(tmpdir(), "vitrine-copy-"));
const [backup, restored] = [join(root, "backup"), join(root, "restored")];
const { run } = await commandLine(() => ({}));
afterAll(() => rmSync(root, { recursive: true, force: true, maxRetries: 20 }));

function startAfter(days: number, dataDir: string): Promise<RunningCluster> {
  const shiftClock = `const now = Date.now; Date.now = () => now() + ${days * DAY_MS};`;
  const env = {
    NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(shiftClock)}`,
    VITRINE_SET_LOG_RETENTION_CHECK_INTERVAL_MS: "50",
    VITRINE_SET_OFFSETS_RETENTION_CHECK_INTERVAL_MS: "50",
  };
  return startCluster({ dataDir, env, args: ["--brokers", "1"] });
}

/** Resolves when retention has run twice, which a record in a topic without retention time shows. */
async function untilRetentionRan(cluster: RunningCluster): Promise<void> {
  for (const value of ["first", "second"]) {
    await produce(cluster, "canary", value);
    await expect.poll(() => valuesOf(cluster, "canary"), POLL).toEqual([]);
  }
}

const sinkOf = (name: string) => {
  const file = join(root, name);
  return { "connector.class": "FileStreamSink", "value.converter": "StringConverter", topics: "orders", file };
};
const linesOf = (name: string) => readFileSync(join(root, name), { encoding: "utf8", flag: "a+" }).trim().split("\n");
const offsetsOf = async (cluster: RunningCluster) => (await cluster.fetch("/groups/billing")).status;
const digestsOf = (dir: string) =>
  readdirSync(dir, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => `${name} ${hash("sha1", readFileSync(join(parentPath, name)))}`);

beforeAll(async () => {
  await using cluster = await startAfter(0, join(root, "data"));
  for (const topic of ["orders", "history", "from-kafka"]) await createTopic(cluster, topic);
  await createTopic(cluster, "canary", { config: { "retention.ms": "1" } });
  await produce(cluster, "orders", "real");
  const connect = new ConnectClient(cluster.ready.connect!);
  for (const name of ["resumed", "left"]) await connect.create(name, sinkOf(name));
  await waitFor(() => ["resumed", "left"].every((name) => linesOf(name).includes("real")), { what: "both sinks" });

  const timestamp = Date.now() - 40 * DAY_MS;
  await cluster.fetch("/topics/history/records", json("POST", [{ value_text: "old", timestamp }]));
  const kafka = new kafkajs.Kafka({ brokers: [cluster.bootstrapServers], logLevel: kafkajs.logLevel.NOTHING });
  const [producer, admin] = [kafka.producer(), kafka.admin()];
  await Promise.all([producer.connect(), admin.connect()]);
  await producer.send({ topic: "from-kafka", messages: [{ value: "old", timestamp: String(timestamp) }] });
  await admin.setOffsets({ groupId: "billing", topic: "orders", partitions: [{ partition: 0, offset: "1" }] });
  await Promise.all([producer.disconnect(), admin.disconnect()]);
  expect(await run(["backup", backup, "--data-dir", cluster.dataDir])).toMatchObject({ code: 0 });
}, 180_000);

test("B120 imported records outlast a restart, and a Kafka client's old records expire", async () => {
  await using cluster = await startAfter(6, join(root, "data"));
  await untilRetentionRan(cluster);
  expect([await valuesOf(cluster, "history"), await valuesOf(cluster, "from-kafka")]).toEqual([["old"], []]);
});

test("BK13 no command changes the backup, even after a rename", async () => {
  const [before, renamed] = [digestsOf(backup), join(root, "renamed")];
  renameSync(backup, renamed);
  for (const command of [
    ["up", "--port", "0", "--detach", "--data-dir", renamed],
    ["recover", renamed, "--yes"],
    ["verify", "--accept-loss", join(renamed, "broker-1")],
  ])
    expect(await run(command)).toMatchObject({ code: 1, stderr: expect.stringMatching(/is a backup.*cp -a/) });
  renameSync(renamed, backup);
  expect(digestsOf(backup)).toEqual(before);
});

test("B121 CN17 a copy keeps its data for a full period, and runs only the connectors that are resumed", async () => {
  cpSync(backup, restored, { recursive: true });
  const [atBackup, problems] = [linesOf("left"), "/cluster/problems"];
  {
    await using copy = await startAfter(30, restored);
    expect(copy.output).toContain("Connectors are stopped");
    const connect = new ConnectClient(copy.ready.connect!);
    for (const name of ["resumed", "left"]) await connect.untilStates(name, "STOPPED ");
    await expect.poll(async () => (await copy.fetch(problems)).text(), POLL).toContain("PUT /connectors/left/resume");
    await produce(copy, "orders", "experiment");
    await connect.request("PUT", "/connectors/resumed/resume");
    await connect.create("new", sinkOf("new"));
    await expect.poll(() => linesOf("resumed"), POLL).toContain("experiment");
  }
  {
    await using copy = await startAfter(36, restored);
    await produce(copy, "orders", "later");
    await untilRetentionRan(copy);
    for (const name of ["resumed", "new"]) await expect.poll(() => linesOf(name), POLL).toContain("later");
    expect(linesOf("left")).toEqual(atBackup);
    expect([await valuesOf(copy, "history"), await offsetsOf(copy)]).toEqual([["old"], 200]);
    expect(await valuesOf(copy, "orders")).toEqual(["real", "experiment", "later"]);
  }
  await using copy = await startAfter(38, restored);
  await expect.poll(() => valuesOf(copy, "orders"), POLL).toEqual(["later"]);
  await expect.poll(async () => [await valuesOf(copy, "history"), await offsetsOf(copy)], POLL).toEqual([[], 404]);
}, 240_000);
