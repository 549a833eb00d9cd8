import type { TopicInfo } from "@vitrine/kafka-client/engine";

/** Longer than a healthy reader waits for a fetch, so that a very short retention cannot make it reload forever. */
const PAUSE_MIN_MS = 60_000;
/** Far below Kafka's default of one day, because the brokers' default may have been lowered. */
const ASSUMED_RETENTION_MS = 3_600_000;

/**
 * Whether compaction may have removed tombstones while a reader paused for this long, so that it must rebuild its copy
 * of the topic. `defaultRetentionMs` applies if the topic's metadata has no `delete.retention.ms`.
 */
export function pauseOutlastsTombstones(
  { config }: TopicInfo,
  pauseMs: number,
  defaultRetentionMs = ASSUMED_RETENTION_MS,
  pauseMinMs = PAUSE_MIN_MS,
): boolean {
  if (pauseMs <= pauseMinMs || config.get("cleanup.policy")?.includes("compact") === false) return false;
  return pauseMs > Number(config.get("delete.retention.ms") ?? defaultRetentionMs);
}
