/**
 * Previews what a partition would lose immediately under different retention settings, using the rules of
 * `log/retention.ts`. The query is a ListOffsets request for the earliest offset with a private tag. Apache Kafka
 * ignores the tag, and returns the log start offset.
 */
import { Offset } from "@vitrine/core";
import type { TopicConfig } from "@vitrine/metadata";
import { jsonTag, type ListOffsetsResponseListOffsetsPartitionResponse, RETENTION_TAG } from "@vitrine/protocol/types";
import type { Partition } from "@vitrine/replication";
import type { Runtime } from "../runtime/runtime.ts";
import type { RetentionHolds } from "../shares/retention-holds.ts";
import { firstRecentArrival } from "./arrivals.ts";

const ONE_SEGMENT = { segmentBytes: Number.MAX_SAFE_INTEGER, segmentMs: Number.MAX_SAFE_INTEGER };

/**
 * Sets the response's offset to the resulting log start offset. Its tag has the current one, and the number of bytes
 * that would be deleted, or -1 if that is unknown.
 */
export function previewRetention(
  runtime: Runtime,
  holds: RetentionHolds,
  partition: Partition,
  config: TopicConfig,
  response: ListOffsetsResponseListOffsetsPartitionResponse,
  done: () => void,
): void {
  const { log } = partition;
  const { logStartOffset: logStart, highWatermark } = log;
  const settle = (offset: number, bytes: number) => {
    response.offset = offset;
    response.unknownTags = [jsonTag(RETENTION_TAG, { log_start: logStart, bytes })];
    done();
  };
  if (!config.cleanupPolicy.delete || logStart >= highWatermark) return settle(logStart, 0);
  const measure = (offset: number) => {
    const upTo = Offset(Math.min(offset, highWatermark));
    if (upTo <= logStart) return settle(logStart, 0);
    runtime.survey(log, { from: logStart, upTo, rules: ONE_SEGMENT, last: null }, (survey) =>
      settle(upTo, survey === null ? -1 : survey.segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)),
    );
  };
  const bySize = (timeOffset: number) => {
    if (config.retentionBytes < 0 || log.sizeBytes <= config.retentionBytes) measure(timeOffset);
    else
      runtime.findSizeRetentionOffset(log, config.retentionBytes, (sizeOffset) =>
        measure(Math.max(timeOffset, sizeOffset ?? logStart)),
      );
  };
  if (config.retentionMs < 0) bySize(logStart);
  else
    runtime.findTimeRetentionOffset(log, runtime.clock.wallMs() - config.retentionMs, (timeOffset) => {
      const recentOffset = firstRecentArrival(log, config, runtime.clock.wallMs(), runtime.clockGuard.restoredMs);
      const expiredOffset = Math.min(timeOffset ?? logStart, recentOffset, highWatermark);
      if (expiredOffset <= logStart) bySize(logStart);
      else holds.preview(partition, expiredOffset, bySize);
    });
}
