/** Functions that choose one of their arguments. */
import { SqlError } from "../../language/errors.ts";
import { formatType, type SqlType } from "../../language/types.ts";
import { equalityFor, isCompound } from "../../values/compare.ts";
import { extremeComparatorFor } from "../../values/time-text.ts";
import type { Value } from "../../values/value.ts";
import type { ScalarOverload } from "../definition.ts";
import { acceptingNull, declare, fixed } from "./declare.ts";

/** The largest value that is not NULL, or with a sign of -1 the smallest. */
export function extremeOf(type: SqlType, sign: 1 | -1, isStandard = false): (values: readonly Value[]) => Value {
  if (isCompound(type))
    throw new SqlError(`values of type ${formatType(type)} have no order; compare one of their parts`);
  const compare = extremeComparatorFor(type, isStandard);
  return (values) => {
    let best: Value = null;
    for (const value of values) if (value !== null && (best === null || sign * compare(value, best) > 0)) best = value;
    return best;
  };
}

const extreme = (sign: 1 | -1): ScalarOverload => ({
  parameters: "first T, ...rest T",
  returns: "T",
  acceptsNull: true,
  implement({ isStandard }, type) {
    const choose = extremeOf(type, sign, isStandard);
    return (...values: Value[]) => choose(values);
  },
});

const firstValue = (parameters: string): ScalarOverload => ({
  ...acceptingNull(fixed(parameters, "T", (value: Value) => value)),
  stopsAtFirstValue: true,
});

export const NULL_FUNCTIONS = declare("Nulls and comparison", [
  [
    "AS_VALUE",
    "Copies a key column into the record's value.",
    ["AS_VALUE(7)", "7"],
    fixed("key T", "T", (key: Value) => key),
  ],
  [
    "COALESCE",
    "The first argument that is not NULL.",
    ["COALESCE(NULL, 'a', 'b')", '"a"'],
    firstValue("first T, ...rest T"),
  ],
  ["GREATEST", "The largest argument, ignoring NULL.", ["GREATEST(1, NULL, 3)", "3"], extreme(1)],
  [
    "IFNULL",
    "The value, or the alternative if the value is NULL.",
    ["IFNULL(NULL, 0)", "0"],
    firstValue("value T, alternative T"),
  ],
  ["LEAST", "The smallest argument, ignoring NULL.", ["LEAST('b', 'a')", '"a"'], extreme(-1)],
  [
    "NULLIF",
    "NULL if both arguments are equal, otherwise the first.",
    ["NULLIF(0, 0)", "null"],
    {
      parameters: "value T, other T",
      returns: "T",
      acceptsNull: true,
      implement(_, type) {
        const isEqual = equalityFor(type);
        return (value: Value, other: Value) => (isEqual(value, other) ? null : value);
      },
    },
  ],
]);
