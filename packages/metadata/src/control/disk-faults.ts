/** Records the disk faults that brokers report, and moves their partitions to healthy replicas (DH6, DH7). */
import type { DiskFault, NodeId } from "@vitrine/core";
import { minIsrOf } from "../configs/effective-configs.ts";
import type { DiskHealthReport } from "../disk-report.ts";
import { type BrokerRegistration, isActive } from "../image/image.ts";
import { brokerRegistrationChangeRecord, type MetadataRecord, NO_LEADER } from "../image/records.ts";
import { clusterConfigs, type Control, type Draft } from "./draft.ts";
import { proposeChange } from "./partition-updates.ts";

/** Handles the report in an unfenced broker's heartbeat. Returns whether the broker should make a probe write. */
export function applyDiskReport(
  control: Control,
  draft: Draft,
  broker: BrokerRegistration,
  report: DiskHealthReport,
): boolean {
  const { fault } = report;
  const needsProbe = control.disks.report(broker.id, report, draft.at.nowMs);
  const witnesses = control.disks.takeReview(broker.id, draft.image.offset, draft.at.nowMs);
  // Writing the record needs a working disk. If all nodes share the faulty one, the attempt would cost the quorum its
  // leader.
  const isConfirmed = fault === null || (fault === "full" && !report.isExhausted) || witnesses !== null;
  if (isConfirmed && fault !== broker.diskFault) {
    draft.add([brokerRegistrationChangeRecord(broker, { diskFault: fault })]);
    draft.emit({ type: "broker-disk", brokerId: broker.id, fault });
  }
  if (fault !== null && witnesses !== null) movePartitions(control, draft, { id: broker.id, fault }, witnesses);
  return needsProbe;
}

function movePartitions(
  control: Control,
  draft: Draft,
  { id, fault }: { readonly id: NodeId; readonly fault: DiskFault },
  witnesses: ReadonlySet<NodeId>,
): void {
  const { image } = draft;
  const isWitness = (other: NodeId) => witnesses.has(other) && isActive(image, other);
  const records: MetadataRecord[] = [];
  for (const topic of image.topicsById.values())
    for (const [partitionId, partition] of topic.partitions) {
      const { leader, isr, replicas } = partition;
      if (leader !== id && !(fault === "stalled" && isr.includes(id))) continue;
      const minIsr = Math.min(minIsrOf(image, topic.name, clusterConfigs(control.settings)), replicas.length);
      // A full disk needs min.insync.replicas healthy replicas. With fewer, a new leader's writes would keep filling
      // it.
      if (isr.filter(isWitness).length < (fault === "full" ? minIsr : 1)) continue;
      const wanted = {
        mayLead: (other: NodeId) => other !== id && (other === leader || isWitness(other)),
        isr: fault === "stalled" && isr.length > minIsr ? isr.filter((other) => other !== id) : isr,
      };
      const outcome = proposeChange(control, draft, { topic, partitionId, partition }, wanted);
      if (outcome && outcome.record.leader !== NO_LEADER) records.push(outcome.record);
    }
  draft.add(records);
}
