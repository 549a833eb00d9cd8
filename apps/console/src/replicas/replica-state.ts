export type ReplicaState = "leader" | "in-sync" | "catching-up" | "offline";

/**
 * A replica's display state. Offline takes precedence, because a failed leader remains the leader in the metadata while
 * there is no quorum to elect another.
 */
export function replicaState({
  isLeader,
  inIsr,
  offline,
}: {
  readonly isLeader: boolean;
  readonly inIsr: boolean;
  readonly offline: boolean;
}): ReplicaState {
  if (offline) return "offline";
  if (isLeader) return "leader";
  return inIsr ? "in-sync" : "catching-up";
}
