/** Selects the partitions of a tail's subscriptions while some have no leader. */
import { formatCursor, parseCursor } from "@vitrine/api";

export interface Availability {
  /** The topic's partition count. */
  readonly count: number;
  readonly leaderless: readonly number[];
}

/** null: all partitions, including those that are added later. */
export type Partitions = readonly number[] | null;

export function includesAny(partitions: Partitions, others: readonly number[]): boolean {
  return others.some((partition) => partitions?.includes(partition) ?? true);
}

/** The partitions that have a leader and are not read yet. `selected` is null for the whole topic. */
export function unreadPartitions(
  selected: number | null,
  { count, leaderless }: Availability,
  read: readonly Partitions[],
): Partitions {
  if (read.includes(null)) return [];
  const excluded = new Set([...leaderless, ...read.flat()]);
  if (selected === null && excluded.size === 0) return null;
  const wanted = selected === null ? Array.from({ length: count }, (_, partition) => partition) : [selected];
  return wanted.filter((partition) => !excluded.has(partition));
}

/** Restricts a cursor to some partitions. Other start positions apply to any partition. */
export function startOf(from: string, partitions: Partitions): string {
  const cursor = parseCursor(from);
  if (cursor === null || partitions === null) return from;
  const wanted = new Set(partitions);
  return formatCursor(new Map([...cursor].filter(([partition]) => wanted.has(partition)))) || "earliest";
}
