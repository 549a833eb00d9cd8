import { placementOfRow, replicationState, partitionColumns, replicasOf } from "@vitrine/api";
import type { PartitionFields, Row } from "@vitrine/api";
import { Crown } from "lucide-react";
import { useIsAttached } from "../../../clusters/use-clusters.ts";
import { WriteRateHeader } from "../../../clusters/write-unit.tsx";
import { formatBytes, formatCompact, formatInteger, formatRate, known, plural } from "../../../format/numbers.ts";
import { partitionSizeOf } from "../../../live/known.ts";
import { useRow } from "../../../live/selectors.ts";
import { useOfflineNodes } from "../../../nodes/offline-nodes.ts";
import { ReplicaChip } from "../../../replicas/replica-chip.tsx";
import { classNames } from "../../../ui/class-names.ts";
import { ChangedMark } from "../../../ui/table/changed-mark.tsx";
import type { Column } from "../../../ui/table/data-table.tsx";
import { Status } from "../../../ui/status.tsx";

export interface PartitionRow {
  readonly row: Row;
  /** The partition number, prefixed with the topic if the table has several topics. */
  readonly p: number | string;
  /** The row's live view. */
  readonly view?: string;
}

/** A table's `useRow` hook for the partitions of a topic's view. */
export function partitionRowHook(view: string) {
  return function usePartition(key: string): PartitionRow | undefined {
    const row = useRow(view, key);
    return row === undefined ? undefined : { row, p: Number(key), view };
  };
}

const get = <K extends keyof PartitionFields>({ row }: PartitionRow, name: K): PartitionFields[K] =>
  partitionColumns.get(row, name);

function Replicas({ partition }: { partition: PartitionRow }) {
  const offline = useOfflineNodes();
  return (
    <span className="flex items-center gap-1">
      {replicasOf(partition.row).map((replica) => (
        <ReplicaChip
          key={replica.node}
          replica={{ ...replica, offline: offline.has(replica.node) }}
          testId={`partition-${partition.p}-replica-${replica.node}`}
        />
      ))}
    </span>
  );
}

function Leader({ partition }: { partition: PartitionRow }) {
  const leader = get(partition, "leader");
  const isGone = useOfflineNodes().has(leader);
  return leader < 0 || isGone ? (
    <Status tone="bad" testId={`partition-${partition.p}-leader`}>
      {isGone ? `${leader} is offline` : "none"}
    </Status>
  ) : (
    // A new key remounts the element, which replays the highlight.
    <span key={leader} className="flash inline-flex items-center gap-1.5 rounded px-1 align-middle font-medium">
      <Crown aria-hidden size={13} className="text-g-orange" />
      <span data-testid={`partition-${partition.p}-leader`}>{leader}</span>
      <ChangedMark small view={partition.view ?? ""} row={String(partition.p)} />
    </span>
  );
}

function Isr({ partition }: { partition: PartitionRow }) {
  const placement = placementOfRow(partition.row);
  const { isOffline, isBelowMinIsr, inSync, missing } = replicationState(placement, useOfflineNodes());
  const tone = isOffline || isBelowMinIsr ? "bad" : missing.length > 0 ? "warn" : "good";
  return (
    <span data-testid={`partition-${partition.p}-isr`} data-isr={placement.isr.join(",")}>
      <Status tone={tone}>{`${inSync.length} of ${placement.replicas.length}`}</Status>
    </span>
  );
}

/** The leader's log end offset; -1 if unknown. */
function logEnd(partition: PartitionRow): number {
  const at = get(partition, "replicas").indexOf(get(partition, "leader"));
  return get(partition, "leo")[at] ?? -1;
}

function Lags({ partition }: { partition: PartitionRow }) {
  const isAttached = useIsAttached();
  // An attached cluster reports only that an in-sync follower has reached the high watermark.
  const followers = replicasOf(partition.row)
    .filter((replica) => !replica.isLeader)
    .map((replica) => (isAttached ? { ...replica, lag: null } : replica));
  return (
    <span className="inline-flex gap-2" data-testid={`partition-${partition.p}-lag`}>
      {followers.map((replica) => (
        <span
          key={replica.node}
          className={classNames("num", replica.inIsr ? "text-ink-2" : "font-medium text-warn")}
          title={`Broker ${replica.node}: ${replica.lag === null ? "offset unknown" : `${plural(replica.lag, "offset")} behind`}`}
        >
          <span className="mr-1 text-2xs text-ink-3">b{replica.node}</span>
          <span data-testid={`partition-${partition.p}-lag-${replica.node}`} data-lag={replica.lag ?? ""}>
            {formatCompact(replica.lag)}
          </span>
        </span>
      ))}
    </span>
  );
}

export const partitionTableColumns: readonly Column<PartitionRow>[] = [
  { id: "p", header: "#", min: 24, align: "end", cell: ({ p }) => <span className="font-medium">{p}</span> },
  { id: "leader", header: "Leader", min: 48, cell: (partition) => <Leader partition={partition} /> },
  {
    id: "epoch",
    header: "Epoch",
    min: 42,
    align: "end",
    priority: 1,
    hint: "Leader epoch: incremented by each leader election",
    cell: (partition) => (
      <span data-testid={`partition-${partition.p}-epoch`}>{formatInteger(get(partition, "epoch"))}</span>
    ),
  },
  { id: "isr", header: "ISR", min: 70, cell: (partition) => <Isr partition={partition} /> },
  {
    id: "replicas",
    header: "Replicas",
    min: 118,
    grow: 0.3,
    priority: 2,
    hint: "Crown: leader. Check mark: in sync. Dashed: catching up. Hatched: offline.",
    cell: (partition) => <Replicas partition={partition} />,
  },
  {
    id: "start",
    header: "Log start",
    min: 64,
    grow: 0.3,
    align: "end",
    priority: 6,
    cell: (partition) => (
      <span data-testid={`partition-${partition.p}-log-start`}>
        {formatInteger(known(get(partition, "log_start")))}
      </span>
    ),
  },
  {
    id: "hw",
    header: "High watermark",
    min: 100,
    grow: 0.3,
    align: "end",
    priority: 1,
    hint: "First offset that consumers cannot read yet",
    cell: (partition) => (
      <span data-testid={`partition-${partition.p}-high-watermark`}>{formatInteger(known(get(partition, "hw")))}</span>
    ),
  },
  {
    id: "leo",
    header: "Log end",
    min: 64,
    grow: 0.3,
    align: "end",
    priority: 4,
    cell: (partition) => (
      <span data-testid={`partition-${partition.p}-log-end`}>{formatInteger(known(logEnd(partition)))}</span>
    ),
  },
  {
    id: "lag",
    header: "Replica lag",
    min: 112,
    grow: 0.3,
    align: "end",
    priority: 5,
    hint: "Offsets by which each follower trails the leader",
    cell: (partition) => <Lags partition={partition} />,
  },
  {
    id: "rate",
    header: <WriteRateHeader />,
    min: 72,
    grow: 0.3,
    align: "end",
    priority: 7,
    cell: (partition) => (
      <span data-testid={`partition-${partition.p}-in-msgs`}>{formatRate(get(partition, "in_msgs"))}</span>
    ),
  },
  {
    id: "size",
    header: "Size",
    min: 64,
    grow: 0.3,
    align: "end",
    priority: 8,
    cell: (partition) => (
      <span data-testid={`partition-${partition.p}-size`}>
        {formatBytes(partitionSizeOf(partitionColumns.fields(partition.row)))}
      </span>
    ),
  },
];
