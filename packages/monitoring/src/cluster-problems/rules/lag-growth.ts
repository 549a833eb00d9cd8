/** Detects a lag that keeps growing although the group commits (PB28). */

/** A partition's offsets. */
interface Offsets {
  readonly partition: number;
  readonly committed: number;
  readonly logStart: number;
  readonly end: number;
}

interface Period {
  readonly startMs: number;
  /** The sums over the topic's partitions at the start. */
  readonly committed: number;
  readonly end: number;
  /** Between two commits the lag always grows, so only its low points show a trend. */
  lowestLag: number;
}

export interface Growth {
  readonly sinceMs: number;
  readonly producedPerSecond: number;
  readonly committedPerSecond: number;
  /** A partition that receives far more than the others, and its share of the records. */
  readonly hot: { readonly partition: number; readonly share: number } | null;
}

const PERIOD_MS = 30_000;
/** The number of complete periods that are compared. */
const PERIODS = 4;
/** Each period has at least this share of the whole rise, so that one burst is not a trend. */
const RISE_SHARE_MIN = 0.1;
/** A hot partition receives this many times the average of the others. */
const HOT_FACTOR = 3;
/** A consumer with long batches needs two commits to reach its steady lag. A rise is a share of the new records. */
const RARE_COMMITS = { rises: 3, riseShare: 0.05 };

export class LagGrowth {
  /** Oldest first. The last one is in progress. */
  readonly #periods: Period[] = [];
  /** Each partition's end offset when the lag last began to grow. */
  #initialEnds = new Map<number, number>();
  #isGrowing = false;
  #commit = { atMs: Infinity, committed: -1, end: 0, lag: Infinity, rises: 0, isRare: false };

  /** The lag that an outage adds is no trend, so the comparison starts again, unless it has found one already. */
  excuse(): void {
    if (!this.#isGrowing) this.#periods.length = 0;
  }

  /** Takes the group's offsets in one topic. */
  update(partitions: readonly Offsets[], nowMs: number): Growth | null {
    const sum = (value: (at: Offsets) => number) => partitions.reduce((total, at) => total + value(at), 0);
    const [committed, end] = [sum((at) => at.committed), sum((at) => at.end)];
    const lag = sum((at) => Math.max(0, at.end - Math.max(at.committed, at.logStart)));
    const [periods, last] = [this.#periods, this.#commit];
    if (committed !== last.committed) {
      const rises = lag - last.lag > RARE_COMMITS.riseShare * (end - last.end) ? last.rises + 1 : 0;
      this.#commit = { atMs: nowMs, committed, end, lag, rises, isRare: nowMs - last.atMs > PERIOD_MS };
    }
    if (lag <= (periods[0]?.lowestLag ?? Infinity) && periods.length !== 1) {
      periods.length = 0;
      this.#isGrowing = false;
    }
    if (periods.length === 0 || partitions.length !== this.#initialEnds.size)
      this.#initialEnds = new Map(partitions.map((at) => [at.partition, at.end]));
    if (nowMs - (periods.at(-1)?.startMs ?? -Infinity) >= PERIOD_MS) {
      periods.push({ startMs: nowMs, committed, end, lowestLag: lag });
      if (periods.length > PERIODS + 1) periods.shift();
      this.#isGrowing = periods.length > PERIODS && this.#hasGrown();
    }
    const [first, current] = [periods[0]!, periods.at(-1)!];
    current.lowestLag = Math.min(current.lowestLag, lag);
    if (!this.#isGrowing || (this.#commit.isRare && this.#commit.rises < RARE_COMMITS.rises)) return null;
    const seconds = (nowMs - first.startMs) / 1_000;
    return {
      sinceMs: first.startMs,
      producedPerSecond: (end - first.end) / seconds,
      committedPerSecond: (committed - first.committed) / seconds,
      hot: this.#hotPartition(partitions),
    };
  }

  #hasGrown(): boolean {
    const [first, second, third, fourth, current] = this.#periods as [Period, Period, Period, Period, Period];
    // One period without growth does not clear it.
    if (this.#isGrowing) return fourth.lowestLag > first.lowestLag;
    const riseMin = Math.max(0, fourth.lowestLag - first.lowestLag) * RISE_SHARE_MIN;
    return (
      second.lowestLag - first.lowestLag > riseMin &&
      third.lowestLag - second.lowestLag > riseMin &&
      fourth.lowestLag - third.lowestLag > riseMin &&
      first.committed < third.committed &&
      third.committed < current.committed &&
      // Otherwise the group is less than a period behind, as when the traffic rises.
      fourth.lowestLag > current.end - fourth.end
    );
  }

  #hotPartition(partitions: readonly Offsets[]): Growth["hot"] {
    const received = partitions.map(({ partition, end }) => ({
      partition,
      count: end - (this.#initialEnds.get(partition) ?? end),
    }));
    const total = received.reduce((sum, { count }) => sum + count, 0);
    const { partition, count } = received.reduce((most, one) => (one.count > most.count ? one : most));
    const isHot = count * (received.length - 1) > HOT_FACTOR * (total - count);
    return isHot ? { partition, share: count / total } : null;
  }
}
