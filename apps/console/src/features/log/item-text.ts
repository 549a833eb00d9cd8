/** Describes a cell of a row, for its tooltip and for screen readers. */
import type { BatchOutline } from "@vitrine/api";
import { formatBytes, formatInteger, plural } from "../../format/numbers.ts";
import type { Span } from "./axis.ts";
import { keyTitle } from "./key-style.ts";
import type { Item } from "./log-items.ts";
import type { Cell, Fate } from "./partition-layout.ts";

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

const FATE_NOTES: Readonly<Record<Fate, string | null>> = {
  committed: null,
  unknown: null,
  uncommitted: "Not yet on every in-sync replica, so consumers cannot read it.",
  diverged: "The leader does not have it, so this broker will discard it.",
};

export function offsetsText({ from, to }: Span): string {
  if (to - from === 1) return `offset ${formatInteger(from)}`;
  return `offsets ${formatInteger(from)}\u2013${formatInteger(to - 1)}`;
}

export function cellText({ item, fate, isOnDisk }: Cell): ItemText {
  const text = itemText(item);
  const notes = [FATE_NOTES[fate], isOnDisk ? null : "Not yet on this broker's disk.", text.note];
  return { ...text, note: notes.filter((note) => note !== null).join(" ") || null };
}

function itemText(item: Item): ItemText {
  const count = item.to - item.from;
  const offsets = offsetsText(item);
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

export function batchText({ record_count, size_bytes, compression }: BatchOutline): string {
  const codec = compression === "none" ? "uncompressed" : (compression ?? "unknown codec");
  return `${plural(record_count, "record")}, ${formatBytes(size_bytes)}, ${codec}`;
}
