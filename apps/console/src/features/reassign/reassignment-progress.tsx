import type { BrokerDrain, CancelledReassignments, PartitionReassignment, OngoingReassignments } from "@vitrine/api";
import { countedWithInternal } from "@vitrine/core";
import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import { Undo2 } from "lucide-react";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { formatByteRate, formatBytes, plural, unknown } from "../../format/numbers.ts";
import { formatDuration } from "../../format/time.ts";
import { useQuorumReason } from "../../live/outage.ts";
import { curl } from "../../rest/curl.ts";
import { http } from "../../rest/http.ts";
import { useAction } from "../../rest/use-action.ts";
import { ActionButton } from "../../ui/button.tsx";
import { CommandLine } from "../../ui/command-line.tsx";
import { type Column } from "../../ui/table/data-table.tsx";
import { Panel } from "../../ui/panel.tsx";
import { partitionColumn, PartitionTable } from "../../ui/table/partition-table.tsx";
import { countOwn } from "../topics/hidden-topics.ts";
import { offerForce } from "./offer-force.ts";
import { ReplicaChange } from "./replica-change.tsx";

/** Polls the reassignments, every second while any is in progress. No live view has their sizes. */
export function useReassignments(): UseQueryResult<OngoingReassignments> {
  return useQuery({
    queryKey: ["reassignments"],
    queryFn: () => http.reassignments(),
    staleTime: 0,
    refetchInterval: ({ state }) => ((state.data?.partitions ?? 0) > 0 ? 1_000 : 5_000),
  });
}

/** The progress of ongoing reassignments, with a button that cancels them or removes a leftover throttle. */
export function ReassignmentProgress({ query }: { query: UseQueryResult<OngoingReassignments> }) {
  const { data } = query;
  const cancel = useAction({
    refresh: ["reassignments"],
    id: "reassignment.cancel",
    // The limit protects a move that someone else has just started, also from "Remove throttle".
    request: (http, _, force: boolean) =>
      http.json<CancelledReassignments>("DELETE", "/reassignments", {
        query: { max_partitions: data?.partitions, ...(force && { force }) },
      }),
    remedy: offerForce,
    done: ({ cancelled }) =>
      cancelled.length === 0 ? "Throttle removed" : `Cancelled the reassignment of ${countOwn(cancelled, "partition")}`,
  });
  const noQuorum = useQuorumReason();
  if (data === undefined || (data.partitions === 0 && data.throttled_topics.length === 0)) return null;
  const moving = countedWithInternal(data.partitions, data.internal_partitions ?? 0, "partition");
  const isMoving = data.partitions > 0;
  return (
    <Panel
      title={isMoving ? `Reassigning ${moving}` : "The throttle is still set"}
      testId="reassign-under-way"
      aside={
        <ActionButton
          icon={<Undo2 aria-hidden size={13} />}
          disabledReason={noQuorum ?? cancel.blockedReason}
          onClick={() => cancel.run(false)}
          requires={ADMINISTRATOR}
          data-testid="reassign-cancel"
        >
          {isMoving ? "Cancel all" : "Remove throttle"}
        </ActionButton>
      }
    >
      <div className="flex flex-col gap-3">
        {isMoving ? (
          <>
            <p className="text-sm num" data-testid="reassign-left">
              {remainingLabel(data)}
            </p>
            <PartitionTable
              label="Reassignments in progress"
              columns={columns}
              partitions={data.data}
              rowPrefix="moving"
              height="16rem"
            />
          </>
        ) : (
          <p className="text-sm text-ink-2">
            No reassignment is in progress, but replication is still throttled for{" "}
            {data.throttled_topics.slice(0, 3).join(", ")}
            {data.throttled_topics.length > 3 && ` and ${plural(data.throttled_topics.length - 3, "more topic")}`}.
          </p>
        )}
        <CommandLine
          command={curl({ method: "DELETE", path: "/reassignments" })}
          label="Cancel from the command line"
          testId="reassign-cancel-curl"
        />
      </div>
    </Panel>
  );
}

export function remainingLabel({
  bytes_left: bytes,
  bytes_per_second: rate,
  seconds_left: seconds,
  paused_for: full,
}: OngoingReassignments | BrokerDrain): string {
  if (full) return `Paused: too little disk space on broker ${full.join(", ")}. Free space there, or cancel the moves.`;
  if (bytes === null) return "A broker has not reported its progress.";
  if (bytes === 0) return "All data is copied; the new replicas are catching up with the latest records.";
  const left = `${formatBytes(bytes)} remaining`;
  if (rate === null || seconds === null) return `${left}.`;
  return `${left} at ${formatByteRate(rate)}, about ${formatDuration(seconds * 1_000)}.`;
}

const columns: readonly Column<PartitionReassignment>[] = [
  partitionColumn(80),
  {
    id: "replicas",
    header: "Replicas",
    min: 112,
    grow: 1.5,
    cell: ({ replicas, adding, removing }) => (
      <ReplicaChange before={[...replicas.filter((id) => !adding.includes(id)), ...removing]} after={replicas} />
    ),
  },
  { id: "progress", header: "Copied", min: 110, grow: 1, cell: (row) => <Progress row={row} /> },
  {
    id: "left",
    header: "Remaining",
    min: 72,
    align: "end",
    priority: 1,
    cell: ({ bytes_left: left }) => formatBytes(left),
  },
  {
    id: "rate",
    header: "Rate",
    min: 80,
    align: "end",
    priority: 2,
    cell: ({ bytes_per_second: rate }) => formatByteRate(rate),
  },
  {
    id: "time",
    header: "Time left",
    min: 72,
    align: "end",
    priority: 2,
    cell: ({ seconds_left: seconds }) => (seconds === null ? unknown : formatDuration(seconds * 1_000)),
  },
];

function Progress({ row: { topic, partition, bytes, bytes_left: left } }: { row: PartitionReassignment }) {
  if (bytes === null || left === null) return <>{unknown}</>;
  const percent = bytes === 0 ? 100 : Math.floor(((bytes - left) / bytes) * 100);
  return (
    <span className="flex items-center gap-2">
      <progress className="sr-only" max={100} value={percent} aria-label={`Progress of ${topic}-${partition}`} />
      <span aria-hidden className="h-2 min-w-8 flex-1 overflow-hidden rounded-sm bg-bar">
        <span className="block h-full bg-g-blue" style={{ width: `${percent}%` }} />
      </span>
      <span aria-hidden className="w-9 text-right text-xs num">{`${percent} %`}</span>
    </span>
  );
}
