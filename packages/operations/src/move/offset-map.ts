/** Maps the offsets of a source partition to those of its copy, which is written without gaps. Pure. */

/** Source records before `source` were copied to offsets before `copy`; all later ones follow from `copy` on. */
export interface OffsetPair {
  readonly source: number;
  readonly copy: number;
}

/** Two neighbouring pairs. How the records between them are spaced is not always known. */
export interface OffsetWindow {
  readonly from: OffsetPair;
  readonly to: OffsetPair;
}

const PAIRS_MAX = 10_000;

/** A bounded list of exact pairs. It holds both ends of each gap until it has to drop some. */
export class OffsetMap {
  /** Ascending, and never empty. */
  #pairs: OffsetPair[];

  constructor(pairs: readonly OffsetPair[]) {
    this.#pairs = [...pairs];
  }

  /** Where the copy continues. */
  get end(): OffsetPair {
    return this.#pairs.at(-1)!;
  }

  /** The next record of the source has been copied. */
  add(sourceOffset: number): void {
    this.skipTo(sourceOffset);
    this.advanceTo({ source: sourceOffset + 1, copy: this.end.copy + 1 });
  }

  /** The source has no further records before this offset. */
  skipTo(source: number): void {
    if (source > this.end.source) this.advanceTo({ source, copy: this.end.copy });
  }

  advanceTo(pair: OffsetPair): void {
    const [before, end] = [this.#pairs.at(-2), this.end];
    const isSameRun = (isOfRun: (window: OffsetWindow) => boolean) =>
      before !== undefined && isOfRun({ from: before, to: end }) && isOfRun({ from: end, to: pair });
    if (isSameRun(isGapless) || isSameRun(isEmpty)) this.#pairs.pop();
    this.#pairs.push(pair);
    if (this.#pairs.length > PAIRS_MAX) this.#pairs = this.summary(PAIRS_MAX / 2);
  }

  /** The copy's offset where a pair or a gap determines it; otherwise the window that contains the offset. */
  locate(sourceOffset: number): number | OffsetWindow {
    const at = this.#pairs.findLastIndex(({ source }) => source <= sourceOffset);
    const [from, to] = [this.#pairs[Math.max(0, at)]!, this.#pairs[at + 1]];
    if (to === undefined || from.source >= sourceOffset || isEmpty({ from, to })) return from.copy;
    return { from, to };
  }

  /** Both offsets of the last copied record, if the newest pairs determine them. */
  lastRecord(): OffsetPair | null {
    const pairs = this.#pairs.slice(-3);
    const at = pairs.findLastIndex(({ copy }) => copy < this.end.copy);
    const [from, to] = [pairs[at], pairs[at + 1]!];
    return from !== undefined && isGapless({ from, to }) ? { source: to.source - 1, copy: to.copy - 1 } : null;
  }

  /** At most `pairsMax` pairs (8 or more): the first, the newest, where most groups are, and evenly spaced others. */
  summary(pairsMax: number): OffsetPair[] {
    if (this.#pairs.length <= pairsMax) return [...this.#pairs];
    const newest = Math.floor(pairsMax / 4);
    const retained = [this.#pairs[0]!];
    const step = (this.end.copy - retained[0]!.copy + 1) / (pairsMax - newest - 1);
    for (const pair of this.#pairs.slice(1, -newest))
      if (pair.copy >= retained.at(-1)!.copy + step) retained.push(pair);
    return [...retained, ...this.#pairs.slice(-newest)];
  }
}

export const isGapless = ({ from, to }: OffsetWindow) => to.source - from.source === to.copy - from.copy;
const isEmpty = ({ from, to }: OffsetWindow) => to.copy === from.copy;
