import { flowNodeId, type GroupFields, type GroupMemberInfo } from "@vitrine/api";
import { useNavigate, useParams } from "@tanstack/react-router";
import { RotateCcw, Trash2, Waypoints } from "lucide-react";
import { lazy, Suspense, useMemo, useState } from "react";
import { onGroup } from "../../access/permission.ts";
import { plural } from "../../format/numbers.ts";
import { formatDuration } from "../../format/time.ts";
import { useGroupInfo, useLiveView, useServerSecond } from "../../live/selectors.ts";
import { Breadcrumb } from "../../shell/breadcrumb.tsx";
import { Page } from "../../shell/page.tsx";
import { ActionMenu, MenuItem, MenuSeparator } from "../../ui/action-menu.tsx";
import { ActionButton } from "../../ui/button.tsx";
import { Notice } from "../../ui/notice.tsx";
import { Panel } from "../../ui/panel.tsx";
import { useDelayedFlag } from "../../ui/use-delayed-flag.ts";
import { HealthPending } from "../../ui/health-frame.tsx";
import { unreachableReason } from "../../url/path-name.ts";
import { GroupStateBadge } from "../groups/group-state.tsx";
import { NoGroups } from "../groups/no-groups.tsx";
import { RedriveGroupNote, ShareGroupRedirect } from "../queues/queue-links.tsx";
import { DeleteGroupDialog } from "./delete-group-dialog.tsx";
import { GroupDetails } from "./group-details.tsx";
import { GroupHeadline } from "./group-headline.tsx";
import { GroupPartitions } from "./group-partitions.tsx";
import { MembersList } from "./members-list.tsx";
import { nextOwners } from "./ownership.ts";
import { RebalanceTimeline } from "./rebalance-timeline.tsx";
import { ResetOffsetsDialog } from "./reset-offsets-dialog.tsx";
import { useMemberNumbers } from "./use-member-numbers.ts";

const LagCharts = lazy(() => import("./lag-charts.tsx"));

/** A new group appears only with the next view update, so it is not reported as missing immediately. */
const absentAfterMs = 2_500;

const noMembers: readonly GroupMemberInfo[] = [];

/** One consumer group: whether it keeps up, and then its partitions, members, lag history and rebalances. */
export function GroupPage() {
  const { group } = useParams({ from: "/c/$id/groups/$group" });
  const navigate = useNavigate({ from: "/c/$id" });
  const view = `group:${group}`;
  const ready = useLiveView(view);
  const info = useGroupInfo(group);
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
  const unreachable = unreachableReason(group);
  const obstacle = summary === null ? "The group is still loading." : unreachable;
  return (
    <Page
      documentTitle={group}
      title={title}
      actions={
        <>
          <ActionButton
            tone="ghost"
            icon={<RotateCcw aria-hidden size={14} />}
            onClick={() => setDialog("reset")}
            disabledReason={obstacle}
            requires={onGroup("READ", group)}
            className="max-sm:hidden"
            data-testid="reset-offsets"
          >
            Reset offsets
          </ActionButton>
          <ActionMenu label={`More actions for group ${group}`} testId="group-menu">
            {/* A phone has no room for the button. */}
            <MenuItem
              mutates
              icon={RotateCcw}
              onSelect={() => setDialog("reset")}
              disabledReason={obstacle}
              requires={onGroup("READ", group)}
              testId="menu-reset-offsets"
            >
              Reset offsets
            </MenuItem>
            <MenuItem
              icon={Waypoints}
              onSelect={() => void navigate({ to: "/c/$id/flow", search: { focus: flowNodeId("group", group) } })}
              testId="menu-flow-show"
            >
              Show data flow
            </MenuItem>
            <MenuSeparator />
            <MenuItem
              mutates
              isDestructive
              icon={Trash2}
              onSelect={() => setDialog("delete")}
              disabledReason={obstacle}
              requires={onGroup("DELETE", group)}
              testId="delete-group"
            >
              Delete group
            </MenuItem>
          </ActionMenu>
        </>
      }
    >
      {ready && summary === null && <ShareGroupRedirect group={group} />}
      {unreachable !== null && (
        <Notice tone="warn" testId="group-unreachable">
          {unreachable}
        </Notice>
      )}
      {group.endsWith(".redrive") && <RedriveGroupNote queue={group.replace(/\.redrive$/, "")} />}
      {summary === null ? (
        <HealthPending>Waiting for the group coordinator.</HealthPending>
      ) : (
        <GroupHeadline summary={summary} />
      )}
      <Panel title="Partitions" flush className="animated-bars">
        <GroupPartitions group={group} next={next} numbers={numbers} />
      </Panel>
      {summary !== null && (
        <Panel title="Members" aside={<GroupState summary={summary} />}>
          <MembersList group={group} numbers={numbers} />
          <GroupDetails summary={summary} coordinatorPartition={info?.coordinator_partition ?? null} />
        </Panel>
      )}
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
      {dialog === "delete" && <DeleteGroupDialog group={group} onClose={() => setDialog(null)} />}
    </Page>
  );
}

function GroupState({ summary }: { summary: GroupFields }) {
  const nowMs = useServerSecond();
  return (
    <>
      <span role="status">
        <GroupStateBadge state={summary.state} testId="group-state" />
      </span>
      {summary.state_since !== null && (
        <span className="num">for {formatDuration(Math.max(0, nowMs - summary.state_since))},</span>
      )}
      <span data-testid="group-member-count">{plural(summary.members, "member")}</span>
    </>
  );
}
