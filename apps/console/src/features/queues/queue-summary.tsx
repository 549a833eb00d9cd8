import { Link } from "@tanstack/react-router";
import type { QueueDetail } from "@vitrine/api";
import { formatInteger, plural } from "../../format/numbers.ts";
import { formatDateTime } from "../../format/time.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { recordRoute } from "../../shell/links.tsx";
import { Notice } from "../../ui/notice.tsx";
import { Stat, Panel } from "../../ui/panel.tsx";
import { DeadJobNotice } from "./dead-job-notice.tsx";
import { type CountName, JOB_COUNTS, JobCount, OffsetCountsNote } from "./job-counts.tsx";
import { NUMBER_SETTINGS, settingText } from "./settings-form.ts";

/** A queue's counts and settings, and notices that explain them. */
export function QueueSummaryPanel({ detail }: { detail: QueueDetail }) {
  const { settings, partitions, lost, last_error: error } = detail;
  const zone = usePreference("zone");
  const unreported = partitions.filter(({ lag }) => lag === null).length;
  return (
    <>
      {detail.dead_letter_error !== undefined && (
        <Notice tone="warn" testId="queue-dead-letter-error">
          Failed jobs cannot be moved to the dead-letter topic, and delivery stops as they accumulate:{" "}
          {detail.dead_letter_error}.
        </Notice>
      )}
      <DeadJobNotice detail={detail} />
      {settings.paused && (
        <Notice tone="warn" testId="queue-paused">
          Delivery is paused. Jobs can still be added, and jobs in flight can still be acknowledged.
        </Notice>
      )}
      <Panel flush>
        <dl className="grid grid-cols-3 gap-3 p-4 sm:flex sm:flex-wrap sm:*:min-w-fit sm:*:flex-[1_0_5rem]">
          {(Object.keys(JOB_COUNTS) as CountName[]).map((name) => (
            <Stat key={name} {...JOB_COUNTS[name]} testId={`queue-${name}`}>
              <span className="sm:text-lg">
                <JobCount name={name} value={detail[name]} />
              </span>
            </Stat>
          ))}
        </dl>
        <OffsetCountsNote />
        {(error || Boolean(detail.failed_attempts)) && (
          <p className="border-t border-line px-4 py-2 text-sm wrap-anywhere" data-testid="queue-last-error">
            <span className="text-ink-3">Last error: </span>
            {error?.reason ??
              "unknown. It needs READ on the topic, and is not kept when a partition leader changes."}{" "}
            {error && (
              <Link {...recordRoute(error)} className="link ml-2 text-xs underline">
                {error.topic}-{error.partition} at offset {error.offset}, {formatDateTime(error.time_ms, zone)}
              </Link>
            )}
          </p>
        )}
        <dl className="flex flex-wrap gap-x-5 gap-y-1 border-t border-line px-4 py-2 text-xs">
          {NUMBER_SETTINGS.map(({ name, label }) => (
            <div key={name} className="flex gap-1.5">
              <dt className="text-ink-3">{label}</dt>
              <dd data-testid={`queue-${name}`}>{settingText(name, settings[name])}</dd>
            </div>
          ))}
        </dl>
      </Panel>
      {detail.topics.length === 0 && (
        <Notice tone="quiet">This share group has no offsets for any topic that you can access.</Notice>
      )}
      {unreported > 0 && (
        <Notice tone="warn" testId="queue-unknown">
          The totals are unknown, because the cluster reported no counts for {formatInteger(unreported)} of{" "}
          {plural(partitions.length, "partition")}. A partition leader may be unavailable.
        </Notice>
      )}
      {partitions.some(({ lag, waiting }) => lag !== null && waiting === null) && (
        <Notice tone="quiet" testId="queue-lag-only">
          Apache Kafka reports a share group's lag, but not its jobs by state. A dash marks an unknown value.
        </Notice>
      )}
      {lost !== null && lost > 0 && (
        <Notice tone="warn" testId="queue-lost-notice">
          Retention or a record deletion removed {plural(lost, "unprocessed offset")}. To avoid losing jobs, raise the
          topic's retention.bytes, or add workers.
        </Notice>
      )}
    </>
  );
}
