import type { TailRecord } from "../live/tail-record.ts";
import { readRecords } from "./read-records.ts";
import type { Isolation } from "./search-records.ts";

interface Position {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly isolation: Isolation;
  readonly signal: AbortSignal;
}

/** The next record in the partition; null if there is none. */
export async function recordAfter({ offset, ...position }: Position): Promise<TailRecord | null> {
  return (await readRecords({ ...position, offset: offset + 1, limit: 1, clamp: true }))[0] ?? null;
}

/**
 * The previous record in the partition; null if there is none. Compaction and transactions leave offset gaps, so the
 * search goes back in growing steps.
 */
export async function recordBefore({ offset, ...position }: Position): Promise<TailRecord | null> {
  for (let until = offset, step = 1; until > 0; step *= 4) {
    const from = Math.max(0, until - step);
    const found = await lastBetween({ ...position, offset: from }, until);
    if (found !== null) return found;
    until = from;
  }
  return null;
}

/** Responses are limited in size, so the range can take several requests. */
async function lastBetween({ offset, ...position }: Position, until: number): Promise<TailRecord | null> {
  let last: TailRecord | null = null;
  for (let next = offset; next < until;) {
    const found: TailRecord | undefined = (
      await readRecords({ ...position, offset: next, until, limit: 1_000, clamp: true })
    ).at(-1);
    if (found === undefined) break;
    last = found;
    next = found.offset + 1;
  }
  return last;
}
