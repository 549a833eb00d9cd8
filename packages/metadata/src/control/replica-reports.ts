/** Acts on what replicas report about their own logs: damage (M120), where they end (M32), and losses (M141). */
import type { NodeId, Uuid } from "@vitrine/core";
import {
  type AlterPartitionRequest,
  INTERNAL_OPERATIONS,
  payloadOf,
  type ReplicaReport,
} from "@vitrine/protocol/types";
import { isActive } from "../image/image.ts";
import type { Control, Draft } from "./draft.ts";
import { inSyncSurvivorOf, needsLogEnds } from "./log-ends.ts";
import { addLoss, incompleteLeader } from "./losses.ts";
import {
  emitUncleanElection,
  isEligible,
  makeOnlyEligible,
  type PartitionRef,
  proposeChange,
} from "./partition-updates.ts";

export function applyReplicaReports(control: Control, draft: Draft, request: AlterPartitionRequest): void {
  const { brokerId, brokerEpoch } = request;
  for (const report of payloadOf(request, INTERNAL_OPERATIONS.reportReplicas) ?? []) {
    const topic = draft.image.topicsById.get(report.topicId as Uuid);
    const partition = topic?.partitions.get(report.partition);
    if (!topic || !partition) continue;
    const ref = { topic, partitionId: report.partition, partition };
    if (report.type === "loss-accepted") {
      const { fromOffset, toOffset } = report;
      addLoss(draft, ref, { cause: "accepted", brokerId, fromOffset, toOffset, isCertain: true });
    } else if (partition.leaderEpoch !== report.leaderEpoch) continue;
    else if (report.type === "damaged") removeDamaged(control, draft, ref, brokerId);
    else if (report.type === "diverged") onDiverged(control, draft, ref, brokerId, report);
    else if (report.type === "recovered") {
      if (partition.leaderRecoveryState === "RECOVERING")
        addLoss(draft, ref, incompleteLeader(partition, brokerId, report.fromOffset));
    } else if (needsLogEnds(partition)) {
      control.logEnds.add(partition, { ...report, brokerId, brokerEpoch });
      const offsets = { fromOffset: report.logEndOffset, toOffset: null, isCertain: false };
      if (report.hasSetAsideFile) addLoss(draft, ref, { cause: "set-aside", brokerId, ...offsets });
      electLongestLog(control, draft, ref);
    }
  }
}

/** An eligible follower has every committed record, so the stale leader can have committed nothing that it lacks. */
function onDiverged(
  control: Control,
  draft: Draft,
  ref: PartitionRef,
  brokerId: NodeId,
  { fromOffset, toOffset, isCertain }: Extract<ReplicaReport, { type: "diverged" }>,
): void {
  const { topic, partitionId, partition } = ref;
  if (!isEligible(partition, brokerId))
    return addLoss(draft, ref, { cause: "diverged", brokerId, fromOffset, toOffset, isCertain });
  makeOnlyEligible(control, draft, ref, brokerId);
  const example = `${topic.name}-${partitionId}`;
  draft.emit({ type: "replicas-behind", brokerId: partition.leader, peerId: brokerId, example, partitions: 1 });
}

function removeDamaged(control: Control, draft: Draft, ref: PartitionRef, damaged: NodeId): void {
  const { isr, elr } = ref.partition;
  const others = isr.filter((id) => id !== damaged);
  if (![...isr, ...elr].includes(damaged) || !others.some((id) => isActive(draft.image, id))) return;
  // In the same epoch, the leader would add the replica again because of its earlier fetches.
  const outcome = proposeChange(control, draft, ref, { isr: others, lossy: new Set([damaged]), startsEpoch: true });
  if (outcome) draft.add([outcome.record]);
}

function electLongestLog(control: Control, draft: Draft, ref: PartitionRef): void {
  if (control.logEnds.hasSetAsideFile(ref.partition)) return;
  const ranked = control.logEnds.ranked(draft.image, ref.partition);
  if (ref.partition.replicas.some((id) => draft.image.brokers.has(id) && !ranked.includes(id))) return;
  const isClean = control.starts.byBroker.get(inSyncSurvivorOf(ref.partition) ?? -1)?.isIntact && ranked.length > 0;
  const wanted = isClean ? { heir: ranked[0]! } : { election: "unclean" as const };
  const outcome = proposeChange(control, draft, ref, { ...wanted, mayLead: (id) => id === ranked[0] });
  if (!outcome) return;
  draft.add([outcome.record]);
  if (outcome.unclean) emitUncleanElection(draft, ref.topic, ref.partitionId, outcome.record.leader);
}
