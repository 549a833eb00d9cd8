import { existsSync, renameSync } from "node:fs";
import { join } from "node:path";
import { Offset, ZERO_UUID } from "@vitrine/core";
import type { LogOp } from "@vitrine/storage/log";
import { describe, expect, test, vi } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { batchesAt, failing, KIB, LocalStorage, LOG, range, useFakeClock } from "../../../test/sqlite/local-storage.ts";
import { descriptor } from "../../../test/sqlite/open-store.ts";
import { Checkpointer } from "../files/checkpointer.ts";
import { DAMAGE_FILE, REBUILD_REQUEST_FILE } from "../files/file-names.ts";
import { readJsonFile } from "../files/json-file.ts";
import { ShardFile } from "../files/shard-file.ts";
import { describeDirectory } from "../recovery/open-directory.ts";

const { key } = LOG;
const damageIn = (fileNo: number) => ({ fileNo, path: "", range: range(0, 1), cause: "injected" });
const outcomeOf = (local: LocalStorage) => ({
  failed: local.posted("failed").length,
  full: local.posted("full").length,
  fileNo: local.state().fileNo,
});

/** Blocking pauses advance the fake clock instead. Returns the time since this call. */
function skipPauses(): () => number {
  useFakeClock();
  vi.spyOn(Atomics, "wait").mockImplementation((_array, _index, _value, ms) => {
    vi.advanceTimersByTime(ms!);
    return "timed-out";
  });
  const startMs = performance.now();
  return () => performance.now() - startMs;
}

const ERRORS = [
  { code: "SQLITE_BUSY", failed: 0, full: 0, fileNo: 1 },
  { code: "SQLITE_FULL", failed: 0, full: 1, fileNo: 1 },
  { code: "SQLITE_CORRUPT", failed: 0, full: 0, fileNo: 2 },
  { code: "SQLITE_IOERR_WRITE", failed: 1, full: 0, fileNo: 1 },
];

test("a commit reports its ticket, its bytes and the data files on which staged entries build", () => {
  const local = new LocalStorage().append(batchesAt([0, 1]));
  const baseline = { sequence: 0, files: [{ shard: local.activeFile().shard, fileNo: 1, commits: 3 }] };
  expect(local.messages.at(-1)).toMatchObject({ ticket: 2, baseline, sizes: [], layouts: [], stats: { bytes: 400 } });
});

describe.each(ERRORS)("one $code", ({ code, ...outcome }) => {
  test("in a commit stores the batch once, or fails the directory", () => {
    const local = new LocalStorage();
    vi.spyOn(local.activeFile(), "commit").mockImplementationOnce(failing(code));
    expect(outcomeOf(local.append(batchesAt([0])))).toEqual(outcome);
    expect(local.baseOffsets()).toEqual(outcome.failed ? [] : [0]);
    expect(local.posted("log")).toMatchObject(outcome.fileNo === 2 ? [{ level: "error" }] : []);
  });

  test("in maintenance is rolled back", () => {
    const local = new LocalStorage({ copyForwardBelow: 1 }).append(batchesAt([0])).rotate();
    vi.spyOn(local.activeFile(), "commit").mockImplementationOnce(failing(code));
    expect(local.storage.maintain()).toBe(false);
    expect(outcomeOf(local)).toEqual({ ...outcome, fileNo: outcome.fileNo + 1 });
    expect(local.activeFile().db.inTransaction).toBe(false);
    expect(existsSync(join(local.dir, REBUILD_REQUEST_FILE))).toBe(false);
    expect(local.maintain().shards.files.has(1)).toBe(outcome.failed === 1);
  });

  test.each([
    ["idle", "checkpoint"],
    ["prepareForReaders", "beginWal"],
  ] as const)("in %s is handled alike", (step, call) => {
    const local = new LocalStorage();
    vi.spyOn(local.activeFile(), call).mockImplementationOnce(failing(code));
    local.storage[step]();
    expect(outcomeOf(local)).toEqual(outcome);
  });
});

