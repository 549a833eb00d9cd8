import { Offset } from "@vitrine/core";
import { EpochCache, ProducerState, transactionMarkerIn } from "@vitrine/storage/log";
import type { AbortedRow } from "../files/statements.ts";
import type { BatchRow } from "../reading/read-statements.ts";
import { batchOf } from "../writing/batch-header.ts";
import type { SideTables } from "../writing/log-state.ts";

/** Rebuilds leader epochs, producer state and aborted transactions from batches, as appending them did. */
export class ReplayedState {
  readonly aborted: AbortedRow[] = [];
  readonly #epochs: EpochCache;
  readonly #producers: ProducerState;
  readonly #highWatermark: Offset;

  /** Starts with the state that `side` had at `end`. */
  constructor(side: SideTables, end: number, highWatermark: number) {
    this.#highWatermark = Offset(highWatermark);
    this.#epochs = new EpochCache(side.epochs);
    this.#epochs.truncateFromEnd(Offset(end));
    this.#producers = new ProducerState(side.producers);
    this.#producers.truncateFromEnd(Offset(end), this.#highWatermark);
  }

  /** Returns false if the batch cannot follow the earlier ones. */
  append({ bytes }: BatchRow): boolean {
    const { meta } = batchOf(bytes);
    const { latestEpoch } = this.#epochs;
    if (meta.leaderEpoch < latestEpoch) return false;
    if (meta.leaderEpoch > latestEpoch) this.#epochs.assign(meta.leaderEpoch, meta.baseOffset);
    const marker = meta.isControl ? transactionMarkerIn(bytes) : null;
    const firstOffset = this.#producers.append(meta, this.#highWatermark, marker);
    // This also forgets the ended transaction, which no reader waits for here.
    this.#producers.transactions.onHighWatermark(Offset(meta.lastOffset + 1));
    if (firstOffset === null || marker?.commits !== false) return true;
    this.aborted.push({
      last_offset: meta.lastOffset,
      first_offset: firstOffset,
      producer_id: meta.producerId,
      last_stable_offset: Math.min(this.#producers.transactions.firstUndecidedOffset, meta.lastOffset + 1),
    });
    return true;
  }

  sideFrom(logStart: number): SideTables {
    this.#epochs.truncateFromStart(Offset(logStart));
    return { epochs: this.#epochs.entries, producers: this.#producers.entries };
  }
}
