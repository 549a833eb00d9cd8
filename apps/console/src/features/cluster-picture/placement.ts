/** Where a topic's replicas are, and in which state. It omits offsets, so it rarely changes. */
import { partitionColumns, placementOfRow, replicasOf, replicationState, type Row } from "@vitrine/api";
import { replicaState, type ReplicaState } from "../../replicas/replica-state.ts";

export interface PlacedReplica {
  readonly partition: number;
  /** The metadata names it as the leader, even if its broker is down. */
  readonly isLeader: boolean;
  /** The share of the leader's log that a replica outside the ISR has, from 0 to 1. Null otherwise, or if unknown. */
  readonly progress: number | null;
}

/** The replicas of one topic that are on one broker and in one state. */
export interface ReplicaSet {
  readonly broker: number;
  readonly state: ReplicaState;
  readonly count: number;
  /** Empty if the topic is grouped. */
  readonly replicas: readonly PlacedReplica[];
  /** The records that the replicas outside the ISR still have to fetch, as far as known. */
  readonly lag: number;
}

export interface Placement {
  readonly partitions: number;
  readonly sets: readonly ReplicaSet[];
  /** The partition that lacks the most replicas. A replica on an unavailable broker is not counted as in sync. */
  readonly worst: { readonly inSync: number; readonly replicas: number };
  readonly leaderless: number;
}

const STATE_ORDER: readonly ReplicaState[] = ["leader", "in-sync", "catching-up", "offline"];

export function placementOf(rows: readonly Row[], offline: ReadonlySet<number>, isGrouped: boolean): Placement {
  const sets = new Map<
    string,
    { broker: number; state: ReplicaState; count: number; replicas: PlacedReplica[]; lag: number }
  >();
  let worst: Placement["worst"] | null = null;
  let leaderless = 0;
  for (const row of rows) {
    const replicas = replicasOf(row);
    const leader = replicas.find(({ isLeader, node }) => isLeader && !offline.has(node));
    const replication = replicationState(placementOfRow(row), offline);
    const inSync = replication.inSync.length;
    if (replication.isOffline) leaderless += 1;
    if (worst === null || replicas.length - inSync > worst.replicas - worst.inSync)
      worst = { inSync, replicas: replicas.length };
    const logLength = (leader?.logEnd ?? 0) - partitionColumns.get(row, "log_start");
    for (const replica of replicas) {
      const state = replicaState({ ...replica, offline: offline.has(replica.node) });
      const key = `${replica.node}/${state}`;
      const set = sets.get(key) ?? { broker: replica.node, state, count: 0, replicas: [], lag: 0 };
      sets.set(key, set);
      const lag = state === "catching-up" ? replica.lag : null;
      set.count += 1;
      set.lag += lag ?? 0;
      if (isGrouped) continue;
      const progress = lag === null || logLength <= 0 ? null : Math.max(0, 1 - lag / logLength);
      set.replicas.push({ partition: partitionColumns.get(row, "p"), isLeader: replica.isLeader, progress });
    }
  }
  for (const { replicas } of sets.values()) replicas.sort((a, b) => a.partition - b.partition);
  return {
    partitions: rows.length,
    sets: [...sets.values()].toSorted(
      (a, b) => a.broker - b.broker || STATE_ORDER.indexOf(a.state) - STATE_ORDER.indexOf(b.state),
    ),
    worst: worst ?? { inSync: 0, replicas: 0 },
    leaderless,
  };
}
