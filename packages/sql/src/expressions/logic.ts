/** AND, OR, NOT and CASE, which evaluate only the operands that they need (XE15, XE16). */
import type { Position } from "../language/errors.ts";
import { BOOLEAN } from "../language/types.ts";
import { coerce, unify } from "./coercion.ts";
import { type Compiled, derive, deriveUnary } from "./compiled.ts";

export function compileNot(operand: Compiled, at: Position | undefined): Compiled {
  return deriveUnary(BOOLEAN, coerce(operand, BOOLEAN, "the operand of NOT", at), (value: boolean) => !value);
}

export function compileLogical(
  operator: "AND" | "OR",
  left: Compiled,
  right: Compiled,
  at: Position | undefined,
): Compiled {
  const first = coerce(left, BOOLEAN, `the left operand of ${operator}`, at).evaluate;
  const second = coerce(right, BOOLEAN, `the right operand of ${operator}`, at).evaluate;
  const decisive = operator === "OR";
  return derive(BOOLEAN, [left, right], (row) => {
    const a = first(row);
    if (a === decisive) return decisive;
    const b = second(row);
    return a === null && b !== decisive ? null : b;
  });
}

/** `results` has one more element than `conditions`: that of ELSE. */
export function compileCase(
  conditions: readonly Compiled[],
  results: readonly Compiled[],
  at: Position | undefined,
): Compiled {
  const { type, items } = unify(results, "each result of CASE", at);
  const branches = items.map(({ evaluate }, index) => ({ applies: conditions[index]?.evaluate, evaluate }));
  return derive(type, [...conditions, ...items], (row) => {
    for (const { applies, evaluate } of branches) {
      if (applies === undefined || applies(row) === true) return evaluate(row);
    }
    return null;
  });
}
