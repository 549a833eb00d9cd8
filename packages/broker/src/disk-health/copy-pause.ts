/** Pauses the copies that would fill this broker's disk (DH13, DH14). */
import { MOVE_RESERVE_BYTES } from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import type { FollowerThrottle, Partition } from "@vitrine/replication";
import { FREE_BYTES_TO_COMPACT, type LogStore } from "@vitrine/storage/log";

const PAUSE_MS = 500;

export function withCopyPause(
  throttle: FollowerThrottle,
  store: LogStore,
  image: () => MetadataImage | null,
  minIsrOf: (topicName: string) => number,
): FollowerThrottle {
  const hasLessThan = (bytes: number) => store.health.freeBytes - store.health.uncommittedBytes < bytes;
  const isPaused = ({ topicId, topicName, index, isr, localId }: Partition) => {
    if (isr.includes(localId) || !hasLessThan(MOVE_RESERVE_BYTES)) return false;
    if (image()?.topicsById.get(topicId)?.partitions.get(index)?.addingReplicas.includes(localId)) return true;
    return isr.length >= minIsrOf(topicName) && hasLessThan(FREE_BYTES_TO_COMPACT);
  };
  return {
    get isActive() {
      return throttle.isActive || hasLessThan(MOVE_RESERVE_BYTES);
    },
    pauseMs: (partition, nowMs) => (isPaused(partition) ? PAUSE_MS : throttle.pauseMs(partition, nowMs)),
    recordFetched: (partition, bytes, nowMs) => throttle.recordFetched(partition, bytes, nowMs),
  };
}
