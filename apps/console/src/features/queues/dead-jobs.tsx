import { Link } from "@tanstack/react-router";
import type { QueueDetail } from "@vitrine/api";
import { useMemo } from "react";
import { visibleText } from "../../format/stored-part.ts";
import { Permitted } from "../../access/permitted.tsx";
import { formatInteger, unknown } from "../../format/numbers.ts";
import { prettyJson } from "../../format/pretty-json.ts";
import { formatDateTime, formatSecond } from "../../format/time.ts";
import { recordKey } from "../../live/tail-record.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { liveHttp } from "../../rest/http.ts";
import { TopicLink } from "../../shell/links.tsx";
import { CopyButton } from "../../ui/command-line.tsx";
import { Drawer } from "../../ui/dialog.tsx";
import { JsonView } from "../../ui/json-view.tsx";
import { Notice } from "../../ui/notice.tsx";
import { DetailList, Panel } from "../../ui/panel.tsx";
import { Tag } from "../../ui/status.tsx";
import type { Column } from "../../ui/table/data-table.tsx";
import { MapTable } from "../../ui/table/map-table.tsx";
import { useViewState } from "../../url/use-search.ts";
import { KeyText, useValueText, ValuePreview } from "../topic/record/stored-part-text.tsx";
import { ValueText } from "../topic/record/value-text.tsx";
import { recordRoute } from "../../shell/links.tsx";
import { DeadJobActions } from "./job-actions.tsx";
import { RecordCell, recordLabel } from "./job-record.tsx";
import { type DeadJobRow, parseDeadJobs } from "./parse-dead-jobs.ts";
import { PolledContent } from "../../ui/polled-content.tsx";
import { useQueueRequirements } from "./queue-access.ts";
import { LISTED_MAX, queuePath, QUEUES_KEY } from "./queue-http.ts";
import { usePolled } from "../../rest/use-polled.ts";
import { useLogStarts, useTopicId } from "../topic/use-log-starts.ts";

const DRAWER_CHARACTERS = 65_536;

const columns: readonly Column<DeadJobRow>[] = [
  {
    id: "job",
    header: "Job",
    min: 120,
    grow: 0.5,
    cell: ({ source }) => <RecordCell record={source} />,
  },
  { id: "reason", header: "Reason", min: 120, grow: 1.5, cell: ({ reason }) => reason ?? unknown },
  {
    id: "value",
    header: "Value",
    min: 120,
    grow: 1.5,
    priority: 1,
    cell: ({ value, source }) =>
      value === null ? <Tag>no value</Tag> : <ValuePreview topic={source.topic} base64={value} />,
  },
  { id: "deliveries", header: "Deliveries", min: 72, align: "end", priority: 3, cell: (job) => job.delivery_count },
  {
    id: "time",
    header: "Failed at",
    min: 116,
    align: "end",
    priority: 2,
    cell: (job) => <Time atMs={job.timestamp} />,
  },
];

function Time({ atMs }: { atMs: number }) {
  return formatSecond(atMs, usePreference("zone"));
}

/** The failed jobs that have not been redriven, oldest first. */
export function DeadJobs({ detail }: { detail: QueueDetail }) {
  const requires = useQueueRequirements(detail).listDead;
  const topic = detail.settings.dead_letter_topic;
  if (topic === null)
    return <Notice tone="quiet">This queue has no dead-letter topic, so failed jobs are discarded.</Notice>;
  return (
    <Permitted requires={requires} what="dead jobs">
      <DeadJobTable detail={detail} topic={topic} />
    </Permitted>
  );
}

