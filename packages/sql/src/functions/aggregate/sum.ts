/** COUNT, SUM, SUM_LIST and AVG. */
import { BIGINT, NULL, type SqlType, structType } from "../../language/types.ts";
import { COMPUTED_DURATION, DURATION } from "../../values/time.ts";
import type { Row, Value } from "../../values/value.ts";
import { WRITTEN_OPERATIONS } from "../../values/written-numbers.ts";
import type { Accumulator, AggregateFunction, Call } from "../definition.ts";
import { summationFor } from "./summation.ts";

const NUMERIC_TYPES = ["INT", "BIGINT", "DECIMAL", "DOUBLE"];

/** Without arguments, `args[0]` is undefined, so every row counts. */
const COUNTER: Accumulator = {
  stateType: BIGINT,
  initial: () => 0,
  add: (count: number, args) => (args[0] === null ? count : count + 1),
  subtract: (count: number, args) => (args[0] === null ? count : count - 1),
  merge: (first: number, second: number) => first + second,
  result: (count) => count,
};

function sumOf({ isDecimal }: Call, type: SqlType, isList: boolean): Accumulator {
  const summation = summationFor(type, isDecimal);
  const addValue = (state: Value, value: Value, sign: 1 | -1): Value =>
    value === null ? state : summation.add(state, value, sign);
  const addList = (state: Value, items: Value, sign: 1 | -1): Value => {
    let sum = state;
    if (items !== null) for (const item of items as Row) sum = addValue(sum, item, sign);
    return sum;
  };
  const update = isList ? addList : addValue;
  return {
    stateType: summation.stateType,
    initial: () => summation.initial(),
    add: (state, args) => update(state, args[0] ?? null, 1),
    subtract: (state, args) => update(state, args[0] ?? null, -1),
    merge: (first, second) => summation.merge(first, second),
    result: (state) => summation.total(state),
  };
}

/** In standard SQL, the result is NULL without a value. The state counts them, because a table's rows can leave. */
function nullIfEmpty({ isStandard }: Call, inner: Accumulator): Accumulator {
  if (!isStandard) return inner;
  return {
    stateType: structType([
      { name: "SUM", type: inner.stateType },
      { name: "COUNT", type: BIGINT },
    ]),
    initial: () => [inner.initial(), 0],
    add(state: CountedSum, args, position) {
      if (args[0] === null) return state;
      state[0] = inner.add(state[0], args, position);
      state[1]++;
      return state;
    },
    subtract: (state: CountedSum, args) => (args[0] === null ? state : [inner.subtract!(state[0], args), state[1] - 1]),
    merge: (first: CountedSum, second: CountedSum) => [inner.merge(first[0], second[0]), first[1] + second[1]],
    result: (state: CountedSum) => (state[1] === 0 ? null : inner.result(state[0])),
  };
}

type CountedSum = [sum: Value, count: number];

function averageOf({ types: [type = NULL], isStandard, isDecimal }: Call): Accumulator {
  const summation = summationFor(type, isDecimal);
  const divide = isDecimal ? WRITTEN_OPERATIONS["/"] : (sum: number, count: number) => sum / count;
  const ifEmpty = isStandard ? null : 0;
  const update = (state: CountedSum, value: Value, sign: 1 | -1): Value => {
    if (value === null) return state;
    state[0] = summation.add(state[0], value, sign);
    state[1] += sign;
    return state;
  };
  return {
    stateType: structType([
      { name: "SUM", type: summation.stateType },
      { name: "COUNT", type: BIGINT },
    ]),
    initial: () => [summation.initial(), 0],
    add: (state: CountedSum, args) => update(state, args[0] ?? null, 1),
    subtract: (state: CountedSum, args) => update(state, args[0] ?? null, -1),
    merge: (first: CountedSum, second: CountedSum) => [summation.merge(first[0], second[0]), first[1] + second[1]],
    result: (state: CountedSum) => (state[1] > 0 ? divide(summation.approximate(state[0]), state[1]) : ifEmpty),
  };
}

const longSumType = ({ types: [type] }: Call) =>
  type === DURATION || type === COMPUTED_DURATION ? COMPUTED_DURATION : BIGINT;

const itemType = ({ types: [type] }: Call): SqlType => (type?.kind === "ARRAY" ? type.item : NULL);

export const SUMMING_AGGREGATES: readonly AggregateFunction[] = [
  {
    name: "COUNT",
    category: "aggregate",
    description: "Counts the values that are not NULL. COUNT(*) counts all rows.",
    example: ["COUNT(X)", "3"],
    overloads: ["value ANY", ""].map((parameters) => ({ parameters, returns: "BIGINT", implement: () => COUNTER })),
  },
  {
    name: "SUM",
    category: "aggregate",
    description:
      "Adds the values that are not NULL. Most queries widen an INT to BIGINT and a DECIMAL by ten digits. The " +
      "query fails if the total does not fit. Without values, it is NULL.",
    example: ["SUM(X)", "5"],
    overloads: NUMERIC_TYPES.map((name) => ({
      parameters: `value ${name}`,
      returns: name === "BIGINT" ? { text: name, of: longSumType } : name,
      implement: (call, type) => nullIfEmpty(call, sumOf(call, type, false)),
    })),
  },
  {
    name: "SUM_LIST",
    category: "aggregate",
    description: "Adds the elements of all arrays, except NULL.",
    example: ["SUM_LIST(ARRAY[X, 10])", "45"],
    overloads: NUMERIC_TYPES.map((name) => ({
      parameters: `items ARRAY<${name}>`,
      returns: { text: name, of: itemType },
      implement: (call, type) => sumOf(call, type, true),
    })),
  },
  {
    name: "AVG",
    category: "aggregate",
    description: "Returns the mean of the values that are not NULL. Without values, it is NULL.",
    example: ["AVG(X)", "1.6666666666666667"],
    overloads: NUMERIC_TYPES.map((name) => ({
      parameters: `value ${name}`,
      returns: "DOUBLE",
      implement: averageOf,
    })),
  },
];
