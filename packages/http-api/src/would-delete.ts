/**
 * Computes what a retention change would delete immediately, by querying the leaders, which know each batch's size and
 * timestamp.
 */
import type { WouldDelete } from "@vitrine/api";
import type { Engine, TopicInfo } from "@vitrine/engine";
import { jsonTag, newListOffsetsRequest, RETENTION_TAG, tagJson } from "@vitrine/protocol/types";

const LIST_OFFSETS = 2;
const EARLIEST = -2;
const ANSWER_MS = 5_000;
/** Settings that let records go. */
const RETENTION: ReadonlySet<string> = new Set(["retention.ms", "retention.bytes", "cleanup.policy"]);

interface Cut {
  readonly partition: number;
  readonly log_start: number;
  readonly would_start: number;
  readonly bytes: number | null;
}

/** null: nothing of retention is among the changes. */
export async function wouldDelete(
  engine: Engine,
  topic: TopicInfo,
  changes: readonly (readonly [string, string | null])[],
): Promise<WouldDelete | null> {
  if (!changes.some(([name]) => RETENTION.has(name))) return null;
  const byLeader = Map.groupBy(topic.partitions, ({ leader }) => leader);
  const answers = await Promise.all(
    [...byLeader].map(async ([leader, rows]): Promise<readonly Cut[]> => {
      if (leader === -1) return [];
      const partitions = rows.map((row) => ({
        partitionIndex: row.partition,
        currentLeaderEpoch: -1,
        timestamp: EARLIEST,
      }));
      const request = newListOffsetsRequest({
        replicaId: -1,
        timeoutMs: ANSWER_MS,
        topics: [{ name: topic.name, partitions }],
        unknownTags: [jsonTag(RETENTION_TAG, changes)],
      });
      const result = await engine.call(LIST_OFFSETS, request, { to: { node: leader }, timeoutMs: ANSWER_MS });
      return (result.ok ? (result.body.topics[0]?.partitions ?? []) : []).flatMap((row) => {
        const told = tagJson(row, RETENTION_TAG) as { log_start: number; bytes: number } | null;
        if (told === null || row.errorCode !== 0) return [];
        const { log_start, bytes } = told;
        return [{ partition: row.partitionIndex, log_start, would_start: row.offset, bytes: bytes < 0 ? null : bytes }];
      });
    }),
  );
  const cuts = answers.flat().toSorted((a, b) => a.partition - b.partition);
  const told = new Set(cuts.map(({ partition }) => partition));
  const partitions = cuts.filter((cut) => cut.would_start > cut.log_start);
  const isCounted = partitions.every(({ bytes }) => bytes !== null);
  return {
    records: partitions.reduce((sum, cut) => sum + cut.would_start - cut.log_start, 0),
    bytes: isCounted ? partitions.reduce((sum, { bytes }) => sum + (bytes ?? 0), 0) : null,
    partitions,
    unavailable: topic.partitions.map(({ partition }) => partition).filter((partition) => !told.has(partition)),
  };
}
