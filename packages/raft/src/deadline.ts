import { unreachable } from "@vitrine/core";
import { isWritten } from "./follower.ts";
import { quorumLostAtMs } from "./leader.ts";
import type { RaftCore } from "./raft-core.ts";

/** The time of this node's next timeout or retry, or Infinity if it has none. */
export function deadlineOf(core: RaftCore): number {
  const { state } = core;
  switch (state.role) {
    case "unattached":
      return core.inFlight.hasType("fetch") ? state.electionAtMs : Math.min(state.electionAtMs, state.discoverAtMs);
    case "prospective":
    case "candidate":
      return Math.min(state.ballot.endsAtMs, state.ballot.retryAtMs);
    case "resigned":
      return state.electionAtMs;
    case "leader": {
      const single = core.config.voters.length === 1;
      const parkedAt = state.parked.reduce((at, p) => Math.min(at, p.deadlineMs), Number.POSITIVE_INFINITY);
      return Math.min(single ? Number.POSITIVE_INFINITY : state.beginAtMs, quorumLostAtMs(core, state), parkedAt);
    }
    case "follower": {
      const awaitsDisk = !isWritten(core) && !core.bypassesDisk;
      const isWaiting = core.inFlight.hasType("fetch") || core.inFlight.hasType("fetchSnapshot") || awaitsDisk;
      return isWaiting ? state.electionAtMs : Math.min(state.electionAtMs, state.fetchAtMs);
    }
    default:
      return unreachable(state);
  }
}
