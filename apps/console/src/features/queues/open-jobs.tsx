import { useNavigate } from "@tanstack/react-router";
import type { OpenJob, OpenJobList, QueueDetail } from "@vitrine/api";
import { useMemo } from "react";
import { unknown } from "../../format/numbers.ts";
import { formatDuration, formatSecond } from "../../format/time.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { liveHttp } from "../../rest/http.ts";
import { Panel } from "../../ui/panel.tsx";
import type { Column } from "../../ui/table/data-table.tsx";
import { MapTable } from "../../ui/table/map-table.tsx";
import { recordRoute } from "../../shell/links.tsx";
import { RunNowButton } from "./job-actions.tsx";
import { RecordCell, recordLabel } from "./job-record.tsx";
import { PolledContent } from "../../ui/polled-content.tsx";
import { LISTED_MAX, queuePath, QUEUES_KEY } from "./queue-http.ts";
import { usePolled } from "../../rest/use-polled.ts";

interface JobRow extends OpenJob {
  readonly queue: string;
  readonly holderName: string;
  readonly until: string;
  readonly remainingMs: number | null;
}

const common: readonly Column<JobRow>[] = [
  {
    id: "job",
    header: "Job",
    min: 90,
    grow: 1,
    cell: (job) => <RecordCell record={job} />,
  },
  { id: "deliveries", header: "Deliveries", min: 72, align: "end", priority: 2, cell: (job) => job.delivery_count },
];
const holder: Column<JobRow> = {
  id: "holder",
  header: "Held by",
  hint: "An HTTP worker's name, set with ?worker=, or a share consumer's client ID and member ID",
  min: 70,
  grow: 1,
  cell: ({ holderName }) => <span title={holderName}>{holderName}</span>,
};
const deadline = (header: string): Column<JobRow>[] => [
  { id: "until", header, min: 116, align: "end", priority: 3, cell: (job) => job.until },
  { id: "remaining", header: "Remaining", min: 80, align: "end", cell: (job) => formatDuration(job.remainingMs) },
];
const runNow: Column<JobRow> = {
  id: "run",
  header: "Action",
  min: 76,
  align: "end",
  cell: (job) => <RunNowButton queue={job.queue} job={job} />,
};
const STATES = {
  in_flight: { noun: "in-flight jobs", columns: [...common.toSpliced(1, 0, holder), ...deadline("Locked until")] },
  delayed: { noun: "delayed jobs", columns: [...common, ...deadline("Delayed until"), runNow] },
  waiting: { noun: "waiting jobs", columns: common },
};

/** The jobs in one state. Listing them locks none. */
export function OpenJobs({ detail, state }: { detail: QueueDetail; state: OpenJob["state"] }) {
  const { queue, members } = detail;
  const navigate = useNavigate();
  const zone = usePreference("zone");
  const polled = usePolled([...QUEUES_KEY, "jobs", queue, state], (signal) =>
    liveHttp.json<OpenJobList>("GET", `${queuePath(queue)}/jobs`, { query: { state, max: LISTED_MAX }, signal }),
  );
  const { last } = polled;
  const rows = useMemo(() => {
    const names = new Map(members.map((member) => [member.member_id, `${member.client_id} (${member.member_id})`]));
    const jobs = last?.data.jobs.map((job): JobRow => ({
      ...job,
      queue,
      holderName: job.holder ? (names.get(job.holder) ?? job.holder) : unknown,
      until: job.until_ms === null ? unknown : formatSecond(job.until_ms, zone),
      remainingMs: job.until_ms === null ? null : job.until_ms - last.atMs,
    }));
    return new Map(jobs?.map((job) => [recordLabel(job), job]));
  }, [last, members, queue, zone]);
  const { noun, columns } = STATES[state];
  return (
    <PolledContent polled={polled} testId="jobs-error">
      {() => (
        <Panel flush>
          <MapTable
            label={`The queue's ${noun}`}
            testId="job-table"
            columns={columns}
            rows={rows}
            rowTestId={() => "job-row"}
            onActivate={(key) => void navigate(recordRoute(rows.get(key)!))}
            empty={`No ${noun}${detail[state] === null ? " are known" : ""}.`}
          />
          {detail.lag === null && (
            <p className="border-t border-line px-3 py-2 text-xs text-ink-3">
              The jobs of unavailable partitions are not listed.
            </p>
          )}
          {rows.size >= LISTED_MAX && (
            <p className="border-t border-line px-3 py-2 text-xs text-ink-3">
              At most {LISTED_MAX} {noun} are listed.
            </p>
          )}
        </Panel>
      )}
    </PolledContent>
  );
}
