/** Validates the member epoch of offset commits and fetches in a consumer group (KIP-848, KIP-1251). */
import type { ErrorName, PartitionIndex, Uuid } from "@vitrine/core";
import type { ConsumerGroup } from "./consumer-group.ts";
import { classicSide, type ConsumerMember } from "./consumer-member.ts";

/** Members of the consumer protocol know their epochs from here on. */
const MEMBER_EPOCHS_SINCE = 9;

export interface CommitBy {
  readonly memberId: string;
  /** Member epoch, or generation; -1: none. */
  readonly epoch: number;
  readonly apiVersion: number;
  /** Offsets inside a transaction: the producer need not say whose they are. */
  readonly isTransactional: boolean;
  readonly partitions: Iterable<{ readonly topicId: Uuid; readonly partition: PartitionIndex }>;
}

/** null: it may. An older epoch will do for partitions that the member has had since then. */
export function checkConsumerCommit(group: ConsumerGroup, by: CommitBy): ErrorName | null {
  const { memberId, epoch, isTransactional } = by;
  if (epoch < 0 && group.members.size === 0) return null;
  if (isTransactional && epoch < 0 && memberId === "") return null;
  const member = group.members.get(memberId);
  if (!member) return "UNKNOWN_MEMBER_ID";
  if (!isTransactional && classicSide(member) === null && by.apiVersion < MEMBER_EPOCHS_SINCE)
    return "UNSUPPORTED_VERSION";
  if (epoch === member.epoch) return null;
  if (epoch > member.epoch) return staleFor(member);
  for (const { topicId, partition } of by.partitions) {
    const since = member.assigned.get(topicId)?.get(partition) ?? member.revoking.get(topicId)?.get(partition);
    if (since === undefined || epoch < since) return staleFor(member);
  }
  return null;
}

/** Without member id and epoch (admin tools, older clients) everybody may read. */
export function checkConsumerFetch(group: ConsumerGroup, memberId: string | null, epoch: number): ErrorName | null {
  if (memberId === null && epoch < 0) return null;
  const member = memberId === null ? undefined : group.members.get(memberId);
  if (!member) return "UNKNOWN_MEMBER_ID";
  return epoch === member.epoch ? null : staleFor(member);
}

function staleFor(member: ConsumerMember): ErrorName {
  return classicSide(member) === null ? "STALE_MEMBER_EPOCH" : "ILLEGAL_GENERATION";
}
