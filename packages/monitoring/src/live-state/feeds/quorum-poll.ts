import type { QuorumFields } from "@vitrine/api";
import type { NodeId } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { DescribeQuorumResponseReplicaState } from "@vitrine/protocol/types";
import { Admin } from "@vitrine/kafka-client";

const REQUEST_TIMEOUT_MS = 800;

export interface PolledQuorum {
  readonly leader: NodeId;
  readonly rows: readonly QuorumFields[];
}

/**
 * Queries the active controller for the quorum state (KIP-595). Needed for dedicated controllers, which have no HTTP
 * listener and so no view to subscribe to. Null if no controller responded, or the one that did is no longer the
 * leader.
 */
export async function pollQuorum(engine: Engine, nowMs: () => number): Promise<PolledQuorum | null> {
  const quorum = await new Admin(engine).describeQuorum(REQUEST_TIMEOUT_MS);
  if (quorum === null) return null;
  const { leaderId, leaderEpoch, highWatermark, currentVoters, observers } = quorum;
  const end = currentVoters.find((state) => state.replicaId === leaderId)?.logEndOffset ?? highWatermark;
  const row = (state: DescribeQuorumResponseReplicaState, voter: boolean): QuorumFields => {
    const leads = state.replicaId === leaderId;
    return {
      node: state.replicaId,
      role: leads ? "leader" : voter ? "follower" : "observer",
      voter,
      epoch: leaderEpoch,
      voted: -1,
      leader: leaderId,
      leo: state.logEndOffset,
      durable: -1,
      hw: leads ? highWatermark : -1,
      lag: state.logEndOffset < 0 ? null : Math.max(0, end - state.logEndOffset),
      fetch_age: leads ? 0 : state.lastFetchTimestamp < 0 ? null : Math.max(0, nowMs() - state.lastFetchTimestamp),
      snapshot: -1,
    };
  };
  const rows = [...currentVoters.map((state) => row(state, true)), ...observers.map((state) => row(state, false))];
  return { leader: leaderId, rows };
}
