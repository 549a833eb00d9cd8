/** Links to queues from the pages of consumer groups, whose live views have no share groups. */
import { Link, Navigate } from "@tanstack/react-router";
import { Fragment } from "react";
import { formatInteger } from "../../format/numbers.ts";
import { useClusterId } from "../../shell/cluster-id.ts";
import { Notice } from "../../ui/notice.tsx";
import { useQueueNames } from "./queue-http.ts";

const LINKS_MAX = 5;

function QueueLink({ queue }: { queue: string }) {
  return (
    <Link from="/c/$id" to="/c/$id/queues/$queue" params={{ queue }} className="link underline">
      {queue}
    </Link>
  );
}

/** The queues of these topics, or all queues. Renders nothing if there are none. */
export function QueueLinks({ topics }: { topics?: readonly string[] }) {
  const all = useQueueNames() ?? [];
  const queues = all.filter((queue) => topics === undefined || queue.topics.some((topic) => topics.includes(topic)));
  if (queues.length === 0) return null;
  return (
    <p className="text-xs wrap-anywhere text-ink-3" data-testid="queue-links">
      Share groups are shown under Queues
      {queues.slice(0, LINKS_MAX).map(({ queue }, index) => (
        <Fragment key={queue}>
          {index === 0 ? ": " : ", "}
          <QueueLink queue={queue} />
        </Fragment>
      ))}
      {queues.length > LINKS_MAX && ` and ${formatInteger(queues.length - LINKS_MAX)} more`}.
    </p>
  );
}

function useIsQueue(name: string): boolean {
  return useQueueNames(name)?.some(({ queue }) => queue === name) === true;
}

/** Goes to the queue's page if the group is a share group. */
export function ShareGroupRedirect({ group }: { group: string }) {
  const id = useClusterId();
  return useIsQueue(group) && <Navigate to="/c/$id/queues/$queue" params={{ id, queue: group }} replace />;
}

/** Explains the consumer group `QUEUE.redrive`, which looks abandoned but must not be deleted. */
export function RedriveGroupNote({ queue }: { queue: string }) {
  if (!useIsQueue(queue)) return null;
  return (
    <Notice tone="quiet" testId="redrive-group">
      This group records which dead jobs of queue <QueueLink queue={queue} /> have been redriven, so it has no members.
      If you delete it, those jobs count as dead again, and on Apache Kafka the queue loses its dead-letter setting.
    </Notice>
  );
}
