/** Counts occurrences of names. Names with a count of zero are removed. */
export class Tally {
  readonly #counts = new Map<string, number>();

  add(name: string, by: 1 | -1): void {
    const count = this.of(name) + by;
    if (count > 0) this.#counts.set(name, count);
    else this.#counts.delete(name);
  }

  of(name: string): number {
    return this.#counts.get(name) ?? 0;
  }

  has(name: string): boolean {
    return this.#counts.has(name);
  }

  get size(): number {
    return this.#counts.size;
  }

  keys(): Iterable<string> {
    return this.#counts.keys();
  }

  /** The most frequent name, or null if there is none. Ties go to the earliest. */
  get most(): string | null {
    let best: string | null = null;
    for (const name of this.#counts.keys()) if (best === null || this.of(name) > this.of(best)) best = name;
    return best;
  }
}
