/** Selects the consumer groups that the strips draw. */
import type { ProblemList, ProblemSeverity, ProblemSymptom } from "@vitrine/api";

export type GroupProblem = Pick<ProblemSymptom, "severity" | "title">;

const DRAWN_MAX = 8;
/** Each group needs a live view of its own, with all of its partitions. */
const WATCHED_MAX = 24;
const RANKS: Readonly<Record<ProblemSeverity, number>> = { critical: 0, warning: 1, unknown: 2 };

/** Lower is more severe. */
export function rankOf(problem: GroupProblem | undefined): number {
  return problem === undefined ? 3 : RANKS[problem.severity];
}

/** Each group's most severe problem, whether it is a cause or a symptom. */
export function groupProblems(list: ProblemList | null): ReadonlyMap<string, GroupProblem> {
  const worst = new Map<string, GroupProblem>();
  for (const problem of (list?.problems ?? []).flatMap((cause) => [cause, ...cause.symptoms])) {
    const { type, name } = problem.resource;
    if (type === "group" && rankOf(problem) < rankOf(worst.get(name))) worst.set(name, problem);
  }
  return worst;
}

/** Groups with problems come first. A group without commits takes no slot, but is watched for its first commit. */
export function chooseGroups(
  all: readonly string[],
  problems: ReadonlyMap<string, GroupProblem>,
  uncommitted: readonly string[],
): { readonly groups: string[]; readonly watched: string[]; readonly total: number } {
  const ranked = all.toSorted((a, b) => rankOf(problems.get(a)) - rankOf(problems.get(b)) || a.localeCompare(b));
  const groups: string[] = [];
  const watched: string[] = [];
  for (const group of ranked.slice(0, WATCHED_MAX)) {
    watched.push(group);
    if (!uncommitted.includes(group) && groups.push(group) === DRAWN_MAX) break;
  }
  return { groups, watched, total: all.length - uncommitted.length };
}
