/** The broker thread's side alone: the test plays the storage thread. */
import { EventEmitter } from "node:events";
import { setImmediate } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { releaseMemory, ZERO_UUID } from "@vitrine/core";
import type { DiskReport, Ticket } from "@vitrine/storage/log";
import { expect, onTestFinished, test, vi } from "vitest";
import { KIB, LocalStorage, LOG, MIB, range, useFakeClock } from "../../test/sqlite/local-storage.ts";
import { Scrubber } from "./damage/scrubber.ts";
import { FreeSpace } from "./disk/free-space.ts";
import { FileAccess } from "./files/file-access.ts";
import type { SqliteDiskOptions } from "./options.ts";
import { ReadPool } from "./reading/read-pool.ts";
import { describeDirectory } from "./recovery/open-directory.ts";
import { SqliteDisk } from "./sqlite-disk.ts";
import { Ring } from "./staging/ring.ts";
import { Stager } from "./staging/stager.ts";
import type { FromStorage, ToStorage } from "./transfer/messages.ts";
import { sharedNowMs } from "./transfer/thread-clock.ts";

const { key } = LOG;
const SEARCH = { ...range(0, 1), hash: 0, order: "oldest" } as const;

function scripted(more: Partial<SqliteDiskOptions> = {}) {
  const local = new LocalStorage({ staging: "never", ...more }).rotate();
  useFakeClock();
  const { options } = local.shards;
  const [posted, reports, levels]: [ToStorage[], DiskReport[], string[]] = [[], [], []];
  const worker = Object.assign(new EventEmitter(), {
    postMessage: (message: ToStorage) => posted.push(message),
    terminate: () => {},
  });
  const [reads, cleaner] = [new ReadPool(1, new FileAccess().memory), new ReadPool(1, new FileAccess().memory)];
  const onDamage = vi.spyOn(reads, "onDamage");
  const indexKeys = vi.spyOn(cleaner, "indexKeys").mockReturnValue();
  const free = new FreeSpace(
    options,
    () => {},
    () => new Promise(() => {}),
  );
  const disk = new SqliteDisk(
    options,
    { logger: (level) => levels.push(level), idleShare: () => 1 },
    { worker: worker as unknown as Worker, ring: new Ring() },
    { reads, cleaner },
    free,
    ZERO_UUID,
    describeDirectory(local.opened),
  );
  onTestFinished(() => disk.abandon());
  disk.onReport((report) => reports.push(report));
  const emit = (message: FromStorage) => worker.emit("message", message);
  const write = (ticket: number, bytes = 0) => disk.write({ ticket: ticket as Ticket, ops: [], bytes });
  const commit = (ticket: number, removed: string[] = [], bytes = 10) => {
    const stats = { beganMs: sharedNowMs() - 4, endedMs: sharedNowMs(), bytes };
    emit({ type: "committed", ticket, baseline: local.storage.baseline, sizes: [], layouts: [], removed, stats });
  };
  const damagePort = onDamage.mock.lastCall![0];
  return {
    local,
    disk,
    worker,
    reads,
    cleaner,
    free,
    posted,
    reports,
    levels,
    emit,
    write,
    commit,
    damagePort,
    indexKeys,
  };
}

test("writes wait behind a direct commit until it is reported, or until they reach 256 KiB", () => {
  const { disk, posted, reports, write, commit } = scripted();
  for (const [at, bytes] of [5, 256 * KIB - 1, 1, 2, 3].entries()) write(at + 1, bytes);
  commit(0);
  expect(posted).toMatchObject([{ ticket: 1 }, { ticket: 3, bytes: 256 * KIB }]);
  for (const ticket of [3, 5]) commit(ticket);
  write(6);
  expect(posted.slice(2)).toMatchObject([{ ticket: 5 }, { ticket: 6 }]);
  const span = { beganMs: expect.closeTo(performance.now() - 4), endedMs: expect.closeTo(performance.now()) };
  expect(reports).toEqual([3, 5].map((ticket) => ({ type: "committed", ticket, sizes: [], span })));
  expect(disk.stats()).toMatchObject({ commits: 2, writeBatches: 5, bytes: 20 });
});

test("nothing is staged on a full disk or behind a direct commit (L91)", () => {
  const { disk, posted, write, commit } = scripted();
  const tryStage = vi.spyOn(Stager.prototype, "tryStage").mockReturnValue(true);
  write(1, MIB);
  disk.simulateFull(1);
  write(2);
  vi.advanceTimersByTime(1);
  write(3, MIB);
  for (const ticket of [4, 5]) write(ticket);
  commit(3);
  expect([posted, tryStage.mock.calls.flat()]).toMatchObject(
    [
      [2, 3],
      [1, 4, 5],
    ].map((tickets) => tickets.map((ticket) => ({ ticket }))),
  );
});

test.each([
  ["error", new Error("out of memory")],
  ["exit", 1],
  ["message", { type: "failed", reason: "EIO" }],
])("the storage thread's %s fails the directory once, and nothing is written or acknowledged later", (event, value) => {
  const { disk, worker, posted, reports, levels, write, commit } = scripted();
  expect(disk.health()).toMatchObject({ state: "online", nearlyFull: false, durability: "os" });
  for (let count = 0; count < 2; count++) worker.emit(event, value);
  write(1);
  commit(1);
  expect([disk.health().state, posted, reports, levels]).toMatchObject([
    "offline",
    [],
    [{ type: "failed" }],
    ["error"],
  ]);
});

