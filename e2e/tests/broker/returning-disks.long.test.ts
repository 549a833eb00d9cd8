/** Directories that return older or damaged: nothing is lost while a replica has it, and every loss is a problem. */
import { cpSync, globSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ProblemList } from "@vitrine/api";
import { expect, onTestFinished, test } from "vitest";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { createTopic, describeTopic, produce, valuesOf } from "../../fixtures/cluster/topics.ts";

const vitrine = await commandLine(() => ({}));
const OFFLINE: unknown = expect.objectContaining({ topic: "audit", state: "offline", cause: "set-aside" });

function directories() {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-returning-"));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true, maxRetries: 20 }));
  const dataDir = join(dir, "data");
  return { dataDir, node: join(dataDir, "broker-1"), copy: join(dir, "copy") };
}

async function lossesOf(cluster: RunningCluster) {
  const { problems } = await cluster.json<ProblemList>("/cluster/problems");
  return problems.filter(({ kind }) => kind === "data-loss");
}

const untilLoss = (cluster: RunningCluster) => waitFor(async () => (await lossesOf(cluster))[0], { what: "a loss" });

const untilLeader = (cluster: RunningCluster, topic: string) =>
  waitFor(async () => (await describeTopic(cluster, topic)).partitions[0]!.leader > 0, {
    what: `a leader of ${topic}`,
  });

test("M152 M141 a leader from a snapshot gets its replicated records back, and its sole replica is reported", async () => {
  const { dataDir, node, copy } = directories();
  const rollBack = () => {
    rmSync(node, { recursive: true });
    cpSync(copy, node, { recursive: true });
  };
  {
    await using cluster = await startCluster({ dataDir });
    await createTopic(cluster, "contracts", { assignments: { 0: [1, 2, 3] } });
    await createTopic(cluster, "notes", { assignments: { 0: [1] } });
    for (const topic of ["contracts", "notes"]) await produce(cluster, topic, "draft");
    await cluster.control("/brokers/1/freeze");
    cpSync(node, copy, { recursive: true, filter: (path) => !path.endsWith("ballast") });
    await cluster.control("/brokers/1/unfreeze");
    await produce(cluster, "contracts", "signed");
  }
  rollBack();
  {
    await using cluster = await startCluster({ dataDir });
    await produce(cluster, "contracts", "next");
    await expect.poll(() => valuesOf(cluster, "contracts")).toEqual(["draft", "signed", "next"]);
    await produce(cluster, "notes", "lost");
    // If a peer was a witness, M157 already suspects the sole replica. The next start must report it again.
    for (const { id, losses } of await lossesOf(cluster)) {
      expect(losses).toMatchObject([{ topic: "notes", first_offset: 1, state: "possible" }]);
      expect(await vitrine.run(["dismiss", id, "--data-dir", dataDir])).toMatchObject({ code: 0 });
    }
    await expect.poll(() => lossesOf(cluster)).toEqual([]);
  }
  rollBack();
  await using cluster = await startCluster({ dataDir });
  expect((await untilLoss(cluster)).losses).toMatchObject([{ topic: "notes", first_offset: 1, cause: "sole-replica" }]);
  await expect.poll(() => valuesOf(cluster, "contracts")).toEqual(["draft", "signed", "next"]);
});

test("M140 PB22 a sole broker's lost WAL is a problem across restarts, until it is dismissed", async () => {
  const { dataDir, node, copy } = directories();
  const start = () => startCluster({ dataDir, args: ["--brokers", "1"] });
  {
    await using cluster = await start();
    await createTopic(cluster, "invoices");
    await untilLeader(cluster, "invoices");
  }
  const [file, ...others] = globSync(join(node, "data-delete*.db"));
  expect(others).toEqual([]);
  cpSync(file!, copy);
  {
    await using cluster = await start();
    await produce(cluster, "invoices", "first");
    await cluster.control("/brokers/1/kill");
  }
  // The copy undoes any checkpoint that an idle broker ran before the kill, so the record is only in the WAL.
  cpSync(copy, file!);
  rmSync(`${file}-wal`);
  {
    await using cluster = await start();
    await untilLoss(cluster);
  }
  {
    await using cluster = await start();
    const { id, losses } = await untilLoss(cluster);
    expect(losses).toMatchObject([{ topic: "invoices", partition: 0, first_offset: 0, state: "possible" }]);
    expect(await (await cluster.fetch("/metrics")).text()).toContain('vitrine_data_loss_partitions{topic="invoices"');
    expect((await vitrine.run(["status", "--data-dir", dataDir])).stdout).toContain("invoices may have lost records");
    expect(await vitrine.run(["dismiss", id, "--data-dir", dataDir])).toMatchObject({ code: 0 });
  }
  await using cluster = await start();
  await produce(cluster, "invoices", "second");
  expect(await lossesOf(cluster)).toEqual([]);
});

test("a damaged file keeps its only replica offline, until it is put back or given up (M32 DF20 PB26)", async () => {
  const { dataDir, node, copy } = directories();
  const start = () => startCluster({ dataDir, args: ["--brokers", "2", "--controllers", "1"] });
  const damage = () => {
    const file = join(
      node,
      readdirSync(node).findLast((name) => /^data-delete.*\.db$/.test(name))!,
    );
    cpSync(file, copy);
    writeFileSync(file, Buffer.alloc(8192, 0xff));
    return file;
  };
  const expectOffline = async (cluster: RunningCluster) => {
    await expect.poll(async () => (await lossesOf(cluster))[0]?.losses).toContainEqual(OFFLINE);
    expect((await describeTopic(cluster, "audit")).partitions[0]!.leader).not.toBeGreaterThan(0);
  };
  {
    await using cluster = await start();
    await createTopic(cluster, "audit", { assignments: { 0: [1] } });
    await produce(cluster, "audit", "kept");
  }
  const file = damage();
  {
    await using cluster = await start();
    await expectOffline(cluster);
  }
  renameSync(copy, `${file}.orphan`);
  {
    await using cluster = await start();
    await untilLeader(cluster, "audit");
    expect(await valuesOf(cluster, "audit")).toEqual(["kept"]);
  }
  damage();
  await using cluster = await start();
  await expectOffline(cluster);
  const { stdout } = await vitrine.run(["status", "--data-dir", dataDir]);
  expect(stdout).toContain(`vitrine topics accept-loss audit --partition 0 --data-dir ${dataDir}`);
  const accepted = await vitrine.run(["topics", "accept-loss", "audit", "-p", "0", "--data-dir", dataDir]);
  expect(accepted).toMatchObject({ code: 0, stdout: expect.stringContaining("Possibly lost: offsets 0 and later") });
  expect(await produce(cluster, "audit", "new")).toBe(0);
});
