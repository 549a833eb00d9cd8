/** DF14 to DF16 with real I/O errors, which SQLite reports as corruption. No stored byte changes. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ProblemList } from "@vitrine/api";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { createTopic, produce, valuesOf } from "../../fixtures/cluster/topics.ts";
import { compileLibrary, compiler } from "../../fixtures/storage/preload.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

describeWith(compiler, "reads that fail with EIO", () => {
  const root = mkdtempSync(join(tmpdir(), "vitrine-read-errors-"));
  const dataDir = join(root, "data");
  const flag = join(root, "failing");
  const env = { LD_PRELOAD: join(root, "failing-reads.so"), FAILING_READS: flag };
  // After a slow start, the scrub would already have cached the pages whose reads must fail.
  const noScrub = { VITRINE_SET_VITRINE_SCRUB_BYTES_PER_SECOND: "0" };
  const start = () => startCluster({ dataDir, env: { ...env, ...noScrub }, args: ["--brokers", "1"] });
  const names = () => readdirSync(join(dataDir, "broker-1"));
  const values = ["a", "b", "c"];

  beforeAll(async () => {
    compileLibrary("failing-reads.c", env.LD_PRELOAD);
    await using cluster = await start();
    await createTopic(cluster, "orders");
    for (const value of values) await produce(cluster, "orders", value);
    // The records stay in the WAL.
    process.kill(cluster.ready.brokers[0]!.pid, "SIGKILL");
  });
  afterEach(() => rmSync(flag, { force: true }));
  afterAll(() => rmSync(root, { recursive: true, force: true }));

  test("DF14 a start fails, and the next one has every record", async () => {
    for (const part of [".db-wal", "/data-delete"]) {
      writeFileSync(flag, part);
      await expect(start()).rejects.toThrow(/\.db(?:-wal)? cannot be read \(EIO.*verify --accept-loss/);
    }
    rmSync(flag);
    await using cluster = await start();
    expect(await valuesOf(cluster, "orders")).toEqual(values);
    expect(names().join()).not.toMatch(/orphan|losses/);
  });

  test("DF16 a running broker recovers when the reads succeed again", async () => {
    await using cluster = await start();
    writeFileSync(flag, "/data-delete");
    expect((await cluster.fetch("/topics/orders/partitions/0/records?offset=earliest")).ok).toBe(false);
    const written = produce(cluster, "orders", "d");
    const hasFailed = () => readFileSync(join(dataDir, "logs/broker-1.log"), "utf8").includes("unreadable page");
    await waitFor(hasFailed, { what: "a write to meet a failed read", everyMs: 10 });
    rmSync(flag);
    await written;
    values.push("d");
    await expect.poll(() => valuesOf(cluster, "orders").catch(String)).toEqual(values);
    // The list still has the kill with which the directory was prepared.
    const kinds = async () => (await cluster.json<ProblemList>("/cluster/problems")).problems.map(({ kind }) => kind);
    await expect.poll(async () => (await kinds()).filter((kind) => kind !== "unexpected-exit")).toEqual([]);
  });

  test("DF15 after a permanent error, the node starts once the loss is accepted", async () => {
    const failing = names().findLast((name) => /^data-delete.*\.db$/.test(name))!;
    {
      await using before = await start();
      // Its retention gives it a file of its own.
      await createTopic(before, "other", { config: { "retention.ms": "7777777" } });
      await produce(before, "other", "kept");
    }
    writeFileSync(flag, failing);
    const [command] = /vitrine verify --accept-loss[^`]*/.exec(await start().then(() => "", String))!;
    const vitrine = await commandLine(() => ({ env }));
    const { stderr } = await vitrine.shell(`npx ${command}`, root);
    expect(stderr).toContain(".unreadable.orphan");
    await using cluster = await start();
    await createTopic(cluster, "later");
    expect(await produce(cluster, "later", "e")).toBe(0);
    expect(await valuesOf(cluster, "other")).toEqual(["kept"]);
  });
});
