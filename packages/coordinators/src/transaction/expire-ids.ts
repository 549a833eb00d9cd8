/** Removes transactional ids that have been unused for `transactional.id.expiration.ms`. */
import type { Draft } from "./shard.ts";

/**
 * Runs every `transaction.remove.expired.transaction.cleanup.interval.ms`. Ids with an ongoing or prepared transaction
 * never expire.
 */
export function expireIds(draft: Draft): void {
  const { shard, context } = draft;
  const { idExpirationMs, removeExpiredIntervalMs } = shard.settings;
  const expiryMs = context.wallMs - (context.untrustedMs ?? 0);
  for (const entry of shard.entries.values()) {
    const { committed, pending } = entry;
    if (pending || !committed || committed.updatedMs > expiryMs - idExpirationMs) continue;
    if (committed.state === "Empty" || committed.state === "CompleteCommit" || committed.state === "CompleteAbort")
      draft.change(entry, null, "not used for transactional.id.expiration.ms", null);
  }
  shard.nextExpiryCheckMs = context.nowMs + removeExpiredIntervalMs;
}
