/** Recovery of a voter that has lost part of its log or its vote (R60 to R64). */
import { type NodeId, type Offset, ZERO_UUID } from "@vitrine/core";
import type { VoteRequest } from "./messages.ts";
import type { RaftCore } from "./raft-core.ts";

export function voteRequestOf(core: RaftCore, voterId: NodeId, preVote: boolean): VoteRequest {
  return {
    type: "vote",
    clusterId: core.config.clusterId,
    preVote,
    candidateEpoch: core.epoch,
    candidateId: core.selfId,
    candidateDirectoryId: core.config.directoryId,
    voterId,
    voterDirectoryId: ZERO_UUID,
    lastEpoch: core.lastEpoch(),
    lastOffset: core.log.logEndOffset,
  };
}

/**
 * The replica id for the next fetch. A forgotten vote may have elected a newer leader than the one that this node
 * follows, so its fetches must not count until every other voter has reported its epoch (R61).
 */
export function nextFetcherId({ recovery, selfId, bypassesDisk }: RaftCore, isDurable: boolean): NodeId {
  if (recovery === null) return isDurable ? selfId : -1;
  recovery.isCounted = isDurable && !bypassesDisk && recovery.pendingVoters.size === 0;
  return recovery.isCounted ? selfId : -1;
}

/** Queries the epochs of the remaining voters with pre-votes, which change no state. */
export function requestEpochs(core: RaftCore): void {
  for (const voterId of core.recovery?.pendingVoters ?? [])
    if (!core.inFlight.has(voterId, "vote")) core.send(voterId, voteRequestOf(core, voterId, true));
}

/** Truncates a follower's log at an unreadable batch, so that the records are fetched again (R64). */
export function discardFrom(core: RaftCore, offset: Offset): void {
  core.beginRecovery();
  core.inFlight.clear();
  core.save();
  core.log.truncateTo(offset, { unclean: true });
  core.writtenTicket = core.store.nextTicket;
}
