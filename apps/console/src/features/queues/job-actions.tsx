/** The buttons that change one job. */
import { isProblem, type OpenJob, type QueueDetail } from "@vitrine/api";
import { ProblemError } from "@vitrine/live-client";
import { useState } from "react";
import { onGroup, onTopic } from "../../access/permission.ts";
import { useAction } from "../../rest/use-action.ts";
import { ActionButton } from "../../ui/button.tsx";
import { FormError } from "../../ui/form-error.tsx";
import { Notice } from "../../ui/notice.tsx";
import { recordLabel } from "./job-record.tsx";
import type { DeadJobRow } from "./parse-dead-jobs.ts";
import { useIsOnKafka, useQueueRequirements } from "./queue-access.ts";
import { queuePath, QUEUES_KEY } from "./queue-http.ts";

export function DeadJobActions({ detail, job, onDone }: { detail: QueueDetail; job: DeadJobRow; onDone: () => void }) {
  const requires = useQueueRequirements(detail);
  const isOnKafka = useIsOnKafka(detail);
  const [isConfirming, setConfirming] = useState(false);
  const path = `${queuePath(detail.queue)}/dead/${job.partition}/${job.offset}`;
  const common = { refresh: QUEUES_KEY, onDone, showsErrorInline: true };
  const [needsCopy, setNeedsCopy] = useState(false);
  const retry = useAction({
    ...common,
    id: "job.retry",
    request: (http) => http.text("POST", `${path}/retry${needsCopy ? "?mode=copy" : ""}`),
    done: () => `Job ${recordLabel(job.source)} was ${needsCopy ? "copied to its topic" : "returned to the queue"}`,
  });
  const discard = useAction({
    ...common,
    id: "job.discard",
    request: (http) => http.text("DELETE", path),
    done: () => `Job ${recordLabel(job.source)} was discarded`,
  });
  const lacksRecord = retry.error instanceof ProblemError && isProblem(retry.error.problem, "job-needs-copy");
  if (lacksRecord && !needsCopy) setNeedsCopy(true);
  const disabledReason = isOnKafka
    ? "Apache Kafka cannot change single jobs."
    : (retry.blockedReason ?? discard.blockedReason);
  return (
    <div className="mb-4 flex flex-col gap-2">
      <div className="flex flex-wrap gap-2">
        <ActionButton
          requires={needsCopy ? requires.copy : requires.redrive}
          disabledReason={disabledReason}
          onClick={() => retry.run()}
          data-testid="retry-job"
        >
          {needsCopy ? "Retry as a copy" : "Retry"}
        </ActionButton>
        <ActionButton
          requires={requires.discard}
          disabledReason={disabledReason}
          onClick={() => (isConfirming ? discard.run() : setConfirming(true))}
          data-testid="discard-job"
        >
          {isConfirming ? "Confirm discard" : "Discard"}
        </ActionButton>
      </div>
      {needsCopy && (
        <Notice tone="warn">
          The job was deleted or superseded in {job.source.topic}. A copy is a new record, which the topic's consumer
          groups receive too.
        </Notice>
      )}
      {isConfirming && (
        <Notice tone="warn">A discarded job cannot be retried. Its dead letter stays in the topic.</Notice>
      )}
      <FormError showsTitle error={discard.error ?? (lacksRecord ? null : retry.error)} />
    </div>
  );
}

export function RunNowButton({ queue, job }: { queue: string; job: OpenJob }) {
  const run = useAction({
    id: "job.run",
    refresh: QUEUES_KEY,
    request: (http) => http.text("POST", `${queuePath(queue)}/delayed/${job.topic}/${job.partition}/${job.offset}/run`),
    done: () => `Job ${recordLabel(job)} is waiting for a worker`,
  });
  return (
    // A click on the row opens the record.
    <span role="presentation" onClick={(event) => event.stopPropagation()}>
      <ActionButton
        requires={[onGroup("READ", queue), onTopic("READ", job.topic)]}
        disabledReason={run.blockedReason}
        onClick={() => run.run()}
        data-testid="run-job"
      >
        Run now
      </ActionButton>
    </span>
  );
}
