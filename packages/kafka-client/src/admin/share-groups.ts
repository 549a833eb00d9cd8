/** Describes share groups (KIP-932), and reads and sets their start offsets. */
import { errorFromCode, type ErrorName, type NodeId, objectOf, type Uuid } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import {
  ApiKey,
  type DescribeShareGroupOffsetsResponse,
  jsonTag,
  newAlterShareGroupOffsetsRequest,
  newDescribeShareGroupOffsetsRequest,
  newShareGroupDescribeRequest,
  QUEUE_TAG,
  type QueueCreate,
  type QueueSkipLag,
  type ShareGroupDescribeResponseDescribedGroup,
} from "@vitrine/protocol/types";
import { fail } from "../failure.ts";
import { informativeMessage } from "../metadata/authorization.ts";
import { Attempts } from "../requests/attempts.ts";
import { coordinatorCall, groupFailure } from "../requests/coordinator-call.ts";
import { describeAtCoordinators, LIST_MS } from "./coordinators.ts";
import type { GroupDescription, ListedGroup } from "./group-description.ts";

export interface ShareOffset {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly partition: number;
  /** -1 until the first fetch. */
  readonly startOffset: number;
  /** -1 if it is unknown. */
  readonly lag: number;
}

export type NewShareOffset = Pick<ShareOffset, "topic" | "partition" | "startOffset">;

export async function findShareGroup(engine: Engine, groupId: string): Promise<GroupDescription | null> {
  const { body, coordinator } = await coordinatorCall(engine, groupId, {
    apiKey: ApiKey.ShareGroupDescribe,
    body: newShareGroupDescribeRequest({ groupIds: [groupId] }),
    errorOf: ({ groups }) => groups[0]?.errorCode ?? -1,
  });
  const row = body.groups[0]!;
  return exists(groupId, row) ? shareGroup(row, coordinator) : null;
}

export function describeShareGroups(engine: Engine, groups: readonly ListedGroup[]): Promise<GroupDescription[]> {
  return describeAtCoordinators(groups, async (node, batch) => {
    const request = newShareGroupDescribeRequest({ groupIds: batch.map(({ group }) => group) });
    const result = await engine.call(ApiKey.ShareGroupDescribe, request, { to: { node }, timeoutMs: LIST_MS });
    const rows = result.ok ? result.body.groups : [];
    return rows.filter((row) => row.errorCode === 0).map((row) => shareGroup(row, node));
  });
}

function shareGroup(row: ShareGroupDescribeResponseDescribedGroup, coordinator: NodeId): GroupDescription {
  return {
    group: row.groupId,
    state: row.groupState,
    type: "share",
    protocolType: "share",
    protocol: row.members.length > 0 ? row.assignorName : null,
    coordinator,
    members: row.members.map(({ memberId, clientId, clientHost, subscribedTopicNames, assignment }) => {
      const assigned = objectOf(assignment.topicPartitions.map((topic) => [topic.topicName, [...topic.partitions]]));
      const subscription = { topics: subscribedTopicNames, topicRegex: null };
      return { memberId, instanceId: null, clientId, host: clientHost, ...subscription, assigned, target: assigned };
    }),
  };
}

export interface ShareOffsetsOptions {
  /** Vitrine's coordinators then respond without waiting for partition leaders. Apache Kafka ignores it. */
  readonly skipLag?: boolean;
}

export async function shareOffsets(
  engine: Engine,
  groupId: string,
  options: ShareOffsetsOptions,
): Promise<ShareOffset[]> {
  const { body } = await coordinatorCall(engine, groupId, {
    apiKey: ApiKey.DescribeShareGroupOffsets,
    body: offsetsRequest([groupId], options),
    errorOf: ({ groups }) => groups[0]?.errorCode ?? -1,
  });
  const row = body.groups[0]!;
  return exists(groupId, row) ? offsetsOf(row) : [];
}

export async function listShareOffsets(engine: Engine, groups: readonly ListedGroup[], options: ShareOffsetsOptions) {
  const entries = await describeAtCoordinators(groups, async (node, batch) => {
    const request = offsetsRequest(
      batch.map(({ group }) => group),
      options,
    );
    const result = await engine.call(ApiKey.DescribeShareGroupOffsets, request, { to: { node }, timeoutMs: LIST_MS });
    const rows = result.ok ? result.body.groups : [];
    return rows.filter((row) => row.errorCode === 0).map((row) => [row.groupId, offsetsOf(row)] as const);
  });
  return new Map(entries);
}

function offsetsRequest(groupIds: readonly string[], { skipLag = false }: ShareOffsetsOptions) {
  const unknownTags = skipLag ? [jsonTag(QUEUE_TAG, { type: "skip_lag" } satisfies QueueSkipLag)] : [];
  const groups = groupIds.map((groupId) => ({ groupId, topics: null, unknownTags }));
  return newDescribeShareGroupOffsetsRequest({ groups });
}

function offsetsOf({ topics }: DescribeShareGroupOffsetsResponse["groups"][number]): ShareOffset[] {
  return topics.flatMap(({ topicName: topic, topicId, partitions }) =>
    partitions.map(({ partitionIndex: partition, errorCode, startOffset, lag }) =>
      errorCode === 0
        ? { topic, topicId, partition, startOffset, lag }
        : { topic, topicId, partition, startOffset: -1, lag: -1 },
    ),
  );
}

export async function alterShareOffsets(
  engine: Engine,
  groupId: string,
  offsets: readonly NewShareOffset[],
  { onlyIfAbsent = false },
): Promise<void> {
  const topics = Array.from(
    Map.groupBy(offsets, ({ topic }) => topic),
    ([topicName, rows]) => ({
      topicName,
      partitions: rows.map(({ partition, startOffset }) => ({ partitionIndex: partition, startOffset })),
    }),
  );
  const request = newAlterShareGroupOffsetsRequest({ groupId, topics });
  if (onlyIfAbsent) request.unknownTags = [jsonTag(QUEUE_TAG, { type: "create" } satisfies QueueCreate)];
  const attempts = new Attempts();
  const { body } = await coordinatorCall(engine, groupId, {
    apiKey: ApiKey.AlterShareGroupOffsets,
    body: request,
    errorOf: ({ errorCode }) => errorCode,
    attempts,
  });
  const failed = [body, ...body.responses.flatMap(({ partitions }) => partitions)].find((row) => row.errorCode !== 0);
  if (failed !== undefined) fail(attempts.failure(failureIn(groupId, failed)));
}

interface ResponseError {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

/** Fails for any other error than a missing group. */
function exists(groupId: string, row: ResponseError): boolean {
  const error: ErrorName = errorFromCode(row.errorCode).name;
  if (error !== "NONE" && error !== "GROUP_ID_NOT_FOUND") fail(failureIn(groupId, row));
  return error === "NONE";
}

function failureIn(groupId: string, { errorCode, errorMessage }: ResponseError) {
  const error = errorFromCode(errorCode).name;
  return groupFailure(error, groupId, informativeMessage(error, errorMessage) ?? undefined);
}
