import type { GroupFields, GroupMemberInfo } from "@vitrine/api";
import { useParams } from "@tanstack/react-router";
import { RotateCcw, Trash2 } from "lucide-react";
import { lazy, Suspense, useMemo, useState } from "react";
import { onGroup } from "../../access/permission.ts";
import { formatInteger, plural, unknown } from "../../format/numbers.ts";
import { formatAge, formatDuration, formatLagSeconds } from "../../format/time.ts";
import { serverNow } from "../../live/clock.ts";
import { useGroupInfo, useLiveView, useRows } from "../../live/selectors.ts";
import { Breadcrumb } from "../../shell/breadcrumb.tsx";
import { Page } from "../../shell/page.tsx";
import { ActionButton } from "../../ui/button.tsx";
import { Stat, Panel } from "../../ui/panel.tsx";
import { useDelayedFlag } from "../../ui/use-delayed-flag.ts";
import { HealthFrame, HealthPending } from "../../ui/health-frame.tsx";
import { GroupStateBadge } from "../groups/group-state.tsx";
import { hasHiddenTotals } from "../groups/hidden-totals.ts";
import { NoGroups } from "../groups/no-groups.tsx";
import { RedriveGroupNote, ShareGroupRedirect } from "../queues/queue-links.tsx";
import { groupHealth, shownLevel, useGroupProblems } from "../groups/group-health.ts";
import { ProblemItems } from "../problems/problem-items.tsx";
import { FlowLinks } from "../flow/flow-links.tsx";
import { CoordinatorStat } from "./coordinator-stat.tsx";
import { DeleteGroupDialog } from "./delete-group-dialog.tsx";
import { GroupPartitions } from "./group-partitions.tsx";
import { BlockedNote } from "./blocked-note.tsx";
import { MembersList } from "./members-list.tsx";
import { nextOwners } from "./ownership.ts";
import { RebalanceTimeline } from "./rebalance-timeline.tsx";
import { ResetOffsetsDialog } from "./reset-offsets-dialog.tsx";
import { useMemberNumbers } from "./use-member-numbers.ts";

const LagCharts = lazy(() => import("./lag-charts.tsx"));

/** A new group appears only with the next view update, so it is not reported as missing immediately. */
const absentAfterMs = 2_500;

const noMembers: readonly GroupMemberInfo[] = [];

/** One consumer group's members, assignment, lag and rebalance history. */
export function GroupPage() {
  const { group } = useParams({ from: "/c/$id/groups/$group" });
  const view = `group:${group}`;
  const ready = useLiveView(view);
  const rows = useRows(view);
  const info = useGroupInfo(group);
  const problemsOf = useGroupProblems();
  const problems = problemsOf(group);
  const [dialog, setDialog] = useState<"reset" | "delete" | null>(null);
  const summary = info?.summary ?? null;
  const members = info?.members ?? noMembers;
  const numbers = useMemberNumbers(group, members);
  const next = useMemo(() => nextOwners(members), [members]);
  const absent = useDelayedFlag(ready && summary === null, absentAfterMs);
  const title = (
    <Breadcrumb to="/c/$id/groups" list="Consumer groups" name={group} copyLabel="Copy group ID" testId="group-name" />
  );
  if (absent)
    return (
      <Page documentTitle={group} title={title}>
        <ShareGroupRedirect group={group} />
        <Panel testId="no-group">
          <NoGroups group={group} title={`Group ${group} does not exist`} />
        </Panel>
      </Page>
    );
  const waiting = summary === null ? "The group is still loading." : null;
  return (
    <Page
      documentTitle={group}
      title={title}
      actions={
        <>
          <ActionButton
            icon={<RotateCcw aria-hidden size={13} />}
            onClick={() => setDialog("reset")}
            disabledReason={waiting}
            requires={onGroup("READ", group)}
            data-testid="reset-offsets"
          >
            Reset offsets
          </ActionButton>
          <ActionButton
            icon={<Trash2 aria-hidden size={13} className="text-bad" />}
            onClick={() => setDialog("delete")}
            disabledReason={waiting}
            requires={onGroup("DELETE", group)}
            data-testid="delete-group"
          >
            Delete group
          </ActionButton>
        </>
      }
    >
      {ready && summary === null && <ShareGroupRedirect group={group} />}
      {group.endsWith(".redrive") && <RedriveGroupNote queue={group.replace(/\.redrive$/, "")} />}
      {summary === null ? (
        <HealthPending>Waiting for the group coordinator.</HealthPending>
      ) : (
        <>
          <HealthFrame
            label="Health"
            severityLabel={groupHealth(summary, problemsOf).level === "ok" ? "No problems" : undefined}
            level={shownLevel(groupHealth(summary, problemsOf).level, summary)}
            text={
              summary.level === "ok" && problems.length > 0 ? plural(problems.length, "problem") : summary.verdict_text
            }
            testId="group-verdict"
          >
            {summary.level !== "ok" && <BlockedNote rows={rows} />}
            <ProblemItems problems={problems} isOnResource />
          </HealthFrame>
          <GroupStats summary={summary} coordinatorPartition={info?.coordinator_partition ?? null} />
          <FlowLinks kind="group" name={group} />
        </>
      )}
      <Panel
        title="Members"
        aside={<span data-testid="group-member-count">{plural(summary?.members ?? members.length, "member")}</span>}
      >
        <MembersList group={group} numbers={numbers} />
      </Panel>
      <Panel title="Partitions" flush className="animated-bars">
        <GroupPartitions group={group} next={next} numbers={numbers} />
      </Panel>
      <Suspense fallback={<div className="panel h-[230px]" />}>
        <LagCharts group={group} />
      </Suspense>
      <Panel title="Rebalances" flush testId="rebalances">
        <RebalanceTimeline group={group} />
      </Panel>
      {dialog === "reset" && (
        <ResetOffsetsDialog
          group={group}
          summary={summary}
          topics={summary?.topics ?? []}
          onClose={() => setDialog(null)}
        />
      )}
      {dialog === "delete" && <DeleteGroupDialog group={group} summary={summary} onClose={() => setDialog(null)} />}
    </Page>
  );
}

