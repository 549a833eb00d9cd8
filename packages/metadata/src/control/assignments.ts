/** Validates manual replica assignments and turns assignments into records for new partitions. */
import { type NodeId, type PartitionIndex, type Rejection, type Uuid, ZERO_UUID } from "@vitrine/core";
import { type MetadataImage, isActive, isCordoned, isHealthy, uncordonedBrokers } from "../image/image.ts";
import { tagEarlier } from "../image/earlier-assignment.ts";
import type { PlacementBroker } from "../partitions/placement.ts";
import { type MetadataRecord, partitionRecord } from "../image/records.ts";
import { reject } from "./draft.ts";

/** Validates one partition's manual assignment. `replicationFactor` is that of the preceding partitions, if any. */
export function checkAssignment(
  image: MetadataImage,
  brokerIds: readonly NodeId[],
  replicationFactor: number | null,
  present: readonly NodeId[] = [],
): Rejection | null {
  const invalid = (message: string) => reject("INVALID_REPLICA_ASSIGNMENT", message);
  if (brokerIds.length === 0) return invalid("The manual partition assignment includes an empty replica list.");
  const seen = new Set<NodeId>();
  for (const id of brokerIds) {
    if (seen.has(id)) return invalid(`The manual partition assignment includes the broker ${id} more than once.`);
    seen.add(id);
    if (!image.brokers.has(id))
      return invalid(`The manual partition assignment includes broker ${id}, but no such broker is registered.`);
    if (isCordoned(image, id) && !present.includes(id))
      return invalid(`Broker ${id} is cordoned and accepts no new replicas; choose another, or cancel its drain.`);
  }
  if (replicationFactor !== null && brokerIds.length !== replicationFactor)
    return invalid(
      `The manual partition assignment includes a partition with ${brokerIds.length} replica(s), but this is not consistent with previous partitions, which have ${replicationFactor} replica(s).`,
    );
  return null;
}

/** The brokers as placement sees them; one that shuts down, has a disk fault (DH8) or is unfit counts as fenced. */
export function placementBrokers(image: MetadataImage): PlacementBroker[] {
  const brokers = uncordonedBrokers(image);
  const isUsable = brokers.some(({ id }) => isHealthy(image, id)) ? isHealthy : isActive;
  return brokers.map(({ id, rack }) => ({ id, rack, fenced: !isUsable(image, id) }));
}

/** The record for a new partition, or null if none of its replicas is active. */
export function newPartitionRecord(
  image: MetadataImage,
  topicId: Uuid,
  partitionId: PartitionIndex,
  replicas: readonly NodeId[],
  intendedReplication = 0,
  addedMs?: number,
): MetadataRecord | null {
  const isr = replicas.filter((id) => isActive(image, id));
  const leader = isr.find((id) => isHealthy(image, id)) ?? isr[0];
  if (leader === undefined) return null;
  const record = partitionRecord({
    partitionId,
    topicId,
    replicas: [...replicas],
    isr,
    removingReplicas: [],
    addingReplicas: [],
    leader,
    leaderRecoveryState: 0,
    leaderEpoch: 0,
    partitionEpoch: 0,
    directories: replicas.map((id) => logDirOf(image, id)),
    eligibleLeaderReplicas: null,
    lastKnownElr: null,
  });
  return tagEarlier(record, { addedMs, ...(intendedReplication > replicas.length && { intendedReplication }) });
}

/** The broker's only log directory. With several, the zero UUID leaves the choice to the broker. */
function logDirOf(image: MetadataImage, id: NodeId): Uuid {
  const dirs = image.brokers.get(id)?.logDirs ?? [];
  return dirs.length === 1 ? (dirs[0] ?? ZERO_UUID) : ZERO_UUID;
}
