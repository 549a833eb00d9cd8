import type { GroupFields, ProblemSymptom } from "@vitrine/api";
import { isHiddenGroup } from "@vitrine/core";
import { useMemo } from "react";
import { useProblemList } from "../../live/selectors.ts";
import { type Level, levelRanks, problemsByName } from "../problems/health-summary.ts";
import { hasHiddenTotals } from "./hidden-totals.ts";

export type GroupProblems = (group: string) => readonly ProblemSymptom[];

export function useGroupProblems(): GroupProblems {
  const list = useProblemList();
  return useMemo(() => {
    const groups = problemsByName(list, "group");
    const queries = [...problemsByName(list, "query")];
    // The server reports the problems of a SQL query's group on the query, whose id is part of the group's.
    return (group) =>
      (isHiddenGroup(group) ? queries.find(([id]) => group.includes(`-${id}-`))?.[1] : groups.get(group)) ?? [];
  }, [list]);
}

/** A group's lag status, or its worst problem if that is more severe, or a loss, whose title has the count. */
export function groupHealth(group: GroupFields, problemsOf: GroupProblems): { level: Level; text: string } {
  const level = group.coordinator < 0 ? "warning" : hasHiddenTotals(group) ? "unknown" : group.level;
  const worst = problemsOf(group.id)[0];
  const excess = worst === undefined ? -1 : levelRanks[worst.severity] - levelRanks[level];
  return worst !== undefined && (excess > 0 || (excess === 0 && worst.kind === "records-lost"))
    ? { level: worst.severity, text: worst.title }
    : { level, text: group.verdict_text };
}

/** A group that is idle, finished or behind may be no problem, but a green check would say that it keeps up. */
export function shownLevel(level: Level, { verdict }: GroupFields): Level {
  return level === "ok" && !["caught_up", "draining", "rebalancing"].includes(verdict) ? "unknown" : level;
}
