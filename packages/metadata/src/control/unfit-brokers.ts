/** Records the faults that `FitnessJudge` finds, and moves the leaderships of unfit brokers (HF25 to HF27). */
import type { FitnessReport } from "@vitrine/protocol/types";
import { type HostFault, isFit, type NodeId } from "@vitrine/core";
import { NO_FAULTS } from "../fitness-report.ts";
import { type BrokerRegistration, isHealthy, isReplaceable } from "../image/image.ts";
import { brokerRegistrationChangeRecord, type MetadataRecord } from "../image/records.ts";
import type { Control, Draft } from "./draft.ts";
import { proposeChange } from "./partition-updates.ts";

/** Handles the report in an unfenced broker's heartbeat. */
export function applyFitnessReport(control: Control, draft: Draft, reporterId: NodeId, report: FitnessReport): void {
  const { nowMs } = draft.at;
  for (const id of control.fitness.report(reporterId, report, nowMs)) {
    const broker = draft.image.brokers.get(id);
    // A fenced broker leads nothing, and a dedicated controller has no registration.
    if (!broker || broker.fenced) continue;
    const faults = control.fitness.faultsOf(id, broker.faults, nowMs);
    if (JSON.stringify(faults) !== JSON.stringify(broker.faults)) {
      draft.add([brokerRegistrationChangeRecord(broker, { faults })]);
      draft.emit({ type: "broker-fitness", brokerId: id, faults });
    }
    if (isFit(faults) || !isReplaceable(draft.image, faults)) continue;
    if (control.fitness.isMoveDue(id, faults, nowMs)) moveLeaderships(control, draft, id, faults);
  }
}

/**
 * The faults with which a new incarnation starts. A restart repairs the installation, but neither a clock nor a
 * firewall, and the broker would otherwise count as fit until its peers have found the fault again.
 */
export function inheritedFaults(known: BrokerRegistration | undefined): readonly HostFault[] {
  if (known === undefined) return NO_FAULTS;
  return known.faults.filter(({ reason }) => reason !== "installation" && reason !== "clock-unconfirmed");
}

/** The broker stays in each ISR. It can still fetch, so its replicas still protect the data. */
function moveLeaderships(control: Control, draft: Draft, id: NodeId, faults: readonly HostFault[]): void {
  const { image } = draft;
  const mayLead = (other: NodeId) => isHealthy(image, other);
  const isUnreachable = faults.some(({ reason }) => reason === "unreachable");
  const records: MetadataRecord[] = [];
  for (const topic of image.topicsById.values())
    for (const [partitionId, partition] of topic.partitions) {
      const { leader, isr, elr } = partition;
      if (leader !== id) continue;
      // Followers that cannot reach their leader drop out of the ISR and can never return. An eligible one still has
      // every committed record, but is elected only from an empty ISR, so there the broker must leave.
      const needsEligible = !isr.some(mayLead);
      if (needsEligible && !(isUnreachable && elr.some(mayLead))) continue;
      const wanted = { mayLead, ...(needsEligible && { isr: [] }) };
      const outcome = proposeChange(control, draft, { topic, partitionId, partition }, wanted);
      if (outcome) records.push(outcome.record);
    }
  draft.add(records);
}
