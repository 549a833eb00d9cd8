import { partitionKey } from "@vitrine/core";
import { groupPartitionColumns, isRebalancing } from "@vitrine/api";
import type { GroupFields, Row } from "@vitrine/api";
import { useMemo, useRef } from "react";
import { PartitionMoveTracker } from "./partition-moves.ts";
import type { PartitionMove } from "./partition-moves.ts";

/** The partitions moved by the current rebalance, or by the last one since the page was opened. */
export function usePartitionMoves(
  group: string,
  summary: GroupFields | null,
  rows: readonly Row[],
  numbers: ReadonlyMap<string, number>,
): readonly PartitionMove[] {
  const held = useRef({ group, tracker: new PartitionMoveTracker() });
  const { state = "Stable", generation = 0 } = summary ?? {};
  const isKnown = summary !== null;
  return useMemo(() => {
    if (held.current.group !== group) held.current = { group, tracker: new PartitionMoveTracker() };
    if (!isKnown) return [];
    const owners = rows.map((row): [string, string | null] => {
      const { topic, p, member, client_id: client } = groupPartitionColumns.fields(row);
      return [partitionKey(topic, p), member === null ? null : `${numbers.get(member) ?? "?"} ${client ?? ""}`.trim()];
    });
    return held.current.tracker.update(new Map(owners), generation, !isRebalancing(state));
  }, [group, isKnown, rows, numbers, generation, state]);
}
