import type { ReplicaState } from "@vitrine/core";

type Log = Pick<ReplicaState, "epochs" | "logStart" | "logEnd">;

/**
 * The offset from which a replica's records are not in the leader's log, or null. It is where the replica will
 * truncate, and is found in the same way (KIP-279): two logs are equal up to the end of the newest epoch that both
 * have. With epoch 1 at 0 to 9 and epoch 2 at 10 to 11 on the replica, and epoch 1 at 0 to 14 on the leader, it is 10.
 *
 * Only the ends of epochs are compared. Their starts differ between healthy replicas, because a replica that has copied
 * a compacted log first sees an epoch at its first remaining record.
 */
export function divergenceOf(replica: Log, leader: Log & Pick<ReplicaState, "leaderEpoch">): number | null {
  // A former leader also has an entry for an epoch in which it wrote nothing.
  const written = replica.epochs.filter(({ startOffset }) => startOffset < replica.logEnd);
  // Only this leader writes its epoch. A replica with more of it was merely read later than the leader.
  if ((written.at(-1)?.epoch ?? Infinity) >= leader.leaderEpoch) return null;
  let sharedEnd = replica.logEnd;
  for (const { epoch, startOffset } of written.toReversed()) {
    const known = leader.epochs.findLast((entry) => entry.epoch <= epoch);
    // If the leader's epochs are all newer, its log start has passed this one, which it may well have had.
    if (known === undefined || known.epoch === epoch) {
      const leaderEnd = leader.epochs.find((entry) => entry.epoch > epoch)?.startOffset ?? leader.logEnd;
      sharedEnd = Math.min(sharedEnd, leaderEnd);
      break;
    }
    sharedEnd = startOffset;
  }
  const from = Math.max(sharedEnd, replica.logStart);
  return from < replica.logEnd ? from : null;
}
