/**
 * Decides how far behind a reader is (AV7 to AV10), from the offsets that the leader probes have sampled. It does no
 * I/O and reads no clock: age is counted in probes, so a stall of this process makes no record overdue.
 */

/** An offset is overdue if it was already below the high watermark this many samples before the newest. */
const OVERDUE_SAMPLES = 3;
/** A reader is on time again only at this more recent sample, so that one at the limit does not alternate. */
const ON_TIME_SAMPLES = 1;

export type Behind = "transaction" | "lagging";

/** The recent offsets of one partition. */
export class LogSamples {
  logStart = 0;
  /** Newest first. */
  #highWatermarks: number[] = [];

  add(highWatermark: number): void {
    // After a truncation, the earlier samples name offsets that no reader can reach.
    const earlier = highWatermark < (this.#highWatermarks[0] ?? 0) ? [] : this.#highWatermarks;
    this.#highWatermarks = [highWatermark, ...earlier.slice(0, OVERDUE_SAMPLES)];
  }

  /** A reader below this offset is behind. */
  get overdueEnd(): number {
    return this.#highWatermarks[OVERDUE_SAMPLES] ?? 0;
  }

  /** A reader at or above this offset is on time. */
  get onTimeEnd(): number {
    return this.#highWatermarks[ON_TIME_SAMPLES] ?? this.#highWatermarks[0] ?? Infinity;
  }

  /** Nothing was appended during the samples. */
  get isQuiet(): boolean {
    return this.#highWatermarks[0] === this.#highWatermarks[OVERDUE_SAMPLES];
  }
}

/** One partition of a reader. */
export interface ReadPartition {
  readonly samples: LogSamples;
  /** The offset after the records that were sent. */
  readonly position: number;
  /** How far the reader may read: the last stable offset, or Infinity if it also reads uncommitted records. */
  readonly readableEnd: number;
}

/**
 * Null: the reader is on time. Undefined: it is between the two limits, so the last result still applies.
 *
 * Comparing the last stable offset with the present high watermark would not do: under a stream of short transactions
 * it is always lower. What counts is whether it has passed the high watermark of a few seconds ago.
 */
export function behindOf(partitions: readonly ReadPartition[]): Behind | null | undefined {
  const overdue = partitions.filter(({ samples, position }) => position < samples.overdueEnd);
  if (overdue.some(({ samples, readableEnd }) => readableEnd < samples.overdueEnd)) return "transaction";
  if (overdue.length > 0) return "lagging";
  return partitions.every(({ samples, position }) => position >= samples.onTimeEnd) ? null : undefined;
}

/**
 * Whether the reader can drop its records below the log start now. It must not get any more of them, and it must not
 * have a backlog, in which a newer record of a dropped key may be waiting.
 */
export function mayDropExpired({ samples, position, readableEnd }: ReadPartition): boolean {
  return position >= samples.logStart && position >= Math.min(readableEnd, samples.overdueEnd);
}
