/**
 * Translates source offsets to target offsets. Offsets between two syncs are unknown, so the result is never past what
 * was consumed.
 */
import type { OffsetSync } from "./mirror-records.ts";

/** The maximum number of offset syncs retained per partition. Older ones are thinned out. */
const PAIRS_MAX = 64;

interface Pair {
  readonly upstream: number;
  readonly downstream: number;
}

export class OffsetSyncs {
  readonly #partitions = new Map<string, Pair[]>();

  add({ topic, partition, upstream, downstream }: OffsetSync): void {
    const key = `${topic}-${partition}`;
    const pairs = this.#partitions.get(key) ?? [];
    // The source topic or its copy was recreated or truncated: later pairs describe records that are gone.
    while (pairs.length > 0 && (pairs.at(-1)!.upstream >= upstream || pairs.at(-1)!.downstream >= downstream))
      pairs.pop();
    pairs.push({ upstream, downstream });
    // Most groups are near the log end, so drop every second pair of the older half.
    if (pairs.length > PAIRS_MAX)
      pairs.splice(0, PAIRS_MAX / 2, ...pairs.slice(0, PAIRS_MAX / 2).filter((_, i) => i % 2 === 0));
    this.#partitions.set(key, pairs);
  }

  /** Translates a committed offset. Returns null if it precedes all known syncs. */
  translate(topic: string, partition: number, upstream: number): number | null {
    const pair = this.#partitions.get(`${topic}-${partition}`)?.findLast((known) => known.upstream <= upstream);
    if (pair === undefined) return null;
    return pair.upstream === upstream ? pair.downstream : pair.downstream + 1;
  }
}
