/**
 * AlterPartitionReassignments and ListPartitionReassignments (KIP-455, KIP-860). A reassignment starts with one record
 * that adds the new replicas to the existing ones. The record that completes it is written when the leader reports a
 * sufficient ISR (`leader-election.ts`).
 */
import { errorCode, type NodeId, type Rejection } from "@vitrine/core";
import {
  type AlterPartitionReassignmentsRequestReassignablePartition,
  INTERNAL_OPERATIONS,
  type ListPartitionReassignmentsResponseOngoingPartitionReassignment,
  payloadOf,
} from "@vitrine/protocol/types";
import type { Command, ReplyOf } from "../controller-types.ts";
import { isActive } from "../image/image.ts";
import { tagEarlier } from "../image/earlier-assignment.ts";
import { isMoving } from "../image/partition-map.ts";
import { partitionChangeRecord } from "../image/records.ts";
import type { PartitionChange } from "../partitions/leader-election.ts";
import { checkAssignment } from "./assignments.ts";
import { type Control, type Draft, errorFields, reject, uncleanElectionOf } from "./draft.ts";
import { emitUncleanElection, type PartitionRef, proposeChange } from "./partition-updates.ts";

/** Maximum partitions per request, because they must fit in one metadata batch. */
const PARTITIONS_MAX = 10_000;

export function alterPartitionReassignments(
  control: Control,
  draft: Draft,
  { request }: Command<"alterPartitionReassignments">,
): ReplyOf<"alterPartitionReassignments"> {
  const { allowReplicationFactorChange, topics } = request;
  let total = 0;
  for (const { partitions } of topics) total += partitions.length;
  if (total > PARTITIONS_MAX) {
    const tooMany = reject(
      "POLICY_VIOLATION",
      `At most ${PARTITIONS_MAX} partitions can be reassigned in one request.`,
    );
    return { throttleTimeMs: 0, allowReplicationFactorChange, ...errorFields(tooMany), responses: [] };
  }
  const responses = topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map((target) => ({
      partitionIndex: target.partitionIndex,
      ...errorFields(alterOne(control, draft, name, target, allowReplicationFactorChange)),
    })),
  }));
  return { throttleTimeMs: 0, allowReplicationFactorChange, ...errorFields(null), responses };
}

function alterOne(
  control: Control,
  draft: Draft,
  topicName: string,
  target: AlterPartitionReassignmentsRequestReassignablePartition,
  allowFactorChange: boolean,
): Rejection | null {
  const topic = draft.image.topicsByName.get(topicName);
  if (!topic) return reject("UNKNOWN_TOPIC_OR_PARTITION", `Unable to find a topic named ${topicName}.`);
  const partition = topic.partitions.get(target.partitionIndex);
  if (!partition)
    return reject("UNKNOWN_TOPIC_OR_PARTITION", `Unable to find partition ${topicName}:${target.partitionIndex}.`);
  const ref = { topic, partitionId: target.partitionIndex, partition };
  const intended = payloadOf(target, INTERNAL_OPERATIONS.intendReplication);
  return target.replicas === null
    ? cancel(control, draft, ref)
    : move(control, draft, ref, target.replicas, allowFactorChange, intended);
}

