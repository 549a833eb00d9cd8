import { topicColumns } from "@vitrine/api";
import type { TopicFields } from "@vitrine/api";
import { useNavigate } from "@tanstack/react-router";
import { Boxes, Lock } from "lucide-react";
import { isInternalTopic } from "@vitrine/core";
import { lazy, Suspense, useDeferredValue, useMemo, useState } from "react";
import { WriteRateHeader } from "../../clusters/write-unit.tsx";
import { DESCRIBE_CLUSTER, onTopic } from "../../access/permission.ts";
import { useCreateTopicRequirement, useDenial, useIsRestricted } from "../../access/use-access.ts";
import { formatByteRate, formatBytes, formatInteger, formatRate, shownOf, unknown } from "../../format/numbers.ts";
import { formatRetention } from "../../format/time.ts";
import { byteRateOf, topicSizeOf } from "../../live/known.ts";
import { useQuorumReason } from "../../live/outage.ts";
import { fieldsHook, useLiveView } from "../../live/selectors.ts";
import { curl } from "../../rest/curl.ts";
import { TopicLink } from "../../shell/links.tsx";
import { Page } from "../../shell/page.tsx";
import { CreateButton } from "../../ui/button.tsx";
import { ChangedMark } from "../../ui/table/changed-mark.tsx";
import { DataTable, type Column } from "../../ui/table/data-table.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { FilterBar, FilterSearch, FilterSwitch } from "../../ui/filter-bar.tsx";
import { Panel } from "../../ui/panel.tsx";
import { useViewState } from "../../url/use-search.ts";
import { IsrState } from "./isr-state.tsx";
import { LastWritten } from "./last-written.tsx";
import { PickedTopics } from "./picked-topics.tsx";
import { useTopicOrder } from "./use-topic-order.ts";
import { isHidden } from "./hidden-topics.ts";

const CreateTopicDialog = lazy(async () => {
  const { CreateTopicDialog: dialog } = await import("./create-topic-dialog.tsx");
  return { default: dialog };
});

/** The Topics page. The filter, sort order and create dialog are in the URL. */
export function TopicsPage() {
  const ready = useLiveView("topics");
  const navigate = useNavigate({ from: "/c/$id" });
  const [search, change] = useViewState();
  const text = search["q"] ?? "";
  const internal = search["internal"] === "1";
  const { keys: names, sort, total, hidden } = useTopicOrder({ text: useDeferredValue(text), internal });
  const [picked, setPicked] = useState<ReadonlySet<string>>(new Set());
  // Actions exclude topics that the filter hides.
  const pickedNames = useMemo(() => names.filter((name) => picked.has(name)), [names, picked]);
  const noQuorum = useQuorumReason();
  const createTopic = useCreateTopicRequirement(null);
  const noTopics = useIsRestricted() ? "No topics that you can access" : "No topics yet";
  const seesCluster = useDenial(DESCRIBE_CLUSTER) === null;
  const create = (
    <CreateButton
      onClick={() => change({ create: "1" }, { push: true })}
      disabledReason={noQuorum}
      requires={createTopic}
      data-testid="create-topic"
    >
      Create topic
    </CreateButton>
  );
  return (
    <Page
      title="Topics"
      meta={<span data-testid="topic-count">{shownOf(names.length, ready ? total : null, "topic")}</span>}
      actions={create}
    >
      <FilterBar>
        <FilterSearch label="Name contains" param="q" testId="topic-search" />
        <FilterSwitch
          label={`Show internal topics${hidden > 0 ? ` (${hidden})` : ""}`}
          param="internal"
          testId="topic-internal"
        />
      </FilterBar>
      <Panel flush>
        {names.length === 0 ? (
          <EmptyState
            icon={Boxes}
            title={!ready ? "Loading topics" : total === 0 ? noTopics : "No topics match this filter"}
            command={curl({ method: "PUT", path: `/topics/${/^[\w.-]+$/.test(text) ? text : "orders"}` })}
            {...(ready ? { action: create } : {})}
          >
            {ready && total === 0 ? "Create a topic here, with any Kafka client, or over HTTP." : undefined}
          </EmptyState>
        ) : (
          <DataTable
            label="Topics"
            testId="topic-table"
            columns={seesCluster ? columns : columnsWithoutGroups}
            keys={names}
            useRow={useTopicRow}
            rowTestId={(name) => `topic-${name}`}
            sort={sort}
            onActivate={(topic) => void navigate({ to: "/c/$id/topics/$topic", params: { topic } })}
            picking={{ picked, onPick: setPicked, noun: "topic", canPick }}
          />
        )}
      </Panel>
      <PickedTopics names={pickedNames} noQuorum={noQuorum} onPick={setPicked} />
      {search["create"] === "1" && (
        <Suspense fallback={null}>
          <CreateTopicDialog onClose={() => change({ create: undefined })} />
        </Suspense>
      )}
    </Page>
  );
}

