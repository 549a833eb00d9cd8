/** The part of a dead-letter topic that has not been redriven. Progress is stored as offsets of a consumer group. */
import { throwProblem } from "@vitrine/api";
import type { Uuid } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { Admin, EARLIEST, fail, LATEST, retry, storableTopicId, unreadable } from "@vitrine/kafka-client";
import { redriveGroup } from "@vitrine/protocol/types";
import { advance, decodeProgress, encodeProgress, type Progress } from "./handled.ts";
import { tooScattered } from "./problems.ts";

/** If the offsets expired before the dead letters, those would be redriven again. */
export const RETENTION_MS = 100 * 365 * 24 * 3_600_000;
/** The default of `offset.metadata.max.bytes`. */
const METADATA_LENGTH_MAX = 4_096;
const REQUEST_TIMEOUT_MS = 5_000;

/** A queue with a dead-letter topic. */
export interface DeadLetterTarget {
  readonly queue: string;
  readonly topics: readonly { readonly name: string; readonly id: Uuid }[];
  readonly deadLetterTopic: string;
}

/** Offsets of one partition, excluding `to`. */
export interface OffsetRange {
  readonly partition: number;
  readonly from: number;
  readonly to: number;
}

export type PendingRange = OffsetRange & Progress;

/** Null if the topic does not exist. */
export async function existingTopic(engine: Engine, name: string): Promise<TopicInfo | null> {
  if (engine.topic(name) === undefined) await engine.loadTopics([name]);
  return engine.topic(name) ?? null;
}

/** Omits the partitions that have nothing left. `retryMs` is the time to wait for a partition without a leader. */
export async function pendingRanges(
  engine: Engine,
  queue: string,
  topic: TopicInfo,
  retryMs: number,
): Promise<PendingRange[]> {
  const admin = new Admin(engine);
  const partitions = topic.partitions.map(({ partition }) => partition);
  const offsets = (timestamp: number) =>
    retry(
      async () => {
        const query = { partitions, timestamp, isolation: "committed", timeoutMs: REQUEST_TIMEOUT_MS } as const;
        const listed = await admin.listOffsets(engine.topic(topic.name) ?? topic, query);
        for (const [partition, { error }] of listed)
          if (error !== "NONE") fail(unreadable(engine, topic.name, partition, error));
        return listed;
      },
      { timeoutMs: retryMs, wakeOn: engine },
    );
  const [starts, ends] = await Promise.all([offsets(EARLIEST), offsets(LATEST)]);
  const ranges = partitions
    .map((partition) => ({ partition, from: starts.get(partition)!.offset, to: ends.get(partition)!.offset }))
    .filter(({ from, to }) => from < to);
  if (ranges.length === 0) return [];
  const committed = await admin.fetchOffsets(redriveGroup(queue));
  const rows = new Map(committed.filter((row) => row.topic === topic.name).map((row) => [row.partition, row]));
  return ranges
    .map((range) => {
      const row = rows.get(range.partition);
      const stored = decodeProgress(storableTopicId(topic) ?? "", row?.offset ?? 0, row?.metadata ?? "");
      return { ...range, ...advance(stored, range.from) };
    })
    .filter(({ from, to }) => from < to);
}

/** Fails if the progress is too large to store. */
export function metadataOf(queue: string, topic: TopicInfo, progress: Progress): string {
  const metadata = encodeProgress(storableTopicId(topic) ?? "", progress);
  return metadata.length <= METADATA_LENGTH_MAX ? metadata : throwProblem(tooScattered(queue, progress.handled.length));
}

export function storeProgress(engine: Engine, queue: string, topic: TopicInfo, range: PendingRange) {
  const metadata = metadataOf(queue, topic, range);
  const row = { topic: topic.name, partition: range.partition, offset: range.from, leaderEpoch: -1, metadata };
  return new Admin(engine).alterOffsets(redriveGroup(queue), [row], { retentionMs: RETENTION_MS });
}
