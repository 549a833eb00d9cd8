/**
 * Selects the replica that a consumer should read from (KIP-392). Implements Kafka's `RackAwareReplicaSelector`,
 * enabled by that class name in `replica.selector.class`. It picks the leader if it is in the consumer's rack,
 * otherwise the most caught-up in-sync replica in that rack, otherwise the leader.
 */
import type { NodeId } from "@vitrine/core";
import { clientEndpointOf, type MetadataImage } from "@vitrine/metadata";
import type { Partition, ReadCandidate } from "@vitrine/replication";

export const RACK_AWARE_SELECTOR = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

/** Returns null if the consumer should read from the leader. */
export function preferredReadReplica(
  image: MetadataImage,
  partition: Partition,
  consumer: {
    readonly rackId: string;
    readonly fetchOffset: number;
    readonly nowMs: number;
    readonly listenerName?: string | undefined;
  },
): NodeId | null {
  const { rackId } = consumer;
  if (rackId === "" || !partition.isLeader || rackOf(image, partition.localId) === rackId) return null;
  let best: ReadCandidate | null = null;
  for (const candidate of partition.readCandidates(consumer.fetchOffset, consumer.nowMs)) {
    if (
      rackOf(image, candidate.replicaId) !== rackId ||
      !isReachable(image, candidate.replicaId, consumer.listenerName)
    )
      continue;
    if (best === null || isBetter(candidate, best)) best = candidate;
  }
  return best?.replicaId ?? null;
}

/** The order of Kafka's `ReplicaView.comparator`: the most data, then the least behind in time, then the highest id. */
function isBetter(a: ReadCandidate, b: ReadCandidate): boolean {
  if (a.logEndOffset !== b.logEndOffset) return a.logEndOffset > b.logEndOffset;
  if (a.behindMs !== b.behindMs) return a.behindMs < b.behindMs;
  return a.replicaId > b.replicaId;
}

function rackOf(image: MetadataImage, id: NodeId): string | null {
  return image.brokers.get(id)?.rack ?? null;
}

/** Whether clients of this listener can connect to the broker. */
function isReachable(image: MetadataImage, id: NodeId, listenerName: string | undefined): boolean {
  const broker = image.brokers.get(id);
  return broker !== undefined && !broker.fenced && clientEndpointOf(broker, listenerName) !== undefined;
}
