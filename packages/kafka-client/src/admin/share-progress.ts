/** Reads and sets which records of a share partition are complete. Only Vitrine's leaders serve these requests. */
import { errorFromCode } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import {
  ApiKey,
  jsonTag,
  newDescribeShareGroupOffsetsRequest,
  newShareAcknowledgeRequest,
  QUEUE_LIMITS,
  QUEUE_TAG,
  type QueueDescribe,
  type Settlement,
  type SettleResult,
  type SharePartitionStatus,
  tagJson,
} from "@vitrine/protocol/types";
import { fail, failureOf } from "../failure.ts";
import { ADMIN_MS } from "../requests/admin-call.ts";

export interface SharePartition {
  readonly group: string;
  readonly topic: TopicInfo;
  readonly partition: number;
}

export const SHARE_COMPLETIONS_MAX = QUEUE_LIMITS.recordsMax;
const LEASE_ID = "vitrine-admin";

/** Makes one attempt. Its status has no `progress` if the leader runs 0.6.0. */
export async function readShareStatus(engine: Engine, of: SharePartition): Promise<SharePartitionStatus> {
  const topics = [{ topicName: of.topic.name, partitions: [of.partition] }];
  const tag: QueueDescribe = { type: "describe", list: null, listMax: 0, withProgress: true };
  const groups = [{ groupId: of.group, topics }];
  const request = newDescribeShareGroupOffsetsRequest({ groups, unknownTags: [jsonTag(QUEUE_TAG, tag)] });
  const result = await engine.call(ApiKey.DescribeShareGroupOffsets, request, atLeader(engine, of));
  const group = result.ok ? result.body.groups[0] : undefined;
  return tagOf(engine, of, group, group?.topics[0]?.partitions[0]) as SharePartitionStatus;
}

/** Makes one attempt, which can be repeated. The records count as neither accepted nor failed. */
export async function completeShareRecords(
  engine: Engine,
  of: SharePartition,
  stateEpoch: number,
  offsets: readonly number[],
): Promise<void> {
  const receipt = { leaseId: LEASE_ID, deliveryCount: 1, stateEpoch };
  const settlements = offsets.map((offset): Settlement => ({ ...receipt, offset, action: { type: "gap" } }));
  const unknownTags = [jsonTag(QUEUE_TAG, settlements)];
  const partitions = [{ partitionIndex: of.partition, acknowledgementBatches: [], unknownTags }];
  const request = newShareAcknowledgeRequest({
    groupId: of.group,
    memberId: LEASE_ID,
    topics: [{ topicId: of.topic.topicId, partitions }],
    unknownTags: [jsonTag(QUEUE_TAG, { type: "settle" })],
  });
  const result = await engine.call(ApiKey.ShareAcknowledge, request, atLeader(engine, of));
  const body = result.ok ? result.body : undefined;
  const results = tagOf(engine, of, body, body?.responses[0]?.partitions[0]) as readonly SettleResult[];
  const at = results.findIndex(({ status }) => status !== "ok");
  if (at !== -1)
    fail(failureOf("INVALID_RECORD_STATE", `offset ${offsets[at]} of ${labelOf(of)} is ${results[at]!.status}`));
}

const labelOf = ({ group, topic, partition }: SharePartition) => `${topic.name}-${partition} in share group ${group}`;

function atLeader(engine: Engine, of: SharePartition) {
  const node = engine.topic(of.topic.name)?.partitions[of.partition]?.leader ?? -1;
  if (node === -1) fail(failureOf("LEADER_NOT_AVAILABLE", `${labelOf(of)} has no leader`));
  return { to: { node }, timeoutMs: ADMIN_MS, longPoll: true };
}

type Row = Parameters<typeof tagJson>[0] & { readonly errorCode: number };

function tagOf(engine: Engine, of: SharePartition, outer: Row | undefined, row: Row | undefined): unknown {
  const code = outer?.errorCode || row?.errorCode;
  const tag = row && code === 0 ? tagJson(row, QUEUE_TAG) : null;
  if (tag !== null) return tag;
  engine.refreshMetadata([of.topic.name], "retry");
  const error = code ? errorFromCode(code).name : "LEADER_NOT_AVAILABLE";
  return fail(failureOf(error, `the state of ${labelOf(of)} is unavailable: ${error}`));
}