test.each([
  { code: "SQLITE_FULL", limitMs: 300, full: 4, levels: [], reason: "SQLITE_FULL" },
  { code: "SQLITE_BUSY", limitMs: 500, full: 0, levels: ["warn"], reason: /^A database in .* is locked/ },
  { code: "SQLITE_CORRUPT", limitMs: 1000, full: 0, levels: ["error"], reason: "SQLITE_CORRUPT" },
])("a lasting $code fails a commit after its own time limit", ({ code, limitMs, full, levels, reason }) => {
  const local = new LocalStorage({ fullRetryMs: 300, lockWaitMs: 500, readRetryMs: 1000 });
  const elapsedMs = skipPauses();
  vi.spyOn(ShardFile.prototype, "commit").mockImplementation(failing(code));
  expect(outcomeOf(local.append(batchesAt([0])))).toMatchObject({ failed: 1, full });
  expect(elapsedMs()).toBe(limitMs);
  expect(local.posted("log").map(({ level }) => level)).toEqual(levels);
  expect(local.posted("failed")[0]!.reason).toMatch(reason);
  expect(existsSync(join(local.dir, REBUILD_REQUEST_FILE))).toBe(code === "SQLITE_CORRUPT");
});

test("damage in maintenance seals once, and fails the directory after 30 s without a success (DF16)", () => {
  useFakeClock();
  const local = new LocalStorage().maintain();
  const meetDamageAfter = (ms: number) => {
    vi.advanceTimersByTime(ms);
    vi.spyOn(local.activeFile(), "beginWal").mockImplementationOnce(failing("SQLITE_CORRUPT"));
    local.storage.prepareForReaders();
    return [local.state().fileNo, local.storage.failed];
  };
  expect(meetDamageAfter(0)).toEqual([2, false]);
  local.maintain();
  expect([30_000, 29_999, 1].map(meetDamageAfter)).toEqual([
    [3, false],
    [3, false],
    [3, true],
  ]);
});

test.each([
  ["SQLITE_FULL", false],
  ["SQLITE_IOERR_WRITE", true],
])("%s while making room is fatal: %s", (code, isFatal) => {
  const local = new LocalStorage();
  vi.spyOn(local.activeFile(), "checkpoint")
    .mockImplementation(failing(code))
    .mockImplementationOnce(failing("SQLITE_FULL"));
  local.storage.idle();
  expect(local.storage.failed).toBe(isFatal);
});

test("an idle store checkpoints once after its writes, and again if the disk was full", () => {
  const local = new LocalStorage();
  const checkpoint = vi.spyOn(local.activeFile(), "checkpoint").mockImplementationOnce(failing("SQLITE_FULL"));
  const sync = vi.spyOn(local.shards.marker, "sync");
  for (let round = 0; round < 3; round++) local.storage.idle();
  expect(checkpoint.mock.calls.flat()).toEqual(["PASSIVE", "TRUNCATE", "PASSIVE"]);
  expect(sync).toHaveBeenCalledOnce();
});

test("a failed directory changes and reports nothing more", () => {
  const local = new LocalStorage();
  const { storage } = local;
  const sync = vi.spyOn(local.shards.marker, "sync").mockImplementationOnce(failing("SQLITE_IOERR_FSYNC"));
  const beginWal = vi.spyOn(local.activeFile(), "beginWal");
  storage.syncMarker();
  expect(local.messages.splice(0).at(-1)).toMatchObject({ type: "failed" });
  local.append(batchesAt([0]));
  storage.recordDamage(key, damageIn(1));
  for (const step of ["syncMarker", "idle", "prepareForReaders"] as const) storage[step]();
  expect([storage.maintain(), storage.refreshLayout(key, 1), local.messages]).toEqual([false, null, []]);
  expect([sync.mock.calls.length, beginWal.mock.calls.length]).toEqual([1, 0]);
});

test("a batch below the log end fails the directory, and its whole commit is discarded", () => {
  const local = new LocalStorage().append(batchesAt([0, 0]));
  expect([local.storage.failed, local.baseOffsets()]).toEqual([true, []]);
});

test("damage is recorded, and seals only its own data file (DF6)", () => {
  const local = new LocalStorage().commit({ type: "create", descriptor: descriptor(1, "other") });
  for (const fileNo of [0, 1, 1]) local.storage.recordDamage(key, damageIn(fileNo));
  expect(local.shards.active.map(({ fileNo }) => fileNo)).toEqual([0, 2, 3]);
  expect(local.posted("moved").at(-1)).toMatchObject({ layouts: [{ tail: { fileNo: 3 } }], added: [], unlinked: [] });
  expect(local.posted("log")).toHaveLength(2);
  expect(readJsonFile(join(local.dir, DAMAGE_FILE))).toEqual({ logs: [[key, [range(0, 1)]]] });
});

