import { groupPartitionColumns, type GroupViewInfo, type Row } from "@vitrine/api";
import { formatCompact, unknown } from "../../format/numbers.ts";
import { hasKnownLag } from "../../live/known.ts";
import { displayedLag, lagShare } from "../group/lag-share.ts";
import type { GroupMark } from "./draw-rows.ts";

interface GroupView {
  readonly version: number;
  readonly info?: unknown;
  readonly rows: ReadonlyMap<string, { readonly row: Row }>;
}

/** Views are updated in place, and drawn many times per update. */
const cache = new WeakMap<GroupView, { version: number; maxLag: number; marks: Map<string, GroupMark> }>();

/** A group's lag in one partition, on the scale of the group's page. Null if the group does not consume it. */
export function groupMark(view: GroupView | undefined, key: string): GroupMark | null {
  const row = view?.rows.get(key)?.row;
  if (view === undefined || row === undefined) return null;
  if (!hasKnownLag((view.info as Partial<GroupViewInfo> | undefined)?.summary)) return { share: 0, text: unknown };
  let cached = cache.get(view);
  if (cached?.version !== view.version) {
    let maxLag = 0;
    for (const entry of view.rows.values()) maxLag = Math.max(maxLag, displayedLag(lagOf(entry.row)));
    cached = { version: view.version, maxLag, marks: new Map() };
    cache.set(view, cached);
  }
  const known = cached.marks.get(key);
  if (known !== undefined) return known;
  const partition = lagOf(row);
  const mark = { share: lagShare(partition, cached.maxLag), text: formatCompact(partition.lag) };
  cached.marks.set(key, mark);
  return mark;
}

function lagOf(row: Row) {
  return { lag: groupPartitionColumns.get(row, "lag"), verdict: groupPartitionColumns.get(row, "verdict") };
}
