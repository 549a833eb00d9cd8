/** Brokers join and leave a running `vitrine up`. */
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { BrokerSummary, ClusterReply } from "@vitrine/api";
import { Kafka } from "kafkajs";
import { afterAll, expect, test } from "vitest";
import type * as Library from "../../../apps/vitrine/src/index.ts";
import { giveUpBackup } from "../../fixtures/cluster/backups.ts";
import { type ReadyFile, type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { createTopic, produce, valuesOf } from "../../fixtures/cluster/topics.ts";
import { callJson } from "../../fixtures/http/json-call.ts";
import { vitrineEntry } from "../../fixtures/cluster/vitrine-entry.ts";

const SLOW = { timeout: 240_000 };
const root = mkdtempSync(join(tmpdir(), "vitrine-resize-"));
afterAll(() => rmSync(root, { recursive: true, force: true }));
const { run } = await commandLine(() => ({}));

async function vitrine({ dataDir }: RunningCluster, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await run([...args, "--data-dir", dataDir]);
  expect(code, stdout + stderr).toBe(0);
  return stdout;
}
const idsOf = (nodes: readonly { id: number }[]) => nodes.map(({ id }) => id);
const processesOf = async (cluster: RunningCluster) => idsOf((await cluster.json<ClusterReply>("/cluster")).processes);

test("a secured cluster keeps its changed brokers in status, a backup and a restart (UR2 UR3 UR5)", SLOW, async () => {
  const [dataDir, backup] = [join(root, "data"), join(root, "backup")];
  const options = { secure: true, args: ["--brokers", "1"] };
  {
    await using cluster = await startCluster({ ...options, dataDir });
    const operator = await cluster.createUser("olga", { role: "operator" });
    expect((await operator.fetch("/brokers", { method: "POST" })).status).toBe(403);
    expect(await vitrine(cluster, "brokers", "add")).toContain("Broker 2");
    expect(JSON.parse(await vitrine(cluster, "brokers", "add", "--json"))).toEqual({ id: 3 });
    await createTopic(cluster, "orders", { assignments: { 0: [2], 1: [3] } });
    await produce(cluster, "orders", "moved");
    await produce(cluster, "orders", "stayed", "partition=1");
    await vitrine(cluster, "brokers", "remove", "2");
    expect(existsSync(join(dataDir, "broker-2"))).toBe(false);
    expect(cluster.output).not.toContain("crashed");
    expect(idsOf((JSON.parse(await vitrine(cluster, "status", "--json")) as ReadyFile).brokers)).toEqual([1, 3]);
    await vitrine(cluster, "backup", backup);
  }
  for (const directory of [dataDir, giveUpBackup(backup)]) {
    await using cluster = await startCluster({ ...options, dataDir: directory });
    expect(await processesOf(cluster)).toEqual([1, 3]);
    expect([await valuesOf(cluster, "orders", 0), await valuesOf(cluster, "orders", 1)]).toEqual([
      ["moved"],
      ["stayed"],
    ]);
    expect(await vitrine(cluster, "brokers", "add")).toContain("Broker 2");
  }
});

test("a rejected change leaves the brokers as they are (UR1 UR3 UR4)", SLOW, async () => {
  await using cluster = await startCluster({ args: ["--brokers", "1", "--restart", "on-crash"] });
  const headers = { authorization: `Bearer ${cluster.ready.token}` };
  const remove = (id: number) => cluster.fetch(`/brokers/${id}`, { method: "DELETE", headers });
  expect((await cluster.fetch("/brokers", { method: "POST" })).status).toBe(401);
  const dir = join(cluster.dataDir, "broker-2");
  mkdirSync(dir);
  writeFileSync(join(dir, "metadata.db"), "");
  expect(await (await cluster.control("/brokers")).text()).toContain("has the data of an earlier broker");
  rmSync(dir, { recursive: true });

  // A file in place of its directory fails the start, so this broker never registers.
  writeFileSync(dir, "");
  expect(await (await cluster.control("/brokers")).text()).toContain("DELETE /brokers/2");
  expect((await remove(2)).status).toBe(204);
  expect(await processesOf(cluster)).toEqual([1]);

  const both = await Promise.all([cluster.control("/brokers"), cluster.control("/brokers")]);
  expect(new Set(both.map(({ status }) => status))).toEqual(new Set([200, 409]));
  expect((await cluster.fetch("/brokers/2", { method: "DELETE" })).status).toBe(401);
  await createTopic(cluster, "only", { assignments: { 0: [2] } });
  await produce(cluster, "only", "copy");
  expect(await (await remove(2)).text()).toContain("broker-not-drained");
  expect(await (await remove(1)).text()).toContain("broker-is-voter");
  expect((await remove(9)).status).toBe(404);
  expect([await processesOf(cluster), await valuesOf(cluster, "only")]).toEqual([[1, 2], ["copy"]]);
});

test("QV1 brokers that joined a running sole voter become voters at the next start", SLOW, async () => {
  const options = { dataDir: join(root, "voters"), args: ["--brokers", "1"] };
  {
    await using cluster = await startCluster(options);
    for (const id of [2, 3]) expect(await (await cluster.control("/brokers")).json()).toEqual({ id });
    await createTopic(cluster, "orders", { replication: 3 });
    await produce(cluster, "orders", "kept");
  }
  await using cluster = await startCluster(options);
  expect(cluster.output).toContain("Brokers 1, 2, 3 are now the voters");
  expect(await valuesOf(cluster, "orders")).toEqual(["kept"]);
});

test("startVitrine() adds, fills and removes a broker, also a dead one, and reset() keeps it", SLOW, async () => {
  const { startVitrine } = (await import(join(dirname(await vitrineEntry()), "index.js"))) as typeof Library;
  await using cluster = await startVitrine({ brokers: 2, topics: ["orders:6"] });
  const shares = async () => {
    const { data } = (await (await fetch(`${cluster.url}/brokers`)).json()) as { data: BrokerSummary[] };
    return data.map(({ replicas }) => replicas);
  };
  await expect(cluster.removeBroker(1)).rejects.toThrow("is a voter");
  await expect(cluster.removeBroker(2)).rejects.toThrow("new topics need 2 brokers");
  expect(await cluster.addBroker()).toBe(3);
  expect(await shares()).toEqual([6, 6, 0]);
  await cluster.balance({ throttle: 1_000_000 });
  expect(await shares()).toEqual([4, 4, 4]);
  await cluster.balance();
  await cluster.reset();
  expect(await shares()).toEqual([4, 4, 4]);
  await cluster.kill(3);
  await cluster.removeBroker(3);
  expect(await shares()).toEqual([6, 6]);
  await cluster.reset();
  expect(await cluster.addBroker()).toBe(3);
});

test("PB72 moves leave another tool's throttle, and status reports an unfinished removal", SLOW, async () => {
  await using cluster = await startCluster({ args: ["--brokers", "1", "--restart", "on-crash"] });
  const [rate, list] = ["leader.replication.throttled.rate", "leader.replication.throttled.replicas"];
  await createTopic(cluster, "listed", { partitions: 4, config: { [list]: "0:1,3:9" } });
  await createTopic(cluster, "starred", { partitions: 4, config: { [list]: "*" } });
  await createTopic(cluster, "plain", { partitions: 4 });
  const admin = new Kafka({ brokers: [cluster.bootstrapServers] }).admin();
  const resources = [{ type: 4, name: "1", configEntries: [{ name: rate, value: "7654321" }] }];
  await admin.alterConfigs({ validateOnly: false, resources }).finally(() => admin.disconnect());
  const paths = ["/brokers/1", "/topics/listed", "/topics/starred", "/topics/plain"];
  const configs = async () => JSON.stringify(await Promise.all(paths.map((path) => cluster.json(`${path}/config`))));
  await expect.poll(configs).toContain("7654321");
  const before = await configs();

  await cluster.control("/brokers");
  expect(await vitrine(cluster, "brokers", "balance", "--execute", "--throttle", "1000000")).toContain("0 -> 6");
  expect(await vitrine(cluster, "brokers", "list")).toMatch(/^BROKER +ADDRESS +STATE +REPLICAS +LEADERS$/m);
  expect(await configs()).toBe(before);
  await callJson(cluster, "DELETE", "/brokers/2/drain");
  await callJson(cluster, "PUT", "/brokers/2/drain", { throttle: null });
  const isReported = async () => JSON.stringify(await cluster.json("/cluster/problems")).includes("broker-drained");
  await waitFor(isReported, { what: "the drained broker's problem", timeoutMs: 30_000 });
  expect(await vitrine(cluster, "status")).toContain("brokers remove 2");
  await vitrine(cluster, "brokers", "remove", "2");
  await waitFor(async () => !(await isReported()), { what: "the problem to clear" });
  expect(await configs()).toBe(before);
});
