/** Reads the JSON text of a result's values. */
import type { SqlColumn } from "./catalog.ts";

/** The range of `Date`. */
const TIME_MS_MAX = 8.64e15;

/** A string is quoted only where it could be mistaken for NULL or for a missing value. */
export function cellText(json: string): string {
  if (json === "null") return "NULL";
  if (!json.startsWith('"')) return json;
  const text = JSON.parse(json) as string;
  return /^\s*(?:null\s*)?$/i.test(text) ? `'${text}'` : text;
}

export function isNumeric({ type }: SqlColumn): boolean {
  return /^(?:INTEGER|BIGINT|DOUBLE|DECIMAL)/.test(type);
}

/** The pseudo-columns that hold epoch milliseconds. A join prefixes them with the source's alias. */
export function isEpochColumn({ name, type }: SqlColumn): boolean {
  return type === "BIGINT" && /(?:^|_)(?:WINDOWSTART|WINDOWEND|ROWTIME)$/.test(name);
}

export function isTimeColumn(column: SqlColumn): boolean {
  return isEpochColumn(column) || column.type === "TIMESTAMP" || column.type === "DATE";
}

/** The value of a time column; null for NULL and for times that `Date` cannot hold. */
export function cellTimeMs(json: string): number | null {
  // Timestamps are in UTC, and have no zone.
  const timeMs = json.startsWith('"') ? Date.parse(json.slice(1, -1).replace(/T[\d:.]+$/, "$&Z")) : Number(json);
  return Math.abs(timeMs) <= TIME_MS_MAX ? timeMs : null;
}
