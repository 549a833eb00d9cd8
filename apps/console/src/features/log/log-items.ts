/** Turns a described range into the items of a row, which cover its offsets without holes. */
import type { BatchOutline, LogOutline, RecordOutline } from "@vitrine/api";
import type { Span } from "./axis.ts";

export type Item = Span &
  (
    | { readonly kind: "record"; readonly batch: BatchOutline; readonly record: RecordOutline }
    | { readonly kind: "commit" | "abort" | "unreadable"; readonly batch: BatchOutline }
    | { readonly kind: "gap"; readonly batch?: undefined }
  );

/** How an item is drawn. */
export type Look = Item["kind"] | "tombstone" | "aborted" | "open";

/** A batch can begin before `logStart`. Its deleted offsets are left out. */
export function itemsOf(range: LogOutline, logStart: number): Item[] {
  const items: Item[] = [];
  let next = Math.max(range.from, logStart);
  for (const item of range.batches.flatMap(itemsOfBatch)) {
    if (item.to <= next) continue;
    if (item.from > next) items.push({ kind: "gap", from: next, to: item.from });
    items.push({ ...item, from: Math.max(item.from, next), to: Math.min(item.to, range.to) });
    next = item.to;
  }
  if (next < range.to) items.push({ kind: "gap", from: next, to: range.to });
  return items;
}

function itemsOfBatch(batch: BatchOutline): Item[] {
  const span = { from: batch.base_offset, to: batch.last_offset + 1 };
  if (batch.marker !== null) return [{ kind: batch.marker, batch, ...span }];
  if (batch.records === null) return [{ kind: "unreadable", batch, ...span }];
  return batch.records.map((record) => ({ kind: "record", batch, record, from: record.offset, to: record.offset + 1 }));
}

export function lookOf(item: Item): Look {
  if (item.kind !== "record") return item.kind;
  if (item.batch.transaction === "aborted") return "aborted";
  if (isUndecided(item.batch)) return "open";
  return item.record.value_bytes === null ? "tombstone" : "record";
}

function isUndecided({ transaction }: BatchOutline): boolean {
  return transaction === "open" || transaction === "unknown";
}
