/** Validates the member epoch of offset commits and fetches in a consumer group (KIP-848, KIP-1251). */
import type { ErrorName, PartitionIndex, Uuid } from "@vitrine/core";
import type { ConsumerGroup } from "./consumer-group.ts";
import { classicMetadata, type ConsumerMember } from "./consumer-member.ts";

/** The first OffsetCommit version that carries a member epoch. */
const MEMBER_EPOCHS_SINCE = 9;

export interface CommitAttempt {
  readonly memberId: string;
  /** The member epoch or generation; -1 for a non-member. */
  readonly epoch: number;
  readonly apiVersion: number;
  /** A transactional commit need not identify a member. */
  readonly isTransactional: boolean;
  readonly partitions: Iterable<{ readonly topicId: Uuid; readonly partition: PartitionIndex }>;
}

/**
 * Returns null if the commit is allowed. An older epoch is accepted if the member has owned all the partitions since
 * then.
 */
export function checkConsumerCommit(group: ConsumerGroup, attempt: CommitAttempt): ErrorName | null {
  const { memberId, epoch, isTransactional } = attempt;
  if (epoch < 0 && group.members.size === 0) return null;
  if (isTransactional && epoch < 0 && memberId === "") return null;
  const member = group.members.get(memberId);
  if (!member) return "UNKNOWN_MEMBER_ID";
  if (!isTransactional && classicMetadata(member) === null && attempt.apiVersion < MEMBER_EPOCHS_SINCE)
    return "UNSUPPORTED_VERSION";
  if (epoch === member.epoch) return null;
  if (epoch > member.epoch) return staleFor(member);
  for (const { topicId, partition } of attempt.partitions) {
    const since = member.assigned.get(topicId)?.get(partition) ?? member.revoking.get(topicId)?.get(partition);
    if (since === undefined || epoch < since) return staleFor(member);
  }
  return null;
}

/** Requests without a member id and epoch, from admin tools and older clients, are always allowed. */
export function checkConsumerFetch(group: ConsumerGroup, memberId: string | null, epoch: number): ErrorName | null {
  if (memberId === null && epoch < 0) return null;
  const member = memberId === null ? undefined : group.members.get(memberId);
  if (!member) return "UNKNOWN_MEMBER_ID";
  return epoch === member.epoch ? null : staleFor(member);
}

function staleFor(member: ConsumerMember): ErrorName {
  return classicMetadata(member) === null ? "STALE_MEMBER_EPOCH" : "ILLEGAL_GENERATION";
}
