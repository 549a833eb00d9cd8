/** The names of a queue's HTTP workers, which join no group. Only the partition leaders see all of them. */
import type { Now } from "@vitrine/coordinators/share-partition";
import type { HostedShare } from "./hosted-share.ts";
import type { ShareRequest, ShareSlot } from "./share-request.ts";

const RECENT_MS = 30_000;
const NAMES_MAX = 1_000;

/** When each name was last seen, oldest first. */
const seenByShare = new WeakMap<HostedShare, Map<string, number>>();

/** One partition of the request is enough, because a listing merges all of them. */
export function recordWorkers({ parts }: ShareRequest, slots: readonly ShareSlot[], names: readonly string[]): void {
  const share = slots.find(({ error }) => error === null)?.share;
  if (!share) return;
  const { nowMs } = parts.runtime;
  const seen = seenByShare.getOrInsertComputed(share, () => new Map<string, number>());
  for (const name of names) {
    seen.delete(name);
    seen.set(name, nowMs);
  }
  for (const [name, seenMs] of seen) {
    if (seen.size <= NAMES_MAX && nowMs - seenMs < RECENT_MS) break;
    seen.delete(name);
  }
}

/** The holders of records and the recent workers, each with its number of locked records. */
export function workersOf(share: HostedShare, now: Now): [string, number][] {
  const counts = new Map<string, number>();
  for (const [name, seenMs] of seenByShare.get(share) ?? []) if (now.nowMs - seenMs < RECENT_MS) counts.set(name, 0);
  const status = share.machine?.status(share.endOffset, "in_flight", share.settings.recordLocksMax, now);
  for (const { holder } of status?.records ?? []) if (holder) counts.set(holder, (counts.get(holder) ?? 0) + 1);
  return [...counts];
}
