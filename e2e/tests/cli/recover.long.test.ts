/** Growing a cluster to three voters, and rebuilding one that has lost its majority. */
import { cpSync, globSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TopicSummary } from "@vitrine/api";
import Database from "better-sqlite3";
import { expect, onTestFinished, test } from "vitest";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { createTopic, describeTopic, produce, valuesOf } from "../../fixtures/cluster/topics.ts";
import { callJson, writeNumbered } from "../../fixtures/http/json-call.ts";
import { unpackDirectory } from "../../fixtures/storage/packed-directory.ts";

const { run } = await commandLine(() => ({}));
const env = {
  VITRINE_SET_OFFSETS_TOPIC_NUM_PARTITIONS: "3",
  VITRINE_SET_TRANSACTION_STATE_LOG_NUM_PARTITIONS: "3",
  VITRINE_SET_BROKER_SESSION_TIMEOUT_MS: "20000",
};
const POLL = { timeout: 60_000, interval: 250 };
const SUBJECT = "/services/schema_registry/subjects/notes-value/versions";

function adminOf(cluster: RunningCluster) {
  const admin = cluster.as("admin", "changed-password");
  const send = async (method: string, path: string, body?: unknown) => {
    const reply = await callJson(admin, method, path, body);
    expect(reply.status, JSON.stringify(reply.body)).toBeLessThan(300);
  };
  const topics = async () => (await admin.json<{ data: TopicSummary[] }>("/topics?internal=true")).data;
  const isInSync = async () => (await topics()).every((topic) => topic.under_replicated + topic.leaderless === 0);
  return { ...admin, send, topics, untilInSync: () => waitFor(isInSync, { what: "all replicas to be in sync" }) };
}

