/** The buttons that change one job. */
import type { OpenJob, QueueDetail } from "@vitrine/api";
import { ProblemError } from "@vitrine/live-client";
import { useState } from "react";
import { onGroup, onTopic } from "../../access/permission.ts";
import { http } from "../../rest/http.ts";
import { useDialogMutation } from "../../rest/use-dialog-mutation.ts";
import { ActionButton } from "../../ui/button.tsx";
import { FormError } from "../../ui/form-error.tsx";
import { Notice } from "../../ui/notice.tsx";
import { recordLabel } from "./job-record.tsx";
import type { DeadJobRow } from "./parse-dead-jobs.ts";
import { useIsOnKafka, useQueueRequirements } from "./queue-access.ts";
import { queuePath, QUEUES_KEY } from "./queue-http.ts";

const IN_PROGRESS = "The request is in progress.";

export function DeadJobActions({ detail, job, onDone }: { detail: QueueDetail; job: DeadJobRow; onDone: () => void }) {
  const requires = useQueueRequirements(detail);
  const isOnKafka = useIsOnKafka(detail);
  const [isConfirming, setConfirming] = useState(false);
  const path = `${queuePath(detail.queue)}/dead/${job.partition}/${job.offset}`;
  const request = (method: string, suffix: string, outcome: string) => ({
    refresh: QUEUES_KEY,
    request: () => http.text(method, path + suffix),
    done: () => `Job ${recordLabel(job.source)} was ${outcome}`,
    onDone,
    showsErrorInline: true,
  });
  const retry = useDialogMutation(request("POST", "/retry", "returned to the queue"));
  const copy = useDialogMutation(request("POST", "/retry?mode=copy", "copied to its topic"));
  const discard = useDialogMutation(request("DELETE", "", "discarded"));
  const needsCopy = retry.error instanceof ProblemError && retry.error.problem.type.endsWith("/job-needs-copy");
  const isPending = retry.isPending || copy.isPending || discard.isPending;
  const disabledReason = isOnKafka ? "Apache Kafka cannot change single jobs." : isPending ? IN_PROGRESS : null;
  return (
    <div className="mb-4 flex flex-col gap-2">
      <div className="flex flex-wrap gap-2">
        <ActionButton
          requires={needsCopy ? requires.copy : requires.redrive}
          disabledReason={disabledReason}
          onClick={() => (needsCopy ? copy : retry).mutate()}
          data-testid="retry-job"
        >
          {needsCopy ? "Retry as a copy" : "Retry"}
        </ActionButton>
        <ActionButton
          requires={requires.discard}
          disabledReason={disabledReason}
          onClick={() => (isConfirming ? discard.mutate() : setConfirming(true))}
          data-testid="discard-job"
        >
          {isConfirming ? "Confirm discard" : "Discard"}
        </ActionButton>
      </div>
      {needsCopy && (
        <Notice tone="warn">
          The job is no longer in {job.source.topic}. A copy is a new record, which the topic's consumer groups receive
          too.
        </Notice>
      )}
      {isConfirming && (
        <Notice tone="warn">A discarded job cannot be retried. Its dead letter stays in the topic.</Notice>
      )}
      <FormError showsTitle error={discard.error ?? (needsCopy ? copy.error : retry.error)} />
    </div>
  );
}

export function RunNowButton({ queue, job }: { queue: string; job: OpenJob }) {
  const run = useDialogMutation({
    refresh: QUEUES_KEY,
    request: () => http.text("POST", `${queuePath(queue)}/delayed/${job.topic}/${job.partition}/${job.offset}/run`),
    done: () => `Job ${recordLabel(job)} is waiting for a worker`,
    onDone: () => {},
  });
  return (
    // A click on the row opens the record.
    <span role="presentation" onClick={(event) => event.stopPropagation()}>
      <ActionButton
        requires={[onGroup("READ", queue), onTopic("READ", job.topic)]}
        disabledReason={run.isPending ? IN_PROGRESS : null}
        onClick={() => run.mutate()}
        data-testid="run-job"
      >
        Run now
      </ActionButton>
    </span>
  );
}
