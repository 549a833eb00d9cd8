/** The syntax tree of expressions. Query plans store it as JSON, without positions, so its shape is permanent. */
import type { Position } from "./errors.ts";
import type { SqlType } from "./types.ts";

export type ArithmeticOperator = "+" | "-" | "*" | "/" | "%";
export type ComparisonOperator = "=" | "<>" | "<" | "<=" | ">" | ">=" | "IS DISTINCT FROM" | "IS NOT DISTINCT FROM";
export type BinaryOperator = ArithmeticOperator | ComparisonOperator | "||" | "AND" | "OR";

export const UNIT_MS = {
  MILLISECONDS: 1,
  SECONDS: 1_000,
  MINUTES: 60_000,
  HOURS: 3_600_000,
  DAYS: 86_400_000,
} as const;
export type TimeUnit = keyof typeof UNIT_MS;

/** Every new query has the first two. A stored plan keeps what it was planned with (XE40). */
export interface Semantics {
  /** Standard SQL's NULL, aggregates and string functions, instead of ksqlDB's (XE29, XE30). Plan version 4. */
  readonly isStandard?: true;
  /** Also its rounding, casts and NULL group, and the query fails if its result would be wrong (XE37). Version 5. */
  readonly isStrict?: true;
  /** The query reads an undeclared topic, whose fractions it computes as decimals (XE43). It is never stored. */
  readonly isDecimal?: true;
}

/** How a node is evaluated. */
export interface Rules extends Semantics {
  /** A cast with `::`, or a sum with such a DATE. It has PostgreSQL's meaning, and is never in a plan (XL8). */
  readonly hasPostfixCast?: true;
  /** The node compares strings as they are, even if they hold times. */
  readonly isExactText?: true;
  /** The node divides what is an integer only here, such as a SUM, so its quotient is a DOUBLE (XE39). */
  readonly keepsFraction?: true;
  /** The node compares or subtracts a time, so its other operand must be in milliseconds too (XE32). */
  readonly hasTime?: true;
  /** TRY_CAST, which is NULL for a value that cannot be converted (XE42). Only with `isStrict`. */
  readonly isTry?: true;
  /** The spelling that the node was translated from, if that affects its result (XL8). */
  readonly spelling?: string;
}

/** Unquoted names are in upper case. `a NOT IN b`, `NOT LIKE`, `NOT BETWEEN` and `IS NOT NULL` have `isNegated`. */
export type Expression = Rules & { readonly at?: Position } & (
    | { readonly kind: "null" }
    | { readonly kind: "boolean"; readonly value: boolean }
    | { readonly kind: "string"; readonly value: string }
    /** As written, with its sign: `1` is an INTEGER or BIGINT, `1.50` a DECIMAL(3, 2), and `1e3` a DOUBLE. */
    | { readonly kind: "number"; readonly text: string }
    /** The first argument of functions such as DATEADD. */
    | { readonly kind: "unit"; readonly unit: TimeUnit }
    /** In USING, `among` has the positions of the first and the last source to search. */
    | { readonly kind: "column"; readonly source: string | null; readonly name: string; readonly among?: number[] }
    /** A resolved column: an index into the input row. The parser never creates it. */
    | { readonly kind: "slot"; readonly index: number; readonly type: SqlType }
    /** A parameter of an enclosing lambda. */
    | { readonly kind: "variable"; readonly name: string }
    | { readonly kind: "lambda"; readonly parameters: readonly string[]; readonly body: Expression }
    | { readonly kind: "unary"; readonly operator: "-" | "+" | "NOT"; readonly operand: Expression }
    | {
        readonly kind: "binary";
        readonly operator: BinaryOperator;
        readonly left: Expression;
        readonly right: Expression;
      }
    | { readonly kind: "isNull"; readonly operand: Expression; readonly isNegated: boolean }
    | {
        readonly kind: "between";
        readonly operand: Expression;
        readonly low: Expression;
        readonly high: Expression;
        readonly isNegated: boolean;
      }
    | {
        readonly kind: "in";
        readonly operand: Expression;
        readonly items: readonly Expression[];
        readonly isNegated: boolean;
      }
    | {
        readonly kind: "like";
        readonly operand: Expression;
        readonly pattern: Expression;
        readonly escape: string | null;
        readonly isNegated: boolean;
      }
    | {
        readonly kind: "case";
        /** Null in `CASE WHEN condition ...`. */
        readonly operand: Expression | null;
        readonly branches: readonly { readonly when: Expression; readonly result: Expression }[];
        readonly otherwise: Expression | null;
      }
    /** Names from CREATE TYPE are already replaced. With `isColumn`, it is named and selected like its operand. */
    | { readonly kind: "cast"; readonly operand: Expression; readonly type: SqlType; readonly isColumn?: true }
    /** Scalar, aggregate and table functions. `COUNT(*)` has no arguments; `COUNT(DISTINCT x)` is COUNT_DISTINCT. */
    | { readonly kind: "call"; readonly name: string; readonly args: readonly Expression[]; readonly isDistinct?: true }
    /** Only in pull queries, so it is never stored. `operand` is the left side of IN. */
    | {
        readonly kind: "subquery";
        readonly form: "scalar" | "exists" | "in";
        readonly operand: Expression | null;
        /** Into the `subqueries` of the enclosing query. */
        readonly index: number;
      }
    | { readonly kind: "field"; readonly operand: Expression; readonly name: string }
    | { readonly kind: "subscript"; readonly operand: Expression; readonly index: Expression }
    | { readonly kind: "array"; readonly items: readonly Expression[] }
    | { readonly kind: "map"; readonly entries: readonly { readonly key: Expression; readonly value: Expression }[] }
    | { readonly kind: "struct"; readonly fields: readonly { readonly name: string; readonly value: Expression }[] }
  );

