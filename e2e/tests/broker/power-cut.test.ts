/**
 * A power cut loses no acknowledged write. Real processes run under a library that traces their disk calls, and the
 * files are then rebuilt as they were at many instants, without the changes that had not been synced.
 */
import { spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { crc32 } from "node:zlib";
import { randomBelow, seededRandom } from "@vitrine/core";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { type Acknowledged, findLosses } from "../../../packages/storage/test/sqlite/acknowledged.ts";
import { freshDir, removeDir } from "../../../packages/storage/test/sqlite/open-store.ts";
import type { Workload } from "../../../packages/storage/test/sqlite/power-cut-writer.ts";
import { type Served, startCluster } from "../../fixtures/cluster/cluster.ts";
import { createTopic, valuesOf } from "../../fixtures/cluster/topics.ts";
import { type DiskCall, readTrace, type Survival, TracedDisk } from "../../fixtures/storage/disk-trace.ts";
import { compileLibrary, compiler } from "../../fixtures/storage/preload.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { ROOT } from "../../tools/run-command.ts";

const WRITER = join(ROOT, "packages/storage/test/sqlite/power-cut-writer.ts");
/** It only detects a hang, which the test's own timeout cannot interrupt. */
const WRITER_TIMEOUT_MS = 300_000;
const SEED = process.env.VITRINE_TEST_SEED;
/** Most syncs repeat an earlier situation, so only a run with a seed cuts before all of them. */
const CUTS_PER_SITUATION = SEED === undefined ? 1 : Infinity;

const random = seededRandom(Number(SEED ?? 1));
/** A disk may also write changes early and in any order, which exposes a missing sync between two of them. */
const SURVIVORS: Record<string, Survival> = {
  "no unsynced changes": () => false,
  "the unsynced deletions and renames, and each file's first write": ({ type }, index) =>
    type === "write" ? index === 0 : ["unlink", "rename"].includes(type),
  "the names of new files": ({ type }) => type === "create",
  "a random half of the unsynced changes": () => randomBelow(random, 2) === 0,
};

describeWith(compiler, "a power cut loses nothing that was acknowledged", () => {
  const root = freshDir();
  const rebuilt = join(root, "rebuilt");
  const env = {
    LD_PRELOAD: join(root, "disk-trace.so"),
    TRACED_DIR: join(root, "traced"),
    DISK_TRACE: join(root, "calls"),
    DISK_TRACE_KILL: join(root, "kill"),
  };

  beforeAll(() => compileLibrary("disk-trace.c", env.LD_PRELOAD));
  beforeEach(() => {
    removeDir(env.TRACED_DIR);
    mkdirSync(env.TRACED_DIR);
    writeFileSync(env.DISK_TRACE, "");
  });
  afterAll(() => removeDir(root));

  function run(workload: Workload): Acknowledged[] {
    const { stdout, stderr, status, signal } = spawnSync(
      process.execPath,
      [WRITER, join(env.TRACED_DIR, "node"), workload],
      {
        env: { ...process.env, ...env },
        encoding: "utf8",
        timeout: WRITER_TIMEOUT_MS,
      },
    );
    rmSync(env.DISK_TRACE_KILL, { force: true });
    expect(signal ?? status, stderr).toBe(workload.startsWith("killed") ? "SIGKILL" : 0);
    return stdout
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line) as Acknowledged);
  }

  test.each<[string, Workload[], RegExp]>([
    ["direct commits, votes, checkpoints, file changes, retention and compaction", ["direct"], /data-.*-wal/],
    ["the same with staged commits", ["staged"], /staging/],
    ["large commits without a WAL", ["large"], /data-.*\.db$/],
    ["restarts, also after kill -9", ["stopped-direct", "killed-direct", "killed-staged", "stopped-staged"], /staging/],
  ])("%s", (_title, workloads, coveredFile) => {
    const history = workloads.flatMap(run);
    const calls = readTrace(env.DISK_TRACE);
    const disk = new TracedDisk(env.TRACED_DIR);
    const cut = (instant: number, when: string) => {
      const acknowledged = history.filter((entry) => entry.instant <= instant);
      const outcomes = new Set<string>();
      for (const [survivors, survives] of Object.entries(SURVIVORS)) {
        const outcome = disk.rebuild(rebuilt, survives).join();
        if (outcomes.has(outcome)) continue;
        outcomes.add(outcome);
        const message = `a cut ${when}, with ${survivors}`;
        let losses: string[] = [];
        expect(() => (losses = findLosses(join(rebuilt, "node"), acknowledged)), message).not.toThrow();
        expect(losses, message).toEqual([]);
      }
    };
    // All workloads have the same first start, so only one cuts it.
    const from = workloads.length > 1 ? 0 : history[0]!.instant;
    const cuts = chooseCuts(
      calls.filter(({ instant }) => instant >= from),
      history,
    );
    for (const call of calls) {
      if (cuts.has(call)) cut(call.instant, `before the last of: ${cuts.get(call)}`);
      disk.apply(call);
    }
    cut(Infinity, "after the shutdown");

    expect([...cuts.keys()].some(({ path }) => coveredFile.test(path))).toBe(true);
    disk.rebuild(rebuilt, () => true);
    expect(checksumsIn(rebuilt), "the trace has missed a change").toEqual(checksumsIn(env.TRACED_DIR));
  });

  test("a new broker has its topic and records, and recognises a repeated Idempotency-Key", async () => {
    const args = ["--brokers", "1"];
    const values = Array.from({ length: 60 }, (_, index) => `order-${index}`);
    const instants: number[] = [];
    {
      await using cluster = await startCluster({ args, env, dataDir: join(env.TRACED_DIR, "new/data") });
      await createTopic(cluster, "orders");
      for (const value of values) {
        await produceOnce(cluster, value);
        instants.push(statSync(env.DISK_TRACE).size);
      }
    }
    const calls = readTrace(env.DISK_TRACE);
    for (const count of [1, values.length]) {
      const disk = new TracedDisk(env.TRACED_DIR);
      for (const call of calls) if (call.instant < instants[count - 1]!) disk.apply(call);
      disk.rebuild(rebuilt, () => false);
      await using cluster = await startCluster({ args, dataDir: join(rebuilt, "new/data") });
      const acknowledged = values.slice(0, count);
      expect(await valuesOf(cluster, "orders")).toEqual(acknowledged);
      for (const value of acknowledged) await produceOnce(cluster, value);
      expect(await valuesOf(cluster, "orders")).toEqual(acknowledged);
    }
  });
});

