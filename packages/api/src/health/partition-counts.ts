/**
 * The one definition of an offline, under-replicated or below-minimum partition. The REST API, the metrics, the live
 * views and the console all count with it, so that they cannot disagree about the same cluster.
 */
import type { Row } from "../views/columns.ts";
import { inMask, isUnderReplicated } from "../views/view-rows.ts";
import { nodeColumns, type NodeState, partitionColumns } from "../views/views.ts";

/** Where a partition's replicas are, according to the metadata. */
export interface ReplicaPlacement {
  readonly leader: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly adding?: readonly number[];
  /** The in-sync replicas that a write with acks=all needs. */
  readonly minIsr: number;
}

export interface ReplicationState {
  /** It has no leader, or its leader cannot serve clients. */
  readonly isOffline: boolean;
  /** Its leader rejects writes with acks=all. */
  readonly isBelowMinIsr: boolean;
  readonly inSync: readonly number[];
  /** The brokers whose replicas make it under-replicated; none if it is not. */
  readonly missing: readonly number[];
}

/** Counts over partitions. They depend on leaders, replicas and node states, but not on offsets. */
export interface PartitionCounts {
  readonly partitions: number;
  readonly singleReplica: number;
  readonly underReplicated: number;
  readonly offline: number;
  readonly belowMinIsr: number;
  /** For each node, the number of its replicas that are not in sync. */
  readonly missing: ReadonlyMap<number, number>;
}

/** Whether a node in this state cannot serve clients. */
export function isUnavailable(state: NodeState): boolean {
  return state === "down" || state === "stopped" || state === "frozen" || state === "fenced" || state === "starting";
}

export function unavailableNodes(nodes: Iterable<Row>): ReadonlySet<number> {
  const ids = new Set<number>();
  for (const node of nodes) if (isUnavailable(nodeColumns.get(node, "state"))) ids.add(nodeColumns.get(node, "id"));
  return ids;
}

/**
 * The metadata lists a failed broker as a leader or in the ISR until the controller fences it. That takes seconds for a
 * frozen broker, and never happens without a quorum, so the brokers in `unavailable` count as neither.
 */
export function replicationState(placement: ReplicaPlacement, unavailable: ReadonlySet<number>): ReplicationState {
  const { leader, replicas, isr, adding = [], minIsr } = placement;
  const isOffline = leader < 0 || unavailable.has(leader);
  const inSync = unavailable.size === 0 ? isr : isr.filter((id) => !unavailable.has(id));
  const isUnder = isUnderReplicated({ replicas, isr: inSync, adding });
  return {
    isOffline,
    // The leader uses the ISR in the metadata. While a failed follower is in it, writes wait and are not rejected.
    isBelowMinIsr: !isOffline && isr.length < minIsr,
    inSync,
    missing: isUnder ? replicas.filter((id) => !inSync.includes(id) && !adding.includes(id)) : [],
  };
}

/** Each placement comes with the number of partitions that have it. */
export function countPartitions(
  placements: Iterable<readonly [placement: ReplicaPlacement, partitions: number]>,
  unavailable: ReadonlySet<number>,
): PartitionCounts {
  const counts = { partitions: 0, singleReplica: 0, underReplicated: 0, offline: 0, belowMinIsr: 0 };
  const missing = new Map<number, number>();
  for (const [placement, partitions] of placements) {
    const state = replicationState(placement, unavailable);
    counts.partitions += partitions;
    if (placement.replicas.length === 1) counts.singleReplica += partitions;
    if (state.missing.length > 0) counts.underReplicated += partitions;
    if (state.isOffline) counts.offline += partitions;
    if (state.isBelowMinIsr) counts.belowMinIsr += partitions;
    for (const id of state.missing) missing.set(id, (missing.get(id) ?? 0) + partitions);
  }
  return { ...counts, missing };
}

type PartitionMetadata = Omit<ReplicaPlacement, "minIsr"> & { readonly awaitsSecondReplica?: boolean };

export function effectiveMinIsr(partition: PartitionMetadata, topicMinIsr: number): number {
  return partition.awaitsSecondReplica ? 1 : Math.min(topicMinIsr, partition.replicas.length);
}

/** Counts the partitions of topics, as an engine describes them. */
export function countTopics(
  topics: Iterable<{ readonly partitions: readonly PartitionMetadata[]; readonly minInsyncReplicas: number }>,
  unavailable: ReadonlySet<number>,
): PartitionCounts {
  function* placements() {
    for (const { partitions, minInsyncReplicas } of topics)
      for (const partition of partitions) {
        const { leader, replicas, isr, adding = [] } = partition;
        yield [{ leader, replicas, isr, adding, minIsr: effectiveMinIsr(partition, minInsyncReplicas) }, 1] as const;
      }
  }
  return countPartitions(placements(), unavailable);
}

/** The placement in a row of `partitions`, or of a topic's view. */
export function placementOfRow(row: Row): ReplicaPlacement {
  const replicas = partitionColumns.get(row, "replicas");
  const members = (mask: number) => replicas.filter((_, index) => inMask(mask, index));
  return {
    leader: partitionColumns.get(row, "leader"),
    replicas,
    isr: members(partitionColumns.get(row, "isr")),
    adding: members(partitionColumns.get(row, "adding")),
    minIsr: partitionColumns.get(row, "min_isr"),
  };
}