function GroupStats({ summary, coordinatorPartition }: { summary: GroupFields; coordinatorPartition: number | null }) {
  const now = serverNow();
  const isHidden = hasHiddenTotals(summary);
  const isClassic = summary.type === "classic";
  return (
    <section aria-label="Summary" className="panel px-4 py-3">
      <dl className="grid grid-cols-2 gap-x-4 gap-y-3 sm:grid-cols-4 xl:grid-cols-[minmax(9rem,1.2fr)_minmax(9.5rem,1.2fr)_minmax(0,0.8fr)_minmax(9rem,1.2fr)_minmax(0,0.7fr)_repeat(3,minmax(0,1fr))]">
        <Stat label="State">
          <span role="status">
            <GroupStateBadge state={summary.state} testId="group-state" />
          </span>
          {summary.state_since !== null && (
            <span className="block text-2xs font-normal text-ink-3">
              for {formatDuration(now - summary.state_since)}
            </span>
          )}
        </Stat>
        <CoordinatorStat summary={summary} partition={coordinatorPartition} />
        <Stat
          label={isClassic ? "Generation" : "Group epoch"}
          testId="group-generation"
          hint={
            isClassic
              ? "Incremented by each rebalance; commits from an older generation are rejected"
              : "Incremented when the members, their subscriptions or the topics change"
          }
        >
          {formatInteger(summary.generation)}
        </Stat>
        <Stat
          label="Assignor"
          hint={
            isClassic
              ? "Classic protocol: all members rejoin for a rebalance, and the group leader assigns the partitions"
              : "Consumer protocol (KIP-848): the coordinator assigns the partitions, and members rebalance incrementally"
          }
        >
          <span className="block truncate" data-testid="group-protocol">
            {summary.protocol ?? unknown}
          </span>
          <span className="block truncate text-2xs font-normal text-ink-3" data-testid="group-type">
            type {summary.type}
          </span>
        </Stat>
        <Stat label="Lag" testId="group-lag" hint="Consumer lag in offsets, summed over all partitions">
          {formatInteger(summary.lag)}
        </Stat>
        <Stat label="Time lag" testId="group-lag-seconds" hint="Age of the oldest uncommitted record">
          {formatLagSeconds(summary.lag_s)}
        </Stat>
        <Stat label="Partitions" testId="group-partitions">
          {isHidden ? unknown : `${formatInteger(summary.partitions)} in ${plural(summary.topics_count, "topic")}`}
        </Stat>
        <Stat label="Last commit" testId="group-commit">
          {isHidden ? unknown : summary.commit_ts === null ? "never" : `${formatAge(now - summary.commit_ts)} ago`}
        </Stat>
      </dl>
    </section>
  );
}
