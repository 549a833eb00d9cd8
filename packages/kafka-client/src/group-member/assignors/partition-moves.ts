/**
 * Tracks the partition moves of a balancing run to avoid swaps within a topic. If a partition moved from A to B and
 * another of the same topic would move from B to A, the first one moves back instead.
 */
import type { TopicPartition } from "@vitrine/core";
import { partitionId } from "./assignor.ts";

interface Move {
  readonly from: string;
  readonly to: string;
}

export class PartitionMoves {
  /** The original and the current owner of each moved partition. */
  readonly #moves = new Map<string, Move & { readonly at: TopicPartition }>();

  /** The partition to move in place of `at`, which may be `at` itself. */
  better(at: TopicPartition, from: string, to: string): TopicPartition {
    const origin = this.#moves.get(partitionId(at))?.from ?? from;
    for (const move of this.#moves.values()) {
      if (move.at.topic === at.topic && move.from === to && move.to === origin) return move.at;
    }
    return at;
  }

  record(at: TopicPartition, from: string, to: string): void {
    const id = partitionId(at);
    const origin = this.#moves.get(id)?.from ?? from;
    this.#moves.delete(id);
    if (origin !== to) this.#moves.set(id, { at, from: origin, to });
  }
}
