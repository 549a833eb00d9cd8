/**
 * The cluster's history: the applied batches of the metadata log, with periodic images from which to replay them (B98,
 * B99).
 *
 * Invariant: the steps of a span follow its image without a gap, and each span begins where the previous one ends.
 */
import type { NodeId, Offset } from "@vitrine/core";
import type { Batch } from "@vitrine/log";
import { MetadataLoader, type MetadataDelta, type MetadataImage } from "@vitrine/metadata";
import { changedController, readMetadataBatch } from "./metadata-batches.ts";
import { type QuorumGap, QuorumGaps } from "./quorum-gaps.ts";

/** A moment of the cluster: all of the metadata log below `offset` is applied. */
export interface MetadataMoment {
  readonly offset: Offset;
  /** Wall clock of the controller that wrote the last record; never earlier than at the moment before. */
  readonly timestampMs: number;
}

export interface PastImage extends MetadataMoment {
  readonly image: MetadataImage;
  /** Active controller; -1: it was elected before what is kept. */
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

interface Step extends MetadataMoment {
  /** Moves forward if the batch turns out to have waited for a quorum. */
  timestampMs: number;
  readonly epoch: number;
  readonly bytes: Uint8Array;
  readonly controllerId: NodeId;
  readonly isControl: boolean;
}

interface Span {
  begin: PastImage;
  readonly steps: Step[];
  sizeBytes: number;
}

interface HistoryBounds {
  /** A span that has one of these is followed by another: as much is read to show one moment. */
  readonly spanBytes: number;
  readonly spanSteps: number;
  /** Beyond it the oldest goes. */
  readonly spansMax: number;
}

const BOUNDS: HistoryBounds = { spanBytes: 1 << 20, spanSteps: 2_000, spansMax: 16 };

export class MetadataHistory {
  readonly #bounds: HistoryBounds;
  readonly #gaps = new QuorumGaps();
  #spans: Span[] = [];

  constructor(bounds: HistoryBounds = BOUNDS) {
    this.#bounds = bounds;
  }

  /** Begins anew: what lies between the last moment and this one is not known, and a past with a hole would be told wrongly. */
  begin(image: MetadataImage, timestampMs: number): void {
    this.#gaps.skipped();
    this.#spans = [{ begin: { image, offset: image.offset, timestampMs, controllerId: -1 }, steps: [], sizeBytes: 0 }];
  }

  /** Takes the batch that was applied last; `image` is what the cluster is after it. */
  add({ facts, bytes }: Batch, image: MetadataImage): void {
    const span = this.#spans.at(-1);
    if (span === undefined) return;
    const before = span.steps.at(-1) ?? span.begin;
    const offset = (facts.lastOffset + 1) as Offset;
    const timestampMs = Math.max(before.timestampMs, facts.maxTimestampMs);
    const elected = facts.isControl ? changedController(bytes) : null;
    const controllerId = elected ?? before.controllerId;
    if (elected !== null) this.#endGap(before, timestampMs);
    // Copied: the bytes are a view on memory that is used again.
    const kept = new Uint8Array(bytes);
    span.steps.push({
      offset,
      timestampMs,
      controllerId,
      epoch: facts.leaderEpoch,
      isControl: facts.isControl,
      bytes: kept,
    });
    span.sizeBytes += kept.byteLength;
    const isFull = span.sizeBytes >= this.#bounds.spanBytes || span.steps.length >= this.#bounds.spanSteps;
    // Within a metadata transaction the image stands behind the log: nothing can begin there.
    if (!isFull || image.offset !== offset) return;
    this.#spans.push({ begin: { image, offset, timestampMs, controllerId }, steps: [], sizeBytes: 0 });
    if (this.#spans.length > this.#bounds.spansMax) this.#spans.shift();
  }

  /** Called in every turn; the epoch and the wall clock are read only when the quorum comes or goes. */
  noteQuorum(hasQuorum: boolean, epoch: () => number, clock: { wallMs(): number }): void {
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

  /** The first moment that is known; null: none. An empty cluster is no moment. */
  get first(): MetadataMoment | null {
    const span = this.#spans[0];
    if (span === undefined) return null;
    return span.begin.offset > 0 ? span.begin : (span.steps[0] ?? null);
  }

  get last(): MetadataMoment | null {
    const span = this.#spans.at(-1);
    return span?.steps.at(-1) ?? (span !== undefined && span.begin.offset > 0 ? span.begin : null);
  }

  /** The cluster when the log ended at `offset`, or at the last record before it; null: before the first moment. */
  atOffset(offset: number): PastState | null {
    const found = this.#at((moment) => moment.offset <= offset);
    return found && { ...found, hasQuorum: true };
  }

  /** The cluster at that time; null: before the first moment. */
  atTime(timestampMs: number): PastState | null {
    const found = this.#at((moment) => moment.timestampMs <= timestampMs);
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

  /** Batches that waited for the quorum took effect with the election, so they get its time. */
  #endGap(last: MetadataMoment, timestampMs: number): void {
    const after = (offset: Offset) => this.#spans.flatMap(({ steps }) => steps.filter((step) => step.offset > offset));
    const gap = this.#gaps.elected(timestampMs, last, after);
    if (gap === null) return;
    for (const step of after(gap.offset)) step.timestampMs = timestampMs;
    for (const span of this.#spans) if (span.begin.offset > gap.offset) span.begin = { ...span.begin, timestampMs };
  }

  #at(isReached: (moment: MetadataMoment) => boolean): PastImage | null {
    const { first } = this;
    if (first === null || !isReached(first)) return null;
    const span = this.#spans.findLast(({ begin }) => isReached(begin)) ?? this.#spans[0]!;
    return imageAt(span, span.steps.findLastIndex(isReached) + 1);
  }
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

/** Steps one by one, each with what it changed; the first `skipped` are applied and not told. */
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
