/** Builds OffsetCommit requests and interprets their responses. */
import { errorFromCode } from "@vitrine/core";
import {
  newOffsetCommitRequestOffsetCommitRequestPartition,
  newOffsetCommitRequestOffsetCommitRequestTopic,
  type OffsetCommitRequest,
  type OffsetCommitResponse,
} from "@vitrine/protocol/types";
import { isRetriableCoordinatorError } from "../requests/coordinator-call.ts";

/** An offset to commit: the next one to read. */
export interface OffsetToCommit {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** The leader epoch of the previous record; -1 if unknown. */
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

/** The first rejected partition; null if all were committed. */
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

/** The first retriable error code, or 0. */
export function retriableErrorOf(body: OffsetCommitResponse): number {
  const codes = body.topics.flatMap((topic) => topic.partitions.map((row) => row.errorCode));
  return codes.find((code) => code !== 0 && isRetriableCoordinatorError(errorFromCode(code).name)) ?? 0;
}