test("an earlier release's secured cluster grows, and is rebuilt from one node (QV1 QV4 QV5 QV6 QV15 DG33)", async () => {
  const root = mkdtempSync(join(tmpdir(), "vitrine-recover-"));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const dataDir = join(root, "data");
  unpackDirectory(join(import.meta.dirname, "../../fixtures/earlier-data/2026-12-26-secured.br"), dataDir);
  const clusterFile = join(dataDir, "cluster.json");
  const stored = () => JSON.parse(readFileSync(clusterFile, "utf8")) as object;
  const move = (name: string, from: string, to: string) => renameSync(join(from, name), join(to, name));
  const pay = (value: string) => ({ records: [{ topic: "payments", value }] });
  let backlog: string[];
  {
    await using cluster = await startCluster({ dataDir, env, args: ["--brokers", "2"] });
    const admin = adminOf(cluster);
    await createTopic(admin, "events", { partitions: 4, replication: 1 });
    await createTopic(admin, "payments", { replication: 2 });
    await createTopic(admin, "solo", { assignments: { 0: [1] } });
    await produce(admin, "solo", "lost");
    backlog = await writeNumbered(admin, "events", { partitions: 4, from: 0, count: 800 });
    await admin.send("PUT", "/groups/audit/offsets", { events: { 0: 7, 3: 9 } });
    await admin.send("POST", "/transactions:run", pay("first"));
    await admin.send("POST", SUBJECT, { schema: '"string"' });
  }
  // A third broker was added, but no voter yet.
  writeFileSync(clusterFile, JSON.stringify({ ...stored(), brokers: [1, 2, 3], grownFrom: 2 }));
  move("broker-1", dataDir, root);
  await expect(startCluster({ dataDir, env })).rejects.toThrow(/has lost its directory.*vitrine recover/);
  move("broker-1", root, dataDir);
  {
    await using cluster = await startCluster({ dataDir, env });
    const admin = adminOf(cluster);
    await expect.poll(stored, POLL).not.toHaveProperty("raisesReplication");
    const replicated = async () => (await admin.topics()).flatMap((one) => (one.replication === 3 ? [one.name] : []));
    await expect.poll(replicated, POLL).toEqual(["__consumer_offsets", "__transaction_state", "_schemas", "payments"]);
    const minIsr = async (topic: string) =>
      (await admin.json<{ data: { name: string; value: string }[] }>(`/topics/${topic}/config`)).data.find(
        ({ name }) => name === "min.insync.replicas",
      )?.value;
    await expect.poll(() => Promise.all(["_schemas", "payments"].map(minIsr)), POLL).toEqual(["2", "2"]);
    await admin.send("POST", "/reassignments", { topics: ["events", "orders"], replication: 3 });
    await expect.poll(replicated, POLL).toHaveLength(6);
    await admin.untilInSync();
    await admin.send("POST", "/brokers/1/kill");
    await waitFor(async () => !(await describeTopic(admin, "payments")).partitions[0]!.isr.includes(1), {
      what: "the remaining voters to fence broker 1",
    });
    await produce(admin, "payments", "without broker 1");
    expect((await run(["recover", dataDir, "--yes"])).stderr).toContain("stop the cluster first");
  }
  move("broker-1", dataDir, root);
  rmSync(join(dataDir, "broker-2"), { recursive: true });

  // A container's volume has one node's directory.
  cpSync(join(dataDir, "broker-3"), join(root, "volume/broker-3"), { recursive: true });
  const preview = await run(["recover", join(root, "volume")]);
  expect(preview).toMatchObject({ code: 1, stderr: expect.stringContaining("--yes") });
  expect(preview.stdout).toContain("at offset 0:\n  solo: 0\n");
  // A node with peers would drop these logs, and fetch them again.
  const dataFiles = () => globSync(join(root, "volume/broker-3/data-*.db"));
  const damaged = dataFiles();
  for (const file of damaged) new Database(file).exec("UPDATE leader_epochs SET epoch = epoch + 1792").close();
  expect((await run(["recover", join(root, "volume"), "--dry-run"])).stderr).toContain("Put the file back");
  expect(dataFiles()).toEqual(damaged);
  const salvaged = await run(["recover", join(root, "volume"), "--yes"]);
  expect(salvaged).toMatchObject({ code: 0, stdout: expect.stringContaining("at offset 0:\n  solo: 0\n\nDamaged:") });

  const { stdout } = await run(["recover", dataDir, "--yes", "--json"]);
  const events = stdout.trim().split("\n").slice(-2);
  expect(events.map((line) => JSON.parse(line) as unknown)).toMatchObject([
    { event: "plan", node: 3, without_replica: [{ topic: "solo", partition: 0 }], out_of_sync: [], damage: [] },
    { event: "done" },
  ]);

  rmSync(join(dataDir, "broker-1"), { recursive: true });
  move("broker-1", root, dataDir);
  await using cluster = await startCluster({ dataDir, env });
  const admin = adminOf(cluster);
  await expect.poll(() => cluster.output, POLL).toContain("without the data of node 1");
  const [, path = ""] = /recover (\S+) --rejoin`/.exec(cluster.output)!;
  expect(await run(["recover", path, "--rejoin"])).toMatchObject({ code: 0, stderr: "" });
  await admin.send("POST", "/brokers/1/restart");
  await admin.untilInSync();
  const read = async () => (await Promise.all([0, 1, 2, 3].map((at) => valuesOf(admin, "events", at)))).flat().sort();
  await expect.poll(read, POLL).toEqual(backlog.sort());
  await expect
    .poll(() => admin.json("/groups/audit/offsets"), POLL)
    .toMatchObject({ offsets: { events: { 0: 7, 3: 9 } } });
  await admin.send("POST", "/transactions:run", pay("rebuilt"));
  await expect.poll(() => valuesOf(admin, "payments"), POLL).toEqual(["first", "without broker 1", "rebuilt"]);
  expect(await admin.json(`${SUBJECT}/1`)).toMatchObject({ schema: '"string"' });
  expect(await cluster.as("billing", "billing-password").json("/tokens")).toMatchObject({ data: [{ name: "ci" }] });
  expect(await valuesOf(admin, "solo")).toEqual(["lost"]);
  expect(await produce(admin, "solo", "new")).toBe(1);
}, 600_000);
