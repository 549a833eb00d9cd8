/** Spreads the work of metadata changes over time: in rounds that diff the metadata, and in slices of changed rows. */
import type { MetadataRows } from "./metadata-rows.ts";

/**
 * From this many partitions on, metadata changes are batched. The delay is ROUND_PAUSE_MS, or ROUNDS_PAUSED times the
 * last round's duration if that is longer.
 */
const LARGE_PARTITIONS = 2_000;
const ROUND_PAUSE_MS = 200;
const ROUNDS_PAUSED = 4;
/** Partition rows that change in one iteration of the event loop, which this process shares with writes. */
export const ROWS_PER_SLICE = 250;
/** The pause after a slice, as a multiple of its duration. It leaves CPU time for the brokers. */
const SLICES_PAUSED = 4;
const SLICE_PAUSE_MAX_MS = 50;
/** Queued row changes beyond this number are applied immediately. */
const PENDING_ROWS_MAX = 200_000;

interface MetadataPacerParts {
  readonly metadata: MetadataRows;
  readonly applyMetadata: () => void;
  readonly onSlice: () => void;
  readonly isStarted: () => boolean;
  /** Runs the work of a timer, and contains its errors. */
  readonly contained: (update: () => void) => void;
}

export class MetadataPacer {
  readonly #parts: MetadataPacerParts;
  #nextRound: NodeJS.Timeout | null = null;
  #nextSlice: NodeJS.Timeout | null = null;
  #pauseMs = ROUND_PAUSE_MS;

  constructor(parts: MetadataPacerParts) {
    this.#parts = parts;
  }

  /**
   * `applyMetadata` visits all partitions of the changed topics. Large clusters batch changes, so that during start-up
   * or a failover the views do not take CPU time from the brokers.
   */
  applySoon(): void {
    const { metadata, applyMetadata, contained } = this.#parts;
    if (this.#nextRound !== null) return;
    if (metadata.partitionCount < LARGE_PARTITIONS) applyMetadata();
    else this.#nextRound = setTimeout(() => contained(applyMetadata), this.#pauseMs).unref();
  }

  /** Replaces the scheduled round. Returns the start time, for `endRound`. */
  beginRound(): number {
    clearTimeout(this.#nextRound ?? undefined);
    this.#nextRound = null;
    return performance.now();
  }

  endRound(beganAtMs: number): void {
    this.#pauseMs = Math.max(ROUND_PAUSE_MS, ROUNDS_PAUSED * (performance.now() - beganAtMs));
  }

  /** Applies one slice of the queued row changes and schedules the next. Before the start, it applies all of them. */
  showRows(): void {
    const { metadata, isStarted, onSlice, contained } = this.#parts;
    const { pendingCount } = metadata;
    if (pendingCount === 0) return;
    const startMs = performance.now();
    metadata.showPending(isStarted() ? Math.max(ROWS_PER_SLICE, pendingCount - PENDING_ROWS_MAX) : Infinity);
    onSlice();
    if (metadata.pendingCount === 0) return;
    const pauseMs = Math.min(SLICES_PAUSED * (performance.now() - startMs), SLICE_PAUSE_MAX_MS);
    this.#nextSlice ??= setTimeout(() => {
      this.#nextSlice = null;
      contained(() => this.showRows());
    }, pauseMs).unref();
  }

  stop(): void {
    clearTimeout(this.#nextRound ?? undefined);
    this.#nextRound = null;
    clearTimeout(this.#nextSlice ?? undefined);
    this.#nextSlice = null;
  }
}
