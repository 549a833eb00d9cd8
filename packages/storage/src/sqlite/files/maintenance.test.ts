import { Offset } from "@vitrine/core";
import type { LogOp } from "@vitrine/storage/log";
import { describe, expect, test, vi } from "vitest";
import { editRootPage } from "../../../test/sqlite/damaged-directory.ts";
import {
  aborted,
  abortOp,
  batchesAt,
  KIB,
  LocalStorage,
  LOG,
  MIB,
  numbers,
  range,
  useFakeClock,
} from "../../../test/sqlite/local-storage.ts";
import { descriptor } from "../../../test/sqlite/open-store.ts";
import { loadStates } from "../recovery/load-logs.ts";
import { describeDirectory } from "../recovery/open-directory.ts";
import { TimestampRepair } from "../recovery/timestamp-repair.ts";
import { isPacked } from "../writing/segments.ts";
import { FileAccess } from "./file-access.ts";
import { copyForwardStep, deadActiveFiles, shouldRotate } from "./file-maintenance.ts";
import { ShardFile } from "./shard-file.ts";
import { SpaceReclaimer } from "./space-reclaimer.ts";
import { packStep } from "./state-packing.ts";

const { key } = LOG;
const startAt = (offset: number): LogOp => ({ type: "log-start", key, offset: Offset(offset) });
const fileNosOf = ({ shards }: LocalStorage) => [...shards.files.keys()].slice(1);
const blocksOp = (count: number, sizeBytes = 10): LogOp => ({
  type: "producer-blocks",
  key,
  blocks: numbers(0, count).map((id) => ({
    id,
    bytes: new Uint8Array(sizeBytes),
    fromRow: 0,
    size: 1,
    removedBits: null,
  })),
});
const blockFiles = (local: LocalStorage) =>
  loadStates(local.shards)
    .logs.get(key)!
    .producerBlocks.map(({ block }) => block.fileNos);

/** Gives each of these logs a batch in as many sealed files. */
function withHistory(local: LocalStorage, logCount: number, fileCount: number): LocalStorage {
  const logs = numbers(0, logCount).map((at) => descriptor(LOG.partition + at));
  local.commit(...logs.map((log): LogOp => ({ type: "create", descriptor: log })));
  for (const batch of batchesAt(numbers(0, fileCount)))
    local.commit(...logs.map((log): LogOp => ({ type: "append", key: log.key, batch }))).rotate();
  return local;
}

describe("rotation", () => {
  test("happens at the age limit, but not to an empty file", () => {
    useFakeClock();
    const local = new LocalStorage().append(batchesAt([0]));
    const fileNoAfter = (ms: number) => {
      vi.advanceTimersByTime(ms);
      return local.maintain().state().fileNo;
    };
    expect([6 * 3_600_000 - 1, 1, 6 * 3_600_000].map(fileNoAfter)).toEqual([1, 2, 2]);
  });

  test("happens at the size limit, or at a quarter of it for a rollback journal, which small commits end (L83)", () => {
    const local = new LocalStorage();
    const isDueAt = (factor: number) =>
      shouldRotate(local.activeFile(), {
        ...local.shards.options,
        segmentBytes: local.activeFile().sizeBytes * factor,
      });
    const commitOften = () => numbers(0, 16).forEach(() => local.commit(startAt(0)));
    expect([1, 1.01].map(isDueAt)).toEqual([true, false]);
    for (let count = 0; count < 2000; count++) local.activeFile().recordBatch(4 * KIB);
    commitOften();
    expect([4, 4.01].map(isDueAt)).toEqual([true, false]);
    expect([local.rotate().rotate().maintain().activeFile().journal, isDueAt(2)]).toEqual(["rollback", false]);
    const exclusive = vi.spyOn(FileAccess.prototype, "commit");
    commitOften();
    expect(local.maintain().commit(startAt(0)).activeFile()).toMatchObject({ fileNo: 3, journal: "wal" });
    expect(exclusive).toHaveBeenCalledTimes(16);
  });

  test("lets waiting commits go first, but only in every second step", () => {
    const local = new LocalStorage();
    const filesAfterStep = (fileNo: number) => {
      local.shards.markDamaged(fileNo, "injected");
      return [local.storage.maintain(), ...fileNosOf(local)];
    };
    expect([1, 2, 3].map(filesAfterStep)).toEqual([
      [true, 1, 2],
      [false, 3],
      [true, 3, 4],
    ]);
    expect([local.storage.maintain(), local.storage.maintain()]).toEqual([false, false]);
  });

  test("posts at most 100 layouts in a message, and deleted files only after them", () => {
    const local = withHistory(new LocalStorage(), 300, 0).rotate();
    local.messages.length = 0;
    expect(local.maintain().messages).toMatchObject(
      [[], [], [1]].map((unlinked) => ({ type: "moved", layouts: { length: 100 }, added: [], unlinked })),
    );
  });

  test.each([
    { limit: 8, live: 0.24, isSpaceLow: false, count: 1 },
    { limit: 8, live: 0.25, isSpaceLow: false, count: 0 },
    { limit: 8.01, live: 0, isSpaceLow: false, count: 0 },
    { limit: 64, live: 0, isSpaceLow: true, count: 1 },
    { limit: 64.01, live: 0, isSpaceLow: true, count: 0 },
  ])("happens early to a large data file that is mostly dead: %o", ({ limit, live, isSpaceLow, count }) => {
    const { shards } = new LocalStorage({
      segmentBytes: limit * 1000,
      copyForwardBelow: 0.25,
      freeBytesMin: isSpaceLow ? Infinity : 0,
    });
    for (const file of shards.active) file.initialBytes = file.sizeBytes - 1000;
    const reclaimer = new SpaceReclaimer(shards);
    reclaimer.check(new Map(), 0);
    expect(deadActiveFiles(shards, new Map([[1, live * 1000]]), reclaimer)).toHaveLength(count);
  });
});

