import { expect, test } from "vitest";
import { record } from "../../../test/jdbc.ts";
import type { RowChange } from "./row-change.ts";
import { type Planned, inSourceOrder, splitAtUnpaired } from "./source-order.ts";

const keyOf = (value: string) => [{ name: "id", type: null, value }];

/**
 * `|` separates partitions. `a5` writes the row a at the log position 5. `-ab5` deletes a for its new key b, and `ba5`
 * is the other half.
 */
function plan(text: string): Planned[] {
  return text.split(" | ").flatMap((names, partition) =>
    names.split(" ").map((name, offset) => {
      const [, minus, key, other, lsn] = /^(-?)(\D)(\D?)(\d*)$/.exec(name)!;
      const change: Partial<RowChange> = {
        type: minus ? "delete" : "write",
        table: "t",
        keys: keyOf(key!),
        keyText: name,
        others: [],
        unavailable: [],
        otherKey: other ? keyOf(other) : null,
        origin: "envelope",
        lsn: lsn ? Number(lsn) : null,
      };
      return { record: record(null, null, { partition, offset }), change: change as RowChange };
    }),
  );
}

const namesOf = (planned: readonly Planned[]) => planned.map(({ change }) => change.keyText).join(" ");

test.each([
  ["both halves", "a1 -ab2 | ba2 b3", "a1 -ab2 ba2 b3", ""],
  ["a lone delete", "a1 -ab2 c3 -cd4 | e5", "a1 e5", "-ab2 c3 -cd4"],
  ["a lone create", "a1 | ba2 b3", "a1", "ba2 b3"],
  ["halves of different rows", "-ab2 | dc2", "", "-ab2 dc2"],
  ["halves at different positions", "-ab2 | ba3", "", "-ab2 ba3"],
  ["a partner behind a lone half", "-ab1 -cd2 | e1 dc2", "e1", "-ab1 -cd2 dc2"],
  ["a half without a position", "-ab c", "-ab c", ""],
])("a key change is ready only as a whole: %s (IO46)", (_, text, ready, held) => {
  const split = splitAtUnpaired(plan(text));
  expect([namesOf(split.ready), namesOf(split.held)]).toEqual([ready, held]);
});

test.each([
  ["a1 a4 | b2 b5 | c3", "a1 b2 c3 a4 b5"],
  ["a3 a1 | b2", "b2 a3 a1"],
  ["a1 | b1", "a1 b1"],
  ["a2 | b b3", "b a2 b3"],
  ["ba2 b3 | a1 -ab2 c4", "a1 -ab2 ba2 b3 c4"],
  ["ba2 | a5 -ab2", "a5 -ab2 ba2"],
  ["c3 | ba2", "ba2 c3"],
])("the partitions %s are merged as %s", (text, merged) => {
  expect(namesOf(inSourceOrder(plan(text)))).toBe(merged);
});

test("records without positions stay in the order of their arrival", () => {
  const [a, b, c] = plan("a b | c");
  expect(namesOf(inSourceOrder([a!, c!, b!]))).toBe("a c b");
});
