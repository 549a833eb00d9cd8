/** The problem list as the console and `vitrine status` show and count it (PB77 in monitoring). */
import type { ClusterProblem } from "../rest/cluster-problems.ts";

export interface ProblemRow extends ClusterProblem {
  /** Set if the row stands for several problems, which are its `symptoms`. Dismissing these ids clears all of them. */
  readonly foldedIds?: readonly string[];
}

/** A stop that has symptoms, such as expiring records, keeps its own row. */
export function problemRows(problems: readonly ClusterProblem[]): readonly ProblemRow[] {
  const stops = problems.filter(({ foldable, symptoms }) => foldable && symptoms.length === 0);
  if (stops.length < 2) return problems;
  const { record: _, ...first } = stops[0]!;
  const foldedIds = [...new Map(stops.map(({ resource, id }) => [resource.name, id])).values()];
  const folded: ProblemRow = {
    ...first,
    id: "stopped-groups",
    title:
      foldedIds.length > 1
        ? `${foldedIds.length} groups have stopped consuming`
        : `Group ${first.resource.name} has stopped consuming ${stops.length} topics`,
    evidence: [],
    next_step: "Start the consumers, or dismiss all. Later stops of a dismissed group are not reported.",
    commands: [],
    symptoms: stops,
    foldedIds,
  };
  return problems.flatMap((problem) => (problem === stops[0] ? folded : stops.includes(problem) ? [] : problem));
}
