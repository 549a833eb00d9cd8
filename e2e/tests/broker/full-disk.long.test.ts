/**
 * Fills a real file system under load. Writes are rejected with a clear message, reads continue, no process exits, no
 * acknowledged record is lost, and the cluster recovers when space is freed.
 */
import { execFileSync } from "node:child_process";
import { closeSync, mkdtempSync, openSync, rmSync, statfsSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { startCluster, waitFor, type RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { expectProblem } from "../../fixtures/http/problems.ts";
import { createTopic, valuesOf } from "../../fixtures/cluster/topics.ts";
import { findAnomalies, readAll, WriteLoad } from "../../fixtures/workloads/write-load.ts";

const MEBIBYTE = 1024 * 1024;
/** Fits three brokers' ballast files, with a few hundred MB above the 512 MB free-space limit. */
const DISK_MEBIBYTES = 1_200;

/** Mounts a tmpfs, which requires root. Otherwise returns the reason to skip. */
function mountDisk(): { readonly ok: true; readonly dir: string } | { readonly ok: false; readonly reason: string } {
  const dir = mkdtempSync(join(tmpdir(), "vitrine-disk-"));
  try {
    execFileSync("mount", ["-t", "tmpfs", "-o", `size=${DISK_MEBIBYTES}m`, "tmpfs", dir], { stdio: "pipe" });
    return { ok: true, dir };
  } catch (error) {
    rmSync(dir, { recursive: true });
    return {
      ok: false,
      reason: `mounting a tmpfs failed; it needs root (${error instanceof Error ? error.message.split("\n")[0] : String(error)})`,
    };
  }
}

let cluster: RunningCluster | null = null;
const files: number[] = [];

/** Fills the disk until `leaveBytes` are free. `makeRoom` undoes this. */
function fill(dir: string, leaveBytes: number): void {
  const file = openSync(join(dir, `filler-${files.length}`), "w");
  files.push(file);
  const zeros = Buffer.alloc(4 * MEBIBYTE);
  try {
    for (;;) {
      const { bavail, bsize } = statfsSync(dir);
      const free = bavail * bsize - leaveBytes;
      if (free <= 0) return;
      writeSync(file, zeros, 0, Math.min(zeros.length, free));
    }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
  }
}

function makeRoom(dir: string): void {
  for (const [at, file] of files.entries()) {
    closeSync(file);
    rmSync(join(dir, `filler-${at}`));
  }
  files.length = 0;
}

const isAlive = (pid: number) => {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
};

const write = (value: string) =>
  cluster!.fetch("/topics/full/values?partition=0&acks=all", { method: "POST", body: value });

describeWith(mountDisk(), "a disk of its own", ({ dir }) => {
  beforeAll(async () => {
    cluster = await startCluster({ dataDir: join(dir, "data") });
    await createTopic(cluster, "full");
  });
  afterEach(() => makeRoom(dir));
  afterAll(async () => {
    await cluster?.stop();
    execFileSync("umount", [dir]);
    rmSync(dir, { recursive: true });
  });

  test("below 512 MB free, writes get 507 with a message and reads continue; writes resume when space is freed", async () => {
    expect((await write("before")).status).toBe(201);
    fill(dir, 300 * MEBIBYTE);
    const rejected = await waitFor(
      async () => {
        const response = await write("too late");
        return response.status === 201 ? null : response;
      },
      { what: "a write to be rejected" },
    );
    await expectProblem(rejected, {
      status: 507,
      kafka: [56, "KAFKA_STORAGE_ERROR"],
      detail: /nearly full \(\d+ MB free\): writes are rejected until 640 MB are free/,
      sideEffects: "none",
    });
    const stored = await valuesOf(cluster!, "full");
    expect(stored[0]).toBe("before");
    makeRoom(dir);
    await waitFor(async () => (await write("after")).status === 201, { what: "a write to be accepted again" });
    expect((await valuesOf(cluster!, "full")).slice(0, stored.length)).toEqual(stored);
  });

  test("a disk that fills completely under load ends no process, loses nothing acknowledged, and recovers", async () => {
    await createTopic(cluster!, "loaded", { partitions: 3 });
    const load = new WriteLoad(cluster!, "loaded", { partitions: 3, timeout: "2s" });
    await waitFor(() => load.acknowledgedCount > 200, { what: "two hundred acknowledgements" });
    fill(dir, 0);
    await waitFor(() => load.failed.some(({ status }) => status === 507), { what: "a writer to get 507" });
    expect(cluster!.ready.brokers.filter(({ pid }) => !isAlive(pid))).toEqual([]);
    expect((await cluster!.fetch("/topics/loaded/records?offset=-1")).status).toBe(200);
    makeRoom(dir);
    const roomAtMs = performance.now();
    await waitFor(() => [0, 1, 2].every((partition) => load.acknowledgedSince(roomAtMs, partition) > 20), {
      what: "every partition to take writes again",
      timeoutMs: 30_000,
    });
    const report = await load.stop();
    expect(cluster!.ready.brokers.filter(({ pid }) => !isAlive(pid))).toEqual([]);
    for (const partition of [0, 1, 2])
      expect(findAnomalies(report, partition, await readAll(cluster!, "loaded", partition))).toEqual([]);
  });
});
