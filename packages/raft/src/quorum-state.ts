/**
 * The states of a quorum node and their transitions (KIP-595, KIP-996).
 *
 *   Unattached   knows an epoch but not its leader. It queries the voters; a voter also runs its election timer.
 *   Prospective  (voter) runs a pre-vote in the current epoch, which writes nothing and disrupts no other node.
 *   Candidate    (voter) has started a new epoch, voted for itself, and requests votes.
 *   Leader       (voter) appends, serves fetches and advances the high watermark.
 *   Resigned     (voter) led this epoch and has stepped down; it serves nothing.
 *   Follower     knows the leader of its epoch and fetches from it.
 *
 *   Unattached  -> Prospective   election timeout
 *               -> Follower      BeginQuorumEpoch, or another node reports the leader
 *   Prospective -> Candidate     a majority granted the pre-vote; immediately if this is the only voter
 *               -> Follower      the leader is alive after all, or the pre-vote is lost and a leader is known
 *               -> Unattached    the pre-vote is lost and no leader is known
 *   Candidate   -> Leader        a majority granted the vote
 *               -> Unattached    the election is lost (same epoch; the vote for itself remains)
 *               -> Follower      another node won this epoch
 *   Leader      -> Resigned      graceful shutdown, or no majority fetched for 1.5 fetch timeouts
 *   Resigned    -> Prospective   election timeout
 *   Follower    -> Prospective   fetch timeout, or the leader refused a connection or resigned
 *               -> Candidate     the leader resigned and named this node as its first successor
 *               -> Unattached    (observer) it lost the leader
 *   any         -> Unattached    a higher epoch without a leader
 *   any         -> Follower      a higher epoch with a leader
 *
 * Observers are always Unattached or Follower. So is a restarted node, which never resumes leadership of an epoch
 * (KAFKA-10527). Invariants: the epoch never decreases; one vote per epoch; one leader per epoch.
 */
import type { NodeId, Offset } from "@vitrine/core";
import type { ParkedFetch } from "./parked-fetches.ts";
import type { SnapshotDownload } from "./snapshot-download.ts";
import type { VoterProgress } from "./voter-progress.ts";

export interface Unattached {
  readonly role: "unattached";
  readonly epoch: number;
  /** Infinity for observers. */
  electionAtMs: number;
  /** When to query the next voter for the leader. */
  discoverAtMs: number;
}

export interface Prospective {
  readonly role: "prospective";
  readonly epoch: number;
  /** The leader that this node followed before the pre-vote, or -1. */
  readonly leaderId: NodeId;
  readonly ballot: Ballot;
}

export interface Candidate {
  readonly role: "candidate";
  readonly epoch: number;
  readonly ballot: Ballot;
}

/** The voters' responses in one election. */
export interface Ballot {
  readonly granted: Set<NodeId>;
  /** Abstaining voters whose logs are not ahead of the candidate's (R62). */
  readonly endorsed: Set<NodeId>;
  readonly rejected: Set<NodeId>;
  /** Voters that refused the connection. They count as rejections until they reconnect. */
  readonly unreachable: Set<NodeId>;
  readonly endsAtMs: number;
  /** When to retry the failed vote requests. */
  retryAtMs: number;
}

export interface Leader {
  readonly role: "leader";
  readonly epoch: number;
  /** Offset of this epoch's LeaderChange record. */
  readonly epochStartOffset: Offset;
  /** The high watermark has passed epochStartOffset. */
  ready: boolean;
  readonly progress: VoterProgress;
  readonly parked: ParkedFetch[];
  /** When to send the next BeginQuorumEpoch to voters that are not fetching. */
  beginAtMs: number;
  /** Since when this node has had both a disk fault and a healthy successor (R51). */
  replaceableSinceMs: number | null;
}

export interface Resigned {
  readonly role: "resigned";
  readonly epoch: number;
  readonly preferredSuccessors: readonly NodeId[];
  electionAtMs: number;
}

export interface Follower {
  readonly role: "follower";
  readonly epoch: number;
  readonly leaderId: NodeId;
  /**
   * The leader counts as alive, and pre-votes are denied, until this time. Each successful fetch extends it; -1 before
   * the first.
   */
  leaderAliveUntilMs: number;
  /** When to start a pre-vote (voter) or to look for another leader (observer). */
  electionAtMs: number;
  /** The earliest time for the next fetch, which implements the retry backoff. */
  fetchAtMs: number;
  download: SnapshotDownload | null;
  /** The high watermark in the leader's last response, which may exceed the local log end. Null before the first. */
  leaderHighWatermark: number | null;
}

export type QuorumState = Unattached | Prospective | Candidate | Leader | Resigned | Follower;

/** The leader that this node reports to other nodes, or -1. */
export function leaderIdOf(state: QuorumState, nodeId: NodeId): NodeId {
  switch (state.role) {
    case "leader":
      return nodeId;
    case "follower":
    case "prospective":
      return state.leaderId;
    default:
      return -1;
  }
}
