import { rmSync, utimesSync } from "node:fs";
import { Offset } from "@vitrine/core";
import { expect, test } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { editRootPage } from "../../../test/sqlite/damaged-directory.ts";
import { LocalStorage, LOG, numbers, range } from "../../../test/sqlite/local-storage.ts";
import { findSizeRetentionOffset, findTimeRetentionOffset } from "./retention-search.ts";

/** Files 1 and 2 and the tail have three batches of 200 bytes and two offsets each. */
function stored(timesMs = numbers(10, 100, 10)): LocalStorage {
  const batches = timesMs.map((timestampMs, at) => makeBatch({ baseOffset: 2 * at, records: 2, timestampMs }));
  return new LocalStorage()
    .append(batches.slice(0, 3))
    .rotate()
    .append(batches.slice(3, 6))
    .rotate()
    .append(batches.slice(6));
}
const bySize = (local: LocalStorage, bytes: number) =>
  findSizeRetentionOffset(local.files, {
    ...local.query(),
    type: "size-retention",
    from: local.state().logStart,
    bytes,
  });
const byTime = (local: LocalStorage, sinceMs: number) =>
  findTimeRetentionOffset(local.files, { ...local.query(), type: "time-retention", from: 0, sinceMs });

test("size-based retention keeps the fewest batches that reach the limit", () => {
  const local = stored();
  for (const start of [0, 3, 12]) {
    local.commit({ type: "log-start", key: LOG.key, offset: Offset(start) });
    for (const bytes of numbers(0, 2000, 100)) {
      const offset = 18 - 2 * Math.max(1, Math.ceil(bytes / 200));
      expect(bySize(local, bytes)).toEqual({ offset: offset > start ? offset : null });
    }
    local.rotate();
  }
});

test("size-based retention keeps all of a damaged segment until it is beyond the limit (DF5)", () => {
  const local = stored();
  for (const fileNo of [1, 2]) local.execute(fileNo, "DELETE FROM batches WHERE id = 2");
  expect(bySize(local, 600)).toEqual({ offset: 12 });
  expect(bySize(local, 601)).toMatchObject({ offset: 6, damage: { fileNo: 2, range: range(8, 10) } });
  expect(bySize(local, 1201)).toMatchObject({ offset: null, damage: { fileNo: 1, range: range(2, 4) } });
});

test("size-based retention does not trust an offset that only the index has", () => {
  const local = stored();
  for (const fileNo of [1, 2]) editRootPage(local.shards.pathOf(fileNo), "batches", (page) => page.fill(0));
  expect([bySize(local, 601), bySize(local, 1201)]).toEqual([{ offset: 6 }, { offset: null }]);
});

test.each([
  ["ascending", numbers(10, 100, 10)],
  ["unordered", [20, 10, 30, 10, 60, 20, 70, 90, 10]],
  ["partly negated append times", [10, -40, 20, -50, -60, -70, 80, -90, 10]],
])("time-based retention stops at the first unexpired batch if timestamps are %s", (_, timesMs) => {
  const local = stored(timesMs);
  for (const sinceMs of numbers(5, 100, 5)) {
    const expired = [...timesMs, Infinity].findIndex((ms) => Math.abs(ms) >= sinceMs);
    expect(byTime(local, sinceMs)).toEqual({ offset: expired === 0 ? null : 2 * expired });
  }
});

test("time-based retention passes damage once its whole segment has expired (DF5)", () => {
  const local = stored().execute(2, "DELETE FROM batches WHERE id = 2");
  expect(byTime(local, 60)).toMatchObject({ offset: 8, damage: { range: range(8, 10) } });
  expect(byTime(local, 61)).toEqual({ offset: 12 });
  for (const id of [3, 1]) {
    local.execute(2, `DELETE FROM batches WHERE id = ${id}`);
    expect(byTime(local, 61)).toMatchObject({ offset: 12, damage: { range: { upTo: 12 } } });
  }
});

test("a damaged segment without timestamps expires by its file's modification time, if there is a file", () => {
  const local = stored([-10, -10, -10]).execute(1, "DELETE FROM batches WHERE id = 2");
  utimesSync(local.shards.pathOf(1), 5, 5);
  expect([5000, 5001].map((sinceMs) => byTime(local, sinceMs).offset)).toEqual([2, 6]);
  local.files.forgetAll();
  rmSync(local.shards.pathOf(1));
  expect(byTime(local, 5001).offset).toBeNull();
});

test("nothing expires in a file whose timestamps are still to be repaired", () => {
  expect(byTime(stored().execute(2, "PRAGMA user_version = 0"), 100)).toEqual({ offset: 6 });
});
