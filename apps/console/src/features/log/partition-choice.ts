/** Decides which partitions of a topic are drawn in full, and in which order the others are listed. */
import { partitionColumns, placementOfRow, replicationState, type Row } from "@vitrine/api";
import { parseInteger, type Search } from "../../url/search.ts";
import { parseAnchors } from "./anchor.ts";

/** A topic with at most this many partitions draws them all. It is also the most that can be expanded at once. */
export const EXPANDED_MAX = 6;

/**
 * The expanded partitions, in the order in which they are drawn. `open` lists them. A link without it names a
 * partition with `log` or `record`.
 */
export function expandedPartitions(search: Search, partitionCount: number): number[] {
  if (partitionCount <= EXPANDED_MAX) return Array.from({ length: partitionCount }, (_, partition) => partition);
  const named = search["open"]?.split(",") ?? [
    search["record"]?.split(":")[0],
    ...Array.from(parseAnchors(search["log"]).keys(), String),
  ];
  const valid = named.flatMap((text) => parseInteger(text, { min: 0, max: partitionCount - 1 }) ?? []);
  return [...new Set(valid)].slice(0, EXPANDED_MAX);
}

/**
 * Unhealthy partitions first, then busy ones, then by number. Rates count only by their order of magnitude, because
 * lines that swap places with every fluctuation cannot be read.
 */
export function byAttention(
  rows: readonly Row[],
  offlineNodes: ReadonlySet<number>,
  withLoss: ReadonlySet<number>,
): number[] {
  return rows
    .map((row) => ({
      partition: partitionColumns.get(row, "p"),
      trouble: troubleOf(row, offlineNodes, withLoss),
      activity: activityOf(partitionColumns.get(row, "in_msgs")),
    }))
    .toSorted((a, b) => b.trouble - a.trouble || b.activity - a.activity || a.partition - b.partition)
    .map(({ partition }) => partition);
}

function troubleOf(row: Row, offlineNodes: ReadonlySet<number>, withLoss: ReadonlySet<number>): number {
  const { isOffline, isBelowMinIsr, missing } = replicationState(placementOfRow(row), offlineNodes);
  if (isOffline) return 5;
  if (isBelowMinIsr) return 4;
  if (withLoss.has(partitionColumns.get(row, "p"))) return 3;
  if (failedLeaderOf(row, offlineNodes) !== null) return 2;
  return missing.length > 0 ? 1 : 0;
}

/**
 * The preferred leader, if it is out of sync. A broker's failure leaves all its partitions under-replicated, but only
 * in those that it led can it have records that no other replica has. It usually led those that prefer it.
 */
export function failedLeaderOf(row: Row, offlineNodes: ReadonlySet<number>): number | null {
  const preferred = partitionColumns.get(row, "replicas")[0]!;
  return replicationState(placementOfRow(row), offlineNodes).missing.includes(preferred) ? preferred : null;
}

function activityOf(recordsPerSecond: number): number {
  return recordsPerSecond > 0 ? 1 + Math.round(Math.log10(Math.max(1, recordsPerSecond))) : 0;
}
