/** Changes a group's committed offsets from outside the group. */
import { errorFromCode, ownValue } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { ApiKey, CLEAR_TAG, newOffsetCommitRequest, newOffsetDeleteRequest, numberTag } from "@vitrine/protocol/types";
import { Attempts } from "../requests/attempts.ts";
import { fail } from "../failure.ts";
import {
  commitsAny,
  commitTopics,
  firstError,
  type OffsetToCommit,
  retriableErrorOf,
} from "../groups/commit-offsets.ts";
import { coordinatorCall, groupFailure } from "../requests/coordinator-call.ts";
import { byTopic, committedOffsets } from "../groups/fetch-offsets.ts";
import { findGroup, unknownGroup } from "./groups.ts";

export interface AlterOffsetsOptions {
  /** Overrides the brokers' `offsets.retention.minutes` for these offsets. Their leader epochs are not stored. */
  readonly retentionMs?: number;
  /** Vitrine only. The offsets are those of the last clear, which a group with members accepts too. */
  readonly isClear?: boolean;
}

/** The last version of OffsetCommit with a retention time (KIP-211). */
const RETENTION_VERSION = 4;

export async function alterOffsets(
  engine: Engine,
  groupId: string,
  offsets: readonly OffsetToCommit[],
  { retentionMs, isClear }: AlterOffsetsOptions = {},
): Promise<void> {
  const attempts = new Attempts();
  const { body } = await coordinatorCall(engine, groupId, {
    apiKey: ApiKey.OffsetCommit,
    body: {
      ...newOffsetCommitRequest({ groupId, topics: commitTopics(offsets), retentionTimeMs: retentionMs ?? -1 }),
      ...(isClear && { unknownTags: [numberTag(CLEAR_TAG, 1)] }),
    },
    ...(retentionMs !== undefined && { version: RETENTION_VERSION }),
    errorOf: retriableErrorOf,
    attempts,
  });
  const failed = firstError(body);
  if (failed === null) return;
  const { error, topic, partition } = failed;
  // A group with members treats a commit without a member id like one from an unknown member.
  if (error === "UNKNOWN_MEMBER_ID" || error === "ILLEGAL_GENERATION" || error === "REBALANCE_IN_PROGRESS") {
    const message = `group ${groupId} has active members; its offsets can be changed only while it is empty`;
    fail(attempts.failure(groupFailure("NON_EMPTY_GROUP", groupId, message)));
  }
  const message = `${topic}-${partition} of group ${groupId}: ${errorFromCode(failed.code).message}`;
  const details = { topic, partition, ...(commitsAny(body) && { sideEffects: "applied" as const }) };
  fail(attempts.failure(groupFailure(error, groupId, message, details)));
}

export async function deleteOffsets(
  engine: Engine,
  groupId: string,
  selection: Readonly<Record<string, readonly number[]>>,
): Promise<Record<string, number[]>> {
  if ((await findGroup(engine, groupId)) === null) fail(unknownGroup(groupId));
  const isAll = Object.keys(selection).length === 0;
  const selected = (await committedOffsets(engine, groupId)).filter(({ topic, partition }) => {
    const named = ownValue(selection, topic);
    return isAll || (named !== undefined && (named.length === 0 || named.includes(partition)));
  });
  if (selected.length === 0) return {};
  const topics = Array.from(
    Map.groupBy(selected, ({ topic }) => topic),
    ([name, rows]) => ({ name, partitions: rows.map(({ partition }) => ({ partitionIndex: partition })) }),
  );
  const { body } = await coordinatorCall(engine, groupId, {
    apiKey: ApiKey.OffsetDelete,
    body: newOffsetDeleteRequest({ groupId, topics }),
    errorOf: ({ errorCode }) => errorCode,
  });
  if (body.errorCode !== 0) fail(groupFailure(errorFromCode(body.errorCode).name, groupId));
  const results = body.topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, errorCode }) => ({ topic: name, partition: partitionIndex, errorCode })),
  );
  const deleted = results.filter(({ errorCode }) => errorCode === 0);
  const rejected = results.find(({ errorCode }) => errorCode !== 0);
  if (rejected === undefined) return byTopic(deleted);
  const { name, message } = errorFromCode(rejected.errorCode);
  return fail(
    groupFailure(name, groupId, `${rejected.topic}-${rejected.partition}: ${message}`, {
      deleted: byTopic(deleted),
      ...(deleted.length > 0 && { sideEffects: "applied" }),
    }),
  );
}
