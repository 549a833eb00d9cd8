/** Estimates a measurement's growth rate and its uncertainty. */
export interface Point {
  readonly atMs: number;
  readonly value: number;
}

export interface Slope {
  readonly perHour: number;
  /** The half-width of the 95% confidence interval. */
  readonly plusMinus: number;
}

export type Verdict = "levels off" | "grows" | "inconclusive";

const HOUR_MS = 3_600_000;
const POINTS_MIN = 5;
/** Standard errors on each side. */
const WIDTH = 2;

/**
 * The least-squares slope, or null if there are too few points. Garbage collection makes consecutive samples similar,
 * so the uncertainty uses the effective sample size, which is derived from the residuals' autocorrelation.
 */
export function slopeOf(points: readonly Point[]): Slope | null {
  const count = points.length;
  if (count < POINTS_MIN) return null;
  const meanAtMs = mean(points.map(({ atMs }) => atMs));
  const meanValue = mean(points.map(({ value }) => value));
  const spread = sum(points.map(({ atMs }) => (atMs - meanAtMs) ** 2));
  const perMs = sum(points.map(({ atMs, value }) => (atMs - meanAtMs) * (value - meanValue))) / spread;
  const off = points.map(({ atMs, value }) => value - meanValue - perMs * (atMs - meanAtMs));
  const squares = sum(off.map((each) => each ** 2));
  if (squares === 0) return { perHour: perMs * HOUR_MS, plusMinus: 0 };
  const alike = Math.max(0, sum(off.slice(1).map((each, at) => each * off[at]!)) / squares);
  const independent = Math.max(3, (count * (1 - alike)) / (1 + alike));
  const error = Math.sqrt(((squares / count) * (count / spread)) / (independent - 2));
  return { perHour: perMs * HOUR_MS, plusMinus: WIDTH * error * HOUR_MS };
}

/**
 * The median of each nine consecutive points. A count is briefly off when a broker changes its data file, for example,
 * whereas a leak lasts and is preserved.
 */
export function withoutSpikes(points: readonly Point[]): Point[] {
  return points.slice(4, -4).map(({ atMs }, at) => {
    return { atMs, value: points.slice(at, at + 9).toSorted((a, b) => a.value - b.value)[4]!.value };
  });
}

export function classifyGrowth(slope: Slope | null, perHourMax: number): Verdict {
  if (slope === null) return "inconclusive";
  if (slope.perHour + slope.plusMinus <= perHourMax) return "levels off";
  return slope.perHour - slope.plusMinus > perHourMax ? "grows" : "inconclusive";
}

/** The duration that reduces the uncertainty to `plusMinus`. It shrinks with the duration to the power of 1.5. */
export function timeForMs(measuredMs: number, slope: Slope, plusMinus: number): number {
  return measuredMs * Math.max(1, (slope.plusMinus / plusMinus) ** (2 / 3));
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

export function mean(values: readonly number[]): number {
  return sum(values) / values.length;
}
