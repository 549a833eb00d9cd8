import { useNavigate } from "@tanstack/react-router";
import type { QueueSummary } from "@vitrine/api";
import { useMemo } from "react";
import { Tag } from "../../ui/status.tsx";
import type { Column } from "../../ui/table/data-table.tsx";
import { MapTable } from "../../ui/table/map-table.tsx";
import { type SortableColumn, useSortedRows } from "../../ui/table/use-sorted-rows.ts";
import { countColumn } from "./job-counts.tsx";

/** Each count with its column's priority. */
const COUNTS = [
  ["waiting", 0],
  ["in_flight", 2],
  ["delayed", 4],
  ["failed_attempts", 3],
  ["dead", 1],
  ["lost", 4],
  ["oldest_age_ms", 3],
  ["lag", 4],
] as const;

const columns: readonly Column<QueueSummary>[] = [
  {
    id: "name",
    header: "Queue",
    min: 120,
    grow: 1.5,
    cell: ({ queue, paused, dead_letter_error }) => (
      <span className="flex min-w-0 items-center gap-2">
        <span className="truncate font-medium text-accent" title={queue}>
          {queue}
        </span>
        {paused === true && <Tag tone="note">Paused</Tag>}
        {dead_letter_error !== undefined && <Tag tone="warn">Blocked</Tag>}
      </span>
    ),
  },
  { id: "topics", header: "Topics", min: 100, grow: 1, priority: 5, cell: ({ topics }) => topics.join(", ") },
  ...COUNTS.map(([name, priority]) => countColumn(name, priority)),
];

const nameOf = ({ queue }: QueueSummary) => queue;
const sortable: readonly SortableColumn<QueueSummary>[] = [
  { id: "name", value: nameOf, text: true },
  ...COUNTS.map(([id]) => ({ id, value: (row: QueueSummary) => row[id] ?? null })),
];

/** Queues with their job counts. `queues` must be memoized. */
export function QueueTable({ queues }: { queues: readonly QueueSummary[] }) {
  const navigate = useNavigate({ from: "/c/$id" });
  const { keys, sort } = useSortedRows(queues, sortable, nameOf, { id: "name", desc: false });
  const rows = useMemo(() => {
    const byName = new Map(queues.map((row) => [row.queue, row]));
    return new Map(keys.map((key) => [key, byName.get(key)!]));
  }, [queues, keys]);
  return (
    <MapTable
      label="Queues"
      testId="queue-table"
      columns={columns}
      rows={rows}
      sort={sort}
      rowTestId={(queue) => `queue-row-${queue}`}
      onActivate={(queue) => void navigate({ to: "/c/$id/queues/$queue", params: { queue } })}
      empty="No queues match this filter."
    />
  );
}
