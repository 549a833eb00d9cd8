/** Evaluates the call of a scalar function. Calls with up to three arguments allocate nothing. */
import type { ScalarOverload } from "../functions/definition.ts";
import type { Evaluator, Value } from "../values/value.ts";
import { evaluateAll } from "./compound.ts";
import type { Resolved } from "./overloads.ts";

export function scalarEvaluator({ overload, args, implementation }: Resolved<ScalarOverload>): Evaluator {
  const apply = implementation as (...values: Value[]) => Value;
  const isStrict = overload.acceptsNull !== true;
  const evaluators = args.map((argument) => argument.evaluate);
  if (overload.stopsAtFirstValue) {
    return (row) => {
      let value: Value = null;
      for (let at = 0; value === null && at < evaluators.length; at++) value = evaluators[at]!(row);
      return apply(value);
    };
  }
  const [first, second, third, fourth] = evaluators;
  if (first === undefined) return () => apply();
  if (second === undefined) {
    return (row) => {
      const a = first(row);
      return isStrict && a === null ? null : apply(a);
    };
  }
  if (third === undefined) {
    return (row) => {
      const a = first(row);
      const b = second(row);
      return isStrict && (a === null || b === null) ? null : apply(a, b);
    };
  }
  if (fourth === undefined) {
    return (row) => {
      const a = first(row);
      const b = second(row);
      const c = third(row);
      return isStrict && (a === null || b === null || c === null) ? null : apply(a, b, c);
    };
  }
  return (row) => {
    const values = evaluateAll(evaluators, row);
    return isStrict && values.includes(null) ? null : apply(...values);
  };
}
