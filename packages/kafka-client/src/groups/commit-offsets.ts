/** Builds OffsetCommit requests and interprets their responses. */
import { errorFromCode, objectOf } from "@vitrine/core";
import {
  newOffsetCommitRequestOffsetCommitRequestPartition,
  newOffsetCommitRequestOffsetCommitRequestTopic,
  type OffsetCommitRequest,
  type OffsetCommitResponse,
} from "@vitrine/protocol/types";
import { isPassing } from "./coordinator-call.ts";

/** An offset to commit: the next one to read. */
export interface OffsetToCommit {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** Of the record before it; -1: not known. */
  readonly leaderEpoch: number;
  readonly metadata: string;
}

/** The topics of a commit request, by name (versions up to 9). */
export function commitTopics(offsets: readonly OffsetToCommit[]): OffsetCommitRequest["topics"] {
  return [...Map.groupBy(offsets, (row) => row.topic)].map(([name, rows]) =>
    newOffsetCommitRequestOffsetCommitRequestTopic({
      name,
      partitions: rows.map((row) =>
        newOffsetCommitRequestOffsetCommitRequestPartition({
          partitionIndex: row.partition,
          committedOffset: row.offset,
          committedLeaderEpoch: row.leaderEpoch,
          committedMetadata: row.metadata,
        }),
      ),
    }),
  );
}

/** A coordinator commits the valid partitions of a request even if it rejects others. */
export function commitsAny(body: OffsetCommitResponse): boolean {
  return body.topics.some(({ partitions }) => partitions.some(({ errorCode }) => errorCode === 0));
}

/** The first partition that was refused; null: all were taken. */
export function firstError(body: OffsetCommitResponse) {
  for (const topic of body.topics) {
    for (const row of topic.partitions) {
      if (row.errorCode === 0) continue;
      const error = errorFromCode(row.errorCode).name;
      return { error, code: row.errorCode, topic: topic.name, partition: row.partitionIndex };
    }
  }
  return null;
}

/** The code of the first refusal that may pass, else 0. */
export function passingOf(body: OffsetCommitResponse): number {
  const codes = body.topics.flatMap((topic) => topic.partitions.map((row) => row.errorCode));
  return codes.find((code) => code !== 0 && isPassing(errorFromCode(code).name)) ?? 0;
}

/** Offsets by topic and partition. */
export function asOffsets(
  rows: Iterable<{ readonly topic: string; readonly partition: number; readonly offset: number }>,
): Record<string, Record<string, number>> {
  const topics = Map.groupBy(rows, ({ topic }) => topic);
  const offsets = (of: typeof rows) => objectOf(Array.from(of, ({ partition, offset }) => [String(partition), offset]));
  return objectOf(Array.from(topics, ([topic, of]) => [topic, offsets(of)]));
}
