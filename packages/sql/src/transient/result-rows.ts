import type { TransientPlan } from "../planner/plan.ts";
import type { ResultRow } from "../queries/query-result.ts";
import { columnsOfKey, isWindowed, type RowKey } from "../topology/flows.ts";
import { jsonWriterFor } from "../values/json-text.ts";
import type { Row, Value } from "../values/value.ts";

/** Converts what a query's topology emits. A null row is a tombstone. */
export function resultRowsOf({ root, columns }: TransientPlan): (key: RowKey | null, row: Row | null) => ResultRow {
  if (root.produces === "STREAM") return (_key, row) => ({ values: row!, key: null, isDeleted: false });
  const writers = root.key.columns.map(({ type }) => jsonWriterFor(type));
  const textOf = (key: RowKey): string => {
    const parts = columnsOfKey(key).map((value, index) => writers[index]!(value));
    if (isWindowed(key)) parts.push(String(key.window.startMs), String(key.window.endMs));
    return `[${parts.join(",")}]`;
  };
  const tombstoneOf = (key: RowKey): Row =>
    columns.map(({ fromKey }): Value => {
      if (typeof fromKey === "number") return columnsOfKey(key)[fromKey]!;
      if (fromKey === null || !isWindowed(key)) return null;
      return fromKey === "WINDOWSTART" ? key.window.startMs : key.window.endMs;
    });
  return (key, row) => ({ values: row ?? tombstoneOf(key!), key: textOf(key!), isDeleted: row === null });
}