/**
 * Only a sync changes what is durable, so most is at risk just before one. Its situation is what has happened since
 * the previous sync, without the files' classes and numbers, and the phase: each start or deletion begins one.
 */
function chooseCuts(calls: readonly DiskCall[], history: readonly Acknowledged[]): Map<DiskCall, string> {
  const cuts = new Map<DiskCall, string>();
  const counts = new Map<string, number>();
  const acknowledgements = new Set(history.map(({ instant }) => instant));
  const phases = history.filter(({ released, directoryId }) => released ?? directoryId);
  let events = new Set<string>();
  for (const call of calls) {
    if (acknowledgements.has(call.instant)) events.add("acknowledge");
    const event = `${call.type} ${call.path.split("/").at(-1)!.replace(/-.*\d/, "")}`;
    if (call.type !== "sync") {
      if (call.type !== "write") events.add(event);
      continue;
    }
    const phase = phases.filter(({ instant }) => instant <= call.instant).length;
    const situation = `${[...events, event].join(", ")} (phase ${phase})`;
    counts.set(situation, (counts.get(situation) ?? 0) + 1);
    if (counts.get(situation)! <= CUTS_PER_SITUATION) cuts.set(call, situation);
    events = new Set([event]);
  }
  return cuts;
}

function checksumsIn(dir: string): Map<string, number> {
  const paths = readdirSync(dir, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !entry.name.endsWith("-shm"))
    .map(({ parentPath, name }) => join(parentPath, name));
  return new Map(paths.map((path) => [relative(dir, path), crc32(readFileSync(path))]));
}

async function produceOnce(cluster: Served, value: string): Promise<void> {
  const headers = { "idempotency-key": value };
  const response = await cluster.fetch("/topics/orders/values", { method: "POST", headers, body: value });
  expect(response.ok, await response.text()).toBe(true);
}
