import { useProblemList } from "../../live/selectors.ts";
import { problemsByName } from "../problems/health-summary.ts";
import { ProblemItems } from "../problems/problem-items.tsx";

/** Problems that explain missing records. The page shows the state of the replicas in other ways. */
export function TopicProblems({ topic }: { topic: string }) {
  const all = problemsByName(useProblemList(), "topic").get(topic) ?? [];
  const problems = all.filter(
    ({ kind }) => kind === "timestamps-in-seconds" || kind === "data-loss" || kind === "writes-discarded",
  );
  return <ProblemItems problems={problems} isOnResource />;
}
