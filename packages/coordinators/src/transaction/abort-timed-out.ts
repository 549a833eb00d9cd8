/** Aborts transactions that exceed their timeout, and fences their producers. */
import { NONE, endOf, fenced } from "./transaction-metadata.ts";
import type { Draft, Entry } from "./shard.ts";

/** Kafka's timeout value for two-phase commit transactions, which never time out. */
const NO_TIMEOUT = 2_147_483_647;

/**
 * Runs every `transaction.abort.timed.out.transaction.cleanup.interval.ms` while transactions are open. Age is measured
 * from the stored wall-clock start time.
 */
export function abortTimedOut(draft: Draft): void {
  const { shard, context } = draft;
  for (const entry of shard.ongoing)
    if (isTimedOut(entry, context.wallMs) && !entry.isFencing) abort(draft, entry, null);
  shard.nextAbortCheckMs = shard.ongoing.size > 0 ? context.nowMs + shard.settings.abortTimedOutIntervalMs : null;
}

function isTimedOut({ committed, pending }: Entry, wallMs: number): boolean {
  if (pending || committed?.state !== "Ongoing" || committed.timeoutMs === NO_TIMEOUT) return false;
  return committed.startedMs !== NONE && committed.startedMs + committed.timeoutMs < wallMs;
}

function abort(draft: Draft, entry: Entry, newProducerId: number | null): void {
  const { shard, context } = draft;
  const current = entry.committed!;
  const end = endOf(current, { commits: false, transactionVersion: shard.transactionVersion() }, newProducerId);
  if (end) return draft.change(entry, fenced(current, end, context.wallMs), "the transaction timed out", null);
  entry.isFencing = true;
  draft.requestProducerId(
    --shard.lastOwnToken,
    (later, producerId) => {
      entry.isFencing = false;
      // If no id is available, the next check retries.
      if (producerId !== null && isTimedOut(entry, later.context.wallMs)) abort(later, entry, producerId);
    },
    () => {},
  );
}
