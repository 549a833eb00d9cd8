import Database from "better-sqlite3";
import { expect, onTestFinished, test } from "vitest";
import { numbers } from "../../../test/sqlite/local-storage.ts";
import { CorruptData } from "../disk/disk-errors.ts";
import { SCHEMA } from "../files/schema.ts";
import { checksumOf, isIntact, prepareBulkSave, verifiedRow } from "./row-checksums.ts";

const rowOf = (id: number, marks: string) => ({ partition_id: id, marks, checksum: checksumOf([id, marks]) });
const ROW = rowOf(0x5_5555_5555_5555, "[[1,20]]");
const flipped = (value: number, bit: number) => Number(BigInt(value) ^ (1n << BigInt(bit)));

test("any one flipped bit of a number, a string or the checksum is corrected", () => {
  const texts = numbers(0, 8 * ROW.marks.length).map((bit) => {
    const bytes = Buffer.from(ROW.marks);
    bytes[bit >> 3]! ^= 1 << (bit & 7);
    return { marks: bytes.toString() };
  });
  const ids = numbers(0, 53).map((bit) => ({ partition_id: flipped(ROW.partition_id, bit) }));
  const checksums = numbers(0, 32).map((bit) => ({ checksum: flipped(ROW.checksum, bit) }));
  for (const change of [...texts, ...ids, ...checksums]) {
    const row = { ...ROW, ...change };
    const verified = verifiedRow("arrivals", row);
    expect([isIntact("arrivals", row), verified === row]).toEqual([false, false]);
    expect(verified).toEqual({ ...ROW, checksum: row.checksum });
  }
});

test.each([{ partition_id: ROW.partition_id + 3 }, { marks: "[[0,21]]" }, { marks: null }, { checksum: null }])(
  "greater damage is rejected: %j",
  (change) => expect(() => verifiedRow("arrivals", { ...ROW, ...change })).toThrow(CorruptData),
);

test("strings of up to 2,000 characters are corrected", () => {
  const correct = (length: number) =>
    verifiedRow("arrivals", { ...rowOf(1, "0".repeat(length)), marks: "1".padEnd(length, "0") }).marks[0];
  expect(correct(2_000)).toBe("0");
  expect(() => correct(2_001)).toThrow(CorruptData);
});

test("an intact row and one of an earlier format are returned as they are", () => {
  for (const row of [ROW, { partition_id: 1 }])
    expect([isIntact("arrivals", row), verifiedRow("arrivals", row) === row]).toEqual([true, true]);
});

test("a column whose name is damaged is restored only if it was 0", () => {
  const restored = (id: number) => verifiedRow("arrivals", { marks: "", checksum: rowOf(id, "").checksum });
  expect(restored(0)).toEqual(rowOf(0, ""));
  expect(() => restored(77)).toThrow(CorruptData);
});

test("the checksum tells types, boundaries and high bits apart", () => {
  const rows = [[null], [0], [2 ** 32], [-1], [""], ["ab", "c"], ["a", "bc"], [Uint8Array.of(1)], [Uint8Array.of(2)]];
  expect(new Set(rows.map(checksumOf)).size).toBe(rows.length);
});

test.each([
  [31, 0],
  [32, 32],
  [65, 64],
])("a bulk save of %i rows inserts %i before its flush", (count, early) => {
  const db = new Database(":memory:").exec(SCHEMA);
  onTestFinished(() => void db.close());
  const select = db.prepare("SELECT * FROM arrivals");
  const save = prepareBulkSave(db, "arrivals");
  for (const id of numbers(0, count)) save.run(id, "[]");
  expect(select.all()).toHaveLength(early);
  save.flush();
  expect(select.all()).toEqual(numbers(0, count).map((id) => rowOf(id, "[]")));
});
