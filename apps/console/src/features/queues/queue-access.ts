/** The permissions that the queue routes check. */
import type { QueueDetail } from "@vitrine/api";
import { useMemo } from "react";
import { onGroup, onTopic, type Requirement } from "../../access/permission.ts";
import { useIsAttached } from "../../clusters/use-clusters.ts";

/** An attached cluster reports no permissions for a group that does not exist, so there the request is the check. */
export function useCreateQueueRequirement(queue: string | null): Requirement {
  const isAttached = useIsAttached();
  return useMemo(
    () => (isAttached ? [] : [onGroup("READ", queue), onGroup("ALTER_CONFIGS", queue)]),
    [isAttached, queue],
  );
}

/** An attached cluster can be Vitrine's, which counts jobs by state. */
export function useIsOnKafka({ partitions }: QueueDetail): boolean {
  return useIsAttached() && partitions.every(({ waiting }) => waiting === null);
}

export function useQueueRequirements(detail: QueueDetail) {
  const { queue, topics, settings } = detail;
  const isOnKafka = useIsOnKafka(detail);
  const listDead = settings.dead_letter_topic === null ? [] : [onTopic("READ", settings.dead_letter_topic)];
  const readTopics = topics.map((topic) => onTopic("READ", topic));
  const discard = [onGroup("READ", queue), ...listDead];
  const copy = [...discard, ...topics.map((topic) => onTopic("WRITE", topic))];
  return {
    change: onGroup("ALTER_CONFIGS", queue),
    purge: [onGroup("READ", queue), ...readTopics],
    delete: [onGroup("DELETE", queue), onGroup("ALTER_CONFIGS", queue)],
    listDead,
    discard,
    copy,
    redrive: isOnKafka ? copy : [...discard, ...readTopics],
  };
}
