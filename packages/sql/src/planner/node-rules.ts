/** Marks a resolved node with the rules by which it is evaluated (XE29, XE32, XE37, XE40). */
import type { Catalog, SourceDefinition } from "../catalog/definitions.ts";
import { comparedOperands, type Expression, type ExpressionOf, type Semantics } from "../language/expression.ts";
import { DURATION } from "../values/time.ts";
import { isTimeText } from "../values/time-text.ts";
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

export const CURRENT_SEMANTICS: Semantics = { isStandard: true, isStrict: true };

/** Those of a node, a call or a plan, without its other fields. */
export function semanticsOf({ isStandard, isStrict, isDecimal }: Semantics): Semantics {
  return { ...(isStandard && { isStandard }), ...(isStrict && { isStrict }), ...(isDecimal && { isDecimal }) };
}

export function semanticsIn(catalog: Pick<Catalog, "semantics" | "inferred">): Semantics {
  const { semantics = CURRENT_SEMANTICS, inferred } = catalog;
  return inferred === undefined || inferred.size === 0 ? semantics : { ...semantics, isDecimal: true };
}

const HAS_RULES: ReadonlySet<Expression["kind"]> = new Set(["binary", "between", "in", "like", "case", "cast", "call"]);
/** In PostgreSQL, these can give a NUMERIC or a DOUBLE where the result here is an integer. */
const FRACTIONAL = new Set(["SUM", "ROUND", "TRUNC", "FLOOR", "CEIL", "CEILING", "SIGN", "DATE_PART"]);
const GIVES_TIME = /^(?:NOW|CURRENT_TIMESTAMP|CURRENT_DATE|UNIX_TIMESTAMP|FROM_UNIXTIME|PARSE_TIMESTAMP)$/;

export function withRules(
  node: Expression,
  columns: Columns,
  catalog: Pick<Catalog, "semantics" | "inferred">,
): Expression {
  const semantics = semanticsIn(catalog);
  const { isTry, ...plain } = node;
  // By the earlier rules, every cast is NULL for such a value.
  if (isTry && !semantics.isStrict) return withRules(plain, columns, catalog);
  if (semantics.isStrict && node.kind === "unary" && node.operator === "-") return { ...node, ...semantics };
  if (!semantics.isStandard || !HAS_RULES.has(node.kind)) return node;
  const isEquality = node.kind === "in" || (node.kind === "binary" && ["=", "<>"].includes(node.operator));
  const hasKey = isEquality && comparedOperands(node).some((operand) => isTableKey(columns.columnOf(operand)));
  const marked: Expression = { ...node, ...semantics, ...(hasKey && { isExactText: true }) };
  if (!semantics.isStrict || isEquality) return marked;
  if (marked.kind === "call") return withCallRules(marked);
  if (marked.kind === "binary" && marked.operator === "/")
    return marked.spelling === undefined && isComputedFrom(marked, (one) => mayBeFraction(one, columns, catalog))
      ? { ...marked, keepsFraction: true }
      : marked;
  const operands = node.kind === "binary" && node.operator === "-" ? [node.left, node.right] : comparedOperands(node);
  const hasTime = operands.some((operand) => isComputedFrom(operand, (one) => isTime(one, columns)));
  return hasTime ? { ...marked, hasTime } : marked;
}

/** A stored plan has neither positions nor the identity of types, so what they imply is recorded. */
function withCallRules(call: ExpressionOf<"call">): Expression {
  const { name, args, at } = call;
  // The parser gives the 'UTC' that it adds the position of the call.
  if (name === "CONVERT_TZ" && at !== undefined && args[1]?.at?.offset === at.offset)
    return { ...call, spelling: "AT TIME ZONE" };
  if (name === "DATE_PART" && args[1] !== undefined && knownTypeOf(args[1]) === DURATION)
    return { ...call, spelling: "INTERVAL" };
  // They drop the fraction anyway, and a DOUBLE cannot hold nanoseconds since 1970.
  if ((name !== "TRUNC" && name !== "FROM_UNIXTIME") || args.length !== 1 || !args[0]!.keepsFraction) return call;
  const { keepsFraction: _, ...whole } = args[0]!;
  return { ...call, args: [whole] };
}

/** A JSON number of an undeclared topic is an integer only because the sample has no fraction. */
function mayBeFraction(node: Expression, columns: Columns, { inferred }: Pick<Catalog, "inferred">): boolean {
  if (node.kind === "call") return FRACTIONAL.has(node.name);
  if (node.kind === "slot" && columns.isComputed(node)) return true;
  const { relation, origin } = columns.columnOf(rootOf(node)) ?? {};
  const isJson = typeof origin === "number" && relation?.source.valueFormat.name === "JSON";
  return isJson && inferred?.has(relation.source.name) === true && knownTypeOf(node)?.kind === "BIGINT";
}

function isTime(node: Expression, columns: Columns): boolean {
  if (node.kind === "call") return GIVES_TIME.test(node.name);
  if (node.kind === "string") return isTimeText(node.value);
  if (node.kind !== "slot" && node.kind !== "cast") return false;
  const origin = columns.columnOf(node)?.origin;
  return ["TIMESTAMP", "DATE"].includes(node.type.kind) || /^(?:ROWTIME|WINDOW)/.test(String(origin));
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
