/**
 * Partitions with a metadata change that is not yet applied. A topic may have thousands of partitions, and a failed
 * broker may have led thousands, so changes are applied in slices: one slice per turn, and the next once the previous
 * slice's writes are on disk. Heartbeats, elections and writes therefore never wait for more than one slice.
 */
import type { PartitionIndex, Uuid } from "@vitrine/core";
import type { LogKey } from "@vitrine/log";
import type { Partition } from "@vitrine/replication";
import type { Runtime } from "../runtime/runtime.ts";

export interface ChangedPartition {
  readonly topicId: Uuid;
  readonly topicName: string;
  readonly partition: PartitionIndex;
}

export interface ChangeTaker {
  /** Becomes what metadata says now; changes in between are never seen. */
  change(key: LogKey, changed: ChangedPartition): void;
  /** The partition is as it was; brokers or settings are not. */
  review(partition: Partition): void;
}

/** Changes of a slice: each opens a log or takes up a role. */
export const CHANGES_PER_TURN = 200;
/** A review mostly finds nothing to do. */
const REVIEWS_PER_CHANGE = 5;

export class ChangedPartitions {
  readonly #turn: Pick<Runtime, "afterThisTurn" | "enqueue">;
  readonly #taker: ChangeTaker;
  readonly #perTurn: number;
  /** Partitions that are to be led here: nobody can write to them until then. */
  readonly #leaderless = new Map<LogKey, ChangedPartition>();
  readonly #others = new Map<LogKey, ChangedPartition>();
  readonly #outdated = new Set<Partition>();
  /** What the last slice wrote is on its way to the disk. */
  #isWriting = false;
  /** Changes that requests may still take up before their turn. */
  #onDemand: number;

  constructor(turn: Pick<Runtime, "afterThisTurn" | "enqueue">, taker: ChangeTaker, perTurn = CHANGES_PER_TURN) {
    this.#turn = turn;
    this.#taker = taker;
    this.#perTurn = perTurn;
    this.#onDemand = perTurn;
  }

  get isEmpty(): boolean {
    return this.#leaderless.size === 0 && this.#others.size === 0 && this.#outdated.size === 0;
  }

  /** A newer change takes the place of one that waits. `isAwaited`: this broker becomes its leader. */
  add(key: LogKey, changed: ChangedPartition, isAwaited: boolean): void {
    const isFirst = isAwaited || this.#leaderless.has(key);
    this.#forget(key);
    (isFirst ? this.#leaderless : this.#others).set(key, changed);
  }

  review(partitions: Iterable<Partition>): void {
    for (const partition of partitions) this.#outdated.add(partition);
  }

  /** Whoever asks for a partition that waits finds it changed: within bounds, because a fetch may ask for thousands. */
  takeUpNow(key: LogKey): void {
    const changed = this.#leaderless.get(key) ?? this.#others.get(key);
    if (!changed || this.#onDemand === 0) return;
    this.#onDemand -= 1;
    this.#forget(key);
    this.#taker.change(key, changed);
  }

  /** The next slice. Call in every turn. */
  takeUp(): void {
    this.#onDemand = this.#perTurn;
    if (this.isEmpty || this.#isWriting) return;
    let left = this.#perTurn;
    for (const waiting of [this.#leaderless, this.#others])
      for (const [key, changed] of waiting) {
        if (left === 0) break;
        left -= 1;
        waiting.delete(key);
        this.#taker.change(key, changed);
      }
    left = this.#perTurn * REVIEWS_PER_CHANGE;
    for (const partition of this.#outdated) {
      if (left === 0) break;
      left -= 1;
      this.#outdated.delete(partition);
      this.#taker.review(partition);
    }
    if (this.isEmpty) return;
    this.#isWriting = true;
    this.#turn.afterThisTurn(() => {
      this.#isWriting = false;
      // The next slice is a matter of the next turn.
      this.#turn.enqueue(() => {});
    });
  }

  #forget(key: LogKey): void {
    this.#leaderless.delete(key);
    this.#others.delete(key);
  }
}
