/** The problem list in the page frame. Both badges count causes, so that they lead away from symptoms. */
import { Link, useRouterState } from "@tanstack/react-router";
import { problemRows } from "@vitrine/api";
import { plural } from "../../format/numbers.ts";
import { useDataState } from "../../live/data-state.ts";
import { useClusterInfo, useProblemList } from "../../live/selectors.ts";
import { useClusterId } from "../../shell/cluster-id.ts";
import { Tag, toneIcons, toneText } from "../../ui/status.tsx";
import { levelRanks, levelTones, summarizeHealth } from "./health-summary.ts";
import { problemLink } from "./problem-link.ts";

/** The top bar's link to the problem list. */
export function ProblemStatus() {
  const info = useClusterInfo();
  const list = useProblemList();
  const state = useDataState();
  // Overview's headline says the same in large type, so there the icon and the count are enough.
  const isAboveHeadline = useRouterState({
    select: ({ location, matches }) => matches.at(-1)?.routeId === "/c/$id/" && location.search["view"] !== "map",
  });
  if (info === null || state === "past") return null;
  const { level, label, text } = summarizeHealth(info.verdict, list, state);
  const Icon = toneIcons[levelTones[level]];
  const count = list === null ? 0 : problemRows(list.problems).length + list.omitted;
  return (
    <Link
      from="/c/$id"
      to="/c/$id"
      activeOptions={{ exact: true }}
      title={`${label}: ${text}`}
      data-testid="problem-status"
      data-level={level}
      className={`inline-flex h-6 min-w-6 shrink-0 items-center justify-center gap-1 rounded-full border border-line text-xs font-medium hover:bg-hover px-1 ${isAboveHeadline ? "" : "lg:px-2"} ${toneText[levelTones[level]]}`}
    >
      <Icon aria-hidden size={14} strokeWidth={2.25} />
      <span className={isAboveHeadline ? "sr-only" : "max-lg:sr-only"}>{label}</span>
      {count > 0 && level !== "unknown" && (
        <span
          aria-hidden
          data-count={count}
          className={`pr-0.5 num after:content-[attr(data-count)] ${isAboveHeadline ? "" : "lg:hidden"}`}
        />
      )}
    </Link>
  );
}

/** The number of problems whose links lead to these routes or below them. */
export function ProblemCount({ routes, testId }: { routes: readonly string[]; testId: string }) {
  const id = useClusterId();
  const problems = problemRows(useProblemList()?.problems ?? []).filter((problem) => {
    const to = String(problemLink(problem, id).route.to);
    return routes.some((route) => to.startsWith(route));
  });
  const [worst] = problems.toSorted((a, b) => levelRanks[b.severity] - levelRanks[a.severity]);
  if (worst === undefined) return null;
  return (
    <span className="live-value ml-auto flex" title={worst.title}>
      <span aria-hidden className="flex">
        <Tag tone={levelTones[worst.severity]} testId={testId}>
          {problems.length}
        </Tag>
      </span>
      <span className="sr-only">, {plural(problems.length, "problem")}</span>
    </span>
  );
}
