import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { BIGINT, DOUBLE, INTEGER, type SqlType, STRING } from "../language/types.ts";
import { DIFFERENCES } from "../values/differences.ts";
import type { Value } from "../values/value.ts";
import { nearKeyWatcher } from "./near-keys.ts";

interface Column {
  readonly type: SqlType;
  /** Only the first two can be near each other. */
  readonly values: readonly Value[];
  /** The notice for a column that has had both. */
  readonly notice?: string;
}

const COLUMNS: readonly Column[] = [
  { type: DOUBLE, values: [0.1 + 0.2, 0.3, 0.5, null], notice: DIFFERENCES.binaryFraction },
  {
    type: STRING,
    values: ["2026-03-01 07:30:00", "2026-03-01T07:30:00", "2026-03-02T07:30:00", null],
    notice: DIFFERENCES.timeSpellings,
  },
  { type: INTEGER, values: [2 ** 30, 2 ** 30 + 1, 7, null] },
  { type: BIGINT, values: [1, 2, 3, null] },
  { type: STRING, values: ["a b", "aTb", "", null] },
];

test("XE37 each key column gives one notice, in the row in which it gets two nearly equal values", () => {
  const random = seededRandom(1);
  const pick = <Item>(items: readonly Item[]) => items[randomBelow(random, items.length)]!;
  for (let round = 0; round < 40; round++) {
    const columns = Array.from({ length: 5 }, () => pick(COLUMNS));
    const keySlots = [4, 1, 3, 0].filter(() => pick([true, false]));
    const notices: string[] = [];
    const types = columns.map(({ type }) => type);
    const watch = nearKeyWatcher(types, keySlots, ({ message }) => void notices.push(message));
    const rows: Value[][] = [];
    while (rows.length < 8) {
      rows.push(columns.map(({ values }) => pick(values)));
      watch(rows.at(-1)!);
      const expected = keySlots.flatMap((slot) => {
        const { values, notice } = columns[slot]!;
        const hasBoth = values.slice(0, 2).every((value) => rows.some((row) => row[slot] === value));
        return hasBoth ? (notice ?? []) : [];
      });
      expect(notices.toSorted()).toEqual(expected.toSorted());
    }
  }
});
