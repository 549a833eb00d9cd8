/** Describes a starting broker's logs to the controller, which compares them with those of its peers (B11). */
import type { Uuid } from "@vitrine/core";
import type { StartedLog, StartReport } from "@vitrine/protocol/types";
import { type LogStore, METADATA_LOG } from "@vitrine/storage/log";

/** Enough to show that a log continues another one. After more elections, the high watermarks tell them apart. */
const EPOCHS_MAX = 4;

export function startedLogs(store: LogStore): NonNullable<StartReport["logs"]> {
  const byTopic = new Map<Uuid, StartedLog[]>();
  for (const [key, { descriptor, logEndOffset, highWatermark, epochs }] of store.logs) {
    if (key === METADATA_LOG || logEndOffset === 0) continue;
    // Only a leader records an epoch without records, so such an epoch would make equal logs differ.
    const written = epochs.entries.slice(-EPOCHS_MAX - 1).filter(({ startOffset }) => startOffset < logEndOffset);
    const starts = written.slice(-EPOCHS_MAX).map(({ epoch, startOffset }) => [epoch, startOffset] as const);
    const ofTopic = byTopic.get(descriptor.topicId) ?? [];
    ofTopic.push([descriptor.partition, logEndOffset, highWatermark, starts]);
    byTopic.set(descriptor.topicId, ofTopic);
  }
  return [...byTopic];
}
