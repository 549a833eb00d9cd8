/**
 * One reconciliation step towards a member's target assignment (`CurrentAssignmentBuilder.java`). The member first
 * revokes partitions in its old epoch. Once it acknowledges that, it moves to the target epoch and receives the
 * partitions that are free. It receives the rest when their owners have revoked them.
 */
import type { PartitionIndex, Uuid } from "@vitrine/core";
import { STABLE, UNRELEASED_PARTITIONS, UNREVOKED_PARTITIONS, type ConsumerMember } from "./consumer-member.ts";
import { NO_PARTITIONS, ownsAny, type OwnedPartitions, type TopicPartitions } from "./partitions.ts";

export interface ReconcileInput {
  readonly targetEpoch: number;
  readonly target: TopicPartitions;
  /** The member's subscribed topics. */
  readonly topicIds: ReadonlySet<Uuid>;
  /** Whether this request changed the subscription. */
  readonly hasNewSubscription: boolean;
  /** The partitions that the member reports as owned; null if the request omits them. */
  readonly owned: readonly { readonly topicId: Uuid; readonly partitions: readonly PartitionIndex[] }[] | null;
  /** Whether no other member owns the partition. */
  isFree(topicId: Uuid, partition: PartitionIndex): boolean;
}

/** Returns the updated member, or the same object if there is no step to take. */
export function reconcile(member: ConsumerMember, input: ReconcileInput): ConsumerMember {
  switch (member.state) {
    case STABLE:
      if (member.epoch !== input.targetEpoch) return next(member, input);
      return input.hasNewSubscription ? dropUnsubscribed(member, input) : member;
    case UNREVOKED_PARTITIONS:
      if (!mayStillHave(member.revoking, input)) return next(member, input);
      return input.hasNewSubscription ? dropUnsubscribed(member, input) : member;
    default:
      return next(member, input);
  }
}

/** A member that does not report its partitions is assumed to still own all of them. */
function mayStillHave(revoking: OwnedPartitions, { owned }: ReconcileInput): boolean {
  return owned === null || ownsAny(revoking, owned);
}

function next(member: ConsumerMember, input: ReconcileInput): ConsumerMember {
  const assigned = new Map<Uuid, Map<PartitionIndex, number>>();
  const revoking = new Map<Uuid, Map<PartitionIndex, number>>();
  for (const [topicId, epochs] of member.assigned) {
    const target = input.topicIds.has(topicId) ? input.target.get(topicId) : undefined;
    for (const [partition, epoch] of epochs)
      put(target?.has(partition) ? assigned : revoking, topicId, partition, epoch);
  }
  if (revoking.size > 0 && mayStillHave(revoking, input))
    return { ...member, state: UNREVOKED_PARTITIONS, previousEpoch: member.epoch, assigned, revoking };
  let waits = false;
  for (const [topicId, partitions] of input.target) {
    if (!input.topicIds.has(topicId)) continue;
    for (const partition of partitions) {
      if (assigned.get(topicId)?.has(partition)) continue;
      if (input.isFree(topicId, partition)) put(assigned, topicId, partition, input.targetEpoch);
      else waits = true;
    }
  }
  return {
    ...member,
    state: waits ? UNRELEASED_PARTITIONS : STABLE,
    epoch: input.targetEpoch,
    previousEpoch: member.epoch,
    assigned,
    revoking: NO_PARTITIONS,
  };
}

/** Revokes the partitions of unsubscribed topics without waiting for a new target assignment. */
function dropUnsubscribed(member: ConsumerMember, input: ReconcileInput): ConsumerMember {
  const unsubscribed = [...member.assigned].filter(([topicId]) => !input.topicIds.has(topicId));
  if (unsubscribed.length === 0) return member;
  const assigned = new Map([...member.assigned].filter(([topicId]) => input.topicIds.has(topicId)));
  const revoking = new Map(member.revoking);
  for (const [topicId, epochs] of unsubscribed)
    revoking.set(topicId, new Map([...(revoking.get(topicId) ?? []), ...epochs]));
  if (!mayStillHave(revoking, input)) return { ...member, previousEpoch: member.epoch, assigned };
  return { ...member, state: UNREVOKED_PARTITIONS, previousEpoch: member.epoch, assigned, revoking };
}

function put(
  into: Map<Uuid, Map<PartitionIndex, number>>,
  topicId: Uuid,
  partition: PartitionIndex,
  epoch: number,
): void {
  const epochs = into.getOrInsertComputed(topicId, () => new Map());
  epochs.set(partition, epoch);
}
