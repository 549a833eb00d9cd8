/** Gives SUM room for its total (XP36). */
import type { Catalog } from "../catalog/definitions.ts";
import { compileExpression } from "../expressions/compile.ts";
import { SqlError } from "../language/errors.ts";
import type { Expression } from "../language/expression.ts";
import { DECIMAL_PRECISION_MAX } from "../language/limits.ts";
import { arrayType, BIGINT, decimalType, formatType, type SqlType } from "../language/types.ts";
import type { PersistentPlan } from "./plan.ts";
import { stepsOf } from "./sources.ts";

/** Room for ten billion of the largest values. More would only lengthen the quotients of sums (XE9). */
const EXTRA_DIGITS = 10;

function widerType(type: SqlType): SqlType | null {
  if (type.kind === "INTEGER") return BIGINT;
  if (type.kind !== "DECIMAL") return null;
  return decimalType(Math.min(type.precision + EXTRA_DIGITS, DECIMAL_PRECISION_MAX), type.scale);
}

/** `node` is resolved. The plan gets an ordinary CAST, so servers of every release compute the same. */
export function withWideSum(node: Expression): Expression {
  if (node.kind !== "call" || !/^SUM(?:_LIST)?$/i.test(node.name) || node.args.length !== 1) return node;
  const operand = node.args[0]!;
  const { type } = compileExpression(operand);
  const wider = widerType(type.kind === "ARRAY" ? type.item : type);
  if (wider === null) return node;
  return { ...node, args: [{ kind: "cast", operand, type: type.kind === "ARRAY" ? arrayType(wider) : wider }] };
}

/** Plans with ksqlDB's types if the statement is invalid with wide sums, or if that plan is not accepted. */
export function preferringWideSums<Plan>(
  catalog: Catalog,
  plan: (catalog: Catalog) => Plan,
  accepts: (wide: Plan) => boolean = () => true,
): Plan {
  try {
    const wide = plan({ ...catalog, widensSums: true });
    if (accepts(wide)) return wide;
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
  }
  return plan(catalog);
}

const aggregateTypesOf = ({ root }: PersistentPlan) =>
  stepsOf(root)
    .flatMap((step) => (step.kind === "aggregate" ? step.rowTypes.map(formatType) : []))
    .join();

/** Tells whether a stored plan has wide sums, which its replacement must then have too. */
export function hasSameAggregateTypes(first: PersistentPlan, second: PersistentPlan): boolean {
  return aggregateTypesOf(first) === aggregateTypesOf(second);
}
