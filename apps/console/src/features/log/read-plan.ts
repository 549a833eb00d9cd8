/** Decides what a strip reads next, and merges the response into what it holds. */
import type { BatchesReply } from "@vitrine/api";
import { type Anchor, anchorText } from "./anchor.ts";
import { isUndecided } from "./strip-items.ts";

/** What the strip should show, according to the URL and the live view. */
export interface Target {
  readonly anchor: Anchor;
  readonly limit: number;
  readonly highWatermark: number;
  readonly lastStable: number;
  /** Changes when offsets that were already read may have changed. */
  readonly revision: string;
}

export interface Held {
  readonly range: BatchesReply;
  readonly target: Target;
  /** A marker has arrived that may decide a held transaction. */
  readonly isOutdated: boolean;
}

export interface Read {
  readonly limit: number;
  readonly offset?: number;
  readonly until?: number;
  readonly order?: "oldest";
}

const PAUSE_MS = 250;
/** A strip whose records are all replaced by each read is unreadable at a higher rate. */
const REPLACED_PAUSE_MS = 1_000;
const BYTES_PER_MS = 1_000;

/** Null if the strip is up to date. */
export function nextRead(held: Held | null, target: Target): Read | null {
  const { anchor, limit } = target;
  if (held === null || needsFullRead(held, target)) {
    if (anchor.kind === "latest") return { limit };
    return anchor.kind === "until"
      ? { limit, until: anchor.offset }
      : { limit, offset: anchor.offset, order: "oldest" };
  }
  return anchor.kind === "latest" && target.highWatermark > held.range.to ? { limit, offset: held.range.to } : null;
}

export function hasMoved(held: Held | null, { anchor }: Target): boolean {
  return held === null || anchorText(held.target.anchor) !== anchorText(anchor);
}

function needsFullRead(held: Held, target: Target): boolean {
  const { range } = held;
  if (held.isOutdated || hasMoved(held, target)) return true;
  if (held.target.limit < target.limit || held.target.revision !== target.revision) return true;
  return target.lastStable > range.last_stable_offset && range.batches.some(isUndecided);
}

/** Appends new batches, keeping the last `limit` records and markers. Any other response replaces the range. */
export function withReply(held: Held | null, target: Target, read: Read, reply: BatchesReply): Held {
  if (held === null || !isAppend(read) || reply.from !== held.range.to)
    return { range: reply, target, isOutdated: false };
  const all = [...held.range.batches, ...reply.batches];
  let count = 0;
  const first = all.findLastIndex(({ records }) => (count += Math.max(1, records?.length ?? 1)) >= target.limit);
  const from = first > 0 ? all[first]!.base_offset : held.range.from;
  const batches = all.slice(Math.max(0, first));
  const isOutdated =
    reply.batches.some(({ marker }) => marker !== null) &&
    held.range.batches.some((batch) => isUndecided(batch) && batch.last_offset >= from);
  return { range: { ...reply, from, batches }, target, isOutdated };
}

function isAppend({ offset, order }: Read): boolean {
  return offset !== undefined && order === undefined;
}

/** The time until the next read, which limits a strip to about 1 MB/s of fetches. */
export function pauseAfter(read: Read, reply: BatchesReply): number {
  const bytes = reply.batches.reduce((sum, { size_bytes }) => sum + size_bytes, 0);
  const wasOvertaken = isAppend(read) && reply.from !== read.offset;
  return Math.max(wasOvertaken ? REPLACED_PAUSE_MS : PAUSE_MS, bytes / BYTES_PER_MS);
}
