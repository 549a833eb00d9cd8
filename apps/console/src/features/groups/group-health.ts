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

/** A group's lag status, or its worst problem if that is more severe: a group that lost records may have no lag. */
export function groupHealth(group: GroupFields, problemsOf: GroupProblems): { level: Level; text: string } {
  const level = group.coordinator < 0 ? "warning" : hasHiddenTotals(group) ? "unknown" : group.level;
  const worst = problemsOf(group.id)[0];
  return worst !== undefined && levelRanks[worst.severity] > levelRanks[level]
    ? { level: worst.severity, text: worst.title }
    : { level, text: group.verdict_text };
}