/** Starts a reassignment or changes its target. It completes immediately if all target replicas are in sync. */
function move(
  control: Control,
  draft: Draft,
  ref: PartitionRef,
  wanted: readonly NodeId[],
  allowFactorChange: boolean,
  intended: number | null,
): Rejection | null {
  const { topic, partitionId, partition } = ref;
  const rejection = checkAssignment(draft.image, wanted, null, partition.replicas);
  if (rejection) return rejection;
  const present = partition.replicas.length - partition.removingReplicas.length;
  if (!allowFactorChange && wanted.length !== present)
    return reject(
      "INVALID_REPLICATION_FACTOR",
      `The replication factor is changed from ${present} to ${wanted.length}.`,
    );
  // A replica that was being added, is no longer a target and is in neither ISR nor ELR is dropped immediately.
  const counts = (id: NodeId) =>
    !partition.addingReplicas.includes(id) || partition.isr.includes(id) || partition.elr.includes(id);
  const removing = partition.replicas.filter((id) => !wanted.includes(id) && counts(id)).toSorted((a, b) => a - b);
  const original = partition.replicas.filter((id) => !partition.addingReplicas.includes(id));
  const adding = wanted.filter((id) => !original.includes(id)).toSorted((a, b) => a - b);
  const lists = { replicas: [...wanted, ...removing], addingReplicas: adding, removingReplicas: removing };
  const isLoweredOnPurpose = partition.intendedReplication !== undefined && wanted.length < present;
  const intendedReplication = intended ?? (isLoweredOnPurpose ? wanted.length : 0);
  const outcome = proposeChange(control, draft, ref, lists);
  const record = outcome?.record ?? partitionChangeRecord({ topicId: topic.id, partitionId }, {});
  if (outcome || intendedReplication > 0) draft.add([tagEarlier(record, { intendedReplication })]);
  return null;
}

/** Reverts to the original replicas. */
function cancel(control: Control, draft: Draft, ref: PartitionRef): Rejection | null {
  const { topic, partitionId, partition } = ref;
  if (!isMoving(partition)) return reject("NO_REASSIGNMENT_IN_PROGRESS", "No partition reassignment is in progress.");
  const { originalReplicas: order = [] } = partition;
  const replicas = partition.replicas.filter((id) => !partition.addingReplicas.includes(id));
  replicas.sort((a, b) => order.indexOf(a) - order.indexOf(b));
  const isr = partition.isr.filter((id) => replicas.includes(id));
  const active = (id: NodeId) => isActive(draft.image, id);
  const back = { replicas, addingReplicas: [], removingReplicas: [] };
  // Reverting loses no data if an original replica is in the ISR or is an active ELR member, or if there is no leader.
  const isClean =
    isr.length > 0 || partition.isr.length === 0 || partition.elr.some((id) => replicas.includes(id) && active(id));
  if (isClean) {
    change(control, draft, ref, { ...back, isr });
    return null;
  }
  const first = replicas.find(active);
  if (first === undefined || !uncleanElectionOf(draft.image, topic.name, control.settings))
    return reject(
      "INVALID_REPLICA_ASSIGNMENT",
      `Unable to revert partition assignment for ${topic.name}:${partitionId} because it would require an unclean leader election.`,
    );
  change(control, draft, ref, { ...back, isr: [first], recoveryState: "RECOVERING" });
  emitUncleanElection(draft, topic, partitionId, first);
  return null;
}

function change(control: Control, draft: Draft, ref: PartitionRef, wanted: Partial<PartitionChange>): void {
  const outcome = proposeChange(control, draft, ref, wanted);
  if (outcome) draft.add([outcome.record]);
}

/** Lists the reassignments of the requested partitions, or of all. Unknown partitions are omitted. */
export function listPartitionReassignments(
  _control: Control,
  draft: Draft,
  { request }: Command<"listPartitionReassignments">,
): ReplyOf<"listPartitionReassignments"> {
  const { image } = draft;
  const requested =
    request.topics?.map(({ name, partitionIndexes }) => ({
      topic: image.topicsByName.get(name),
      partitionIndexes,
    })) ?? [...image.topicsByName.values()].map((topic) => ({ topic, partitionIndexes: [...topic.partitions.keys()] }));
  const topics = [];
  for (const { topic, partitionIndexes } of requested) {
    if (!topic) continue;
    const partitions: ListPartitionReassignmentsResponseOngoingPartitionReassignment[] = [];
    for (const partitionIndex of partitionIndexes) {
      const partition = topic.partitions.get(partitionIndex);
      if (!partition || !isMoving(partition)) continue;
      partitions.push({
        partitionIndex,
        replicas: [...partition.replicas],
        addingReplicas: [...partition.addingReplicas],
        removingReplicas: [...partition.removingReplicas],
      });
    }
    if (partitions.length > 0) topics.push({ name: topic.name, partitions });
  }
  return { throttleTimeMs: 0, errorCode: errorCode("NONE"), errorMessage: null, topics };
}
