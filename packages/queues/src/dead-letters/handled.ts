/** Which dead letters of one partition were redriven or discarded (QD8). No I/O. */

/** Consecutive dead letters of the queue, excluding `to`. */
type Span = readonly [from: number, to: number];

export interface Progress {
  /** Every dead letter below it is handled. */
  readonly from: number;
  /** Those handled out of order: ascending, and adjacent neither to each other nor to `from`. */
  readonly handled: readonly Span[];
}

export function isHandled({ from, handled }: Progress, offset: number): boolean {
  return offset < from || handled.some(([first, to]) => first <= offset && offset < to);
}

export function handledCount({ handled }: Progress): number {
  return handled.reduce((count, [from, to]) => count + to - from, 0);
}

/** Marks everything below `upTo`, and the given offsets. */
export function advance(progress: Progress, upTo: number, offsets: readonly number[] = []): Progress {
  const spans = [...progress.handled, ...offsets.map((offset): Span => [offset, offset + 1])];
  const merged: [number, number][] = [[0, Math.max(progress.from, upTo)]];
  for (const [from, to] of spans.toSorted(([a], [b]) => a - b)) {
    const last = merged.at(-1)!;
    if (from <= last[1]) last[1] = Math.max(last[1], to);
    else merged.push([from, to]);
  }
  return { from: merged[0]![1], handled: merged.slice(1) };
}

/** The metadata of the committed offset: the topic id, `from`, and the distances between the spans' edges. */
export function encodeProgress(topicId: string, { from, handled }: Progress): string {
  const edges = handled.length === 0 ? [] : [from, ...handled.flat()];
  return [topicId, ...edges.map((edge, at) => edge - (edges[at - 1] ?? 0))].join(" ");
}

/** Tools that reset offsets store no metadata, or keep that of another offset. */
export function decodeProgress(topicId: string, offset: number, metadata: string): Progress {
  const [storedId, from, ...distances] = metadata.split(" ");
  // It belongs to an earlier topic of this name.
  if (storedId !== "" && storedId !== topicId) return { from: 0, handled: [] };
  const handled: Span[] = [];
  if (from === String(offset) && distances.every((text) => /^[1-9]\d{0,14}$/.test(text)))
    for (let at = 0; at + 1 < distances.length; at += 2) {
      const first = (handled.at(-1)?.[1] ?? offset) + Number(distances[at]);
      handled.push([first, first + Number(distances[at + 1])]);
    }
  return { from: offset, handled };
}