describe("a dead file", () => {
  test.each([
    { durability: "os", ephemeral: false, syncs: 2 },
    { durability: "os", ephemeral: true, syncs: 0 },
    { durability: "fsync", ephemeral: false, syncs: 0 },
  ] as const)("is deleted once the commits that emptied it are durable: %o", ({ syncs, ...options }) => {
    const local = withHistory(new LocalStorage(options), 1, 1).maintain().commit({ type: "remove", key });
    const sync = vi
      .spyOn(ShardFile.prototype, "sync")
      .mockImplementation(() => expect(fileNosOf(local)).toEqual([1, 2]));
    expect([fileNosOf(local.maintain()), sync.mock.calls.length]).toEqual([[2], syncs]);
  });

  test("is found 30 s after its last block was replaced, and not searched for while nothing is deleted", () => {
    useFakeClock();
    const local = new LocalStorage({ leftoverMs: 1e9 }).commit(blocksOp(1)).rotate().maintain();
    const counted = vi.spyOn(local.storage.writer, "liveBytesByFile");
    const filesAfter = (ms: number) => {
      local.commit(blocksOp(0));
      vi.advanceTimersByTime(ms);
      return fileNosOf(local.maintain());
    };
    expect([29_999, 1].map(filesAfter)).toEqual([[1, 2], [2]]);
    expect(counted).toHaveBeenCalledOnce();
  });
});

describe("copying forward", () => {
  test("moves 1 MiB in a step, with its aborted transactions", () => {
    const local = new LocalStorage({ copyForwardBelow: 1 });
    local
      .append(batchesAt([0, 2, 4], { records: 2, sizeBytes: MIB / 2 }))
      .commit(abortOp(aborted(0, 3)), abortOp(aborted(4, 5)));
    expect(local.rotate().storage.maintain()).toBe(true);
    expect(local.posted("moved").at(-1)!.layouts[0]!.segments).toMatchObject([
      { fileNo: 2, fromOffset: 0, untilOffset: 4, sizeBytes: MIB, maxTimestampMs: 1_000_002, fileCommits: 0 },
      { fileNo: 1, fromOffset: 4, untilOffset: 6, sizeBytes: MIB / 2, maxTimestampMs: 1_000_004, fileCommits: 4 },
    ]);
    expect([fileNosOf(local.maintain()), local.baseOffsets(), local.state().segments.length]).toEqual([
      [2],
      [0, 2, 4],
      1,
    ]);
    expect(local.files.abortedByMarker(1, local.query().extents, 0, 6)).toEqual([aborted(0, 3), aborted(4, 5)]);
  });

  test("moves at most 128 segments in a step", () => {
    const local = withHistory(new LocalStorage({ copyForwardBelow: 1 }), 130, 1);
    local.storage.maintain();
    expect(local.storage.writer.liveBytesByFile().get(1)).toBe(2 * 200);
  });

  test("moves 1 MiB of blocks in a step", () => {
    const local = new LocalStorage()
      .commit(blocksOp(3, MIB / 2))
      .append(batchesAt([0]))
      .rotate();
    const { shards, storage } = local;
    const port = { commit: () => storage.commitOpen(), onDamage: () => {} };
    const step = () => copyForwardStep(shards, storage.writer, storage.writer.liveBytesByFile(), 1, port);
    expect([step(), blockFiles(local), local.state().segments[0]!.fileNo]).toEqual([true, [[2], [2], [1]], 1]);
    expect([step(), blockFiles(local), step()]).toEqual([true, [[2], [2], [2]], false]);
  });

  test("reports a damaged file once, and leaves it in place (L82)", () => {
    const local = withHistory(new LocalStorage({ copyForwardBelow: 1 }), 2, 2).execute(1, "DELETE FROM batches");
    expect(fileNosOf(local.maintain())).toEqual([1, 3]);
    expect(local.posted("damaged")).toMatchObject([{ key, range: range(0, 1) }]);
  });
});

