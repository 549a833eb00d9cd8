import type { GroupFields, ProblemSymptom } from "@vitrine/api";
import { isHiddenGroup } from "@vitrine/core";
import { formatInteger, plural } from "../../format/numbers.ts";
import { formatLagSeconds } from "../../format/time.ts";
import { withKnownLag } from "../../live/known.ts";
import { useProblemList, useRows } from "../../live/selectors.ts";
import { HeadlineFigure, HealthFrame } from "../../ui/health-frame.tsx";
import { FlowLinks } from "../flow/flow-links.tsx";
import { groupLevel, shownLevel } from "../groups/shown-level.ts";
import { problemsByName } from "../problems/health-summary.ts";
import { ProblemItems } from "../problems/problem-items.tsx";
import { BlockedNote } from "./blocked-note.tsx";
import { headlineText } from "./headline-text.ts";

/** Answers the group page's question: is it keeping up? This is the only place on the page that totals its lag. */
export function GroupHeadline({ summary }: { summary: GroupFields }) {
  const rows = useRows(`group:${summary.id}`);
  const problems = useGroupProblems(summary.id);
  const { lag, behind_s: behindS } = withKnownLag(summary);
  // A user from whom the group's health is hidden may still see its problems in one topic.
  const text =
    summary.level === "ok" && problems.length > 0
      ? { title: plural(problems.length, "problem") }
      : headlineText(summary);
  return (
    <HealthFrame
      label="Health"
      severityLabel={groupLevel(summary) === "ok" && problems.length === 0 ? "No problems" : undefined}
      level={shownLevel(summary)}
      {...text}
      figures={
        <>
          <HeadlineFigure label="Lag in offsets" testId="group-lag" hint="Consumer lag, summed over all partitions">
            {formatInteger(lag)}
          </HeadlineFigure>
          <HeadlineFigure
            label="Time lag"
            testId="group-lag-seconds"
            hint="How long the oldest uncommitted record has waited"
          >
            {formatLagSeconds(behindS)}
          </HeadlineFigure>
        </>
      }
      testId="group-verdict"
    >
      {summary.level !== "ok" && <BlockedNote rows={rows} />}
      <ProblemItems problems={problems} isOnResource />
      <FlowLinks kind="group" name={summary.id} className="headline-footer" />
    </HealthFrame>
  );
}

/** The server reports the problems of a SQL query's group on the query, whose id is part of the group's. */
function useGroupProblems(group: string): readonly ProblemSymptom[] {
  const list = useProblemList();
  if (!isHiddenGroup(group)) return problemsByName(list, "group").get(group) ?? [];
  return [...problemsByName(list, "query")].find(([id]) => group.includes(`-${id}-`))?.[1] ?? [];
}
