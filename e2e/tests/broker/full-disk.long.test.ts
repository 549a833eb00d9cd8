/**
 * Fills a real file system under load. Writes are rejected with a clear message, reads continue, no process exits, no
 * acknowledged record is lost, and the cluster recovers when space is freed.
 */
import { execFileSync } from "node:child_process";
import { randomBytes, randomInt } from "node:crypto";
import {
  closeSync,
  mkdtempSync,
  openSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statfsSync,
  statSync,
  writeSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { tlsFetch } from "@vitrine/security/authentication";
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from "vitest";
import { startCluster, waitFor, type RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { expectProblem } from "../../fixtures/http/problems.ts";
import { createTopic, json, produce, valuesOf } from "../../fixtures/cluster/topics.ts";
import { findAnomalies, readAll, WriteLoad } from "../../fixtures/workloads/write-load.ts";
import { bundlePort } from "../../fixtures/system/free-ports.ts";

const MEBIBYTE = 1024 * 1024;
/** Fits three brokers' ballast files, with a few hundred MB above the 512 MiB free-space limit. */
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

const { run, start, shell } = await commandLine(() => ({ cwd: tmpdir() }));
const freeMebibytes = (dir: string) => (statfsSync(dir).bavail * statfsSync(dir).bsize) / MEBIBYTE;
const until = (what: string, check: () => unknown) =>
  waitFor(async () => Boolean(await check()), { what, timeoutMs: 90_000 });
const untilBallast = (dir: string) =>
  until("the ballast", () => statSync(join(dir, "ballast"), { throwIfNoEntry: false })?.size === 64 * MEBIBYTE);
const LARGE = randomBytes(600_000).toString("base64");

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

  test("below 512 MiB free, writes get 507 with a message and reads continue; writes resume when space is freed", async () => {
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
      detail: /nearly full \(\d+ MiB free\): writes are rejected until 640 MiB are free/,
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

  test("a cluster starts twice with 0 bytes free, serves reads, and frees space when a topic is deleted", async () => {
    await createTopic(cluster!, "large", { config: { "retention.ms": "-1" } });
    for (let n = 0; n < 30; n++) await produce(cluster!, "large", LARGE);
    await write("kept");
    const stored = await valuesOf(cluster!, "full");
    await untilBallast(join(dir, "data/broker-1"));
    for (let starts = 0; starts < 2; starts++) {
      await cluster!.stop();
      fill(dir, 0);
      cluster = await startCluster({ dataDir: join(dir, "data") });
      expect(await valuesOf(cluster, "full")).toEqual(stored);
    }
    const before = freeMebibytes(dir);
    expect((await cluster!.fetch("/topics/large", { method: "DELETE" })).status).toBe(204);
    await until("free space", () => freeMebibytes(dir) > before + 50);
  }, 180_000);
});

describeWith(mountDisk(), "one broker's disk", ({ dir }) => {
  afterEach(() => makeRoom(dir));
  afterAll(() => {
    execFileSync("umount", [dir]);
    rmSync(dir, { recursive: true });
  });

  test("an oversized move is rejected; a forced one pauses, and the printed advice works", async () => {
    const dataDir = mkdtempSync(join(tmpdir(), "vitrine-move-"));
    const [small, mounted] = [join(dir, "broker"), join(dataDir, "broker-2")];
    for (const path of [small, mounted]) mkdirSync(path);
    execFileSync("mount", ["--bind", small, mounted]);
    onTestFinished(() => {
      execFileSync("umount", [mounted]);
      for (const path of [small, dataDir]) rmSync(path, { recursive: true });
    });
    await using two = await startCluster({ dataDir, args: ["--brokers", "2"] });
    await createTopic(two, "large", { assignments: { 0: [1] } });
    await createTopic(two, "local", { assignments: { 0: [2] } });
    for (let n = 0; n < 350; n++) await produce(two, "large", LARGE);
    await untilBallast(small);
    fill(dir, 740 * MEBIBYTE);
    const drain = ["brokers", "drain", "1", "--fewer-replicas", "--data-dir", dataDir];
    await until("the new free space", async () => (await run([...drain, "--dry-run"])).stdout.includes("disk space"));
    expect(await run(drain)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/free space on broker 2.*--force/),
    });
    expect(await two.json("/brokers/1/drain")).toMatchObject({ state: "none" });

    const follow = async (text: string) => {
      const [, command] = /`[^`]* (brokers [^`]*--cancel[^`]*)`/.exec(text)!;
      expect(await shell(`npx vitrine ${command}`, dataDir)).toMatchObject({ code: 0 });
      await until("the partial copy to be deleted", () => freeMebibytes(dir) > 700);
    };
    const forced = start([...drain, "--force"]);
    onTestFinished(() => void forced.child.kill());
    await until("the pause", () => forced.stderr().includes("paused"));
    expect(freeMebibytes(dir)).toBeGreaterThan(580);
    await produce(two, "local", "still writable");
    await follow(forced.stderr());
    expect((await forced.finished).code).toBe(1);

    const body = { partitions: [{ topic: "large", partition: 0, replicas: [2] }], force: true };
    const progress = () => two.json<{ partitions: number; paused_for?: number[] }>("/reassignments");
    const status = async () => (await run(["status", "--data-dir", dataDir])).stdout;
    await two.fetch("/reassignments", json("POST", body));
    // Until the broker samples its free space again, the cancelled copy can pause this one briefly.
    await until("the copy to use the space", () => freeMebibytes(dir) < 660);
    const problem = await waitFor(async () => /is paused for lack of disk space.*/s.exec(await status())?.[0], {
      what: "the problem",
      timeoutMs: 90_000,
    });
    await follow(problem);

    await two.fetch("/reassignments", json("POST", body));
    await until("the pause", async () => (await progress()).paused_for?.includes(2));
    makeRoom(dir);
    await until("the move to end", async () => (await progress()).partitions === 0);
    for (let offset = 0; offset < 350; offset++)
      expect((await (await two.fetch(`/topics/large/partitions/0/records/${offset}`)).text()).includes(LARGE)).toBe(
        true,
      );
    expect(await valuesOf(two, "local")).toEqual(["still writable"]);
  }, 300_000);

  test("a host starts with 0 bytes free, and serves reads", async () => {
    const [name, port] = [`127.${randomInt(1, 255)}.${randomInt(255)}.1`, bundlePort()];
    const bundle = join(dir, "bundle");
    expect(await run(["bundle", "--host", name, "--port", `${port}`, "--out", bundle])).toMatchObject({ code: 0 });
    const secret = (file: string) => readFileSync(join(bundle, "operator/security", file), "utf8");
    const headers = { authorization: `Basic ${btoa(`admin:${JSON.parse(secret("admin.json")).password}`)}` };
    const send = (init = {}) =>
      tlsFetch({ ca: secret("ca.pem") })(`https://${name}:${port + 12}/topics/t/values`, { headers, ...init }).catch(
        () => null,
      );
    let host = start(["host", join(bundle, name)]);
    const stop = () => (host.child.kill(), host.finished);
    onTestFinished(async () => {
      await stop();
    });
    await until("a write", async () => (await send({ method: "POST", body: "kept" }))?.ok);
    await untilBallast(join(bundle, name, "data"));
    await stop();
    fill(dir, 0);
    host = start(["host", join(bundle, name)]);
    await until("a read", async () => (await (await send())?.text())?.startsWith("kept"));
  }, 180_000);
});
