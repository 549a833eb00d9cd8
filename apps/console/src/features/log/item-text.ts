/** Describes an item of a strip, for its tooltip and for screen readers. */
import type { BatchOutline, RecordOutline } from "@vitrine/api";
import { formatBytes, formatInteger, plural } from "../../format/numbers.ts";
import { keyText } from "./key-style.ts";
import type { Item } from "./strip-items.ts";

export interface ItemText {
  readonly title: string;
  readonly offsets: string;
  /** What the item means for consumers, unless it is an ordinary record. */
  readonly note: string | null;
}

const TRANSACTION_NOTES: Readonly<Record<NonNullable<BatchOutline["transaction"]>, string>> = {
  committed: "Committed in a transaction.",
  aborted: "Aborted: read_committed consumers skip it.",
  open: "In an open transaction: read_committed consumers wait for it.",
  unknown: "Above the last stable offset: its transaction may still be open.",
};

export function itemText(item: Item): ItemText {
  const count = item.to - item.from;
  const offsets =
    count === 1
      ? `offset ${formatInteger(item.from)}`
      : `offsets ${formatInteger(item.from)}\u2013${formatInteger(item.to - 1)}`;
  switch (item.kind) {
    case "gap":
      return { title: "Compacted", offsets, note: `Compaction removed ${plural(count, "offset")}.` };
    case "commit":
      return { title: "Commit marker", offsets, note: "Ends a transaction. Consumers do not receive markers." };
    case "abort":
      return { title: "Abort marker", offsets, note: "Discards a transaction. Consumers do not receive markers." };
    case "unreadable":
      return { title: "Unreadable batch", offsets, note: "The server cannot decode its records." };
    case "record": {
      const { transaction } = item.batch;
      const notes = [
        ...(item.record.value_bytes === null ? ["Tombstone: deletes its key on a compacted topic."] : []),
        ...(transaction === null ? [] : [TRANSACTION_NOTES[transaction]]),
      ];
      return { title: keyTitle(item.record), offsets, note: notes.length === 0 ? null : notes.join(" ") };
    }
  }
}

function keyTitle(record: RecordOutline): string {
  if (record.key_bytes === null) return "No key";
  const text = keyText(record);
  if (text === null) return `Binary key of ${formatBytes(record.key_bytes)}`;
  if (text === "") return "Empty key";
  return new TextEncoder().encode(text).length < record.key_bytes ? `${text}\u2026` : text;
}

export function batchText({ record_count, size_bytes, compression }: BatchOutline): string {
  const codec = compression === "none" ? "uncompressed" : (compression ?? "unknown codec");
  return `${plural(record_count, "record")}, ${formatBytes(size_bytes)}, ${codec}`;
}
