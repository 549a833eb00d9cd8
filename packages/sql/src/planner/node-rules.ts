/** Marks a resolved node with the rules by which it is evaluated (XE29, XE37, XE41). */
import type { Catalog, SourceDefinition } from "../catalog/definitions.ts";
import { comparedOperands, type Expression, type ExpressionOf } from "../language/expression.ts";
import { knownTypeOf } from "./translator.ts";

interface ColumnOrigin {
  readonly relation: { readonly source: SourceDefinition } | null;
  readonly origin: number | string;
}

/** The part of a `Scope` that the rules depend on. */
interface Columns {
  columnOf(expression: Expression): ColumnOrigin | undefined;
  isComputed(slot: ExpressionOf<"slot">): boolean;
}

const HAS_RULES: ReadonlySet<Expression["kind"]> = new Set(["binary", "between", "in", "like", "case", "cast", "call"]);
/** In PostgreSQL, these can give a NUMERIC or a DOUBLE where the result here is an integer. */
const FRACTIONAL = new Set(["SUM", "ROUND", "TRUNC", "FLOOR", "CEIL", "CEILING", "SIGN", "DATE_PART"]);

export function withRules(node: Expression, columns: Columns, { isStandard, inferred }: Catalog): Expression {
  if (!HAS_RULES.has(node.kind)) return node;
  const divides = (test: (operand: Expression) => boolean) =>
    node.kind === "binary" && node.operator === "/" && isComputedFrom(node, test);
  const isFractional = (one: Expression) =>
    one.kind === "call" ? FRACTIONAL.has(one.name) : one.kind === "slot" && columns.isComputed(one);
  const isUndeclared = (one: Expression) => {
    const { relation, origin } = columns.columnOf(rootOf(one)) ?? {};
    const isJson = typeof origin === "number" && relation?.source.valueFormat.name === "JSON";
    return isJson && inferred?.has(relation.source.name) === true && knownTypeOf(one)?.kind === "BIGINT";
  };
  const marked = divides(isUndeclared) ? { ...node, dividesUndeclared: true as const } : node;
  if (isStandard !== true) return marked;
  if (divides(isFractional)) return { ...marked, isStandard, expectsFraction: true };
  const isEquality = node.kind === "in" || (node.kind === "binary" && ["=", "<>"].includes(node.operator));
  const hasKey = isEquality && comparedOperands(node).some((operand) => isTableKey(columns.columnOf(operand)));
  return { ...marked, isStandard, ...(hasKey && { isExactText: true }) };
}

/** XQ12. A table's key identifies a row by its bytes, which is what lets an equality look it up. */
export function isTableKey(column: ColumnOrigin | undefined): boolean {
  const { relation, origin } = column ?? {};
  return (
    relation?.source.kind === "TABLE" && typeof origin === "number" && relation.source.columns[origin]!.role === "key"
  );
}

/** A count and a CAST have a type of their own, whatever their operands are. */
function isComputedFrom(node: Expression, test: (operand: Expression) => boolean): boolean {
  if (test(node)) return true;
  if (node.kind === "binary") return isComputedFrom(node.left, test) || isComputedFrom(node.right, test);
  if (node.kind === "unary") return isComputedFrom(node.operand, test);
  return node.kind === "call" && !node.name.startsWith("COUNT") && node.args.some((one) => isComputedFrom(one, test));
}

/** The column of `a->b[1]`. */
function rootOf(node: Expression): Expression {
  return node.kind === "field" || node.kind === "subscript" ? rootOf(node.operand) : node;
}
