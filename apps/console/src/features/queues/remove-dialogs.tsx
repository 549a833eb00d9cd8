import { useNavigate } from "@tanstack/react-router";
import type { PurgeReply, QueueDetail } from "@vitrine/api";
import { useState } from "react";
import { useIsAttached } from "../../clusters/use-clusters.ts";
import { formatInteger, plural } from "../../format/numbers.ts";
import { curl } from "../../rest/curl.ts";
import { useAction } from "../../rest/use-action.ts";
import { Checkbox } from "../../ui/field.tsx";
import { Notice } from "../../ui/notice.tsx";
import { TypedConfirmDialog } from "../../ui/typed-confirm-dialog.tsx";
import { queuePath, queuePreview, QUEUES_KEY } from "./queue-http.ts";

interface RemoveDialogProps {
  detail: QueueDetail;
  onClose: () => void;
}

export function PurgeDialog({ detail, onClose }: RemoveDialogProps) {
  const { queue } = detail;
  const path = `${queuePath(queue)}/purge`;
  const { limit, checkbox } = useCountLimit();
  const purge = useAction({
    id: "queue.purge",
    preview: queuePreview(queue),
    refresh: QUEUES_KEY,
    request: (http, { lag }) => http.json<PurgeReply>("POST", path, { query: { max_open: limit(lag) } }),
    done: ({ purged }) => `Purged ${purged === null ? "all jobs" : `up to ${plural(purged, "job")}`} from ${queue}`,
    onDone: onClose,
  });
  const current = purge.preview ?? detail;
  const { lag } = current;
  const blocked = useMembersReason(current);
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
      action={purge}
      command={curl({ method: "POST", path })}
      testId="purge-queue"
      onClose={onClose}
    >
      {blocked !== null && <Notice tone="warn">{blocked}</Notice>}
      {checkbox}
    </TypedConfirmDialog>
  );
}

export function DeleteDialog({ detail, onClose }: RemoveDialogProps) {
  const { queue } = detail;
  const navigate = useNavigate({ from: "/c/$id" });
  const { limit, checkbox } = useCountLimit();
  const remove = useAction({
    id: "queue.delete",
    preview: queuePreview(queue),
    request: (http, { lag, dead }) =>
      http.text("DELETE", queuePath(queue), { query: { max_open: limit(lag), max_dead: limit(dead) } }),
    done: () => `Queue ${queue} was deleted`,
    onDone: () => void navigate({ to: "/c/$id/queues" }),
  });
  const current = remove.preview ?? detail;
  const { topics, lag, dead } = current;
  const blocked = useMembersReason(current);
  const open = lag === null ? "its open jobs" : `${lag > 0 ? "up to " : ""}${plural(lag, "open job")}`;
  return (
    <TypedConfirmDialog
      name={queue}
      noun="queue"
      title={`Delete ${queue}`}
      description={`Deletes the queue's progress and settings, with ${open} and ${dead === null ? "its dead jobs" : plural(dead, "dead job")}. Its topics and their records remain.`}
      confirm="Delete queue"
      blocked={blocked}
      action={remove}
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
      {checkbox}
    </TypedConfirmDialog>
  );
}

/** The server removes no more jobs than were shown, unless the user lifts that limit for a growing queue. */
function useCountLimit() {
  const [isLifted, setLifted] = useState(false);
  return {
    limit: (shown: number | null) => (isLifted ? undefined : (shown ?? undefined)),
    checkbox: <Checkbox label="Include jobs that arrive while I confirm" value={isLifted} onChange={setLifted} />,
  };
}

/** The coordinator resets or deletes only an empty group. */
function useMembersReason({ queue, members: { length } }: QueueDetail): string | null {
  // On Apache Kafka a member may be the gateway's own consumer, which the request closes.
  const isAttached = useIsAttached();
  return length === 0 || isAttached
    ? null
    : `${queue} has ${plural(length, "Kafka share consumer")}, which must be stopped first.`;
}
