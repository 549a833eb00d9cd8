import { expect, test } from "vitest";
import { groupsToMerge, packColumns, PackedColumns } from "./packed-columns.ts";

test.each([
  [0, 0],
  [255, 1],
  [256, 2],
  [2 ** 48 - 1, 6],
  [2 ** 48, 8],
  [0.5, 8],
])("values %d apart take %i bytes each", (distance, width) => {
  const values = [-9 + distance, -9, -9 + distance];
  const bytes = packColumns([[], values]);
  const columns = new PackedColumns(bytes);
  expect([bytes.length, columns.length(0), values.map((_, row) => columns.get(1, row))]).toEqual([
    34 + 3 * width,
    0,
    values,
  ]);
});

test.each([[[[4, 2]]], [[[5], [2]]], [[[6, 2, 1]]], [[[5, 5], [5], [6]]]])(
  "a block joins a successor of at least half its size, up to ten rows: %j",
  (groups) => expect(groupsToMerge(groups.flat(), (rows) => rows, 10)).toEqual(groups),
);
