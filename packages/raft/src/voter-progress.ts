/**
 * The leader's view of its replicas: each one's end offset and last fetch time. Computes the high watermark and the
 * check-quorum deadline. Only voters count; observers are tracked for reporting.
 */
import type { NodeId, Offset } from "@vitrine/core";

export interface ReplicaProgress {
  readonly isVoter: boolean;
  /** -1 until a fetch passes the divergence check in this epoch. A voter's log is durable up to this offset. */
  fetchOffset: number;
  /** -1: never. */
  lastFetchMs: number;
  lastCaughtUpMs: number;
  /** The leader's log end offset at the last fetch. A replica that reaches it was caught up as of that fetch. */
  leaderEndAtLastFetch: number;
  avoidsLeadership: boolean;
}

export class VoterProgress {
  readonly #selfId: NodeId;
  readonly #voters: readonly NodeId[];
  readonly #replicas = new Map<NodeId, ReplicaProgress>();
  readonly #since: number;
  readonly #observersMax: number;

  constructor(options: { selfId: NodeId; voters: readonly NodeId[]; observersMax: number; nowMs: number }) {
    this.#selfId = options.selfId;
    this.#voters = options.voters;
    this.#since = options.nowMs;
    this.#observersMax = options.observersMax;
    for (const id of options.voters) if (id !== options.selfId) this.#replicas.set(id, newProgress(true));
  }

  get replicas(): ReadonlyMap<NodeId, ReplicaProgress> {
    return this.#replicas;
  }

  /**
   * Records a fetch that passed the divergence check (KAFKA-13141). A stale duplicate may lower the replica's offset,
   * but never lowers the high watermark.
   */
  recordFetch(
    nodeId: NodeId,
    at: { fetchOffset: Offset; leaderEndOffset: Offset; avoidsLeadership: boolean; nowMs: number },
  ): void {
    const replica = this.#replica(nodeId);
    if (at.fetchOffset >= at.leaderEndOffset) replica.lastCaughtUpMs = at.nowMs;
    else if (replica.lastFetchMs >= 0 && at.fetchOffset >= replica.leaderEndAtLastFetch)
      replica.lastCaughtUpMs = Math.max(replica.lastCaughtUpMs, replica.lastFetchMs);
    replica.fetchOffset = at.fetchOffset;
    replica.lastFetchMs = at.nowMs;
    replica.avoidsLeadership = at.avoidsLeadership;
    replica.leaderEndAtLastFetch = at.leaderEndOffset;
  }

  /** Records liveness without progress, for a replica that has diverged or is downloading a snapshot. */
  recordContact(nodeId: NodeId, nowMs: number): void {
    this.#replica(nodeId).lastFetchMs = nowMs;
  }

  /** The largest offset that is durable on a majority of voters, or -1 until a majority has reported one. */
  majorityEnd(selfDurableEnd: Offset): number {
    const ends = this.#voters.map((id) => (id === this.#selfId ? selfDurableEnd : this.#replicas.get(id)!.fetchOffset));
    ends.sort((a, b) => b - a);
    return ends[Math.floor(this.#voters.length / 2)] ?? -1;
  }

  /**
   * The latest time since which a majority, including this node, has been in contact. Infinity for a sole voter, which
   * never fails check-quorum (KAFKA-16144).
   */
  majorityContactMs(): number {
    if (this.#voters.length === 1) return Number.POSITIVE_INFINITY;
    const times = this.#voters.map((id) =>
      id === this.#selfId ? Number.POSITIVE_INFINITY : Math.max(this.#since, this.#replicas.get(id)!.lastFetchMs),
    );
    times.sort((a, b) => b - a);
    return times[Math.floor(this.#voters.length / 2)]!;
  }

  /** Other voters, most caught up first. Among equals, those with a healthy disk come first. */
  successors(): NodeId[] {
    const others = this.#voters.filter((id) => id !== this.#selfId);
    return others.sort((a, b) => {
      const [first, second] = [this.#replicas.get(a)!, this.#replicas.get(b)!];
      const byHealth = Number(first.avoidsLeadership) - Number(second.avoidsLeadership);
      return second.fetchOffset - first.fetchOffset || byHealth || a - b;
    });
  }

  #replica(nodeId: NodeId): ReplicaProgress {
    let replica = this.#replicas.get(nodeId);
    if (!replica) {
      const otherVoterCount = this.#voters.length - 1;
      if (this.#replicas.size - otherVoterCount >= this.#observersMax) this.#forgetOldestObserver();
      replica = newProgress(false);
      this.#replicas.set(nodeId, replica);
    }
    return replica;
  }

  #forgetOldestObserver(): void {
    let oldest: NodeId | null = null;
    let oldestMs = Number.POSITIVE_INFINITY;
    for (const [id, replica] of this.#replicas) {
      if (replica.isVoter || replica.lastFetchMs >= oldestMs) continue;
      oldest = id;
      oldestMs = replica.lastFetchMs;
    }
    if (oldest !== null) this.#replicas.delete(oldest);
  }
}

function newProgress(isVoter: boolean): ReplicaProgress {
  return {
    isVoter,
    fetchOffset: -1,
    lastFetchMs: -1,
    lastCaughtUpMs: -1,
    leaderEndAtLastFetch: -1,
    avoidsLeadership: false,
  };
}
