import { partitionColumns, placementOfRow, replicationState } from "@vitrine/api";
import { ChevronRight } from "lucide-react";
import { useMemo } from "react";
import { plural } from "../../format/numbers.ts";
import { useServerSecond, useTopicInfo } from "../../live/selectors.ts";
import { liveStore } from "../../live/store.ts";
import { useOfflineNodes } from "../../nodes/offline-nodes.ts";
import { Status } from "../../ui/status.tsx";
import { type Column, DataTable } from "../../ui/table/data-table.tsx";
import { useInteraction } from "../../ui/table/use-interaction.ts";
import { useFrozen } from "../../ui/use-frozen.ts";
import { type PartitionRow, partitionRowHook, partitionTableColumns } from "../topic/partitions/partition-columns.tsx";
import { byAttention, failedLeaderOf } from "./partition-choice.ts";

/** The rate at which the activity bar is full. Its scale is logarithmic, and the same for every topic. */
const FULL_RECORDS_PER_SECOND = 100_000;

const shared = (id: string) => partitionTableColumns.find((column) => column.id === id)!;

const columns: readonly Column<PartitionRow>[] = [
  {
    id: "p",
    header: "Partition",
    min: 64,
    cell: ({ p }) => (
      <span className="flex items-center gap-1 font-medium num">
        <ChevronRight aria-hidden size={14} className="text-ink-3" />
        {p}
      </span>
    ),
  },
  shared("isr"),
  { ...shared("replicas"), priority: 0 },
  {
    id: "trouble",
    header: <span className="sr-only">Trouble</span>,
    min: 176,
    priority: 2,
    cell: (row) => <Trouble {...row} />,
  },
  { id: "activity", header: "Activity", min: 96, grow: 2, priority: 8, cell: (row) => <ActivityBar {...row} /> },
  { ...shared("rate"), priority: 1 },
  { ...shared("hw"), priority: 4 },
];

function Trouble({ row, view = "" }: PartitionRow) {
  const info = useTopicInfo(view.slice("topic:".length));
  const offline = useOfflineNodes();
  if (replicationState(placementOfRow(row), offline).isOffline) return <Status tone="bad">No leader</Status>;
  const losses = info?.discarded?.filter(({ partition }) => partition === partitionColumns.get(row, "p")) ?? [];
  if (losses.length > 0) {
    const records = plural(
      losses.reduce((sum, { acknowledged }) => sum + acknowledged, 0),
      "record",
    );
    return <Status tone="bad">{`Lost ${losses.every(({ exact }) => exact) ? "" : "up to "}${records}`}</Status>;
  }
  const failed = failedLeaderOf(row, offline);
  return failed !== null && <Status tone="warn">Preferred leader {failed} is out</Status>;
}

function ActivityBar({ row }: PartitionRow) {
  const share = Math.log1p(partitionColumns.get(row, "in_msgs")) / Math.log1p(FULL_RECORDS_PER_SECOND);
  return (
    <span
      aria-hidden
      className="block h-1.5 origin-left rounded-sm bg-g-blue"
      style={{ transform: `scaleX(${Math.min(1, share)})` }}
    />
  );
}

interface Props {
  topic: string;
  /** These are drawn in full, and have no line. */
  expanded: readonly number[];
  onExpand: (partition: number) => void;
}

/** One line for each partition that is not expanded, with the unhealthy and the busy ones first. */
export function PartitionLines({ topic, expanded, onExpand }: Props) {
  const view = `topic:${topic}`;
  const offline = useOfflineNodes();
  const discarded = useTopicInfo(topic)?.discarded;
  const second = useServerSecond();
  const rowCount = liveStore.getState().views.get(view)?.rows.size ?? 0;
  // Each line updates itself with every frame, but a thousand of them are sorted only once a second.
  const sorted = useMemo(
    () => {
      const rows = Array.from(liveStore.getState().views.get(view)?.rows.values() ?? [], ({ row }) => row);
      return byAttention(rows, offline, new Set(discarded?.map(({ partition }) => partition)));
    },
    // oxlint-disable-next-line react-hooks/exhaustive-deps -- `second` and `rowCount` say when to read the store.
    [view, offline, discarded, second, rowCount],
  );
  const { isInteracting, handlers, watch } = useInteraction();
  const keys = useFrozen(sorted, isInteracting)
    .filter((partition) => !expanded.includes(partition))
    .map(String);
  const useRow = useMemo(() => partitionRowHook(view), [view]);
  return (
    <div ref={watch} {...handlers}>
      <DataTable
        label={`Partitions of ${topic}. Select one to expand it`}
        testId="partition-lines"
        {...{ columns, keys, useRow }}
        rowTestId={(key) => `partition-${key}`}
        onActivate={(key) => onExpand(Number(key))}
        empty="Loading partitions."
      />
    </div>
  );
}
