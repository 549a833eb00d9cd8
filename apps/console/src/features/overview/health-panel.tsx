import { Link } from "@tanstack/react-router";
import { type ClusterInfo, problemRows, topicColumns } from "@vitrine/api";
import { lazy, Suspense } from "react";
import { useDataState } from "../../live/data-state.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import { useClusterInfo, useProblemList, useRows } from "../../live/selectors.ts";
import { HealthFrame, HealthPending } from "../../ui/health-frame.tsx";
import { summarizeHealth } from "../problems/health-summary.ts";
import { ProblemItems } from "../problems/problem-items.tsx";
import { isHidden } from "../topics/hidden-topics.ts";

const LeaderImbalance = lazy(async () => ({
  default: (await import("../reassign/leader-imbalance.tsx")).ClusterLeaderImbalance,
}));

/** The cluster's health status and the server's problem list. */
export function HealthPanel() {
  const info = useClusterInfo();
  const list = useProblemList();
  const state = useDataState();
  const isHistorical = usePointInTime() !== null;
  if (!info) return <HealthPending>Waiting for the cluster status.</HealthPending>;
  const { level, label, text } = summarizeHealth(info.verdict, list, state);
  const note = "mt-1 pl-9.5 text-sm text-ink-2";
  return (
    <>
      <HealthFrame
        label="Health"
        level={level}
        title={label}
        detail={
          <>
            {text}
            <TopicsLink info={info} />
          </>
        }
        testId="verdict"
      >
        {isHistorical ? (
          <p className={note} data-testid="problems-not-kept">
            The history covers only brokers and replicas. Recent problems are listed under{" "}
            <Link from="/c/$id" to="/c/$id/events" search={{ type: "problem" }} className="link underline">
              Events
            </Link>
            .
          </p>
        ) : list === null ? (
          <p className={note}>Waiting for the problem list.</p>
        ) : (
          <>
            {state === "stale" && list.problems.length > 0 && (
              <p className={note}>These are the last known problems.</p>
            )}
            <ProblemItems problems={problemRows(list.problems)} omitted={list.omitted} isCollapsed />
          </>
        )}
      </HealthFrame>
      {info.counts.brokers > 1 && (
        <Suspense>
          <LeaderImbalance />
        </Suspense>
      )}
    </>
  );
}

/** Leads to the topics whose partitions the headline counts, the worst first. */
function TopicsLink({ info: { counts } }: { info: ClusterInfo }) {
  const topics = useRows("topics");
  if (counts.offline + counts.below_min_isr + counts.urp === 0) return null;
  const isOnlyInternal = topics
    .map((row) => topicColumns.fields(row))
    .every((topic) => isHidden(topic.name) || topic.offline + topic.below_min_isr + topic.urp === 0);
  const search = { sort: "-isr", ...(isOnlyInternal && { internal: "1" }) };
  return (
    <>
      {". "}
      <Link from="/c/$id" to="/c/$id/topics" search={search} className="link underline" data-testid="affected-topics">
        Show topics
      </Link>
    </>
  );
}