describe("packing", () => {
  const step = ({ shards, storage }: LocalStorage, cost?: number) =>
    packStep(shards, storage.writer, () => storage.commitOpen(), cost);
  const packedLogs = (local: LocalStorage) =>
    [...loadStates(local.shards).logs.values()].filter(({ segments }) => segments.some(isPacked));

  test.each([
    { segmentRowsMax: 0, files: 3, packed: 0 },
    { segmentRowsMax: 18, files: 4, packed: 0 },
    { segmentRowsMax: 17, files: 4, packed: 1 },
    { segmentRowsMax: 0, files: 4, packed: 1 },
    { segmentRowsMax: 0, files: 5, packed: 4 },
  ])(
    "starts above a log's share of the rows, and is four times as fast above twice that: %o",
    ({ files, packed, ...options }) => {
      const local = withHistory(new LocalStorage(options), 6, files);
      expect([step(local, 8 * KIB), packedLogs(local).length]).toEqual([packed > 0, packed]);
      local.storage.packAtStart();
      expect(packedLogs(local)).toHaveLength(packed > 0 ? 6 : 0);
    },
  );

  test("copies 256 KiB of blocks in a step, until two intact files have them (DF23)", () => {
    const local = new LocalStorage().commit(blocksOp(3, 128 * KIB));
    expect([step(local), step(local.rotate()), blockFiles(local)]).toEqual([false, true, [[1, 2], [1, 2], [1]]]);
    expect([step(local.rotate()), step(local), blockFiles(local)]).toEqual([
      true,
      false,
      [
        [1, 2],
        [1, 2],
        [1, 3],
      ],
    ]);
    local.maintain().storage.recordDamage(key, { fileNo: 2, path: "", range: range(0, 0), cause: "injected" });
    expect([blockFiles(local.maintain()), fileNosOf(local)]).toEqual([
      [
        [1, 3],
        [1, 3],
        [1, 3],
      ],
      [1, 3],
    ]);
    local.rotate().shards.setAside(1);
    expect([step(local), blockFiles(local)[0]]).toEqual([true, [3, 4]]);
  });
});

