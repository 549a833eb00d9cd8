import type { GroupFields } from "@vitrine/api";
import { Fragment } from "react";
import { useStore } from "zustand";
import { partitionText } from "@vitrine/core";
import { formatInteger } from "../../format/numbers.ts";
import { CELL_LENGTH_MAX } from "../../format/short-name.ts";
import { formatLagSeconds } from "../../format/time.ts";
import { groupHistory } from "../../live/history.ts";
import { useQuorumReason } from "../../live/outage.ts";
import { useRowKeys } from "../../live/selectors.ts";
import { liveStore } from "../../live/store.ts";
import { GroupLink } from "../../shell/links.tsx";
import { ShortName } from "../../ui/short-name.tsx";
import type { Column } from "../../ui/table/data-table.tsx";
import { Sparkline } from "../../ui/charts/sparkline.tsx";
import { Status } from "../../ui/status.tsx";
import { levelTones } from "../problems/health-summary.ts";
import { GroupStateBadge } from "./group-state.tsx";
import { shortHealthText } from "./short-health-text.ts";
import { groupLevel, shownLevel } from "./shown-level.ts";

export function NameCell({ group }: { group: GroupFields }) {
  return (
    <GroupLink
      group={group.id}
      className="link font-medium"
      title={group.id}
      tabIndex={-1}
      onClick={(event) => event.stopPropagation()}
    />
  );
}

/** The lag sampled since the page loaded, for at most five minutes. */
function LagSparkline({ group }: { group: string }) {
  useStore(liveStore, ({ views }) => views.get("groups")?.version ?? 0);
  return <Sparkline values={groupHistory.tail(group, 300)} width={60} height={18} colour="var(--g-purple)" />;
}

/** A group's health status, with the full text in a tooltip. */
export function HealthCell({ group }: { group: GroupFields }) {
  const [level, text] = [groupLevel(group), group.verdict_text];
  // As in a headline, nothing is green without a quorum, although this group's coordinator may have survived.
  const isUnconfirmed = useQuorumReason() !== null && level === "ok";
  return (
    <span
      title={text}
      data-testid={`group-${group.id}-verdict`}
      data-level={isUnconfirmed ? "unknown" : level}
      data-verdict={group.verdict}
      className="block truncate"
    >
      <Status tone={levelTones[isUnconfirmed ? "unknown" : shownLevel(group)]}>
        <span className="font-normal text-ink">{shortHealthText(text)}</span>
      </Status>
    </span>
  );
}

/** The narrowest table shows only the group's name and health. */
export const groupTableColumns: readonly Column<GroupFields>[] = [
  {
    id: "id",
    header: "Group",
    min: 100,
    preferred: 124,
    grow: 0.6,
    cell: (group) => <NameCell group={group} />,
  },
  {
    id: "state",
    header: "State",
    min: 104,
    priority: 2,
    cell: (group) => <GroupStateBadge state={group.state} testId={`group-${group.id}-state`} />,
  },
  {
    id: "type",
    header: "Type",
    min: 58,
    priority: 8,
    hint: "Group protocol. classic: all members rejoin for a rebalance; consumer: incremental rebalances (KIP-848)",
    cell: (group) => <span data-testid={`group-${group.id}-type`}>{group.type}</span>,
  },
  {
    id: "members",
    header: "Members",
    min: 58,
    align: "end",
    priority: 3,
    cell: (group) => <span data-testid={`group-${group.id}-members`}>{formatInteger(group.members)}</span>,
  },
  {
    id: "topics",
    header: "Topics",
    wraps: true,
    min: 84,
    grow: 0.3,
    priority: 5,
    cell: (group) => <TopicsCell group={group} />,
  },
  {
    id: "coordinator",
    header: "Coordinator",
    min: 76,
    preferred: 104,
    priority: 4,
    hint: "The broker that manages the group's membership and offsets",
    cell: (group) =>
      group.coordinator < 0 ? (
        <Status tone="warn" testId={`group-${group.id}-coordinator`}>
          unreachable
        </Status>
      ) : (
        <span data-testid={`group-${group.id}-coordinator`}>{`broker ${group.coordinator}`}</span>
      ),
  },
  {
    id: "lag",
    header: "Lag",
    min: 62,
    grow: 0.2,
    align: "end",
    priority: 1,
    hint: "Consumer lag in offsets, summed over all partitions",
    cell: (group) => (
      <span data-testid={`group-${group.id}-lag`} className="font-medium">
        {formatInteger(group.lag)}
      </span>
    ),
  },
  {
    id: "lag_s",
    header: "Time lag",
    min: 78,
    align: "end",
    priority: 2,
    hint: "How long the oldest uncommitted record has waited",
    cell: (group) => (
      <span data-testid={`group-${group.id}-lag-seconds`} data-seconds={group.behind_s ?? ""}>
        {formatLagSeconds(group.behind_s)}
      </span>
    ),
  },
  {
    id: "worst_lag",
    header: "Max partition lag",
    wraps: true,
    min: 94,
    grow: 0.2,
    align: "end",
    priority: 6,
    cell: (group) => (
      <span
        data-testid={`group-${group.id}-worst`}
        title={group.worst === null ? undefined : partitionText(group.worst)}
      >
        {group.worst_lag === null ? (
          "\u2013"
        ) : (
          <>
            <span className="text-ink-3">{partitionText(group.worst ?? "")} </span>
            {formatInteger(group.worst_lag)}
          </>
        )}
      </span>
    ),
  },
  {
    id: "trend",
    header: "Trend",
    min: 60,
    priority: 7,
    hint: "Lag in offsets over the last five minutes",
    cell: (group) => <LagSparkline group={group.id} />,
  },
  {
    id: "verdict",
    header: "Health",
    min: 140,
    preferred: 300,
    grow: 3,
    cell: (group) => <HealthCell group={group} />,
  },
];

function TopicsCell({ group: { id, topics, topics_count: count } }: { group: GroupFields }) {
  const all = useRowKeys("topics");
  const more = count > topics.length ? ` and ${count - topics.length} more` : "";
  return (
    <span title={topics.join(", ") + more} data-testid={`group-${id}-topics`}>
      {topics.map((topic, index) => (
        <Fragment key={topic}>
          {index > 0 && ", "}
          <ShortName name={topic} among={all} lengthMax={CELL_LENGTH_MAX} />
        </Fragment>
      ))}
      {more}
    </span>
  );
}
