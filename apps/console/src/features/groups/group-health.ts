import type { GroupFields, ProblemSymptom } from "@vitrine/api";
import { useMemo } from "react";
import { useProblemList } from "../../live/selectors.ts";
import { type Level, levelRanks, problemsByName } from "../problems/health-summary.ts";
import { hasHiddenTotals } from "./hidden-totals.ts";

export type GroupProblems = ReadonlyMap<string, readonly ProblemSymptom[]>;

export function useGroupProblems(): GroupProblems {
  const list = useProblemList();
  return useMemo(() => problemsByName(list, "group"), [list]);
}

/** A group's lag status, or its worst problem if that is more severe: a group that lost records may have no lag. */
export function groupHealth(group: GroupFields, problems: GroupProblems): { level: Level; text: string } {
  const level = group.coordinator < 0 ? "warning" : hasHiddenTotals(group) ? "unknown" : group.level;
  const worst = problems.get(group.id)?.[0];
  return worst !== undefined && levelRanks[worst.severity] > levelRanks[level]
    ? { level: worst.severity, text: worst.title }
    : { level, text: group.verdict_text };
}
