/**
 * Partitions with a metadata change that is not yet applied. A topic may have thousands of partitions, and a failed
 * broker may have led thousands, so changes are applied in slices: one slice per turn, and the next once the previous
 * slice's writes are on disk. Heartbeats, elections and writes therefore never wait for more than one slice.
 */
import type { PartitionIndex, Uuid } from "@vitrine/core";
import type { LogKey } from "@vitrine/storage/log";
import type { Partition } from "@vitrine/replication";
import type { Runtime } from "../runtime/runtime.ts";

export interface ChangedPartition {
  readonly topicId: Uuid;
  readonly topicName: string;
  readonly partition: PartitionIndex;
}

export interface ChangeHandler {
  /** Applies the current metadata; changes in between are never seen. Returns whether it created or removed a log. */
  change(key: LogKey, changed: ChangedPartition): boolean;
  /** Applies a change of brokers or configs to a partition whose assignment is unchanged. */
  review(partition: Partition): void;
}

/** Role changes in one slice. */
export const CHANGES_PER_TURN = 200;
/** Creating or removing a log counts as this many role changes: it takes longer here, on the disk and in the views. */
export const LOG_CHANGE_COST = 4;
/** Reviews are cheaper than changes, because most of them have no effect. */
const REVIEWS_PER_CHANGE = 5;

/** Changes in arrival order, except that partitions to be led here come first: they cannot be written until then. */
class ChangeQueue {
  readonly leaderless = new Map<LogKey, ChangedPartition>();
  readonly others = new Map<LogKey, ChangedPartition>();

  get size(): number {
    return this.leaderless.size + this.others.size;
  }

  get(key: LogKey): ChangedPartition | undefined {
    return this.leaderless.get(key) ?? this.others.get(key);
  }

  delete(key: LogKey): void {
    if (!this.leaderless.delete(key)) this.others.delete(key);
  }
}

export class ChangedPartitions {
  readonly #turn: Pick<Runtime, "afterThisTurn" | "enqueue">;
  readonly #handler: ChangeHandler;
  readonly #perTurn: number;
  /** Changes of open replicas that stay on this broker. They come first, so that a large topic delays no failover. */
  readonly #roles = new ChangeQueue();
  /** Replicas to open or remove. */
  readonly #replicas = new ChangeQueue();
  readonly #outdated = new Set<Partition>();
  /** Whether the previous slice's writes are still uncommitted. */
  #isWriting = false;
  /** The remaining budget for changes that requests apply ahead of their slice. */
  #onDemand: number;

  constructor(turn: Pick<Runtime, "afterThisTurn" | "enqueue">, handler: ChangeHandler, perTurn = CHANGES_PER_TURN) {
    this.#turn = turn;
    this.#handler = handler;
    this.#perTurn = perTurn;
    this.#onDemand = perTurn;
  }

  get isEmpty(): boolean {
    return this.#roles.size === 0 && this.#replicas.size === 0 && this.#outdated.size === 0;
  }

  /**
   * Queues a change, replacing a pending one. `becomesLeader` gives it priority. `isRoleChange`: the replica is open
   * and stays on this broker.
   */
  add(key: LogKey, changed: ChangedPartition, becomesLeader: boolean, isRoleChange: boolean): void {
    const isFirst = becomesLeader || this.#roles.leaderless.has(key) || this.#replicas.leaderless.has(key);
    this.#forget(key);
    const queue = isRoleChange ? this.#roles : this.#replicas;
    (isFirst ? queue.leaderless : queue.others).set(key, changed);
  }

  review(partitions: Iterable<Partition>): void {
    for (const partition of partitions) this.#outdated.add(partition);
  }

  /**
   * Applies a partition's pending change for a request. The budget per turn is limited, because a fetch can name
   * thousands of partitions.
   */
  applyNow(key: LogKey): void {
    const changed = this.#pending(key);
    if (!changed || this.#onDemand <= 0) return;
    this.#forget(key);
    this.#onDemand -= this.#apply(key, changed);
  }

  /** Applies the next slice. Call it in every turn. */
  applySlice(): void {
    this.#onDemand = this.#perTurn;
    if (this.isEmpty || this.#isWriting) return;
    let left = this.#perTurn;
    for (const waiting of [this.#roles, this.#replicas].flatMap(({ leaderless, others }) => [leaderless, others]))
      for (const [key, changed] of waiting) {
        if (left <= 0) break;
        waiting.delete(key);
        left -= this.#apply(key, changed);
      }
    left = this.#perTurn * REVIEWS_PER_CHANGE;
    for (const partition of this.#outdated) {
      if (left === 0) break;
      left -= 1;
      // A review can give the partition a role, and would take it from the assignment that is about to be replaced.
      if (this.#pending(partition.log.descriptor.key)) continue;
      this.#outdated.delete(partition);
      this.#handler.review(partition);
    }
    if (this.isEmpty) return;
    this.#isWriting = true;
    const resume = () => {
      this.#isWriting = false;
      // Schedule a turn for the next slice.
      this.#turn.enqueue(() => {});
    };
    this.#turn.afterThisTurn(resume, resume);
  }

  #pending(key: LogKey): ChangedPartition | undefined {
    return this.#roles.get(key) ?? this.#replicas.get(key);
  }

  /** Returns the cost of the change. */
  #apply(key: LogKey, changed: ChangedPartition): number {
    return this.#handler.change(key, changed) ? LOG_CHANGE_COST : 1;
  }

  #forget(key: LogKey): void {
    this.#roles.delete(key);
    this.#replicas.delete(key);
  }
}
