/** Tracks which group member owns each partition and how long partitions had no owner, starting at `begin`. */
import type { LabClient } from "@vitrine/api";

export class Ownership {
  readonly #partitions: number;
  readonly #owners = new Map<number, string>();
  /** When each unowned partition was released. */
  readonly #idleSinceMs = new Map<number, number>();
  #generations = new Set<number>();
  #revocations = 0;
  #idleMs = 0;

  constructor(partitions: number) {
    this.#partitions = partitions;
  }

  get isComplete(): boolean {
    return this.#owners.size === this.#partitions;
  }

  begin(): void {
    this.#generations = new Set();
    this.#revocations = 0;
    this.#idleMs = 0;
  }

  /** Replaces the member's assignment. */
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
      this.#idleMs += nowMs - (this.#idleSinceMs.get(partition) ?? nowMs);
      this.#idleSinceMs.delete(partition);
      this.#owners.set(partition, member);
    }
  }

  release(member: string, partitions: readonly number[], nowMs: number): void {
    for (const partition of partitions) {
      if (this.#owners.get(partition) !== member) continue;
      this.#owners.delete(partition);
      this.#idleSinceMs.set(partition, nowMs);
      this.#revocations += 1;
    }
  }

  releaseAll(member: string, nowMs: number): void {
    const owned = [...this.#owners].filter(([, owner]) => owner === member).map(([partition]) => partition);
    this.release(member, owned, nowMs);
  }

  /** Includes the idle time of partitions that are still unowned. */
  counts(nowMs: number): LabClient["counts"] {
    const open = [...this.#idleSinceMs.values()].reduce((sum, sinceMs) => sum + nowMs - sinceMs, 0);
    return {
      rebalances: this.#generations.size,
      taken_away: this.#revocations,
      standstill_ms: Math.round(this.#idleMs + open),
    };
  }
}
