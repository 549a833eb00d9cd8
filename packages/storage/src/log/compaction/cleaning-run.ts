/**
 * One compaction run on one log, in bounded steps. It first builds the key map, then filters the batches piece by
 * piece, oldest first.
 */
import { Offset } from "@vitrine/core";
import type { AbortedTransaction, Batch } from "../types.ts";
import {
  Compaction,
  type CompactionCounts,
  type CompactionPlan,
  type ExpiredTombstone,
  type RecordFormat,
} from "./compaction.ts";

/**
 * Maximum bytes per step, unless one batch is larger. Each step is installed in one transaction, which delays
 * producers.
 */
const STEP_BYTES = 1 << 20;
/** Maximum batches per step. Installing this many small batches takes about 5 ms. */
const STEP_BATCHES = 500;

/**
 * A request for the next step of a compaction. The steps of one `run` arrive in order and use the first step's plan.
 */
export interface CleanRequest {
  /** Unique within this node's process. */
  readonly run: number;
  readonly plan: CompactionPlan;
  /** Where filtering continues: the log start at first, then the end of the previous step. */
  readonly from: Offset;
  /** Repeats a step that was `expired`, with the offsets of the tombstones that may be purged (L141). */
  readonly approved?: readonly number[] | undefined;
}

/** The data that a compaction reads. */
export interface CleaningSource {
  /**
   * Batches whose last offset is in [from, upTo), oldest first, and at least one if any exists. Throws if they are
   * corrupt.
   */
  batches(from: Offset, upTo: Offset, maxBytes: number, maxBatches: number): readonly Batch[];
  /** Aborted transactions with records in [from, upTo). */
  aborted(from: Offset, upTo: Offset): readonly AbortedTransaction[];
}

/**
 * Why a step failed. CORRUPT_MESSAGE: the bytes differ from what was stored, and another replica has them.
 * INVALID_RECORD: the bytes are intact but no replica can decode them. Neither is retriable.
 */
export type CleanError = "CORRUPT_MESSAGE" | "INVALID_RECORD" | "KAFKA_STORAGE_ERROR";

export type CleanStep =
  /** Keys were added to the map; nothing changes yet. */
  | { readonly kind: "mapped"; readonly readBytes: number }
  /** The step would purge these tombstones, and waits for their approval; nothing changes yet. */
  | { readonly kind: "expired"; readonly readBytes: number; readonly tombstones: readonly ExpiredTombstone[] }
  | {
      readonly kind: "filtered";
      /** The batches whose last offset is in [from, upTo) were filtered. */
      readonly from: Offset;
      /** Exclusive. */
      readonly upTo: Offset;
      /** Their replacement; null = unchanged. */
      readonly batches: readonly Batch[] | null;
      readonly readBytes: number;
      readonly keptBytes: number;
      /** The exclusive end of the whole run, which is complete when `upTo` reaches it. */
      readonly end: Offset;
      /** Totals so far. */
      readonly counts: CompactionCounts;
    };

interface StepOptions extends Pick<CleanRequest, "approved"> {
  /** Also rewrites unchanged batches, to consolidate a log that is spread over many ranges. */
  readonly rewritesAll?: boolean;
}

export class CleaningRun {
  readonly #plan: CompactionPlan;
  readonly #compaction: Compaction;
  readonly #format: RecordFormat;
  /** Where building the key map continues; null once it is complete. */
  #mapFrom: Offset | null;

  constructor(plan: CompactionPlan, format: RecordFormat) {
    this.#plan = plan;
    this.#compaction = new Compaction(plan, format);
    this.#format = format;
    this.#mapFrom = plan.dirtyFrom;
  }

  step(from: Offset, source: CleaningSource, options: StepOptions = {}): CleanStep {
    return this.#mapFrom === null ? this.#filter(from, source, options) : this.#mapKeys(this.#mapFrom, source);
  }

  #mapKeys(from: Offset, source: CleaningSource): CleanStep {
    let readBytes = 0;
    const batches = source.batches(from, this.#plan.upTo, STEP_BYTES, STEP_BATCHES);
    const aborted = abortedAround(batches, source);
    this.#mapFrom = null;
    for (const batch of batches) {
      if (!this.#compaction.mapKeys(batch, aborted)) return { kind: "mapped", readBytes };
      readBytes += batch.bytes.byteLength;
      this.#mapFrom = Offset(batch.meta.lastOffset + 1);
    }
    if (this.#mapFrom === null || this.#mapFrom >= this.#plan.upTo) {
      this.#mapFrom = null;
      this.#compaction.finishMapping();
    }
    return { kind: "mapped", readBytes };
  }

  #filter(from: Offset, source: CleaningSource, { approved, rewritesAll = false }: StepOptions): CleanStep {
    const { end } = this.#compaction;
    const batches = source.batches(from, end, STEP_BYTES, STEP_BATCHES);
    const tombstones = approved ? [] : batches.flatMap((batch) => this.#compaction.awaitingApproval(batch));
    if (tombstones.length > 0) return { kind: "expired", readBytes: 0, tombstones };
    const approvedOffsets = new Set(approved);
    const aborted = abortedAround(batches, source);
    const last = batches.at(-1);
    const survivors: Batch[] = [];
    let isChanged = rewritesAll && last !== undefined;
    let readBytes = 0;
    let keptBytes = 0;
    for (const batch of batches) {
      readBytes += batch.bytes.byteLength;
      const result = this.#compaction.filter(batch, aborted, approvedOffsets);
      if (result !== "unchanged") isChanged = true;
      if (result === "removed") continue;
      const survivor = result === "unchanged" ? batch : this.#changed(batch, result);
      keptBytes += survivor.bytes.byteLength;
      survivors.push(survivor);
    }
    const upTo = last ? Offset(last.meta.lastOffset + 1) : end;
    const counts = this.#compaction.counts;
    const replacement = isChanged ? survivors : null;
    return { kind: "filtered", from, upTo, batches: replacement, readBytes, keptBytes, end, counts };
  }

  /** A rebuilt batch without a timestamp keeps its indexed timestamp. */
  #changed(batch: Batch, bytes: Uint8Array): Batch {
    const meta = this.#format.meta(bytes);
    return {
      bytes,
      meta: meta.maxTimestampMs < 0 ? { ...meta, maxTimestampMs: batch.meta.maxTimestampMs } : meta,
    };
  }
}

/** Queries aborted transactions only if a batch is transactional, which is rare. */
function abortedAround(batches: readonly Batch[], source: CleaningSource): readonly AbortedTransaction[] {
  const first = batches.find(({ meta }) => meta.isTransactional && !meta.isControl);
  return first ? source.aborted(first.meta.baseOffset, Offset(batches.at(-1)!.meta.lastOffset + 1)) : [];
}
