import { isHiddenGroup } from "@vitrine/core";
import { groupColumns } from "@vitrine/api";
import type { GroupFields, GroupState, Row } from "@vitrine/api";
import { useMemo } from "react";
import { useRows } from "../../live/selectors.ts";
import { type SortableColumn, useSortedRows } from "../../ui/table/use-sorted-rows.ts";
import type { SortedRows } from "../../ui/table/use-sorted-rows.ts";
import type { Sorting } from "../../url/search.ts";
import { type Level, levelRanks } from "../problems/health-summary.ts";
import { groupLevel } from "./shown-level.ts";

const get = (name: Exclude<keyof GroupFields, "topics">) => (row: Row) => groupColumns.get(row, name);

/** Sort key for a group's health: severity, then time lag, then lag in offsets. */
export function severityRank(group: Pick<GroupFields, "behind_s" | "lag"> & { readonly level: Level }): number {
  const waited = Math.min(group.behind_s ?? 0, 1e8);
  return levelRanks[group.level] * 1e9 + waited + Math.min(group.lag ?? 0, 1e15) / 1e16;
}

const columns: readonly SortableColumn<Row>[] = [
  { id: "id", value: get("id"), text: true },
  { id: "state", value: get("state"), text: true },
  { id: "type", value: get("type"), text: true },
  { id: "members", value: get("members") },
  { id: "topics", value: get("topics_count") },
  { id: "coordinator", value: get("coordinator") },
  { id: "lag", value: get("lag") },
  { id: "worst_lag", value: get("worst_lag") },
  { id: "lag_s", value: get("behind_s") },
  {
    id: "verdict",
    value: (row) => {
      const group = groupColumns.fields(row);
      return severityRank({ ...group, level: groupLevel(group) });
    },
  },
];

const leastHealthyFirst: Sorting = { id: "verdict", desc: true };
const idOf = get("id") as (row: Row) => string;

/** The ids of the groups that match the filter, sorted. */
export function useGroupOrder({
  text,
  state,
  internal,
}: {
  readonly text: string;
  readonly state: GroupState | null;
  readonly internal: boolean;
}): SortedRows & { total: number; hidden: number } {
  const all = useRows("groups");
  const rows = useMemo(() => (internal ? all : all.filter((row) => !isHiddenGroup(idOf(row)))), [all, internal]);
  const matching = useMemo(() => {
    const wanted = text.trim().toLowerCase();
    return rows.filter(
      (row) =>
        (state === null || groupColumns.get(row, "state") === state) &&
        (wanted === "" ||
          groupColumns.get(row, "id").toLowerCase().includes(wanted) ||
          groupColumns.get(row, "topics").some((topic) => topic.toLowerCase().includes(wanted))),
    );
  }, [rows, text, state]);
  return {
    ...useSortedRows(matching, columns, idOf, leastHealthyFirst),
    total: rows.length,
    hidden: all.length - rows.length,
  };
}
