import { randomBelow, seededRandom, type Random } from "@vitrine/core";

/** Seeded random numbers. Each part of a run has its own stream, so that a change in one does not affect the others. */
export class SeededRandom {
  readonly random: Random;
  readonly #seed: number;

  constructor(seed: number) {
    this.#seed = seed;
    this.random = seededRandom(Math.imul(seed ^ 0x9e3779b9, 0x85ebca6b) ^ (seed >>> 13));
  }

  /** Derives an independent stream. Changing a stream's name changes the run of every seed. */
  stream(name: string): SeededRandom {
    let hash = this.#seed;
    for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), 0x01000193) ^ (hash >>> 15);
    return new SeededRandom(hash >>> 0);
  }

  /** An integer in [0, end). */
  below(end: number): number {
    return randomBelow(this.random, end);
  }

  /** Real number in [from, to). */
  between(from: number, to: number): number {
    return from + (this.random.nextUint32() / 0x1_0000_0000) * (to - from);
  }

  percent(percent: number): boolean {
    return this.between(0, 100) < percent;
  }

  pick<T>(items: readonly T[]): T {
    return items[this.below(items.length)]!;
  }
}
