/** Functions that return any number of rows. */
import { checkItemCount } from "../values/limits.ts";
import type { Row } from "../values/value.ts";
import type { TableFunction } from "./definition.ts";

function combinations(items: Row | null): Row[] {
  if (items === null) return [];
  checkItemCount(2 ** items.filter((item) => item !== null).length * items.length);
  let rows: Row[] = [items.map(() => null)];
  for (const [index, item] of items.entries()) {
    if (item !== null) rows = rows.flatMap((row) => [row, row.with(index, item)]);
  }
  return rows;
}

const elements = (items: Row | null): Row => items ?? [];

export const TABLE_FUNCTIONS: readonly TableFunction[] = [
  {
    name: "EXPLODE",
    category: "table",
    description: "Produces one row for each element of an array, and none for an empty or NULL array.",
    example: ["EXPLODE(ARRAY[1, 2])", "[1,2]"],
    overloads: [{ parameters: "items ARRAY<T>", returns: "T", implement: () => elements }],
  },
  {
    name: "CUBE_EXPLODE",
    category: "table",
    description: "Produces one row for each way of replacing elements of an array with NULL.",
    example: ["CUBE_EXPLODE(ARRAY[1, 2])", "[[null,null],[null,2],[1,null],[1,2]]"],
    overloads: [{ parameters: "items ARRAY<T>", returns: "ARRAY<T>", implement: () => combinations }],
  },
];
