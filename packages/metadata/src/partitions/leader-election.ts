/**
 * Decides a partition's leader, ISR and eligible leader replicas (ELR). Every partition change that the controller
 * makes goes through this file, which maintains the invariants: the ISR is a subset of the replicas, ISR and ELR are
 * disjoint, and the ELR is empty while the ISR has min.insync.replicas members (KIP-966).
 *
 * Election order: the current leader, if it is still acceptable; the first live replica in the ISR; if the ISR is
 * empty, the first live replica in the ELR; in an unclean election (data may be lost), the last known leader or else
 * any live replica; otherwise no leader.
 */
import { type NodeId, type PartitionIndex, sameItems, type Uuid, ZERO_UUID } from "@vitrine/core";
import type { LeaderRecoveryState, PartitionImage } from "../image/partition-map.ts";
import { type RecordOf, NO_LEADER, partitionChangeRecord } from "../image/records.ts";

/**
 * "any" retains the leader if possible, "preferred" favours the first replica, and "unclean" falls back to any live
 * replica.
 */
export type ElectionKind = "any" | "preferred" | "unclean";

export interface PartitionChange {
  readonly topicId: Uuid;
  readonly partitionId: PartitionIndex;
  readonly partition: PartitionImage;
  readonly election: ElectionKind;
  /** Alive, not shutting down, and not among those that this decision removes. */
  readonly mayLead: (id: NodeId) => boolean;
  /** Fit replicas without a disk fault are elected first (DH8, HF26). Default: all. */
  readonly isHealthy?: (id: NodeId) => boolean;
  /** Effective `min.insync.replicas`. */
  readonly minIsr: number;
  /** Whether KIP-966 is on. */
  readonly elr: boolean;
  /** The target ISR. Defaults to the current one. */
  readonly isr?: readonly NodeId[];
  readonly recoveryState?: LeaderRecoveryState;
  /** Replicas that may have lost data: they leave the ELR too. */
  readonly lossy?: ReadonlySet<NodeId>;
  /** A replica outside the ISR that has all the records of an eligible one, and so joins the ELR. */
  readonly heir?: NodeId;
  /** Starts a new leader epoch even if the leader stays. */
  readonly startsEpoch?: boolean;
  /** The target lists, when a reassignment starts, changes or is cancelled. */
  readonly replicas?: readonly NodeId[];
  readonly addingReplicas?: readonly NodeId[];
  readonly removingReplicas?: readonly NodeId[];
}

export interface PartitionOutcome {
  readonly record: RecordOf<"PartitionChangeRecord">;
  /** The new leader may lack records that were acknowledged. */
  readonly unclean: boolean;
}

interface Target {
  replicas: readonly NodeId[];
  isr: readonly NodeId[];
  elr: readonly NodeId[];
  adding: readonly NodeId[];
  removing: readonly NodeId[];
}

/** Returns the change record, or null if nothing changes. */
export function changePartition(change: PartitionChange): PartitionOutcome | null {
  const old = change.partition;
  const target: Target = {
    replicas: change.replicas ?? old.replicas,
    isr: change.isr ?? old.isr,
    elr: old.elr,
    adding: change.addingReplicas ?? old.addingReplicas,
    removing: change.removingReplicas ?? old.removingReplicas,
  };
  completeReassignment(change, target);
  target.elr = eligible(change, target);
  const elected = elect(change, target);
  if (elected.unclean) {
    target.isr = [elected.leader];
    target.elr = [];
  } else if (elected.leader !== NO_LEADER && !target.isr.includes(elected.leader)) {
    target.isr = [elected.leader];
    target.elr = hasMinIsr(change, target) ? [] : target.elr.filter((id) => id !== elected.leader);
  }
  // Without KIP-966 the last member stays in the ISR, so that it alone may lead when it returns.
  if (target.isr.length === 0 && !change.elr) target.isr = old.isr;

  const recovery = elected.unclean ? "RECOVERING" : (change.recoveryState ?? old.leaderRecoveryState);
  const removed = old.replicas.some((id) => !target.replicas.includes(id));
  const newEpoch = elected.leader !== old.leader || removed || change.startsEpoch === true;
  const lastKnownElr = lastKnown(change, target, elected.leader);
  const fields = {
    ...(newEpoch ? { leader: elected.leader } : {}),
    ...(sameItems(target.isr, old.isr) ? {} : { isr: [...target.isr] }),
    ...(sameItems(target.elr, old.elr) ? {} : { eligibleLeaderReplicas: [...target.elr] }),
    ...(sameItems(lastKnownElr, old.lastKnownElr) ? {} : { lastKnownElr: [...lastKnownElr] }),
    ...(recovery === old.leaderRecoveryState ? {} : { leaderRecoveryState: recovery === "RECOVERING" ? 1 : 0 }),
    ...replicaFields(old, target),
  };
  if (Object.keys(fields).length === 0) return null;
  const record = partitionChangeRecord({ topicId: change.topicId, partitionId: change.partitionId }, fields);
  return { record, unclean: elected.unclean };
}

