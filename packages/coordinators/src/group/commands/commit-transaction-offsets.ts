/**
 * Handles TxnOffsetCommit: offsets that take effect when the producer's transaction commits (KIP-98, KIP-447). The
 * member and generation are validated if the request has them. The group state is not, because the transaction may end
 * after a rebalance that started later than it did.
 */
import { errorCode, ZERO_UUID, type ErrorName } from "@vitrine/core";
import { newTxnOffsetCommitResponse, type TxnOffsetCommitRequest } from "@vitrine/protocol/types";
import type { ClassicGroup } from "../classic-group.ts";
import { checkConsumerCommit } from "../consumer-group/check-offsets.ts";
import type { ConsumerGroup } from "../consumer-group/consumer-group.ts";
import type { Command } from "../coordinator-types.ts";
import type { OffsetCommitRecord, TransactionalOffset } from "../log-entry.ts";
import { coordinatorErrorOf, offsetCommitRecord } from "../records.ts";
import type { Draft } from "../shard.ts";

export function commitTransactionOffsets(draft: Draft, command: Command<"commitTransactionOffsets">): void {
  const { token, request, topicIds } = command;
  const { groupId, producerId, producerEpoch } = request;
  if (draft.shard.durable.shares.get(groupId))
    return draft.respond(token, txnOffsetCommitError(request, "GROUP_ID_NOT_FOUND"));
  const known = draft.shard.groups.get(groupId);
  const consumers = draft.shard.durable.consumers.get(groupId);
  const error = consumers
    ? checkConsumers(consumers, command)
    : known
      ? checkCommit(known, request)
      : request.generationId < 0
        ? null
        : "ILLEGAL_GENERATION";
  if (error) return draft.respond(token, txnOffsetCommitError(request, error));
  const group = consumers ? null : (known ?? draft.newGroup(groupId));
  const entries: TransactionalOffset[] = [];
  const topics = request.topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex, committedOffset, committedLeaderEpoch, committedMetadata }) => {
      const metadata = committedMetadata ?? "";
      if (metadata.length > draft.shard.settings.offsetMetadataMaxLength)
        return { partitionIndex, errorCode: errorCode("OFFSET_METADATA_TOO_LARGE") };
      const record = offsetCommitRecord(groupId, name, partitionIndex, {
        offset: committedOffset,
        leaderEpoch: committedLeaderEpoch,
        metadata,
        commitTimestamp: draft.context.wallMs,
        expireTimestamp: -1,
        topicId: topicIds.get(name) ?? ZERO_UUID,
      }) as OffsetCommitRecord;
      entries.push({ type: "TransactionalOffset", producerId, producerEpoch, record });
      return { partitionIndex, errorCode: 0 };
    }),
  }));
  draft.write(entries, (later, failed) => {
    if (!failed && entries.length > 0 && group) group.isVisible = true;
    else if (!known && group) later.dropIfUnused(group);
    const response = newTxnOffsetCommitResponse({ topics });
    later.respond(token, failed ? txnOffsetCommitError(request, coordinatorErrorOf(failed)) : response);
  });
}

/** Producers do not handle STALE_MEMBER_EPOCH, so they get ILLEGAL_GENERATION instead. */
function checkConsumers(
  group: ConsumerGroup,
  { request, topicIds }: Command<"commitTransactionOffsets">,
): ErrorName | null {
  const partitions = request.topics.flatMap(({ name, partitions: listed }) =>
    listed.map(({ partitionIndex: partition }) => ({ topicId: topicIds.get(name) ?? ZERO_UUID, partition })),
  );
  const { memberId, generationId: epoch } = request;
  const error = checkConsumerCommit(group, {
    memberId,
    epoch,
    apiVersion: Infinity,
    isTransactional: true,
    partitions,
  });
  return error === "STALE_MEMBER_EPOCH" ? "ILLEGAL_GENERATION" : error;
}

function checkCommit(group: ClassicGroup, request: TxnOffsetCommitRequest): ErrorName | null {
  const { memberId, groupInstanceId, generationId } = request;
  if (generationId < 0 && group.state === "Empty") return null;
  // Producers before KIP-447 send no member id.
  if (generationId < 0 && memberId === "" && groupInstanceId === null) return null;
  return (
    group.checkMember(memberId, groupInstanceId) ?? (generationId === group.generation ? null : "ILLEGAL_GENERATION")
  );
}

/** The same error for every partition. */
export function txnOffsetCommitError({ topics }: TxnOffsetCommitRequest, error: ErrorName) {
  return newTxnOffsetCommitResponse({
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode: errorCode(error) })),
    })),
  });
}
