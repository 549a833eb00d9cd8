import type { ReplicaLogsReply } from "@vitrine/api";
import { type ReactNode, useState } from "react";
import { type KeyHues, keyTitle } from "./key-style.ts";
import { LogCell } from "./log-cell.tsx";
import { itemsOf, type Look, lookOf } from "./log-items.ts";
import type { Cell } from "./partition-layout.ts";

const KEYS_SHOWN = 6;
const LOOKS: readonly (readonly [Look, string])[] = [
  ["tombstone", "Tombstone"],
  ["gap", "Removed by compaction"],
  ["open", "Open transaction"],
  ["aborted", "Aborted"],
  ["commit", "Commit marker"],
  ["abort", "Abort marker"],
  ["unreadable", "Unreadable batch"],
];

/** Names the keys of the drawn records in full, which shows that each key has one partition. */
export function KeyList({ cells, hues }: { cells: readonly Cell[]; hues: KeyHues }) {
  const keys = new Map<number, string>();
  for (const { item } of cells)
    if (item.kind === "record" && item.record.key_hash !== null) keys.set(item.record.key_hash, keyTitle(item.record));
  // With many keys, any selection of them would change with every snapshot.
  if (keys.size === 0 || keys.size > KEYS_SHOWN) return null;
  return (
    <p data-testid="log-keys" className="flex min-w-0 flex-wrap items-center gap-x-2.5 text-ink-2">
      <span className="text-ink-3">{keys.size === 1 ? "Key" : "Keys"}</span>
      {[...keys]
        .toSorted(([, a], [, b]) => a.localeCompare(b))
        .map(([hash, title]) => (
          <span key={hash} className="flex min-w-0 items-center gap-1">
            <span aria-hidden className="log-swatch relative size-2.5 shrink-0">
              <LogCell look="record" hue={hues.of(hash)} />
            </span>
            <span className="max-w-28 truncate">{title}</span>
          </span>
        ))}
    </p>
  );
}

/** Explains the special shapes, once they have appeared. Ordinary records need no legend. */
export function LogLegend({ reply }: { reply: ReplicaLogsReply }) {
  const [seen, setSeen] = useState<ReadonlySet<Look>>(new Set());
  const looks = reply.partitions
    .flatMap(({ replicas }) => replicas)
    .flatMap(({ outline, log_start }) => (outline === null ? [] : itemsOf(outline, log_start ?? 0).map(lookOf)));
  if (looks.some((look) => !seen.has(look))) setSeen(new Set([...seen, ...looks]));
  const entries = LOOKS.filter(([look]) => seen.has(look));
  if (entries.length === 0) return null;
  return (
    <ul aria-label="Legend" className="flex flex-wrap gap-x-4 gap-y-1 border-t border-line py-2 text-xs text-ink-3">
      {entries.map(([look, label]) => (
        <Entry key={look} label={label}>
          <LogCell look={look} hue={250} />
        </Entry>
      ))}
      {seen.has("open") && (
        <Entry label="Last stable offset">
          <span className="log-stable left-1.5" />
        </Entry>
      )}
    </ul>
  );
}

function Entry({ label, children }: { label: string; children: ReactNode }) {
  return (
    <li className="flex items-center gap-1.5">
      <span aria-hidden className="log-swatch relative size-3.5">
        {children}
      </span>
      {label}
    </li>
  );
}