test("a reader that fails gets the pending layouts, and a file that was put back (DF1, DF4)", () => {
  const local = new LocalStorage().append(batchesAt([0])).rotate();
  const refresh = () => {
    local.messages.length = 0;
    expect(local.storage.refreshLayout(key, 1)).toBe(1);
    return local.messages;
  };
  expect(refresh()).toMatchObject([{ layouts: [{ key }] }]);
  expect(refresh()).toMatchObject([{ layouts: [] }]);
  const path = local.shards.pathOf(1);
  const aside = local.shards.setAside(1)!;
  local.shards.markDamaged(1, "missing");
  expect(refresh()).toMatchObject([{ layouts: [] }]);
  renameSync(aside, path);
  expect(refresh()).toMatchObject([{ added: [{ fileNo: 1, path }] }, { layouts: [{ key }] }]);
  expect([local.shards.isDamaged(1), local.storage.refreshLayout("removed", 1)]).toEqual([false, null]);
});

test("commits check for a due rotation after each sixteenth of the file size", () => {
  const local = new LocalStorage({ segmentBytes: 16 * 400 });
  expect([0, 1, 2, 3].map((at) => local.append(batchesAt([at])).state().fileNo)).toEqual([1, 2, 2, 3]);
});

test("damage in a commit does not seal a file that has committed its part, which would get it twice", () => {
  const other = descriptor(1, "other");
  const local = new LocalStorage().commit({ type: "create", descriptor: other });
  vi.spyOn(local.activeFile(other), "commit").mockImplementationOnce(failing("SQLITE_CORRUPT"));
  local.commit(
    ...[LOG, other].map((log): LogOp => ({ type: "append", key: log.key, batch: makeBatch({ baseOffset: 0 }) })),
  );
  expect([LOG, other].map((log) => [local.state(log).fileNo, local.baseOffsets(log)])).toEqual([
    [1, [0]],
    [3, [0]],
  ]);
});

test.each([
  ["SQLITE_BUSY", { fileNo: 3, journal: "wal" }],
  ["SQLITE_FULL", { fileNo: 2, journal: "rollback" }],
])("after %s in a file with a rollback journal, the commit goes to %o (L83)", (code, file) => {
  const local = new LocalStorage();
  vi.spyOn(local.activeFile(), "wantedJournal", "get").mockReturnValue("rollback");
  vi.spyOn(local.rotate().maintain().activeFile(), "commit").mockImplementationOnce(failing(code));
  expect(local.append(batchesAt([0])).activeFile()).toMatchObject(file);
  expect([local.baseOffsets(), local.maintain().shards.sealedFiles]).toEqual([[0], []]);
});

test.each([
  [40, [0]],
  [-40, []],
])("a page limit of %d is lifted with the ballast only if it is positive", (pagesMax, offsets) => {
  const local = new LocalStorage({ pagesMax, fullRetryMs: 100 });
  skipPauses();
  expect(local.append(batchesAt([0], { sizeBytes: 200 * KIB })).baseOffsets()).toEqual(offsets);
});

test("a snapshot replaces the stored one, even with a lower offset, and the vote is stored with it", () => {
  const local = new LocalStorage();
  const state = { leaderEpoch: 1, leaderId: 2, votedId: 3, votedDirectoryId: ZERO_UUID };
  for (const offset of [5, 4]) {
    const snapshot = { endOffset: Offset(offset), epoch: 1, bytes: Uint8Array.of(offset) };
    local.commit({ type: "snapshot", snapshot }, { type: "quorum-state", state });
  }
  const { snapshot, quorumState } = describeDirectory(local.opened);
  expect([snapshot!.endOffset, [...snapshot!.bytes], quorumState]).toEqual([4, [4], state]);
});

test("commits count towards a checkpoint, and a sealed file's connection is released", () => {
  const local = new LocalStorage();
  const recordCommit = vi.spyOn(Checkpointer.prototype, "recordCommit");
  const release = vi.spyOn(Checkpointer.prototype, "release");
  const path = local
    .append(batchesAt([0]))
    .rotate()
    .shards.pathOf(1);
  expect([recordCommit.mock.calls, release.mock.calls]).toMatchObject([[[{ path }, 200]], [[path]]]);
});
