/**
 * The cluster's history: the applied batches of the metadata log, with periodic images from which to replay them (B98,
 * B99).
 *
 * Invariant: the steps of a span follow its image without a gap, and each span begins where the previous one ends.
 */
import type { NodeId, Offset } from "@vitrine/core";
import type { Batch } from "@vitrine/storage/log";
import { MetadataLoader, type MetadataDelta, type MetadataImage } from "@vitrine/metadata";
import { changedController, readMetadataBatch } from "./metadata-batches.ts";
import { type HistoryPoint, type QuorumGap, QuorumGaps } from "./quorum-gaps.ts";

export interface PastImage extends HistoryPoint {
  readonly image: MetadataImage;
  /** The active controller; -1 if its election precedes the retained history. */
  readonly controllerId: NodeId;
}

/**
 * The cluster at a point in time. During a quorum gap, `timestampMs` is the requested time and the image is the last
 * committed one.
 */
export interface PastState extends PastImage {
  /** null: unknown, because this node was not running and an election followed. */
  readonly hasQuorum: boolean | null;
}

/** One batch of the log and its delta; null if it did not change the image. */
export interface MetadataStep extends PastImage {
  readonly delta: MetadataDelta | null;
  readonly controllerBefore: NodeId;
}

interface Step extends HistoryPoint {
  /** Moves forward if the batch turns out to have waited for a quorum. */
  timestampMs: number;
  readonly epoch: number;
  readonly bytes: Uint8Array;
  readonly controllerId: NodeId;
  readonly isControl: boolean;
  /** A span cannot begin within a metadata transaction, where the image lags behind the log. */
  readonly isInTransaction: boolean;
}

interface Span {
  begin: PastImage;
  readonly steps: Step[];
  sizeBytes: number;
}

interface HistoryBounds {
  /** A span is closed when it reaches either limit, which bounds the replay for one query. */
  readonly spanBytes: number;
  readonly spanSteps: number;
  /** Beyond this number, the oldest span is dropped. */
  readonly spansMax: number;
}

const BOUNDS: HistoryBounds = { spanBytes: 1 << 20, spanSteps: 2_000, spansMax: 16 };
const TRIMS_PER_SPAN = 20;
const TRIM_BYTES_MAX = 64 << 10;

export class MetadataHistory {
  readonly #bounds: HistoryBounds;
  readonly #gaps = new QuorumGaps();
  #spans: Span[] = [];

  constructor(bounds: HistoryBounds = BOUNDS) {
    this.#bounds = bounds;
  }

