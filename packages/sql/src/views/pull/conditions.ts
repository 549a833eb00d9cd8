/** Finds the parts of WHERE and ON that narrow a search. The whole condition is still applied to each row (XV6). */
import { compileExpression } from "../../expressions/compile.ts";
import { findFunction } from "../../functions/registry.ts";
import { SqlError, ValueError } from "../../language/errors.ts";
import { type Expression, findNodes } from "../../language/expression.ts";
import { BIGINT, type SqlType, TIMESTAMP } from "../../language/types.ts";
import { slotsIn } from "../../planner/stage.ts";
import { commonType } from "../../values/cast.ts";
import type { Value } from "../../values/value.ts";
import type { RowLayout } from "../row-layout.ts";
import { AFTER_ALL, sortKeyFor } from "../sort-key.ts";
import { ALL_KEYS, type KeyRange } from "../view-store.ts";

/** With more combinations of key values, only the leading columns are used. */
const KEY_RANGES_MAX = 100_000;
const MIRRORED = new Map([
  ["=", "="],
  ["<", ">"],
  ["<=", ">="],
  [">", "<"],
  [">=", "<="],
]);

/** The two sides of an equality in ON, and the type in which they are compared. */
export interface JoinKey {
  readonly left: Expression;
  readonly right: Expression;
  readonly type: SqlType;
}

/** The slots of the right table start at `firstRightSlot`. */
export function joinKeysOf(condition: Expression, firstRightSlot: number): JoinKey[] {
  const isOnSide = (node: Expression, isRight: boolean) =>
    !isVolatile(node) && slotsIn(node).every(({ index }) => index >= firstRightSlot === isRight);
  return conjunctsOf(condition).flatMap((node) => {
    if (node.kind !== "binary" || node.operator !== "=") return [];
    const [left, right] = isOnSide(node.left, false) ? [node.left, node.right] : [node.right, node.left];
    if (!isOnSide(left, false) || !isOnSide(right, true) || isConstant(left) || isConstant(right)) return [];
    const type = comparedType(compileExpression(left).type, compileExpression(right).type);
    return type === null ? [] : { left, right, type };
  });
}

/** The ranges, in order, outside which no row of the first table matches. `isLookup`: they name whole keys. */
export function keyRangesOf(
  condition: Expression | null,
  layout: RowLayout,
  windowSizeMs: number | null,
): { readonly ranges: readonly KeyRange[]; readonly isLookup: boolean } {
  let prefixes = [""];
  let columns = 0;
  for (; condition !== null && columns < layout.keyCount; columns++) {
    const type = layout.types[columns]!;
    const values = possibleValues(condition, columns, type);
    if (values === null || values.length * prefixes.length > KEY_RANGES_MAX) break;
    const keys = [...new Set(values.map(sortKeyFor(type)))].toSorted();
    prefixes = prefixes.flatMap((prefix) => keys.map((key) => prefix + key));
  }
  if (condition === null || columns === 0) return { ranges: [ALL_KEYS], isLookup: false };
  const isLookup = columns === layout.keyCount;
  const { from, to } =
    isLookup && layout.windowStart !== null ? windowRange(condition, layout.windowStart, windowSizeMs) : ALL_KEYS;
  return { ranges: prefixes.map((prefix) => ({ from: prefix + from, to: prefix + to })), isLookup };
}

function comparedType(first: SqlType, second: SqlType): SqlType | null {
  const isPair = (a: string, b: string) =>
    [first, second]
      .map(({ kind }) => kind)
      .toSorted()
      .join(" ") === `${a} ${b}`;
  if (isPair("DATE", "TIMESTAMP") || isPair("STRING", "TIMESTAMP")) return TIMESTAMP;
  if (isPair("DATE", "STRING") || isPair("STRING", "TIME")) return first.kind === "STRING" ? second : first;
  return commonType(first, second);
}

function conjunctsOf(node: Expression): Expression[] {
  return node.kind === "binary" && node.operator === "AND"
    ? [...conjunctsOf(node.left), ...conjunctsOf(node.right)]
    : [node];
}

function isVolatile(root: Expression): boolean {
  const calls = findNodes(root, (node) => {
    const definition = node.kind === "call" ? findFunction(node.name) : undefined;
    return definition?.kind === "scalar" && definition.isVolatile === true;
  });
  return calls.length > 0;
}

function isConstant(node: Expression): boolean {
  return slotsIn(node).length === 0 && !isVolatile(node);
}

function isSlot(node: Expression, index: number): boolean {
  return node.kind === "slot" && node.index === index;
}

/** The only value of the type that can equal the expression; undefined if that is not known. */
function constantAs(node: Expression, type: SqlType): Value | undefined {
  if (!isConstant(node)) return undefined;
  try {
    // Many integers and decimals equal the same DOUBLE.
    if (type.kind !== "DOUBLE" && compileExpression(node).type.kind === "DOUBLE") return undefined;
    return compileExpression(node, type).evaluate([]);
  } catch (error) {
    if (error instanceof SqlError || error instanceof ValueError) return undefined;
    throw error;
  }
}

/** Null if the condition allows any value in this slot. */
function possibleValues(node: Expression, slot: number, type: SqlType): Value[] | null {
  let candidates: readonly Expression[];
  if (node.kind === "binary" && (node.operator === "AND" || node.operator === "OR")) {
    const [left, right] = [possibleValues(node.left, slot, type), possibleValues(node.right, slot, type)];
    return node.operator === "AND" ? (left ?? right) : left && right && [...left, ...right];
  }
  if (node.kind === "in" && !node.isNegated && isSlot(node.operand, slot)) candidates = node.items;
  else if (node.kind !== "binary" || node.operator !== "=") return null;
  else if (isSlot(node.left, slot)) candidates = [node.right];
  else if (isSlot(node.right, slot)) candidates = [node.left];
  else return null;
  const values = candidates.map((candidate) => constantAs(candidate, type));
  return values.every((value) => value !== undefined) ? values : null;
}

/** The keys of the window starts that the bounds allow. A session's size is null. */
function windowRange(condition: Expression, startSlot: number, sizeMs: number | null): KeyRange {
  let [lowMs, highMs] = [-Infinity, Infinity];
  const narrow = (column: Expression, operator: string, other: Expression) => {
    const isEnd = isSlot(column, startSlot + 1);
    const boundMs = isEnd || isSlot(column, startSlot) ? constantAs(other, BIGINT) : undefined;
    if (typeof boundMs !== "number") return;
    if (!operator.startsWith(">")) highMs = Math.min(highMs, boundMs);
    if (!operator.startsWith("<")) lowMs = Math.max(lowMs, boundMs - (isEnd ? (sizeMs ?? Infinity) : 0));
  };
  for (const node of conjunctsOf(condition)) {
    if (node.kind === "between" && !node.isNegated) {
      narrow(node.operand, ">=", node.low);
      narrow(node.operand, "<=", node.high);
    } else if (node.kind === "binary" && MIRRORED.has(node.operator)) {
      narrow(node.left, node.operator, node.right);
      narrow(node.right, MIRRORED.get(node.operator)!, node.left);
    }
  }
  const encode = sortKeyFor(BIGINT);
  return {
    from: Number.isSafeInteger(lowMs) ? encode(lowMs) : "",
    to: (Number.isSafeInteger(highMs) ? encode(highMs) : "") + AFTER_ALL,
  };
}
