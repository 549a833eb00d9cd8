import Database from "better-sqlite3";
import { expect, test, vi } from "vitest";
import { aborted, abortOp, batchesAt, failing, LocalStorage, range } from "../../../test/sqlite/local-storage.ts";
import { threeFiles } from "../../../test/sqlite/stopped-copy.ts";
import { checkRange } from "./check-range.ts";

const check = (local: LocalStorage, request = {}) =>
  checkRange(local.files, { ...local.query(), from: 0, upTo: Infinity, maxBytes: Infinity, ...request });

test("a step ends at its size limit, at its bounds or at the log end", () => {
  const local = threeFiles();
  for (const [request, next, upTo, bytes] of [
    [{}, 6, 6, 1200],
    [{ maxBytes: 600 }, 3, 6, 600],
    [{ maxBytes: 601 }, 4, 6, 800],
    [{ from: 1, upTo: 5 }, 5, 5, 800],
    [{ stopAt: 4 }, 4, 6, 800],
    [{ stopAt: 4, upTo: 3 }, 3, 3, 600],
    [{ from: 2, extents: [] }, 2, 2, 0],
  ] as const)
    expect(check(local, request), JSON.stringify(request)).toEqual({ next, upTo, bytes });
});

test("a step ends behind a damaged batch", () => {
  const local = threeFiles().execute(2, "UPDATE batches SET bytes = zeroblob(200) WHERE base_offset = 2");
  expect(check(local)).toMatchObject({ next: 3, upTo: 6, bytes: 400, damage: { fileNo: 2, range: range(2, 3) } });
});

test("an error other than damage fails the step", () => {
  const local = threeFiles();
  const open = local.files.open.bind(local.files);
  vi.spyOn(local.files, "open").mockImplementation((path) =>
    path.endsWith("1.db") ? failing("SQLITE_BUSY")() : open(path),
  );
  expect(() => check(local)).toThrow(Database.SqliteError);
});

test.each([
  ["producer_id = 9", { from: 1 }, range(2, 4)],
  ["producer_id = 9", { from: 1, maxBytes: 1 }, undefined],
  ["partition_id = 9", {}, range(0, 4)],
  ["partition_id = 9", { from: 1 }, undefined],
  ["partition_id = 9", { upTo: 0 }, undefined],
])("an aborted transaction with %s, checked with %j, is damage at %j", (change, request, damaged) => {
  const local = new LocalStorage().append(batchesAt([0, 1, 2, 3]));
  local.commit(abortOp(aborted(0, 1)), abortOp(aborted(2, 3))).rotate();
  expect(check(local)).toEqual({ next: 4, upTo: 4, bytes: 800 });
  local.execute(1, `UPDATE aborted_transactions SET ${change} WHERE last_offset = 3`);
  expect(check(local, request).damage?.range).toEqual(damaged);
});

test("damage to the aborted transactions spares a log that has none", () => {
  const local = threeFiles().execute(1, "INSERT INTO aborted_transactions VALUES (9, 1, 0, 7, 2, 0)");
  expect(check(local).damage).toBeUndefined();
});
