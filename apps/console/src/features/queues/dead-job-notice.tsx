import type { DeadJobList, QueueDetail } from "@vitrine/api";
import { useDenial } from "../../access/use-access.ts";
import { plural } from "../../format/numbers.ts";
import { liveHttp } from "../../rest/http.ts";
import { usePolled } from "../../rest/use-polled.ts";
import { RecordLink } from "../../shell/record-link.tsx";
import { Notice } from "../../ui/notice.tsx";
import { useQueueRequirements } from "./queue-access.ts";
import { queuePath, QUEUES_KEY } from "./queue-http.ts";

/** Shows why jobs died at the top of the page, because the Dead tab is below the charts. */
export function DeadJobNotice({ detail }: { detail: QueueDetail }) {
  const mayList = useDenial(useQueueRequirements(detail).listDead) === null;
  const { queue, dead } = detail;
  if (dead === null || dead === 0) return null;
  return (
    <Notice tone="warn" testId="queue-dead-notice">
      This queue has {plural(dead, "dead job")}. {mayList && <OldestDeadJob queue={queue} dead={dead} />}
    </Notice>
  );
}

function OldestDeadJob({ queue, dead }: { queue: string; dead: number }) {
  const read = async (signal: AbortSignal) => {
    const { jobs } = await liveHttp.json<DeadJobList>("GET", `${queuePath(queue)}/dead`, { query: { max: 1 }, signal });
    return { job: jobs[0], dead };
  };
  const job = usePolled([...QUEUES_KEY, "oldest-dead", queue], read, (data) => data.dead === dead).last?.data.job;
  if (job === undefined) return null;
  return (
    <span className="wrap-anywhere">
      <RecordLink record={job.source} testId="queue-dead-record" /> failed after{" "}
      {plural(job.delivery_count, "delivery", "deliveries")}
      {job.reason === null ? "." : `: ${job.reason}`}
    </span>
  );
}