function canPick(topic: string): boolean {
  return !isInternalTopic(topic);
}

const useTopicRow = fieldsHook("topics", topicColumns);

function NameCell({ topic }: { topic: TopicFields }) {
  return (
    <span className="flex min-w-0 items-center gap-1.5">
      <TopicLink
        topic={topic.name}
        className="link truncate font-medium"
        title={topic.name}
        tabIndex={-1}
        onClick={(event) => event.stopPropagation()}
      />
      <ChangedMark view="topics" row={topic.name} />
      {isHidden(topic.name) && <Lock aria-label="internal" size={12} className="shrink-0 text-ink-3" />}
    </span>
  );
}

const columns: readonly Column<TopicFields>[] = [
  { id: "name", header: "Name", min: 120, grow: 2, cell: (topic) => <NameCell topic={topic} /> },
  {
    id: "partitions",
    header: "Partitions",
    min: 76,
    align: "end",
    priority: 3,
    cell: (topic) => <span data-testid={`topic-${topic.name}-partitions`}>{formatInteger(topic.partitions)}</span>,
  },
  {
    id: "rf",
    header: "RF",
    min: 40,
    align: "end",
    priority: 6,
    hint: "Replication factor",
    cell: (topic) => <span data-testid={`topic-${topic.name}-rf`}>{topic.rf}</span>,
  },
  {
    id: "isr",
    header: "Replicas",
    min: 152,
    grow: 1,
    priority: 0,
    cell: (topic) => <IsrState topic={topic} testId={`topic-${topic.name}-isr`} />,
  },
  {
    id: "in_msgs",
    header: <WriteRateHeader />,
    min: 84,
    grow: 0.5,
    align: "end",
    priority: 2,
    cell: (topic) => <span data-testid={`topic-${topic.name}-in-msgs`}>{formatRate(topic.in_msgs)}</span>,
  },
  {
    id: "in_bytes",
    header: "Bytes / s",
    min: 84,
    grow: 0.5,
    align: "end",
    priority: 7,
    cell: (topic) => formatByteRate(byteRateOf(topic)),
  },
  {
    id: "write_ts",
    header: "Last written",
    min: 96,
    grow: 0.5,
    align: "end",
    priority: 6,
    cell: (topic) => <LastWritten ms={topic.write_ts} testId={`topic-${topic.name}-last-written`} />,
  },
  {
    id: "records",
    header: "Offsets",
    min: 90,
    grow: 0.5,
    align: "end",
    priority: 4,
    hint: "Offsets between log start and high watermark",
    cell: (topic) => <span data-testid={`topic-${topic.name}-records`}>{formatInteger(topic.records)}</span>,
  },
  {
    id: "size",
    header: "Size",
    min: 76,
    grow: 0.5,
    align: "end",
    priority: 3,
    hint: "Bytes on the leaders' disks",
    cell: (topic) => <span data-testid={`topic-${topic.name}-size`}>{formatBytes(topicSizeOf(topic))}</span>,
  },
  {
    id: "groups",
    header: "Groups",
    min: 58,
    align: "end",
    priority: 5,
    hint: "Consumer groups that consume this topic or have committed offsets for it",
    cell: (topic) => <span data-testid={`topic-${topic.name}-groups`}>{formatInteger(topic.groups)}</span>,
  },
  {
    id: "group_lag",
    header: "Max lag",
    min: 70,
    grow: 0.3,
    align: "end",
    priority: 4,
    hint: "Highest consumer lag of any group on any partition, in offsets",
    cell: (topic) => <span data-testid={`topic-${topic.name}-group-lag`}>{formatInteger(topic.group_lag)}</span>,
  },
  {
    id: "retention",
    header: "Retention",
    min: 90,
    grow: 0.5,
    align: "end",
    priority: 8,
    cell: (topic) => <Retention topic={topic} />,
  },
];

/** The server withholds these figures from users who may not describe every group. */
const columnsWithoutGroups = columns.filter(({ id }) => id !== "groups" && id !== "group_lag");

function Retention({ topic }: { topic: TopicFields }) {
  const denial = useDenial(onTopic("DESCRIBE_CONFIGS", topic.name));
  if (denial !== null) return <span title={denial}>{unknown}</span>;
  const parts: string[] = [];
  if (topic.cleanup.includes("compact")) parts.push("compacted");
  if (topic.cleanup.includes("delete") || topic.cleanup === "")
    parts.push(topic.retention_ms === null ? "default" : formatRetention(topic.retention_ms));
  if (topic.retention_bytes !== null && topic.retention_bytes >= 0) parts.push(formatBytes(topic.retention_bytes));
  return <>{parts.join(", ")}</>;
}
