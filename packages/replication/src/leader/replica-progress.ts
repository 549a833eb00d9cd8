/**
 * The leader's view of one follower, within one leader epoch. It starts as unknown in each epoch, so that progress
 * reported to another leader, or before the follower's last restart (KAFKA-15221), does not count.
 */
import type { NodeId, Offset } from "@vitrine/core";

export interface ProgressReport {
  readonly brokerEpoch: number;
  readonly fetchOffset: Offset;
  readonly durableEndOffset: Offset;
  readonly logStartOffset: Offset;
  /** The leader's log end when the report arrived. */
  readonly leaderEndOffset: Offset;
  readonly nowMs: number;
}

export class ReplicaProgress {
  readonly replicaId: NodeId;
  /** -1 until the first fetch of this leader epoch, or if the follower does not send it. */
  brokerEpoch = -1;
  /** Whether a fetch of this leader epoch has passed the divergence check. */
  hasFetched = false;
  fetchOffset = 0;
  /** Invariant: durableEndOffset <= fetchOffset. Never decreases within one broker epoch. */
  durableEndOffset = 0;
  logStartOffset = 0;
  /** The latest time as of which the follower has all of the leader's records; -Infinity if there is none. */
  lastCaughtUpMs: number;
  lastFetchMs: number;
  /**
   * Once the follower's durable end offset reaches `end`, it counts as caught up as of `atMs`. The target is fixed
   * until it is reached, so a slow disk under constant load still makes measurable progress.
   */
  #catchUpTarget: { end: number; atMs: number } | null = null;

  constructor(replicaId: NodeId, lastCaughtUpMs: number) {
    this.replicaId = replicaId;
    this.lastCaughtUpMs = lastCaughtUpMs;
    this.lastFetchMs = Number.NEGATIVE_INFINITY;
  }

  /**
   * Records a fetch that passed the divergence check. Reordered fetches never lower the progress, but a new broker
   * epoch resets it.
   */
  record(report: ProgressReport): void {
    if (report.brokerEpoch > this.brokerEpoch && this.hasFetched) {
      this.fetchOffset = 0;
      this.durableEndOffset = 0;
      this.#catchUpTarget = null;
    }
    this.brokerEpoch = Math.max(this.brokerEpoch, report.brokerEpoch);
    this.hasFetched = true;
    this.fetchOffset = Math.max(this.fetchOffset, report.fetchOffset);
    this.durableEndOffset = Math.max(this.durableEndOffset, Math.min(report.durableEndOffset, report.fetchOffset));
    this.logStartOffset = Math.max(this.logStartOffset, report.logStartOffset);
    this.lastFetchMs = report.nowMs;
    this.#measure(report.leaderEndOffset, report.nowMs);
  }

  /** Call before an append. A follower at `leaderEndOffset` was caught up until now, however old its last fetch is. */
  beforeLeaderAppend(leaderEndOffset: Offset, nowMs: number): void {
    if (this.#isAtLogEnd(leaderEndOffset)) this.lastCaughtUpMs = nowMs;
  }

  /** The time since the follower was last caught up, or 0 if it is caught up now. */
  behindMs(leaderEndOffset: Offset, nowMs: number): number {
    return this.#isAtLogEnd(leaderEndOffset) ? 0 : nowMs - this.lastCaughtUpMs;
  }

  /** Whether the follower was caught up within the last `lagMaxMs`. */
  isCaughtUp({
    leaderEndOffset,
    nowMs,
    lagMaxMs,
  }: {
    leaderEndOffset: Offset;
    nowMs: number;
    lagMaxMs: number;
  }): boolean {
    return this.behindMs(leaderEndOffset, nowMs) <= lagMaxMs;
  }

  #isAtLogEnd(leaderEndOffset: Offset): boolean {
    return this.hasFetched && this.durableEndOffset >= leaderEndOffset;
  }

  #measure(leaderEndOffset: number, nowMs: number): void {
    if (this.durableEndOffset >= leaderEndOffset) {
      this.lastCaughtUpMs = Math.max(this.lastCaughtUpMs, nowMs);
      this.#catchUpTarget = null;
      return;
    }
    if (this.#catchUpTarget && this.durableEndOffset >= this.#catchUpTarget.end) {
      this.lastCaughtUpMs = Math.max(this.lastCaughtUpMs, this.#catchUpTarget.atMs);
      this.#catchUpTarget = null;
    }
    this.#catchUpTarget ??= { end: leaderEndOffset, atMs: nowMs };
  }
}
