import { FilteredRecord, type FilterSource, parseRecordFilter } from "@vitrine/api";
import { expect, test } from "vitest";
import { seededDraws } from "../../../connect/test/uneven-logs.ts";
import { RecordTexts } from "./record-texts.ts";

test("a text is found in the stored bytes exactly if it is found in their decoded text (FL1)", () => {
  const draws = seededDraws(1);
  const letters = ["k", "K", "i", "I", "s", "\u212a", "İ", "ſ", "É", "Σ", "门", "😀"];
  const pieces = [
    ...[...letters, "\\", "\\u004B", "\\u212a", "\\u0130", "\\u00c9"].map((text) => Buffer.from(text)),
    ...[0xe2, 0x84, 0xaa, 0xc4, 0xb0, 0xc9, 0xff].map((byte) => Buffer.of(byte)),
  ];
  const anyBytes = () => Buffer.concat(Array.from({ length: draws.between(0, 24) }, () => draws.pick(pieces)));
  for (let round = 0; round < 3_000; round++) {
    const [key, value] = [draws.pick([null, anyBytes()]), anyBytes()];
    const decoded = draws.pick([null, null, { key: null, value: String(anyBytes()), isUnfinished: false }]);
    const record = { offset: 0, timestampMs: 0, key, value, headers: [], leaderEpoch: 0 };
    const plain: FilterSource = {
      partition: 0,
      offset: 0,
      key: () => key && String(key),
      value: () => decoded?.value ?? String(value),
      headers: () => [],
    };
    const text = `"${draws.pick(letters)}${draws.pick(letters.slice(0, 5))}" or "${draws.pick(letters)}i"`;
    const filter = parseRecordFilter(text);
    if (!filter.ok) throw new Error(filter.detail);
    const isFound = filter.matches(new FilteredRecord(new RecordTexts(0, record, decoded)));
    expect(isFound, `round ${round}`).toBe(filter.matches(new FilteredRecord(plain)));
  }
});

test("only two characters outside ASCII have ASCII in their lower case, as the search of bytes assumes", () => {
  const found: number[] = [];
  for (let code = 0x80; code <= 0x1_ffff; code++)
    if (/\p{ASCII}/u.test(String.fromCodePoint(code).toLowerCase())) found.push(code);
  expect(found).toEqual([0x130, 0x212a]);
});