/**
 * A reassignment completes when all target replicas are in the ISR, and the ISR is large enough without the removed
 * ones (KAFKA-15665).
 */
function completeReassignment(change: PartitionChange, target: Target): void {
  if (target.adding.length === 0 && target.removing.length === 0) return;
  const replicas = target.replicas.filter((id) => !target.removing.includes(id));
  const isr = target.isr.filter((id) => !target.removing.includes(id));
  if (replicas.length === 0 || !replicas.every((id) => isr.includes(id))) return;
  if (isr.length < Math.min(change.minIsr, replicas.length)) return;
  target.replicas = replicas;
  target.isr = isr;
  target.elr = target.elr.filter((id) => replicas.includes(id));
  target.adding = [];
  target.removing = [];
}

/**
 * A replica that leaves the ISR stays eligible while the ISR is below its minimum, because nothing commits then
 * (KIP-966).
 */
function eligible(change: PartitionChange, target: Target): readonly NodeId[] {
  if (!change.elr || hasMinIsr(change, target)) return [];
  const candidates = new Set([
    ...target.elr,
    ...change.partition.isr,
    ...(change.heir === undefined ? [] : [change.heir]),
  ]);
  return [...candidates].filter(
    (id) => target.replicas.includes(id) && !target.isr.includes(id) && !change.lossy?.has(id),
  );
}

function hasMinIsr(change: PartitionChange, target: Target): boolean {
  return target.isr.length >= Math.min(change.minIsr, target.replicas.length);
}

function elect(change: PartitionChange, target: Target): { leader: NodeId; unclean: boolean } {
  const { partition, election } = change;
  const valid = (id: NodeId) =>
    change.mayLead(id) &&
    (target.isr.includes(id) || (change.elr && target.isr.length === 0 && target.elr.includes(id)));
  const clean = (leader: NodeId) => ({ leader, unclean: false });
  const healthy = (id: NodeId) => valid(id) && change.isHealthy?.(id) !== false;
  const preferred = target.replicas[0];
  if (election === "preferred" && preferred !== undefined && healthy(preferred)) return clean(preferred);
  if (partition.leader !== NO_LEADER && target.replicas.includes(partition.leader) && valid(partition.leader))
    return clean(partition.leader);
  const first = target.replicas.find(healthy) ?? target.replicas.find(valid);
  if (first !== undefined) return clean(first);
  const last = lastLeader(change, target);
  if (last !== null) return { leader: last, unclean: true };
  const anyLive = election === "unclean" ? target.replicas.find(change.mayLead) : undefined;
  return anyLive === undefined ? clean(NO_LEADER) : { leader: anyLive, unclean: true };
}

/** With an empty ISR and ELR, no replica is known to be complete. Electing the last leader counts as unclean. */
function lastLeader(change: PartitionChange, target: Target): NodeId | null {
  const [last, ...others] = change.partition.lastKnownElr;
  if (!change.elr || last === undefined || others.length > 0) return null;
  if (target.isr.length > 0 || target.elr.length > 0) return null;
  // The last leader may have lost records that another replica or a file that it has set aside still holds (M32).
  if (change.election !== "unclean") return null;
  return target.replicas.includes(last) && change.mayLead(last) ? last : null;
}

/** The last leader, which is recorded from when the ISR becomes empty until the next election. */
function lastKnown(change: PartitionChange, target: Target, leader: NodeId): readonly NodeId[] {
  if (!change.elr || leader !== NO_LEADER || target.isr.length > 0) return [];
  if (change.partition.lastKnownElr.length > 0) return change.partition.lastKnownElr;
  return change.partition.leader === NO_LEADER ? [] : [change.partition.leader];
}

function replicaFields(old: PartitionImage, target: Target) {
  const directory = new Map(old.replicas.map((id, at) => [id, old.directories[at] ?? ZERO_UUID]));
  return {
    ...(sameItems(target.replicas, old.replicas)
      ? {}
      : {
          replicas: [...target.replicas],
          directories: target.replicas.map((id) => directory.get(id) ?? ZERO_UUID),
        }),
    ...(sameItems(target.adding, old.addingReplicas) ? {} : { addingReplicas: [...target.adding] }),
    ...(sameItems(target.removing, old.removingReplicas) ? {} : { removingReplicas: [...target.removing] }),
  };
}
