/** The labels and formats of job counts, shared by the tables and the summary of a queue. */
import { formatInteger } from "../../format/numbers.ts";
import { formatDuration } from "../../format/time.ts";
import type { Column } from "../../ui/table/data-table.tsx";

export const JOB_COUNTS = {
  waiting: { label: "Waiting", hint: "Jobs that can be received, counted in offsets" },
  in_flight: { label: "In flight", hint: "Jobs that a worker has locked" },
  delayed: { label: "Delayed", hint: "Released jobs whose delay has not ended" },
  dead: { label: "Dead", hint: "Jobs in the dead-letter topic that have not been redriven" },
  lost: {
    label: "Lost",
    hint: "Offsets that retention.bytes or a record deletion removed before they were processed",
  },
  oldest_age_ms: { label: "Oldest", hint: "Age of the oldest waiting job, by its timestamp" },
  lag: { label: "Lag", hint: "Jobs that are not complete: waiting, in flight or delayed, counted in offsets" },
  accepted: { label: "Accepted", hint: "Jobs accepted so far" },
  failed: { label: "Failed jobs", hint: "Jobs rejected or out of deliveries so far, including redriven ones" },
  failed_attempts: { label: "Failed attempts", hint: "Releases, rejections and expired locks so far" },
} as const;

export type CountName = keyof typeof JOB_COUNTS;

export function OffsetCountsNote() {
  return (
    <p className="px-4 py-2 text-xs text-ink-3" data-testid="queue-counts-note">
      Waiting and Lag count offsets, which include any transaction markers and aborted or compacted records.
    </p>
  );
}

/** An unknown count is a dash. */
export function JobCount({ name, value = null }: { name: CountName; value: number | null | undefined }) {
  if (name === "oldest_age_ms") return formatDuration(value);
  const needsAttention = (name === "dead" || name === "lost") && value !== null && value > 0;
  return <span className={needsAttention ? "font-medium text-warn" : ""}>{formatInteger(value)}</span>;
}

export function countColumn<Name extends CountName>(
  name: Name,
  priority: number,
): Column<{ [_ in Name]?: number | null }> {
  return {
    id: name,
    header: JOB_COUNTS[name].label,
    hint: JOB_COUNTS[name].hint,
    min: name === "oldest_age_ms" ? 84 : Math.max(72, 9 * JOB_COUNTS[name].label.length - 9),
    align: "end",
    priority,
    cell: (row) => <JobCount name={name} value={row[name]} />,
  };
}
