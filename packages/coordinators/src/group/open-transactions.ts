/**
 * Pending offset commits of open transactions. They are invisible until the commit marker, and an abort discards them.
 */
import type { PartitionIndex } from "@vitrine/core";
import type { OffsetCommitValue } from "@vitrine/protocol/types";

export interface PendingCommit {
  readonly value: OffsetCommitValue;
  /** The commit's position in log order, for comparison with `latestOrder`. */
  readonly order: number;
}

export class OpenTransactions {
  /** By producer id. Transaction timeouts bound how long an entry stays. */
  readonly #byProducer = new Map<number, Map<OffsetEntry, PendingCommit>>();

  add(producerId: number, entry: OffsetEntry, commit: PendingCommit): void {
    const commits = this.#byProducer.getOrInsertComputed(producerId, () => new Map());
    if (!commits.has(entry)) entry.openTransactions += 1;
    commits.set(entry, commit);
  }

  /** Removes and returns the pending commits of a transaction that has ended. */
  take(producerId: number): ReadonlyMap<OffsetEntry, PendingCommit> {
    const commits = this.#byProducer.get(producerId) ?? new Map<OffsetEntry, PendingCommit>();
    this.#byProducer.delete(producerId);
    for (const entry of commits.keys()) entry.openTransactions -= 1;
    return commits;
  }

  /** Discards the pending commits for a deleted offset, so that no open transaction restores it. */
  forget(entry: OffsetEntry): void {
    if (entry.openTransactions === 0) return;
    for (const commits of this.#byProducer.values()) commits.delete(entry);
    entry.openTransactions = 0;
  }
}

export interface OffsetEntry {
  readonly groupId: string;
  readonly topic: string;
  readonly partition: PartitionIndex;
  committed: OffsetCommitValue | null;
  latest: OffsetCommitValue | null;
  /** Records of this entry that are appended and not committed. */
  pending: number;
  /** The position of `latest` in log order, counted in offset records. */
  latestOrder: number;
  /** Open transactions with a pending commit for this partition. Requests for stable offsets must wait for them. */
  openTransactions: number;
}
