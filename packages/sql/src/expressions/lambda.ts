/** Lambdas: their parameters and the bound on their work (XE21). */
import { LimitError } from "../values/limit-error.ts";
import type { SqlType } from "../language/types.ts";
import { isCompound } from "../values/compare.ts";
import { LENGTH_MAX } from "../values/limits.ts";
import { sizeOf } from "../values/size.ts";
import type { Row, Value } from "../values/value.ts";
import { spend } from "../values/work.ts";
import type { Compiled } from "./compiled.ts";

/** The size of what lambdas produce, and `CALL_COST` per call. */
const WORK_MAX = 2 * LENGTH_MAX;
const CALL_COST = 8;
/** The clock is read about every 1,000 calls, and sooner if their operands are large. */
const CALL_UNITS = 64;

/** Shared by a lambda and those inside it, whose work multiplies. */
export interface Budget {
  remaining: number;
}

/** A lambda cannot call itself, so one cell per parameter is enough. */
export interface Variable {
  readonly type: SqlType;
  value: Value;
}

/** The evaluator returns a function instead of a value. Only a function's implementation receives it. */
export function lambdaOf(
  body: Compiled,
  variables: readonly Variable[],
  budget: Budget,
  isOutermost: boolean,
): Compiled {
  const { type, evaluate } = body;
  const hasSize = isCompound(type) || type.kind === "STRING" || type.kind === "BYTES";
  const [first, second, third] = variables;
  let currentRow: Row = [];
  const call = (a: Value, b: Value, c: Value): Value => {
    if (first !== undefined) first.value = a;
    if (second !== undefined) second.value = b;
    if (third !== undefined) third.value = c;
    const result = evaluate(currentRow);
    budget.remaining -= CALL_COST;
    // Only growth counts, because REDUCE passes each result on as the next first argument.
    const size = hasSize && result !== a ? sizeOf(result, 2 * WORK_MAX) : 0;
    if (size > 0) budget.remaining -= Math.max(0, size - sizeOf(a, WORK_MAX));
    spend(CALL_UNITS + size);
    if (budget.remaining >= 0) return result;
    const limits = `${WORK_MAX / CALL_COST} calls or ${WORK_MAX / 1e6} MB of results`;
    throw new LimitError(`a lambda exceeded the limit of ${limits} for one row; use smaller collections`);
  };
  const prepare = (row: Row): Value => {
    currentRow = row;
    if (isOutermost) budget.remaining = WORK_MAX;
    return call as never;
  };
  return { type, evaluate: prepare };
}
