/** Acts on what replicas report about their own logs: damage (M120), or where they end (M32). */
import type { NodeId, Uuid } from "@vitrine/core";
import { type AlterPartitionRequest, REPLICA_REPORTS_TAG, type ReplicaReport, tagJson } from "@vitrine/protocol/types";
import { isActive } from "../image/image.ts";
import type { Control, Draft } from "./draft.ts";
import { needsLogEnds } from "./log-ends.ts";
import { emitUncleanElection, type PartitionRef, proposeChange } from "./partition-updates.ts";

export function applyReplicaReports(control: Control, draft: Draft, request: AlterPartitionRequest): void {
  const { brokerId, brokerEpoch } = request;
  for (const report of (tagJson(request, REPLICA_REPORTS_TAG) as ReplicaReport[] | null) ?? []) {
    const topic = draft.image.topicsById.get(report.topicId as Uuid);
    const partition = topic?.partitions.get(report.partition);
    if (!topic || partition?.leaderEpoch !== report.leaderEpoch) continue;
    const ref = { topic, partitionId: report.partition, partition };
    if (report.type === "damaged") removeDamaged(control, draft, ref, brokerId);
    else if (needsLogEnds(partition)) {
      control.logEnds.add(partition, { ...report, brokerId, brokerEpoch });
      electLongestLog(control, draft, ref);
    }
  }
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
  const ranked = control.logEnds.ranked(draft.image, ref.partition);
  if (ref.partition.replicas.some((id) => draft.image.brokers.has(id) && !ranked.includes(id))) return;
  const outcome = proposeChange(control, draft, ref, { election: "unclean", mayLead: (id) => id === ranked[0] });
  if (!outcome) return;
  draft.add([outcome.record]);
  emitUncleanElection(draft, ref.topic, ref.partitionId, outcome.record.leader);
}
