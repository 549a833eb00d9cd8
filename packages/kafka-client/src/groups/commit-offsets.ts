/**
 * Commits and deletes a group's offsets from outside the group. As with Kafka's tools, the group must have no members.
 */
import type { OffsetsByTopic } from "@vitrine/api";
import { errorFromCode, objectOf } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import {
  ApiKey,
  newOffsetCommitRequest,
  newOffsetCommitRequestOffsetCommitRequestPartition,
  newOffsetCommitRequestOffsetCommitRequestTopic,
  type OffsetCommitRequest,
  type OffsetCommitResponse,
} from "@vitrine/protocol/types";
import { Attempts } from "../attempts.ts";
import { fail } from "../failure.ts";
import { coordinatorCall, groupFailure, isPassing } from "./coordinator-call.ts";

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

/** Commits in the name of no member. Fails while the group has members. */
export async function commitFromOutside(
  engine: Engine,
  groupId: string,
  offsets: readonly OffsetToCommit[],
): Promise<OffsetsByTopic> {
  const attempts = new Attempts();
  const { body } = await coordinatorCall(engine, groupId, {
    apiKey: ApiKey.OffsetCommit,
    body: newOffsetCommitRequest({ groupId, topics: commitTopics(offsets) }),
    errorOf: passingOf,
    attempts,
  });
  const failed = firstError(body);
  if (failed === null) return asOffsets(offsets);
  const { error, topic, partition } = failed;
  // A commit of nobody in a group with members is answered like one of a member that is not known.
  if (error === "UNKNOWN_MEMBER_ID" || error === "ILLEGAL_GENERATION" || error === "REBALANCE_IN_PROGRESS") {
    const detail = `group ${groupId} has active members; its offsets can be changed only while it is empty`;
    fail(attempts.failure(groupFailure("NON_EMPTY_GROUP", groupId, detail)));
  }
  const detail = `${topic}-${partition} of group ${groupId}: ${errorFromCode(failed.code).message}`;
  const details = { topic, partition, ...(commitsAny(body) && { sideEffects: "applied" as const }) };
  return fail(attempts.failure(groupFailure(error, groupId, detail, details)));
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

/** Topic to partition to offset. */
export function asOffsets(
  rows: Iterable<{ readonly topic: string; readonly partition: number; readonly offset: number }>,
): OffsetsByTopic {
  const topics = Map.groupBy(rows, ({ topic }) => topic);
  const offsets = (of: typeof rows) => objectOf(Array.from(of, ({ partition, offset }) => [String(partition), offset]));
  return objectOf(Array.from(topics, ([topic, of]) => [topic, offsets(of)]));
}
