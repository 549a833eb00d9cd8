/** Compiles the steps that handle one row at a time. None of the results throws for a bad value (XT3). */
import { compileExpression, compileTableFunction } from "../expressions/compile.ts";
import type { Expression } from "../language/expression.ts";
import { formatName } from "../language/names.ts";
import type { StepOf } from "../planner/plan.ts";
import type { Evaluator, Row, Value } from "../values/value.ts";
import { nullRow } from "./flows.ts";
import { guarded, type OnProblem, reportError } from "./problems.ts";

export function evaluateAll(evaluators: readonly Evaluator[], row: Row): Value[] {
  const values: Value[] = [];
  for (let at = 0; at < evaluators.length; at++) values.push(evaluators[at]!(row));
  return values;
}

/** As `evaluateAll`, but it allocates less. */
export function rowFunctionOf(evaluators: readonly Evaluator[]): (row: Row) => Row {
  const empty = nullRow(evaluators.length);
  return (row) => {
    const values = empty.slice();
    for (let at = 0; at < evaluators.length; at++) values[at] = evaluators[at]!(row);
    return values;
  };
}

export function conditionOf(
  { condition }: StepOf<"filter">,
  onProblem: OnProblem,
): (key: unknown, row: Row) => boolean {
  const evaluate = guarded(compileExpression(condition).evaluate, onProblem, "a condition was treated as FALSE");
  return (_key, row) => evaluate(row) === true;
}

/** `names` are those of the result's columns, if they are known. */
export function projectionOf(
  step: StepOf<"project">,
  onProblem: OnProblem,
  names: readonly string[],
): (row: Row) => Row {
  const evaluators = step.expressions.map((expression, index) => {
    const { evaluate } = compileExpression(expression, step.rowTypes[index]);
    if (expression.kind === "slot" && expression.type.kind === step.rowTypes[index]!.kind) return evaluate;
    const column = names[index] === undefined ? "a column" : `column ${formatName(names[index])}`;
    return guarded(evaluate, onProblem, `${column} was set to NULL`);
  });
  return rowFunctionOf(evaluators);
}

export function explosionOf({ calls }: StepOf<"explode">, onProblem: OnProblem): (row: Row) => Row[] {
  const functions = calls.map((call) =>
    guarded(compileTableFunction({ kind: "call", ...call }).evaluate, onProblem, `${call.name} returned no rows`),
  );
  return (row) => {
    const lists = evaluateAll(functions, row) as (Row | null)[];
    let count = 0;
    for (const list of lists) count = Math.max(count, list?.length ?? 0);
    const rows: Row[] = [];
    for (let at = 0; at < count; at++) {
      const exploded = row.slice();
      for (const list of lists) exploded.push(list?.[at] ?? null);
      rows.push(exploded);
    }
    return rows;
  };
}

/** The function returns null if an expression fails. */
export function keyFunctionOf(expressions: readonly Expression[], onProblem: OnProblem): (row: Row) => Row | null {
  const keyOf = rowFunctionOf(expressions.map((expression) => compileExpression(expression).evaluate));
  return (row) => {
    try {
      return keyOf(row);
    } catch (error) {
      reportError(onProblem, "a record was skipped because its key could not be computed", error);
      return null;
    }
  };
}
