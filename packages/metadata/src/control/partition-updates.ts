/** Updates many partitions at once when brokers join or leave. */
import type { NodeId } from "@vitrine/core";
import { type TopicImage, elrEnabled, isActive, isHealthy } from "../image/image.ts";
import type { PartitionImage } from "../image/partition-map.ts";
import { type PartitionChange, type PartitionOutcome, changePartition } from "../partitions/leader-election.ts";
import { type MetadataRecord, NO_LEADER } from "../image/records.ts";
import { clusterConfigs, type Control, type Draft, uncleanElectionOf } from "./draft.ts";
import { minIsrOf } from "../configs/effective-configs.ts";

export interface BrokerChanges {
  /**
   * Brokers that leave every ISR. They are handled together, so that none is elected to replace another (KAFKA-13173).
   */
  readonly leaving?: ReadonlySet<NodeId>;
  /** The leaving brokers that may have lost data. They also leave the ELR. */
  readonly lossy?: ReadonlySet<NodeId>;
  /** A newly unfenced broker. Its leaderless partitions hold an election. */
  readonly unfenced?: NodeId;
}

/** A partition of the working image, with its topic. */
export interface PartitionRef {
  readonly topic: TopicImage;
  readonly partitionId: number;
  readonly partition: PartitionImage;
}

const NONE: ReadonlySet<NodeId> = new Set();

/** Decides a change of one partition, in which any active broker may lead. The caller adds the record. */
export function proposeChange(
  control: Control,
  { image }: Draft,
  { topic, partitionId, partition }: PartitionRef,
  wanted: Partial<PartitionChange>,
): PartitionOutcome | null {
  return changePartition({
    topicId: topic.id,
    partitionId,
    partition,
    election: "any",
    mayLead: (id) => isActive(image, id),
    isHealthy: (id) => isHealthy(image, id),
    minIsr: minIsrOf(image, topic.name, clusterConfigs(control.settings)),
    elr: elrEnabled(image),
    ...wanted,
  });
}

export function isEligible({ isr, elr }: PartitionImage, id: NodeId): boolean {
  return isr.includes(id) || elr.includes(id);
}

/** For an eligible replica that holds records which the leader lacks. The others may have copied the leader's log. */
export function makeOnlyEligible(control: Control, draft: Draft, ref: PartitionRef, id: NodeId): void {
  const lossy = new Set(ref.partition.replicas.filter((other) => other !== id));
  const outcome = proposeChange(control, draft, ref, { isr: ref.partition.isr.includes(id) ? [id] : [], lossy });
  if (outcome) draft.add([outcome.record]);
}

export function emitUncleanElection(draft: Draft, topic: TopicImage, partition: number, leader: NodeId): void {
  draft.emit({ type: "unclean-election", topicName: topic.name, topicId: topic.id, partition, leader });
}

/** Adds a change record for each affected partition. */
export function updatePartitions(control: Control, draft: Draft, changes: BrokerChanges): void {
  const { image } = draft;
  const leaving = changes.leaving ?? NONE;
  const lossy = changes.lossy ?? NONE;
  const mayLead = (id: NodeId) => !leaving.has(id) && isActive(image, id);
  const touched = (partition: PartitionImage) =>
    partition.isr.some((id) => leaving.has(id)) ||
    partition.elr.some((id) => lossy.has(id)) ||
    (changes.unfenced !== undefined && partition.leader === NO_LEADER && partition.replicas.includes(changes.unfenced));
  const elr = elrEnabled(image);
  const records: MetadataRecord[] = [];
  for (const topic of image.topicsById.values()) {
    let shared: Pick<PartitionChange, "election" | "minIsr"> | null = null; // Resolved once per topic.
    for (const [partitionId, partition] of topic.partitions) {
      if (!touched(partition)) continue;
      shared ??= {
        election: uncleanElectionOf(image, topic.name, control.settings) ? "unclean" : "any",
        minIsr: minIsrOf(image, topic.name, clusterConfigs(control.settings)),
      };
      const isr = partition.isr.filter((id) => !leaving.has(id));
      const outcome = changePartition({
        topicId: topic.id,
        partitionId,
        partition,
        mayLead,
        isHealthy: (id) => isHealthy(image, id),
        elr,
        isr,
        lossy,
        ...shared,
      });
      if (!outcome) continue;
      records.push(outcome.record);
      if (outcome.unclean) emitUncleanElection(draft, topic, partitionId, outcome.record.leader);
    }
  }
  draft.add(records);
}

export function leadsAny(draft: Draft, id: NodeId): boolean {
  return somePartition(draft, (partition) => partition.leader === id);
}

export function inAnyIsr(draft: Draft, id: NodeId): boolean {
  return somePartition(draft, (partition) => partition.isr.includes(id));
}

function somePartition(draft: Draft, test: (partition: PartitionImage) => boolean): boolean {
  for (const topic of draft.image.topicsById.values())
    for (const partition of topic.partitions.values()) if (test(partition)) return true;
  return false;
}
