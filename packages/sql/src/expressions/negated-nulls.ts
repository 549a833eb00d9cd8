/** Reports a result that exists only because ksqlDB's comparison with NULL is FALSE, and NOT made it TRUE (XE39). */
import { SqlError } from "../language/errors.ts";
import { comparedOperands, type Expression, findNodes, mapChildren } from "../language/expression.ts";
import { differsFromPull, noting } from "../values/differences.ts";
import { evaluateReporting } from "../values/reporting.ts";
import type { Evaluator, Row, Value } from "../values/value.ts";
import { compileExpression } from "./compile.ts";
import { attempt } from "./compiled.ts";

const MESSAGE = differsFromPull("a comparison with NULL is TRUE instead of NULL after NOT, as in NOT IN and NOT LIKE");

const isKsqlDbComparison = (node: Expression) =>
  (node.kind === "like" || comparedOperands(node).length > 0) && !("isStandard" in node);

function negatesComparison(node: Expression): boolean {
  if (node.kind === "unary") return node.operator === "NOT" && findNodes(node, isKsqlDbComparison).length > 0;
  return isKsqlDbComparison(node) && "isNegated" in node && node.isNegated;
}

function withStandardNulls(node: Expression): Expression {
  const mapped = mapChildren(node, withStandardNulls);
  return isKsqlDbComparison(node) ? ({ ...mapped, isStandard: true, isExactText: true } as Expression) : mapped;
}

/**
 * The whole expression is evaluated again with standard comparisons, if its result `matters`. Checking only the NOT
 * would also report `a NOT IN (1, 2) AND a IS NOT NULL`, whose result is the standard one.
 */
export function notingNegatedNulls(
  expression: Expression,
  evaluate: Evaluator,
  matters: (result: Value) => boolean,
): Evaluator {
  if (findNodes(expression, negatesComparison).length === 0) return evaluate;
  let standard: Evaluator;
  try {
    standard = compileExpression(withStandardNulls(expression)).evaluate;
  } catch (error) {
    // Standard comparisons convert types differently, and a check must not stop a query that is valid as it is.
    if (error instanceof SqlError) return evaluate;
    throw error;
  }
  // The query's own evaluation has reported the errors that concern its result.
  const isNull = (row: Row) => attempt(() => evaluateReporting(standard, row, () => undefined)) === null;
  return noting(MESSAGE, evaluate, (result, row) => matters(result) && isNull(row));
}
