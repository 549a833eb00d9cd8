import type { GroupFields } from "@vitrine/api";
import { formatInteger, plural } from "../../format/numbers.ts";
import { formatLagSeconds } from "../../format/time.ts";
import { withKnownLag } from "../../live/known.ts";
import { useRows } from "../../live/selectors.ts";
import { HeadlineFigure, HealthFrame } from "../../ui/health-frame.tsx";
import { FlowLinks } from "../flow/flow-links.tsx";
import { groupHealth, shownLevel, useGroupProblems } from "../groups/group-health.ts";
import { ProblemItems } from "../problems/problem-items.tsx";
import { BlockedNote } from "./blocked-note.tsx";
import { headlineText } from "./headline-text.ts";

/** Answers the group page's question: is it keeping up? This is the only place on the page that totals its lag. */
export function GroupHeadline({ summary }: { summary: GroupFields }) {
  const rows = useRows(`group:${summary.id}`);
  const problemsOf = useGroupProblems();
  const problems = problemsOf(summary.id);
  const { level } = groupHealth(summary, problemsOf);
  const { lag, behind_s: behindS } = withKnownLag(summary);
  const text =
    summary.level === "ok" && problems.length > 0
      ? { title: plural(problems.length, "problem") }
      : headlineText(summary);
  return (
    <HealthFrame
      label="Health"
      severityLabel={level === "ok" ? "No problems" : undefined}
      level={shownLevel(level, summary)}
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