/** A response can have megabytes of values, so it is polled rarely unless the counts show that it has changed. */
function useDeadJobs({ queue, dead, failed }: QueueDetail, topic: string) {
  // Further failures do not change a full list, but a redrive does.
  const counts = dead !== null && failed !== null && dead >= LISTED_MAX ? `${failed - dead}` : `${failed} ${dead}`;
  // The counts may be unknown, or the same again after letters were deleted and others written.
  const revision = JSON.stringify([counts, useTopicId(topic), ...useLogStarts(topic)]);
  const read = async (signal: AbortSignal) => {
    const text = await liveHttp.text("GET", `${queuePath(queue)}/dead`, {
      query: { max: LISTED_MAX, value_format: "base64" },
      signal,
    });
    return { jobs: parseDeadJobs(text), revision };
  };
  return usePolled([...QUEUES_KEY, "dead", queue, topic], read, (data) => data.revision === revision);
}

function DeadJobTable({ detail, topic }: { detail: QueueDetail; topic: string }) {
  const [search, change] = useViewState();
  const polled = useDeadJobs(detail, topic);
  const jobs = polled.last?.data.jobs;
  const rows = useMemo(() => new Map(jobs?.map((job) => [recordKey(job), job])), [jobs]);
  const open = rows.get(search["job"] ?? "");
  return (
    <PolledContent polled={polled} testId="dead-error">
      {() => (
        <Panel flush>
          <MapTable
            label="Dead jobs"
            testId="dead-table"
            columns={columns}
            rows={rows}
            rowTestId={() => "dead-row"}
            onActivate={(job) => change({ job }, { push: true })}
            empty="No dead jobs."
          />
          <p className="border-t border-line px-3 py-2 text-xs wrap-anywhere text-ink-3">
            {rows.size > 0 &&
              rows.size < (detail.dead ?? 0) &&
              `The oldest ${rows.size} of ${formatInteger(detail.dead)}. `}
            Open a job to retry or discard it. Search all dead letters, including handled ones, in{" "}
            <TopicLink topic={topic} search={{ tab: "messages" }} className="link underline" />.
          </p>
          {open && (
            <DeadJobDrawer
              key={recordKey(open)}
              detail={detail}
              job={open}
              topic={topic}
              onClose={() => change({ job: undefined })}
            />
          )}
        </Panel>
      )}
    </PolledContent>
  );
}

interface DrawerProps {
  detail: QueueDetail;
  job: DeadJobRow;
  topic: string;
  onClose: () => void;
}

function DeadJobDrawer({ detail, job, topic, onClose }: DrawerProps) {
  const zone = usePreference("zone");
  const { text, encoding } = useValueText(job.source.topic, job.value ?? "");
  const value = job.value === null ? null : text;
  const isTruncated = value !== null && value.length > DRAWER_CHARACTERS;
  const link = (record: DeadJobRow["source"]) => (
    <Link {...recordRoute(record)} className="link">
      {recordLabel(record)}
    </Link>
  );
  const details = [
    ["Reason", job.reason ?? unknown],
    ["Deliveries", job.delivery_count],
    ["Failed at", formatDateTime(job.timestamp, zone)],
    ["Key", job.key ? <KeyText topic={job.source.topic} bytes={job.key} /> : <span className="text-ink-3">none</span>],
    ["Source record", link(job.source)],
    ["Dead letter", link({ ...job, topic })],
  ] as const;
  return (
    <Drawer title={`Dead job ${recordLabel(job.source)}`} testId="dead-drawer" onClose={onClose}>
      <DeadJobActions detail={detail} job={job} onDone={onClose} />
      <DetailList details={details} />
      <div className="mt-4 mb-1 flex items-center gap-2">
        <h3 className="text-xs font-medium text-ink-3">Value</h3>
        <Tag>{value === null ? "no value" : encoding}</Tag>
        {isTruncated && <Tag tone="warn">truncated</Tag>}
        {value !== null && <CopyButton text={value} label="Copy value" />}
      </div>
      {value !== null && (
        <ValueText>
          {encoding === "json" && !isTruncated ? (
            <JsonView text={prettyJson(value)} />
          ) : (
            visibleText(value.slice(0, DRAWER_CHARACTERS))
          )}
        </ValueText>
      )}
    </Drawer>
  );
}
