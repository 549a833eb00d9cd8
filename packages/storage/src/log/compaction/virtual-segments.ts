/**
 * The segments into which Kafka would have rolled a partition. Vitrine stores many partitions in one file, so segments
 * are only computed: the active segment is normally not compacted, and compaction lags count per segment.
 */
import type { Offset } from "@vitrine/core";

export interface SegmentRules {
  /** `segment.bytes` */
  readonly segmentBytes: number;
  /** `segment.ms`, or `max.compaction.lag.ms` where that is shorter. */
  readonly segmentMs: number;
}

export interface VirtualSegment {
  readonly baseOffset: Offset;
  /** Exclusive. */
  readonly endOffset: Offset;
  readonly sizeBytes: number;
  /** The max timestamp of its first batch, from which its age is measured; -1 if that batch has none. */
  readonly firstTimestampMs: number;
  readonly largestTimestampMs: number;
}

/** The batch fields needed to compute segments. */
export interface BatchSummary {
  readonly baseOffset: number;
  readonly lastOffset: number;
  readonly sizeBytes: number;
  readonly maxTimestampMs: number;
}

/**
 * Selects the batches whose last offset is in [from, upTo). `last` is the segment that ended at `from` and may be
 * extended.
 */
export interface SurveySpec {
  readonly from: Offset;
  readonly upTo: Offset;
  readonly rules: SegmentRules;
  readonly last: VirtualSegment | null;
}

/** Segments in order, the first of which replaces `last`. */
export interface Survey {
  readonly segments: readonly VirtualSegment[];
  /** The end of the surveyed range, which is below the requested end if there are very many segments. */
  readonly upTo: Offset;
}

/** Maximum segments per survey. */
const SEGMENTS_MAX = 1_000;

/**
 * Splits batches into segments as Kafka does: it rolls before a batch that would make the segment too large or too old.
 */
export class SegmentSplitter {
  readonly #spec: SurveySpec;
  readonly #segments: VirtualSegment[] = [];
  #open: VirtualSegment | null;
  #isFull = false;

  constructor(spec: SurveySpec) {
    this.#spec = spec;
    this.#open = spec.last;
  }

  /** Adds the next batch. Returns false if no more batches are accepted. */
  add(batch: BatchSummary): boolean {
    const open = this.#open;
    if (open && !this.#rolls(open, batch)) {
      this.#open = {
        ...open,
        endOffset: (batch.lastOffset + 1) as Offset,
        sizeBytes: open.sizeBytes + batch.sizeBytes,
        largestTimestampMs: Math.max(open.largestTimestampMs, batch.maxTimestampMs),
      };
      return true;
    }
    if (open) this.#segments.push(open);
    this.#isFull = this.#segments.length >= SEGMENTS_MAX;
    if (this.#isFull) {
      this.#open = null;
      return false;
    }
    this.#open = {
      baseOffset: batch.baseOffset as Offset,
      endOffset: (batch.lastOffset + 1) as Offset,
      sizeBytes: batch.sizeBytes,
      firstTimestampMs: batch.maxTimestampMs,
      largestTimestampMs: batch.maxTimestampMs,
    };
    return true;
  }

  result(): Survey {
    const segments = this.#open ? [...this.#segments, this.#open] : this.#segments;
    return { segments, upTo: this.#isFull ? segments.at(-1)!.endOffset : this.#spec.upTo };
  }

  #rolls(open: VirtualSegment, batch: BatchSummary): boolean {
    const { segmentBytes, segmentMs } = this.#spec.rules;
    if (open.sizeBytes + batch.sizeBytes > segmentBytes) return true;
    return open.firstTimestampMs >= 0 && batch.maxTimestampMs - open.firstTimestampMs > segmentMs;
  }
}
