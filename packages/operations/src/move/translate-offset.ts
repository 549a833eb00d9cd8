/** Translates a source offset exactly. Where the offset map has dropped the gaps, it compares the records. */
import { boundsOf, firstRecords, scan, type Span } from "./cluster.ts";
import type { PartitionCopy } from "./copy-partition.ts";
import { isGapless, type OffsetWindow } from "./offset-map.ts";
import { fingerprintOf, isSameRecord } from "./record-identity.ts";
import { isCompacted } from "./topic-settings.ts";

/** How many source records one pass searches for in the copy. Usually the first one is found. */
const CANDIDATES_MAX = 10_000;

/** The offset in the copy of the first record that the source has at or after `offset`. */
export async function translateOffset(copy: PartitionCopy, offset: number): Promise<number> {
  const window = copy.map.locate(offset);
  if (typeof window === "number") return window;
  const shift = isGapless(window) ? window.from.copy - window.from.source : null;
  if (isCompacted(copy.settings)) {
    // Tombstones that the move has added can make a window look gapless, so the shift is checked against a record.
    const [next] = shift === null ? [] : await firstRecords(copy.from, offset, window.to.source, 1);
    if (shift !== null && next !== undefined) {
      const [found] = await firstRecords(copy.to, next.offset + shift, next.offset + shift + 1, 1);
      if (found !== undefined && isSameRecord(found, next)) return found.offset;
    }
    return findByContent(copy, window, offset);
  }
  if (shift !== null) return offset + shift;
  let following = 0;
  await scan(copy.from, offset, window.to.source, () => void (following += 1));
  return window.to.copy - following;
}

/** Ascending spans in the copy. Those without a record there are dropped, and those that then touch are joined. */
export async function translateSpans(copy: PartitionCopy, spans: readonly Span[]): Promise<Span[]> {
  const start = spans.length === 0 ? 0 : (await boundsOf(copy.from)).start;
  const translated: [number, number][] = [];
  for (const span of spans) {
    const from = await translateOffset(copy, Math.max(start, span[0]));
    const to = await translateOffset(copy, Math.max(start, span[1]));
    const last = translated.at(-1);
    if (last?.[1] === from) last[1] = to;
    else if (from < to) translated.push([from, to]);
  }
  return translated;
}

/**
 * Counting fails on a compacted topic, because either side may have removed records. Both remove identical records
 * oldest first, so the n-th last occurrence at the source is the n-th last in the copy.
 */
async function findByContent({ from, to }: PartitionCopy, window: OffsetWindow, offset: number): Promise<number> {
  for (let next = offset; ;) {
    const occurrences = new Map<string, { atSource: number; inCopy: number[] }>();
    const candidates: { readonly fingerprint: string; readonly earlier: number }[] = [];
    await scan(from, next, window.to.source, (record) => {
      const fingerprint = fingerprintOf(record);
      if (candidates.length < CANDIDATES_MAX) {
        if (!occurrences.has(fingerprint)) occurrences.set(fingerprint, { atSource: 0, inCopy: [] });
        candidates.push({ fingerprint, earlier: occurrences.get(fingerprint)!.atSource });
        next = record.offset + 1;
      }
      const watched = occurrences.get(fingerprint);
      if (watched !== undefined) watched.atSource += 1;
    });
    if (candidates.length === 0) return window.to.copy;
    await scan(to, window.from.copy, window.to.copy, (record) => {
      occurrences.get(fingerprintOf(record))?.inCopy.push(record.offset);
    });
    for (const { fingerprint, earlier } of candidates) {
      const { atSource, inCopy } = occurrences.get(fingerprint)!;
      const found = inCopy.at(earlier - atSource);
      if (found !== undefined) return found;
    }
  }
}
