/**
 * The timestamp of each group's first uncommitted record, per partition. A busy member commits faster than these
 * timestamps can be read from the leader, so the last one read is used briefly until the newest is known. It belongs to
 * an older record, so the time lag may be overstated, by at most the age of that reading.
 */
import type { TimeQuery } from "@vitrine/kafka-client";
import type { GroupEnds } from "./group-ends.ts";

/** A timestamp lookup, with the key of its row. */
export interface RowQuery extends TimeQuery {
  readonly key: string;
}

interface Entry {
  readonly time: number | null;
  readonly readAtMs: number;
}

/** A previous timestamp is reused for three rounds, after which the time lag is unknown. */
const REUSE_MS = 3_000;

export class WaitingTimes {
  readonly #ends: Pick<GroupEnds, "fetchMissing" | "timeAt">;
  readonly #entries = new Map<string, Entry>();

  constructor(ends: Pick<GroupEnds, "fetchMissing" | "timeAt">) {
    this.#ends = ends;
  }

  /** Returns null if the record has no timestamp, and undefined if it has not been fetched. */
  timeOf(query: RowQuery, nowMs: number): number | null | undefined {
    const known = this.#ends.timeAt(query);
    if (known !== undefined) return known;
    const entry = this.#entries.get(query.key);
    return entry !== undefined && nowMs - entry.readAtMs <= REUSE_MS ? entry.time : undefined;
  }

  /** Records that the row has no lag now, so its next unconsumed record must be newer. */
  markCaughtUp(key: string, nowMs: number): void {
    this.#entries.set(key, { time: nowMs, readAtMs: nowMs });
  }

  /** Fetches missing timestamps and end offsets. */
  async fetchMissing(
    unknownEnds: ReadonlyMap<string, ReadonlySet<number>>,
    queries: readonly RowQuery[],
    nowMs: number,
  ): Promise<void> {
    await this.#ends.fetchMissing(unknownEnds, queries);
    for (const query of queries) {
      const time = this.#ends.timeAt(query);
      if (time !== undefined) this.#entries.set(query.key, { time, readAtMs: nowMs });
    }
  }

  retainOnly(keys: ReadonlySet<string>): void {
    for (const key of this.#entries.keys()) if (!keys.has(key)) this.#entries.delete(key);
  }
}
