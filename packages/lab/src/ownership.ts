/** Tracks which group member owns each partition and how long partitions had no owner, starting at `begin`. */
import type { LabClient } from "@vitrine/api";

export class Ownership {
  readonly #partitions: number;
  readonly #owners = new Map<number, string>();
  /** Since when a partition has no owner. */
  readonly #idleSinceMs = new Map<number, number>();
  #generations = new Set<number>();
  #takenAway = 0;
  #standstillMs = 0;

  constructor(partitions: number) {
    this.#partitions = partitions;
  }

  get isComplete(): boolean {
    return this.#owners.size === this.#partitions;
  }

  begin(): void {
    this.#generations = new Set();
    this.#takenAway = 0;
    this.#standstillMs = 0;
  }

  /** The member has exactly these now. */
  assign(
    member: string,
    partitions: readonly number[],
    { generation, nowMs }: { generation: number; nowMs: number },
  ): void {
    this.#generations.add(generation);
    const gone = [...this.#owners].filter(([partition, owner]) => owner === member && !partitions.includes(partition));
    this.release(
      member,
      gone.map(([partition]) => partition),
      nowMs,
    );
    for (const partition of partitions) {
      this.#standstillMs += nowMs - (this.#idleSinceMs.get(partition) ?? nowMs);
      this.#idleSinceMs.delete(partition);
      this.#owners.set(partition, member);
    }
  }

  release(member: string, partitions: readonly number[], nowMs: number): void {
    for (const partition of partitions) {
      if (this.#owners.get(partition) !== member) continue;
      this.#owners.delete(partition);
      this.#idleSinceMs.set(partition, nowMs);
      this.#takenAway += 1;
    }
  }

  releaseAll(member: string, nowMs: number): void {
    const owned = [...this.#owners].filter(([, owner]) => owner === member).map(([partition]) => partition);
    this.release(member, owned, nowMs);
  }

  /** Partitions without an owner count up to now. */
  counts(nowMs: number): LabClient["counts"] {
    const open = [...this.#idleSinceMs.values()].reduce((sum, sinceMs) => sum + nowMs - sinceMs, 0);
    return {
      rebalances: this.#generations.size,
      taken_away: this.#takenAway,
      standstill_ms: Math.round(this.#standstillMs + open),
    };
  }
}
