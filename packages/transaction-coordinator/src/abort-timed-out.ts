/** Aborts transactions that exceed their timeout, and fences their producers. */
import { NONE, endOf, fenced } from "./transaction-metadata.ts";
import type { Draft, Entry } from "./shard.ts";

/** Kafka's mark for transactions of two-phase commit, which have no timeout. */
const NO_TIMEOUT = 2_147_483_647;

/** Every `transaction.abort.timed.out.transaction.cleanup.interval.ms`, while transactions are open; by the wall clock of the records. */
export function abortTimedOut(draft: Draft): void {
  const { shard, at } = draft;
  for (const entry of shard.ongoing) if (isOver(entry, at.wallMs) && !entry.isFencing) abort(draft, entry, null);
  shard.nextAbortCheckMs = shard.ongoing.size > 0 ? at.nowMs + shard.settings.abortTimedOutIntervalMs : null;
}

function isOver({ committed, pending }: Entry, wallMs: number): boolean {
  if (pending || committed?.state !== "Ongoing" || committed.timeoutMs === NO_TIMEOUT) return false;
  return committed.startedMs !== NONE && committed.startedMs + committed.timeoutMs < wallMs;
}

function abort(draft: Draft, entry: Entry, newProducerId: number | null): void {
  const { shard, at } = draft;
  const known = entry.committed!;
  const end = endOf(known, { commits: false, transactionVersion: shard.transactionVersion() }, newProducerId);
  if (end) return draft.change(entry, fenced(known, end, at.wallMs), "the transaction timed out", null);
  entry.isFencing = true;
  draft.wantProducerId(
    --shard.lastOwnToken,
    (later, producerId) => {
      entry.isFencing = false;
      // Without an id the next look tries again.
      if (producerId !== null && isOver(entry, later.at.wallMs)) abort(later, entry, producerId);
    },
    () => {},
  );
}
