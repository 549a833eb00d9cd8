import { partitionKey } from "@vitrine/core";
import { groupPartitionColumns, isRebalancing } from "@vitrine/api";
import type { GroupFields, Row } from "@vitrine/api";
import { useMemo, useRef } from "react";
import { HandOvers } from "./hand-overs.ts";
import type { HandOver } from "./hand-overs.ts";

/** The partitions moved by the current rebalance, or by the last one since the page was opened. */
export function useHandOvers(
  group: string,
  summary: GroupFields | null,
  rows: readonly Row[],
  numbers: ReadonlyMap<string, number>,
): readonly HandOver[] {
  const held = useRef({ group, seen: new HandOvers() });
  const { state = "Stable", generation = 0 } = summary ?? {};
  const isKnown = summary !== null;
  return useMemo(() => {
    if (held.current.group !== group) held.current = { group, seen: new HandOvers() };
    if (!isKnown) return [];
    const owners = rows.map((row): [string, string | null] => {
      const { topic, p, member, client_id: client } = groupPartitionColumns.fields(row);
      return [partitionKey(topic, p), member === null ? null : `${numbers.get(member) ?? "?"} ${client ?? ""}`.trim()];
    });
    return held.current.seen.see(new Map(owners), generation, !isRebalancing(state));
  }, [group, isKnown, rows, numbers, generation, state]);
}
