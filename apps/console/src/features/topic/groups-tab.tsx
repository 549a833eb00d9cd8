import { groupColumns, topicColumns } from "@vitrine/api";
import type { GroupFields } from "@vitrine/api";
import { Link, useNavigate } from "@tanstack/react-router";
import { useMemo } from "react";
import { useIsRestricted } from "../../access/use-access.ts";
import { formatInteger, plural } from "../../format/numbers.ts";
import { formatLagSeconds } from "../../format/time.ts";
import { hasKnownLag } from "../../live/known.ts";
import { useLiveView, useRow, useRows } from "../../live/selectors.ts";
import { DataTable, type Column } from "../../ui/table/data-table.tsx";
import { Panel } from "../../ui/panel.tsx";
import { HealthCell, NameCell } from "../groups/group-columns.tsx";
import { GroupStateBadge } from "../groups/group-state.tsx";
import { NoGroups } from "../groups/no-groups.tsx";
import { PolledContent } from "../../ui/polled-content.tsx";
import { useQueueList } from "../queues/queue-http.ts";
import { QueueTable } from "../queues/queue-table.tsx";
import { topicLagOf } from "./topic-lag.ts";
import type { TopicLag } from "./topic-lag.ts";

/** Each group needs its own view, and a connection can subscribe to at most 64. */
const shownMax = 20;

/** A group with its lag on this topic alone. */
interface TopicGroup {
  readonly group: GroupFields;
  /** Null until the group's view has loaded. */
  readonly lag: TopicLag | null;
}

/** The topic's consumer groups and queues. */
export function GroupsTab({ topic }: { topic: string }) {
  const polled = useQueueList();
  const all = polled.last?.data.data;
  const queues = useMemo(() => (all ?? []).filter(({ topics }) => topics.includes(topic)), [all, topic]);
  return (
    <div className="flex flex-col gap-4">
      <ConsumerGroups topic={topic} hasQueues={queues.length > 0} />
      {queues.length > 0 && (
        <PolledContent polled={polled} testId="queues-error">
          {() => (
            <Panel flush title="Share groups" aside="The counts cover all topics of a queue">
              <QueueTable queues={queues} />
            </Panel>
          )}
        </PolledContent>
      )}
    </div>
  );
}

/** The topic's consumer groups and their lag on it. */
function ConsumerGroups({ topic, hasQueues }: { topic: string; hasQueues: boolean }) {
  const ready = useLiveView("groups");
  const navigate = useNavigate({ from: "/c/$id" });
  const rows = useRows("groups");
  const topicRow = useRow("topics", topic);
  const reading = useMemo(
    () =>
      rows
        .filter((row) => groupColumns.get(row, "topics").includes(topic))
        .map((row) => groupColumns.get(row, "id"))
        .toSorted(),
    [rows, topic],
  );
  const isRestricted = useIsRestricted();
  const shown = reading.slice(0, shownMax);
  const useGroup = useMemo(() => groupHook(topic), [topic]);
  const known = topicRow === undefined ? 0 : topicColumns.get(topicRow, "groups");
  const more = Math.max(reading.length, known) - shown.length;
  if (hasQueues && shown.length + more === 0) return null;
  return (
    <Panel flush>
      {shown.length === 0 ? (
        <NoGroups
          readersOf={{ topic }}
          topic={topic}
          title={
            !ready
              ? "Loading consumer groups"
              : more > 0
                ? `Consumed by ${plural(more, "group")}`
                : `No groups ${isRestricted ? "that you can access " : ""}consume this topic`
          }
        />
      ) : (
        <DataTable
          label={`Consumer groups of ${topic}`}
          testId="topic-group-table"
          columns={columns}
          keys={shown}
          useRow={useGroup}
          rowTestId={(group) => `topic-group-${group}`}
          onActivate={(group) => void navigate({ to: "/c/$id/groups/$group", params: { group } })}
        />
      )}
      {shown.length > 0 && more > 0 && (
        <p className="border-t border-line px-4 py-2 text-xs text-ink-3">
          {`and ${plural(more, "more group")}: `}
          <Link from="/c/$id" to="/c/$id/groups" search={{ q: topic, internal: "1" }} className="link">
            show all groups of this topic
          </Link>
        </p>
      )}
    </Panel>
  );
}

function groupHook(topic: string) {
  return function useTopicGroup(group: string): TopicGroup | undefined {
    const ready = useLiveView(`group:${group}`);
    const row = useRow("groups", group);
    const partitions = useRows(`group:${group}`);
    const lag = useMemo(() => (ready ? topicLagOf(partitions, topic) : null), [ready, partitions]);
    if (row === undefined) return undefined;
    const fields = groupColumns.fields(row);
    return {
      group: fields,
      lag: hasKnownLag(fields) ? lag : lag && { ...lag, records: null, seconds: null, worst: null },
    };
  };
}

const columns: readonly Column<TopicGroup>[] = [
  { id: "id", header: "Group", min: 100, grow: 1, cell: ({ group }) => <NameCell group={group} /> },
  {
    id: "state",
    header: "State",
    min: 140,
    priority: 2,
    cell: ({ group }) => <GroupStateBadge state={group.state} testId={`topic-group-${group.id}-state`} />,
  },
  {
    id: "members",
    header: "Members",
    min: 64,
    align: "end",
    priority: 3,
    cell: ({ group }) => formatInteger(group.members),
  },
  {
    id: "partitions",
    header: "Partitions",
    min: 72,
    align: "end",
    priority: 4,
    hint: "Partitions of this topic that are assigned to the group or have a committed offset",
    cell: ({ lag }) => formatInteger(lag?.partitions),
  },
  {
    id: "lag",
    header: "Lag",
    min: 70,
    grow: 0.3,
    align: "end",
    hint: "Consumer lag on this topic, in offsets",
    cell: ({ group, lag }) => (
      <span className="font-medium" data-testid={`topic-group-${group.id}-lag`}>
        {formatInteger(lag?.records)}
      </span>
    ),
  },
  {
    id: "lag_s",
    header: "Time lag",
    min: 64,
    grow: 0.3,
    align: "end",
    priority: 1,
    hint: "How long the oldest uncommitted record of this topic has waited",
    cell: ({ group, lag }) => (
      <span data-testid={`topic-group-${group.id}-lag-seconds`}>{formatLagSeconds(lag?.seconds)}</span>
    ),
  },
  {
    id: "worst",
    header: "Max partition lag",
    min: 100,
    grow: 0.3,
    align: "end",
    priority: 5,
    cell: ({ lag }) =>
      lag === null || lag.worst === null ? "\u2013" : `${lag.worst.p}: ${formatInteger(lag.worst.lag)}`,
  },
  {
    id: "verdict",
    header: "Group health",
    min: 140,
    grow: 2,
    priority: 2,
    cell: ({ group }) => <HealthCell group={group} />,
  },
];
