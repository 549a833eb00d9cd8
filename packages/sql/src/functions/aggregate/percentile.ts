/** Exact percentiles, from a count for each distinct value (XE33). */
import { SqlError } from "../../language/errors.ts";
import { BIGINT, DOUBLE, mapType } from "../../language/types.ts";
import { LimitError } from "../../values/limit-error.ts";
import { ITEMS_MAX } from "../../values/limits.ts";
import type { Value } from "../../values/value.ts";
import type { Accumulator, AggregateFunction, Call } from "../definition.ts";

type Counts = Map<Value, number>;
/** `valueAt` takes a rank from 0 to `count - 1`. */
type Percentile = (fraction: number, count: number, valueAt: (rank: number) => number) => number;

function change(counts: Counts, value: Value, by: number): Counts {
  if (value === null) return counts;
  const count = (counts.get(value) ?? 0) + by;
  if (count <= 0) counts.delete(value);
  else if (counts.set(value, count).size > ITEMS_MAX)
    throw new LimitError(`a percentile takes at most ${ITEMS_MAX} distinct values; reduce them with ROUND`);
  return counts;
}

const interpolated: Percentile = (fraction, count, valueAt) => {
  const rank = fraction * (count - 1);
  const [low, high, weight] = [valueAt(Math.floor(rank)), valueAt(Math.ceil(rank)), rank % 1];
  return low === high ? low : low * (1 - weight) + high * weight;
};

const discrete: Percentile = (fraction, count, valueAt) => {
  const rank = Math.max(1, Math.ceil(fraction * count));
  // The product may have been rounded up, as 0.07 * 100 is.
  return valueAt(rank > 1 && (rank - 1) / count >= fraction ? rank - 2 : rank - 1);
};

function percentileOf(percentile: Percentile, fraction: number): Accumulator {
  return {
    stateType: mapType(DOUBLE, BIGINT),
    initial: () => new Map(),
    add: (counts: Counts, args) => change(counts, args[0] ?? null, 1),
    subtract: (counts: Counts, args) => change(counts, args[0] ?? null, -1),
    merge(first: Counts, second: Counts) {
      const counts = new Map(first);
      for (const [value, count] of second) change(counts, value, count);
      return counts;
    },
    result(counts: Counts) {
      if (counts.size === 0) return null;
      const values = Float64Array.from(counts.keys() as Iterable<number>).toSorted();
      let total = 0;
      const rowsUpTo = values.map((value) => (total += counts.get(value)!));
      return percentile(fraction, total, (rank) => values[rowsUpTo.findIndex((rows) => rows > rank)]!);
    },
  };
}

function fractionOf({ constants: [, fraction] }: Call): number {
  if (typeof fraction === "number" && fraction >= 0 && fraction <= 1) return fraction;
  const actual = typeof fraction === "number" ? `, but is ${fraction}` : "";
  throw new SqlError(`the fraction must be a constant from 0 to 1${actual}; write 0.95 for the 95th percentile`);
}

const withFraction = (percentile: Percentile): AggregateFunction["overloads"] => [
  {
    parameters: "value DOUBLE, fraction DOUBLE",
    returns: "DOUBLE",
    implement: (call) => percentileOf(percentile, fractionOf(call)),
  },
];

export const PERCENTILE_AGGREGATES: readonly AggregateFunction[] = [
  {
    name: "MEDIAN",
    category: "aggregate",
    description: "Returns the middle value that is not NULL, or the mean of the two middle ones.",
    example: ["MEDIAN(X)", "2.0"],
    overloads: [{ parameters: "value DOUBLE", returns: "DOUBLE", implement: () => percentileOf(interpolated, 0.5) }],
  },
  {
    name: "PERCENTILE_CONT",
    category: "aggregate",
    description:
      "Returns the exact percentile of the values that are not NULL, interpolated between two of them. It can also " +
      "be written as `PERCENTILE_CONT(fraction) WITHIN GROUP (ORDER BY value)`.",
    example: ["PERCENTILE_CONT(X, 0.25)", "1.5"],
    overloads: withFraction(interpolated),
  },
  {
    name: "PERCENTILE_DISC",
    category: "aggregate",
    description: "Like PERCENTILE_CONT, but returns the smallest value that this fraction of values does not exceed.",
    example: ["PERCENTILE_DISC(X, 0.25)", "1.0"],
    overloads: withFraction(discrete),
  },
];
