/** An exact running total for each numeric type. Its state has room for totals that the type cannot hold (XE23). */
import { Big } from "big.js";
import { BIGINT, decimalType, type SqlType, structType } from "../../language/types.ts";
import { type Long, toInteger, toLong } from "../../values/bigint.ts";
import { type DecimalType, decimalToDouble, fitDecimal } from "../../values/decimal.ts";
import type { Value } from "../../values/value.ts";
import { unitsOf } from "../../values/written-numbers.ts";
import { addExpansion, addTerm, type Expansion, EXPANSION_TYPE, roundExpansion } from "./expansion.ts";

export interface Summation {
  readonly stateType: SqlType;
  initial(): Value;
  /** The value is not NULL. */
  add(state: Value, value: Value, sign: 1 | -1): Value;
  merge(first: Value, second: Value): Value;
  /** Throws a `ValueError` while the total does not fit the summed type. */
  total(state: Value): Value;
  approximate(state: Value): number;
}

/** The total is `low + carries * 2 ** 64`. */
type IntegerState = [low: Long, carries: number];

const exactTotal = ([low, carries]: IntegerState): bigint => BigInt(low) + (BigInt(carries) << 64n);

function integerState(total: bigint): IntegerState {
  const low = BigInt.asIntN(64, total);
  return [toLong(low), Number((total - low) >> 64n)];
}

function integerSummation(narrow: (total: Long) => Long): Summation {
  return {
    stateType: structType([
      { name: "LOW", type: BIGINT },
      { name: "CARRIES", type: BIGINT },
    ]),
    initial: () => [0, 0],
    add(state: IntegerState, value: Long, sign) {
      const low = state[0];
      if (typeof low === "number" && typeof value === "number" && Number.isSafeInteger(low + sign * value)) {
        state[0] = low + sign * value;
        return state;
      }
      return integerState(exactTotal(state) + BigInt(sign) * BigInt(value));
    },
    merge: (first: IntegerState, second: IntegerState) => integerState(exactTotal(first) + exactTotal(second)),
    total: (state: IntegerState) => narrow(state[1] === 0 ? state[0] : exactTotal(state)),
    approximate: (state: IntegerState) => Number(state[1] === 0 ? state[0] : exactTotal(state)),
  };
}

function decimalSummation(type: DecimalType): Summation {
  return {
    stateType: decimalType(type.precision + 19, type.scale),
    initial: () => new Big(0),
    add: (state: Big, value: Big, sign) => (sign === 1 ? state.plus(value) : state.minus(value)),
    merge: (first: Big, second: Big) => first.plus(second),
    total: (state: Big) => fitDecimal(state, type),
    approximate: decimalToDouble,
  };
}

/** Terms of this size could overflow the expansion. They are summed separately, divided by `HUGE_SCALE`. */
const HUGE = 2 ** 900;
const HUGE_SCALE = 2 ** 128;

/** NaN counts as both infinities. */
type Extremes = [scaled: Expansion, positiveInfinities: number, negativeInfinities: number];
type DoubleState = [sum: Expansion, extremes: Extremes | null];

function doubleTotal(state: DoubleState): number {
  const extremes = state[1];
  if (extremes === null) return roundExpansion(state[0]);
  const [scaled, positives, negatives] = extremes;
  if (positives > 0 || negatives > 0) return (positives > 0 ? Infinity : 0) - (negatives > 0 ? Infinity : 0);
  if (scaled.length === 0) return roundExpansion(state[0]);
  const sum = [...scaled];
  for (const term of state[0]) addTerm(sum, term / HUGE_SCALE);
  return roundExpansion(sum) * HUGE_SCALE;
}

const DOUBLE_SUMMATION: Summation = {
  stateType: structType([
    { name: "SUM", type: EXPANSION_TYPE },
    {
      name: "EXTREMES",
      type: structType([
        { name: "SCALED", type: EXPANSION_TYPE },
        { name: "POSITIVE_INFINITIES", type: BIGINT },
        { name: "NEGATIVE_INFINITIES", type: BIGINT },
      ]),
    },
  ]),
  initial: () => [[], null],
  add(state: DoubleState, value: number, sign) {
    if (Math.abs(value) < HUGE) {
      addTerm(state[0], sign * value);
      return state;
    }
    const extremes = (state[1] ??= [[], 0, 0]);
    if (Number.isFinite(value)) {
      addTerm(extremes[0], (sign * value) / HUGE_SCALE);
    } else {
      if (value !== -Infinity) extremes[1] += sign;
      if (value !== Infinity) extremes[2] += sign;
    }
    return state;
  },
  merge(first: DoubleState, second: DoubleState) {
    const sum = [...first[0]];
    addExpansion(sum, second[0]);
    if (first[1] === null && second[1] === null) return [sum, null];
    const merged: Extremes = [[], 0, 0];
    for (const extremes of [first[1], second[1]]) {
      if (extremes === null) continue;
      addExpansion(merged[0], extremes[0]);
      merged[1] += extremes[1];
      merged[2] += extremes[2];
    }
    return [sum, merged];
  },
  total: doubleTotal,
  approximate: doubleTotal,
};

const MILLIONTHS = integerSummation(toLong);
const MILLION = 1e6;

type WrittenState = [millionths: Value, others: Value];

const writtenTotal = ([millionths, others]: WrittenState) =>
  Number(`${exactTotal(millionths as IntegerState)}e-6`) + DOUBLE_SUMMATION.approximate(others);

/** XE43. Numbers with up to six decimal places are summed as integers, so 0.1 and 0.2 give 0.3. */
export const WRITTEN_SUMMATION: Summation = {
  stateType: structType([
    { name: "MILLIONTHS", type: MILLIONTHS.stateType },
    { name: "OTHERS", type: DOUBLE_SUMMATION.stateType },
  ]),
  initial: () => [MILLIONTHS.initial(), DOUBLE_SUMMATION.initial()],
  add(state: WrittenState, value: number, sign) {
    const millionths = unitsOf(value, MILLION);
    if (Number.isNaN(millionths)) state[1] = DOUBLE_SUMMATION.add(state[1], value, sign);
    else state[0] = MILLIONTHS.add(state[0], millionths, sign);
    return state;
  },
  merge: (first: WrittenState, second: WrittenState) => [
    MILLIONTHS.merge(first[0], second[0]),
    DOUBLE_SUMMATION.merge(first[1], second[1]),
  ],
  total: writtenTotal,
  approximate: writtenTotal,
};

export function summationFor(type: SqlType, isDecimal: boolean): Summation {
  if (type.kind === "DECIMAL") return decimalSummation(type);
  if (type.kind === "DOUBLE") return isDecimal ? WRITTEN_SUMMATION : DOUBLE_SUMMATION;
  return integerSummation(type.kind === "INTEGER" ? toInteger : toLong);
}
