/**
 * One reconciliation step towards a member's target assignment (`CurrentAssignmentBuilder.java`). The member first
 * revokes partitions in its old epoch. Once it acknowledges that, it moves to the target epoch and receives the
 * partitions that are free. It receives the rest when their owners have revoked them.
 */
import type { PartitionIndex, Uuid } from "@vitrine/core";
import { STABLE, UNRELEASED_PARTITIONS, UNREVOKED_PARTITIONS, type ConsumerMember } from "./consumer-member.ts";
import { NO_PARTITIONS, ownsAny, type OwnedPartitions, type TopicPartitions } from "./partitions.ts";

export interface Surroundings {
  readonly targetEpoch: number;
  readonly target: TopicPartitions;
  /** The member's subscribed topics. */
  readonly topicIds: ReadonlySet<Uuid>;
  /** Whether this request changed the subscription. */
  readonly hasNewSubscription: boolean;
  /** The partitions that the member reports as owned; null if the request omits them. */
  readonly told: readonly { readonly topicId: Uuid; readonly partitions: readonly PartitionIndex[] }[] | null;
  /** Whether no other member owns the partition. */
  isFree(topicId: Uuid, partition: PartitionIndex): boolean;
}

/** Returns the updated member, or the same object if there is no step to take. */
export function reconcile(member: ConsumerMember, around: Surroundings): ConsumerMember {
  switch (member.state) {
    case STABLE:
      if (member.epoch !== around.targetEpoch) return next(member, around);
      return around.hasNewSubscription ? dropUnsubscribed(member, around) : member;
    case UNREVOKED_PARTITIONS:
      if (!mayStillHave(member.revoking, around)) return next(member, around);
      return around.hasNewSubscription ? dropUnsubscribed(member, around) : member;
    default:
      return next(member, around);
  }
}

/** A member that does not report its partitions is assumed to own all of them still. */
function mayStillHave(revoking: OwnedPartitions, { told }: Surroundings): boolean {
  return told === null || ownsAny(revoking, told);
}

function next(member: ConsumerMember, around: Surroundings): ConsumerMember {
  const assigned = new Map<Uuid, Map<PartitionIndex, number>>();
  const revoking = new Map<Uuid, Map<PartitionIndex, number>>();
  for (const [topicId, epochs] of member.assigned) {
    const target = around.topicIds.has(topicId) ? around.target.get(topicId) : undefined;
    for (const [partition, epoch] of epochs)
      put(target?.has(partition) ? assigned : revoking, topicId, partition, epoch);
  }
  if (revoking.size > 0 && mayStillHave(revoking, around))
    return { ...member, state: UNREVOKED_PARTITIONS, previousEpoch: member.epoch, assigned, revoking };
  let waits = false;
  for (const [topicId, partitions] of around.target) {
    if (!around.topicIds.has(topicId)) continue;
    for (const partition of partitions) {
      if (assigned.get(topicId)?.has(partition)) continue;
      if (around.isFree(topicId, partition)) put(assigned, topicId, partition, around.targetEpoch);
      else waits = true;
    }
  }
  return {
    ...member,
    state: waits ? UNRELEASED_PARTITIONS : STABLE,
    epoch: around.targetEpoch,
    previousEpoch: member.epoch,
    assigned,
    revoking: NO_PARTITIONS,
  };
}

/** Revokes the partitions of unsubscribed topics without waiting for a new target assignment. */
function dropUnsubscribed(member: ConsumerMember, around: Surroundings): ConsumerMember {
  const gone = [...member.assigned].filter(([topicId]) => !around.topicIds.has(topicId));
  if (gone.length === 0) return member;
  const assigned = new Map([...member.assigned].filter(([topicId]) => around.topicIds.has(topicId)));
  const revoking = new Map(member.revoking);
  for (const [topicId, epochs] of gone) revoking.set(topicId, new Map([...(revoking.get(topicId) ?? []), ...epochs]));
  if (!mayStillHave(revoking, around)) return { ...member, previousEpoch: member.epoch, assigned };
  return { ...member, state: UNREVOKED_PARTITIONS, previousEpoch: member.epoch, assigned, revoking };
}

function put(
  into: Map<Uuid, Map<PartitionIndex, number>>,
  topicId: Uuid,
  partition: PartitionIndex,
  epoch: number,
): void {
  let epochs = into.get(topicId);
  if (!epochs) into.set(topicId, (epochs = new Map()));
  epochs.set(partition, epoch);
}
