/** Applies the rule of all other lag figures to a snapshot: offsets that hold only transaction markers are no lag. */
import type { PartitionLogs } from "@vitrine/api";
import { MARKER_LAG_MAX } from "@vitrine/core";
import { waitAtMost } from "@vitrine/kafka-client";
import type { GroupTimes } from "../groups/group-times.ts";

/** After that, the snapshot counts the markers. The read continues, and the next snapshot has its result. */
const READ_MS = 300;

export async function withoutMarkerLag(times: GroupTimes, topic: string, logs: PartitionLogs): Promise<PartitionLogs> {
  const { partition, log_start: logStart, high_watermark: end, groups, readers } = logs;
  if (end === null) return logs;
  const lagFrom = (offset: number) => times.lagOf({ topic, partition }, offset, { logStart, end });
  const lags = new Set([...groups, ...(readers ?? [])].map(({ lag }) => lag ?? 0));
  const smallLags = [...lags].filter((lag) => lag <= MARKER_LAG_MAX).toSorted((a, b) => a - b);
  // A record that waits for one consumer also waits for all that are further behind. With the smallest lag first, a
  // partition without transactions therefore costs at most one read, however many consumers it has.
  const readUntilRecord = async () => {
    for (const offset of smallLags.map((lag) => end - lag)) {
      if (lagFrom(offset) !== 0) await times.read([{ topic, partition, offset }]);
      if (lagFrom(offset) !== 0) return;
    }
  };
  await waitAtMost(READ_MS, readUntilRecord());
  const corrected = <Consumer extends { lag: number | null }>(consumer: Consumer): Consumer =>
    consumer.lag ? { ...consumer, lag: lagFrom(end - consumer.lag) } : consumer;
  return { ...logs, groups: groups.map(corrected), readers: readers && readers.map(corrected) };
}
