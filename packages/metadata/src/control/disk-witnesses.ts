/**
 * Finds the witnesses of a broker's disk fault: the brokers whose own disks kept committing during it (DH5). A broker
 * that merely reports no fault may share the disk and not have noticed yet. A new controller starts without this state.
 */
import type { DiskFault, NodeId } from "@vitrine/core";
import type { DiskHealthReport } from "../disk-report.ts";

interface Episode {
  readonly fault: DiskFault;
  /** When each healthy broker reported the first and the last commit of its current series. */
  readonly commits: Map<NodeId, { readonly firstMs: number; lastMs: number }>;
  readonly witnesses: Set<NodeId>;
  /** The metadata offset at which the partitions were last reviewed with these witnesses. */
  reviewedOffset: number;
}

export class DiskWitnesses {
  readonly #confirmMs: number;
  readonly #episodes = new Map<NodeId, Episode>();
  readonly #tickets = new Map<NodeId, number>();

  constructor(confirmMs: number) {
    this.#confirmMs = confirmMs;
  }

  /** Returns whether the broker should make a probe write, because it could become a witness. */
  report(id: NodeId, report: DiskHealthReport, nowMs: number): boolean {
    const { fault, committedTicket } = report;
    const hasCommitted = committedTicket > (this.#tickets.get(id) ?? Infinity);
    this.#tickets.set(id, committedTicket);
    if (fault === null || report.isRecovering) this.#episodes.delete(id);
    else if (this.#episodes.get(id)?.fault !== fault)
      this.#episodes.set(id, { fault, commits: new Map(), witnesses: new Set(), reviewedOffset: -1 });
    let needsProbe = false;
    for (const episode of this.#episodes.values()) {
      if (fault !== null || (episode.fault === "full" && !report.hasRoom)) dismiss(episode, id);
      else if (!episode.witnesses.has(id)) {
        if (hasCommitted) this.#recordCommit(episode, id, nowMs);
        needsProbe = true;
      }
    }
    return needsProbe;
  }

  /** The broker was fenced or has restarted, so its earlier reports no longer count. */
  forget(id: NodeId): void {
    this.#episodes.delete(id);
    this.#tickets.delete(id);
    for (const episode of this.#episodes.values()) dismiss(episode, id);
  }

  /** The witnesses of this broker's fault, if its partitions are due for a review; otherwise null. */
  takeReview(id: NodeId, metadataOffset: number, nowMs: number): ReadonlySet<NodeId> | null {
    const episode = this.#episodes.get(id);
    if (!episode || episode.witnesses.size === 0 || episode.reviewedOffset === metadataOffset) return null;
    // Without this wait, the first witness would receive every leadership.
    for (const [other, { firstMs }] of episode.commits)
      if (!episode.witnesses.has(other) && nowMs < firstMs + 1.5 * this.#confirmMs) return null;
    episode.reviewedOffset = metadataOffset;
    return episode.witnesses;
  }

  #recordCommit(episode: Episode, id: NodeId, nowMs: number): void {
    const series = episode.commits.get(id);
    // One commit before a shared stall and one after it prove nothing.
    if (!series || nowMs - series.lastMs >= this.#confirmMs) episode.commits.set(id, { firstMs: nowMs, lastMs: nowMs });
    else if (nowMs - series.firstMs < this.#confirmMs) series.lastMs = nowMs;
    else {
      episode.witnesses.add(id);
      episode.reviewedOffset = -1;
    }
  }
}

function dismiss(episode: Episode, id: NodeId): void {
  episode.commits.delete(id);
  episode.witnesses.delete(id);
}
