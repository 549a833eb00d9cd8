/**
 * The timestamp of each group's first uncommitted record, per partition. A busy member commits faster than these
 * timestamps can be read from the leader, so the last one read is used briefly until the newest is known. It belongs to
 * an older record, so the time lag may be overstated, by at most the age of that reading.
 */
import type { TimeQuery } from "@vitrine/operations";
import type { GroupEnds } from "./group-ends.ts";

/** A timestamp lookup, with the key of its row. */
export interface RowQuestion extends TimeQuery {
  readonly key: string;
}

interface Held {
  readonly time: number | null;
  readonly readAtMs: number;
}

/** A previous timestamp is reused for three rounds, after which the time lag is unknown. */
const HELD_MS = 3_000;

export class WaitingTimes {
  readonly #ends: Pick<GroupEnds, "ask" | "timeAt">;
  readonly #held = new Map<string, Held>();

  constructor(ends: Pick<GroupEnds, "ask" | "timeAt">) {
    this.#ends = ends;
  }

  /** Returns null if the record has no timestamp, and undefined if it has not been fetched. */
  timeOf(question: RowQuestion, nowMs: number): number | null | undefined {
    const known = this.#ends.timeAt(question);
    if (known !== undefined) return known;
    const held = this.#held.get(question.key);
    return held !== undefined && nowMs - held.readAtMs <= HELD_MS ? held.time : undefined;
  }

  /** Records that the row has no lag now, so its next unconsumed record must be newer. */
  nothingWaits(key: string, nowMs: number): void {
    this.#held.set(key, { time: nowMs, readAtMs: nowMs });
  }

  /** Fetches missing timestamps and end offsets. */
  async ask(
    unknownEnds: ReadonlyMap<string, ReadonlySet<number>>,
    questions: readonly RowQuestion[],
    nowMs: number,
  ): Promise<void> {
    await this.#ends.ask(unknownEnds, questions);
    for (const question of questions) {
      const time = this.#ends.timeAt(question);
      if (time !== undefined) this.#held.set(question.key, { time, readAtMs: nowMs });
    }
  }

  keepOnly(keys: ReadonlySet<string>): void {
    for (const key of this.#held.keys()) if (!keys.has(key)) this.#held.delete(key);
  }
}
