import { useNavigate } from "@tanstack/react-router";
import type { PurgeReply, QueueDetail } from "@vitrine/api";
import { useIsAttached } from "../../clusters/use-clusters.ts";
import { formatInteger, plural } from "../../format/numbers.ts";
import { curl } from "../../rest/curl.ts";
import { http } from "../../rest/http.ts";
import { useDialogMutation } from "../../rest/use-dialog-mutation.ts";
import { Notice } from "../../ui/notice.tsx";
import { TypedConfirmDialog } from "../../ui/typed-confirm-dialog.tsx";
import { queuePath, QUEUES_KEY } from "./queue-http.ts";

interface RemoveDialogProps {
  detail: QueueDetail;
  onClose: () => void;
}

export function PurgeDialog({ detail, onClose }: RemoveDialogProps) {
  const { queue, lag } = detail;
  const path = `${queuePath(queue)}/purge`;
  const mutation = useDialogMutation({
    refresh: QUEUES_KEY,
    request: () => http.json<PurgeReply>("POST", path),
    done: ({ purged }) => `Purged ${purged === null ? "all jobs" : `up to ${plural(purged, "job")}`} from ${queue}`,
    onDone: onClose,
  });
  const blocked = useMembersReason(detail);
  return (
    <TypedConfirmDialog
      name={queue}
      noun="queue"
      title={`Purge ${queue}`}
      description={
        "Skips all waiting, in-flight and delayed jobs" +
        `${lag === null ? "" : `, currently up to ${formatInteger(lag)}`}. ` +
        "Their records stay in the topic, and dead jobs remain."
      }
      confirm="Purge queue"
      blocked={blocked}
      mutation={mutation}
      command={curl({ method: "POST", path })}
      testId="purge-queue"
      onClose={onClose}
    >
      {blocked !== null && <Notice tone="warn">{blocked}</Notice>}
    </TypedConfirmDialog>
  );
}

export function DeleteDialog({ detail, onClose }: RemoveDialogProps) {
  const { queue, topics } = detail;
  const navigate = useNavigate({ from: "/c/$id" });
  const mutation = useDialogMutation({
    request: () => http.json("DELETE", queuePath(queue)),
    done: () => `Queue ${queue} was deleted`,
    onDone: () => void navigate({ to: "/c/$id/queues" }),
  });
  const blocked = useMembersReason(detail);
  return (
    <TypedConfirmDialog
      name={queue}
      noun="queue"
      title={`Delete ${queue}`}
      description="Deletes the queue's progress and settings. Its topics and their records remain."
      confirm="Delete queue"
      blocked={blocked}
      mutation={mutation}
      command={curl({ method: "DELETE", path: queuePath(queue) })}
      testId="delete-queue"
      onClose={onClose}
    >
      {(blocked !== null || topics.includes(queue)) && (
        <Notice tone="warn">
          {blocked ??
            "Its workers get no more jobs. On Apache Kafka, stop them first: a receive creates the queue again."}
        </Notice>
      )}
    </TypedConfirmDialog>
  );
}

/** The coordinator resets or deletes only an empty group. */
function useMembersReason({ queue, members: { length } }: QueueDetail): string | null {
  // On Apache Kafka a member may be the gateway's own consumer, which the request closes.
  const isAttached = useIsAttached();
  return length === 0 || isAttached
    ? null
    : `${queue} has ${plural(length, "Kafka share consumer")}, which must be stopped first.`;
}