describe("the choice of a file to empty (L84)", () => {
  /** Files 1 and 2 are sealed, with 400 bytes of batches each. */
  function reclaiming(options: { readonly freeBytesMin?: number } = {}) {
    const local = withHistory(new LocalStorage(options), 2, 2);
    const reclaimer = new SpaceReclaimer(local.shards);
    const check = (nowMs: number, ...liveBytes: number[]) => {
      reclaimer.check(new Map(liveBytes.map((bytes, at) => [at + 1, bytes])), nowMs);
      return reclaimer.emptied;
    };
    const becomesDueAt = (ms: number) => !reclaimer.isDue(ms - 1) && reclaimer.isDue(ms);
    return { local, reclaimer, check, becomesDueAt };
  }

  test("waits until nothing in it was freed for ten minutes, and stays until the file is gone", () => {
    const { local, reclaimer, check, becomesDueAt } = reclaiming();
    expect([reclaimer.isSpaceLow, check(1000, 200, 300), becomesDueAt(31_000)]).toEqual([false, null, true]);
    reclaimer.onDeletion();
    expect(becomesDueAt(2000)).toBe(true);
    expect([check(600_999, 100, 300), check(601_000, 100, 300), becomesDueAt(631_000)]).toEqual([null, 2, true]);
    expect(check(2e6, 100, 301)).toBe(2);
    local.shards.unlink(2);
    expect([reclaimer.isDue(0), check(2e6, 100)]).toEqual([true, 1]);
  });

  test("is immediate on a full disk, and takes the intact file with the least live data", () => {
    const { local, check } = reclaiming({ freeBytesMin: Infinity });
    expect([check(0, 200, 100), check(0, 200, 0), check(0, 0, 100)]).toEqual([2, 1, 2]);
    local.shards.markDamaged(2, "injected");
    expect(check(0, 200, 100)).toBe(1);
  });

  test("skips files that are less than a quarter dead or unreadable, and then stops checking", () => {
    const { local, reclaimer, check } = reclaiming({ freeBytesMin: Infinity });
    const isDueAfter = (liveBytes: number[]) => [check(5, ...liveBytes), reclaimer.isDue(5)];
    expect(isDueAfter([0.75 * local.shards.sealedBytes(1) + 1])).toEqual([null, false]);
    editRootPage(local.shards.pathOf(2), "batches_by_offset", (page) => page.fill(0));
    for (const isDue of [true, true, false]) expect(isDueAfter([301, 100])).toEqual([null, isDue]);
    expect(reclaimer.isDue(1e12)).toBe(false);
  });

  test.each([
    [7800, 1],
    [7801, null],
  ])("sums 10,000 batches in a step: %d of 10,400 bytes are live", (liveBytes, emptied) => {
    const { local, check } = reclaiming({ freeBytesMin: Infinity });
    local.execute(
      1,
      `INSERT INTO batches SELECT NULL, 0, value, value, 0, 0, 1, 1, 0, x'00'
      FROM json_each('[${numbers(0, 10_000).join()}]')`,
    );
    expect([check(0, liveBytes), check(0, liveBytes)]).toEqual([null, emptied]);
  });

  test.each([
    [0, 600_000],
    [Infinity, 30_000],
  ])("with %d bytes to keep free, seals a half-dead file after %d ms", (freeBytesMin, ageMs) => {
    useFakeClock();
    const { reclaimer, check, becomesDueAt } = reclaiming({ freeBytesMin });
    const seals = (ms: number, liveBytes: number) => reclaimer.isWorthSealing(Date.now() - ms, 100, liveBytes);
    check(1000);
    expect([seals(ageMs, 50), seals(ageMs, 49), reclaimer.isDue(1e12)]).toEqual([false, true, false]);
    expect([seals(ageMs - 1, 49), becomesDueAt(31_000)]).toEqual([false, true]);
  });
});

test("nothing is copied forward until the timestamp repair has finished, which start-up gives a longer step", () => {
  const local = withHistory(new LocalStorage({ copyForwardBelow: 1 }), 1, 1);
  const step = vi.spyOn(TimestampRepair.prototype, "step").mockReturnValue(true);
  local.storage.repairTimestamps(() => 0);
  expect(local.messages.at(-1)).toMatchObject({ layouts: [{ key }] });
  expect([local.storage.maintain(), local.state().segments[0]!.fileNo]).toEqual([true, 1]);
  step.mockReturnValue(false);
  expect(fileNosOf(local.maintain())).toEqual([2]);
  const [startUpMs, ...laterMs] = step.mock.calls.map(([budgetMs]) => budgetMs);
  expect(new Set(laterMs.map((budgetMs) => budgetMs < startUpMs!))).toEqual(new Set([true]));
});

test("start-up packs the epoch rows of an earlier release, keeps its producers, and skips unknown logs", () => {
  const local = new LocalStorage().append(batchesAt([20]));
  const { statements, db } = local.activeFile();
  for (const id of [1, 99]) for (const epoch of numbers(0, 9)) statements.insertEpoch.run(id, epoch, epoch);
  statements.saveProducer.run(1, 7, 0, Date.now(), "[[0,0,0,20,20,5]]", 20, null);
  const { logs } = describeDirectory(local.opened);
  local.storage.packAtStart();
  expect(describeDirectory(local.opened).logs).toEqual(logs);
  const rows = db.prepare("SELECT count(*) FROM leader_epochs GROUP BY partition_id").pluck().all();
  expect([rows, db.inTransaction]).toEqual([[2, 9], false]);
});
