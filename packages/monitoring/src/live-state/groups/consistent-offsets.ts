import type { Ends } from "@vitrine/core";
import type { TrackedCommit } from "./group-tracker.ts";

/** A committed offset and log bounds that are consistent with each other. */
export interface OffsetPair {
  readonly commit: TrackedCommit | null;
  readonly bounds: Ends;
}

interface Shown {
  readonly commit: TrackedCommit | null;
  /** When the committed offset first exceeded the reported end offset, or null if it does not. */
  readonly aheadSinceMs: number | null;
}

/**
 * End offsets are updated at least once per second, so a commit that is still ahead after this is really past the end.
 */
const END_FOLLOWS_MS = 3_000;
/** The limit on tracked partitions, over all groups. */
const PARTITIONS_MAX = 100_000;

/**
 * Keeps committed and end offsets consistent. The coordinator reports commits and the leader reports end offsets
 * independently, so a commit can arrive before the end offset it was read up to. Until the end offset catches up, the
 * previous commit is shown; if there is none, the end offset is shown as unknown. A manual commit past the end is shown
 * after END_FOLLOWS_MS.
 */
export class ConsistentOffsets {
  readonly #shown = new Map<string, Shown>();

  take(key: string, commit: TrackedCommit | null, bounds: Ends, nowMs: number): OffsetPair {
    const shown = this.#shown.get(key);
    if (commit === null || bounds.end === null || commit.offset <= bounds.end) {
      this.#store(key, { commit, aheadSinceMs: null });
      return { commit, bounds };
    }
    const since = shown?.aheadSinceMs ?? nowMs;
    if (nowMs - since >= END_FOLLOWS_MS) return { commit, bounds };
    const before = shown?.commit ?? null;
    this.#store(key, { commit: before, aheadSinceMs: since });
    return before === null ? { commit, bounds: { ...bounds, end: null } } : { commit: before, bounds };
  }

  retainOnly(keys: ReadonlySet<string>): void {
    for (const key of this.#shown.keys()) if (!keys.has(key)) this.#shown.delete(key);
  }

  #store(key: string, shown: Shown): void {
    if (this.#shown.has(key) || this.#shown.size < PARTITIONS_MAX) this.#shown.set(key, shown);
  }
}
