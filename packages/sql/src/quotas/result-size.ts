/** Estimates what a result costs its caller, whichever encoding the caller has chosen. */
import type { QueryEvent } from "../queries/query-result.ts";
import type { Value } from "../values/value.ts";
import type { ChangeEvent } from "../views/changes/change-feed.ts";

export type ResultEvent = QueryEvent | ChangeEvent;

const SCALAR_BYTES = 8;

export function resultBytes(event: ResultEvent): number {
  if ("data" in event) return event.data.length;
  return event.type === "rows" ? valueBytes(event.rows.map(({ values }) => values)) : 0;
}

function valueBytes(value: Value): number {
  if (typeof value === "string" || value instanceof Uint8Array) return value.length;
  if (value instanceof Map) return valueBytes([...value] as Value);
  return Array.isArray(value) ? value.reduce((sum: number, item: Value) => sum + valueBytes(item), 0) : SCALAR_BYTES;
}