test("closing submits the held writes first, ignores later ones and waits for the thread", async () => {
  const { disk, worker, posted, reports, write } = scripted();
  for (const ticket of [1, 2]) write(ticket);
  const closed = disk.close(7);
  write(3);
  expect(disk.close(8)).toBe(closed);
  expect(await Promise.race([closed, setImmediate("waiting")])).toBe("waiting");
  worker.emit("exit");
  await closed;
  expect([posted, reports]).toMatchObject([[{ ticket: 1 }, { ticket: 2 }, { type: "close", brokerEpoch: 7 }], []]);
});

test.each(["close", "abandon"] as const)(
  "%s stops all background work, also after the thread has exited",
  async (end) => {
    const { disk, worker, reads, cleaner, free, indexKeys } = scripted();
    const stops = [vi.spyOn(reads, "close"), vi.spyOn(cleaner, "close"), vi.spyOn(Scrubber.prototype, "stop")];
    const check = vi.spyOn(free, "check");
    worker.emit("exit");
    await disk[end](7);
    vi.advanceTimersByTime(60_000);
    for (const stop of stops) expect(stop).toHaveBeenCalled();
    for (const work of [check, indexKeys]) expect(work).not.toHaveBeenCalled();
  },
);

test("queries that met damage get their log ends in order, or null once the thread has exited (DF4)", () => {
  const { worker, posted, emit, damagePort } = scripted();
  const results: unknown[] = [];
  const refresh = (fileNo: number) => damagePort.refreshLayout(key, fileNo, (logEnd) => results.push([fileNo, logEnd]));
  for (const fileNo of [1, 2]) refresh(fileNo);
  emit({ type: "layout-current", logEnd: 9 });
  worker.emit("exit");
  refresh(3);
  expect(results).toEqual([
    [1, 9],
    [2, null],
    [3, null],
  ]);
  expect(posted).toEqual([1, 2].map((fileNo) => ({ type: "refresh-layout", key, fileNo })));
});

test("a flipped bit is verified, and damage, log lines and a full disk are passed on", () => {
  const { disk, reads, posted, reports, levels, emit } = scripted();
  const check = vi.spyOn(reads, "check").mockResolvedValue("");
  const damaged = { type: "damaged", key, range: range(5, 6), reason: "" } as const;
  disk.flipBit(key, 9);
  emit({ type: "flipped", key, offset: 5 });
  expect(disk.health().nearlyFull).toBe(false);
  emit(damaged);
  emit({ type: "log", level: "warn", message: "", fields: {} });
  emit({ type: "full" });
  expect([posted, check.mock.calls]).toEqual([
    [{ type: "flip-bit", key, upTo: 9 }],
    [[key, { ...range(5, 6), maxBytes: 1 }]],
  ]);
  expect([reports, levels, disk.health().nearlyFull]).toEqual([[damaged], ["warn"], true]);
});

test.each([true, false])("with indexesKeys %s, indexing follows files and logs as they come and go", (indexesKeys) => {
  const { local, disk, reads, cleaner, emit, commit, indexKeys } = scripted({ indexesKeys });
  const find = vi.spyOn(cleaner, "findKey").mockReturnValue();
  const forgetFiles = vi.spyOn(reads, "forgetFiles");
  for (const change of [() => {}, () => disk.indexKeys(key, false), () => commit(1, [key])]) {
    change();
    disk.findKey(1, key, { ...SEARCH, contentVersion: 1 });
  }
  expect(find.mock.calls.map((call) => "contentVersion" in call[2])).toEqual([indexesKeys, false, indexesKeys]);
  const { files } = local.rotate().rotate().shards;
  emit({ type: "moved", layouts: [], added: [files.get(3)!, files.get(4)!], unlinked: [3] });
  vi.advanceTimersByTime(500);
  expect(indexKeys.mock.calls.map(([path]) => path)).toEqual(indexesKeys ? [files.get(2)!.path] : []);
  expect([reads.logKeys, cleaner.logKeys, forgetFiles.mock.calls]).toEqual([[], [], [[[3]]]]);
});

test("a large commit has the free space checked early, and postpones indexing until a search needs it", () => {
  const { cleaner, free, commit, indexKeys } = scripted();
  const check = vi.spyOn(free, "check");
  commit(1, [], 8 * MIB);
  expect(check).toHaveBeenCalledOnce();
  vi.advanceTimersByTime(5000);
  expect([check.mock.calls.length > 1, indexKeys.mock.calls]).toEqual([true, []]);
  cleaner.onUnindexed([1]);
  vi.advanceTimersByTime(500);
  expect(indexKeys).toHaveBeenCalledOnce();
});

test("the loaded logs and allocated frames can be released", () => {
  const { disk } = scripted();
  disk.releaseLoadedLogs();
  releaseMemory(disk.allocate(MIB).buffer);
  expect(disk).toMatchObject({ loaded: { logs: [], directoryId: ZERO_UUID }, reusableBytes: MIB });
});