  /** Restarts the history at this image. Earlier spans are dropped, because the batches in between are unknown. */
  begin(image: MetadataImage, timestampMs: number): void {
    this.#gaps.skipped();
    this.#spans = [
      { begin: retained({ image, offset: image.offset, timestampMs, controllerId: -1 }), steps: [], sizeBytes: 0 },
    ];
  }

  /** Records an applied batch and the resulting image. */
  add({ meta, bytes }: Batch, image: MetadataImage): void {
    const span = this.#spans.at(-1);
    if (span === undefined) return;
    const before = span.steps.at(-1) ?? span.begin;
    const offset = (meta.lastOffset + 1) as Offset;
    const timestampMs = Math.max(before.timestampMs, meta.maxTimestampMs);
    const elected = meta.isControl ? changedController(bytes) : null;
    const controllerId = elected ?? before.controllerId;
    if (elected !== null) this.#endGap(before, timestampMs);
    // Copied, because the batch's memory is reused.
    const copy = new Uint8Array(bytes);
    span.steps.push({
      offset,
      timestampMs,
      controllerId,
      epoch: meta.leaderEpoch,
      isControl: meta.isControl,
      isInTransaction: image.offset !== offset,
      bytes: copy,
    });
    span.sizeBytes += copy.byteLength;
    if (this.#spans.length === this.#bounds.spansMax) this.#trimOldest(span);
    const isFull = span.sizeBytes >= this.#bounds.spanBytes || span.steps.length >= this.#bounds.spanSteps;
    if (!isFull || image.offset !== offset) return;
    this.#spans.push({ begin: retained({ image, offset, timestampMs, controllerId }), steps: [], sizeBytes: 0 });
    if (this.#spans.length > this.#bounds.spansMax) this.#spans.shift();
  }

  /**
   * Called in every control plane tick. It reads the epoch and the wall clock only when the quorum is lost or regained.
   */
  recordQuorum(hasQuorum: boolean, epoch: () => number, clock: { wallMs(): number }): void {
    if (hasQuorum === this.#gaps.hasQuorum) return;
    const { last } = this;
    if (hasQuorum) this.#gaps.reached(epoch(), clock.wallMs());
    else if (last !== null) this.#gaps.lost(last, clock.wallMs());
  }

  /** The losses of the quorum that this node observed, oldest first. */
  get quorumLosses(): readonly QuorumGap[] {
    const firstOffset = this.first?.offset ?? Infinity;
    return this.#gaps.all.filter(({ isObserved, offset }) => isObserved && offset >= firstOffset);
  }

  /** The earliest retained point, not counting the initial empty image; null if there is none. */
  get first(): HistoryPoint | null {
    const span = this.#spans[0];
    if (span === undefined) return null;
    return span.begin.offset > 0 ? span.begin : (span.steps[0] ?? null);
  }

  get last(): HistoryPoint | null {
    const span = this.#spans.at(-1);
    return span?.steps.at(-1) ?? (span !== undefined && span.begin.offset > 0 ? span.begin : null);
  }

  /** The state after the last batch that ends at or before `offset`; null if that precedes the retained history. */
  atOffset(offset: number): PastState | null {
    const found = this.#at((point) => point.offset <= offset);
    return found && { ...found, hasQuorum: true };
  }

  /** The state at this time; null if it precedes the retained history. */
  atTime(timestampMs: number): PastState | null {
    const found = this.#at((point) => point.timestampMs <= timestampMs);
    if (found === null) return null;
    const gap = this.#gaps.at(timestampMs);
    if (gap === undefined) return { ...found, hasQuorum: true };
    if (!gap.isObserved) return { ...found, timestampMs, hasQuorum: null };
    return { ...found, timestampMs, controllerId: -1, hasQuorum: false };
  }

  /** The last `limit` steps that end below `before`, oldest first. */
  steps(before: number, limit: number): readonly MetadataStep[] {
    const found: MetadataStep[][] = [];
    let missing = limit;
    for (const span of this.#spans.toReversed()) {
      if (missing <= 0) break;
      if (span.begin.offset >= before) continue;
      const end = span.steps.findIndex((step) => step.offset >= before);
      const steps = end < 0 ? span.steps : span.steps.slice(0, end);
      const skipped = Math.max(0, steps.length - missing);
      missing -= steps.length - skipped;
      found.unshift(replayed(span, steps, skipped));
    }
    return found.flat();
  }

  /** The oldest span shrinks as the newest grows, so that a full history has a steady size and hides no leak. */
  #trimOldest(newest: Span): void {
    const oldest = this.#spans[0]!;
    const count = Math.ceil(this.#bounds.spanSteps / TRIMS_PER_SPAN);
    if (oldest === newest || newest.steps.length % count !== 0 || oldest.steps[count - 1]?.isInTransaction !== false)
      return;
    // Large batches take too long to replay, and go with their span.
    if (oldest.steps.slice(0, count).reduce((sum, { bytes }) => sum + bytes.length, 0) > TRIM_BYTES_MAX) return;
    oldest.begin = retained(imageAt(oldest, count));
    oldest.steps.splice(0, count);
  }

  /** Batches that waited for the quorum took effect with the election, so they get its time. */
  #endGap(last: HistoryPoint, timestampMs: number): void {
    const after = (offset: Offset) => this.#spans.flatMap(({ steps }) => steps.filter((step) => step.offset > offset));
    const gap = this.#gaps.elected(timestampMs, last, after);
    if (gap === null) return;
    for (const step of after(gap.offset)) step.timestampMs = timestampMs;
    for (const span of this.#spans) if (span.begin.offset > gap.offset) span.begin = { ...span.begin, timestampMs };
  }

  #at(isReached: (point: HistoryPoint) => boolean): PastImage | null {
    const { first } = this;
    if (first === null || !isReached(first)) return null;
    const span = this.#spans.findLast(({ begin }) => isReached(begin)) ?? this.#spans[0]!;
    return imageAt(span, span.steps.findLastIndex(isReached) + 1);
  }
}

/** No view of the past shows these lists, and each span would have its own copy of nearly a megabyte. */
function retained(past: PastImage): PastImage {
  return { ...past, image: { ...past.image, actions: [], deletedTopics: new Map() } };
}

/** The image after the first `count` steps: their records are applied together, which copies the image once. */
function imageAt({ begin, steps }: Span, count: number): PastImage {
  const last = steps[count - 1];
  if (last === undefined) return begin;
  const { offset, timestampMs, controllerId, epoch } = last;
  const loader = new MetadataLoader(begin.image);
  const records = steps.slice(0, count).flatMap((step) => (step.isControl ? [] : readMetadataBatch(step.bytes)));
  loader.apply({ baseOffset: begin.offset, epoch, records }, { offset, epoch });
  return { image: { ...loader.image, offset, epoch }, offset, timestampMs, controllerId };
}

/** Replays the steps and returns each with its delta, except for the first `skipped`. */
function replayed(span: Span, steps: readonly Step[], skipped: number): MetadataStep[] {
  let before = imageAt(span, skipped);
  const loader = new MetadataLoader(before.image);
  return steps.slice(skipped).map((step) => {
    const { offset, timestampMs, controllerId, epoch } = step;
    const position = { offset, epoch };
    if (step.isControl) loader.skipTo(position);
    const applied = step.isControl
      ? null
      : loader.apply({ baseOffset: before.offset, epoch, records: readMetadataBatch(step.bytes) }, position);
    const controllerBefore = before.controllerId;
    before = { image: loader.image, offset, timestampMs, controllerId };
    return { ...before, delta: applied?.delta ?? null, controllerBefore };
  });
}