export type ExpressionOf<Kind extends Expression["kind"]> = Extract<Expression, { kind: Kind }>;

/** A copy of the node in which each direct child is replaced. */
export function mapChildren(node: Expression, map: (child: Expression) => Expression): Expression {
  switch (node.kind) {
    case "null":
    case "boolean":
    case "string":
    case "number":
    case "unit":
    case "column":
    case "slot":
    case "variable":
      return node;
    case "subquery":
      return { ...node, operand: node.operand && map(node.operand) };
    case "lambda":
      return { ...node, body: map(node.body) };
    case "unary":
    case "isNull":
    case "cast":
    case "field":
      return { ...node, operand: map(node.operand) };
    case "binary":
      return { ...node, left: map(node.left), right: map(node.right) };
    case "between":
      return { ...node, operand: map(node.operand), low: map(node.low), high: map(node.high) };
    case "in":
      return { ...node, operand: map(node.operand), items: node.items.map((item) => map(item)) };
    case "like":
      return { ...node, operand: map(node.operand), pattern: map(node.pattern) };
    case "case":
      return {
        ...node,
        operand: node.operand && map(node.operand),
        branches: node.branches.map(({ when, result }) => ({ when: map(when), result: map(result) })),
        otherwise: node.otherwise && map(node.otherwise),
      };
    case "call":
      return { ...node, args: node.args.map((argument) => map(argument)) };
    case "subscript":
      return { ...node, operand: map(node.operand), index: map(node.index) };
    case "array":
      return { ...node, items: node.items.map((item) => map(item)) };
    case "map":
      return { ...node, entries: node.entries.map(({ key, value }) => ({ key: map(key), value: map(value) })) };
    case "struct":
      return { ...node, fields: node.fields.map(({ name, value }) => ({ name, value: map(value) })) };
  }
}

/** Replaces, from the top down, each node for which `replace` returns one. Replacements are not visited. */
export function rewrite(node: Expression, replace: (node: Expression) => Expression | undefined): Expression {
  return replace(node) ?? mapChildren(node, (child) => rewrite(child, replace));
}

/** The outermost nodes that match, from left to right. */
export function findNodes(root: Expression, matches: (node: Expression) => boolean): Expression[] {
  const found: Expression[] = [];
  rewrite(root, (node) => {
    if (!matches(node)) return undefined;
    found.push(node);
    return node;
  });
  return found;
}

/** The JSON of a tree or plan without positions. Equal expressions have equal JSON. */
export function jsonWithoutPositions(tree: object): string {
  return JSON.stringify(tree, (key, value: unknown) => (key === "at" ? undefined : value));
}

/** The operands of a comparison, BETWEEN or IN. Other nodes have none. */
export function comparedOperands(node: Expression): Expression[] {
  if (node.kind === "between") return [node.operand, node.low, node.high];
  if (node.kind === "in") return [node.operand, ...node.items];
  return node.kind === "binary" && /^(?:[<=>]|IS )/.test(node.operator) ? [node.left, node.right] : [];
}

/** Removes the cast that the planner has put around a widened column (XP37). */
export function unnarrowed(node: Expression): Expression {
  return node.kind === "cast" && node.isColumn === true ? node.operand : node;
}

export function conjunctsOf(node: Expression): Expression[] {
  return node.kind === "binary" && node.operator === "AND"
    ? [...conjunctsOf(node.left), ...conjunctsOf(node.right)]
    : [node];
}
