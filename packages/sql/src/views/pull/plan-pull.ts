/**
 * Checks a pull query over tables and resolves its names. Until the aggregation, a row is the concatenation of the
 * views' rows, followed in a join by its ROWTIME.
 */
import type { Catalog, SourceDefinition } from "../../catalog/definitions.ts";
import { SqlError } from "../../language/errors.ts";
import { type Expression, type ExpressionOf, rewrite } from "../../language/expression.ts";
import { formatName } from "../../language/names.ts";
import type { JoinType, OrderItem, Query } from "../../language/statement.ts";
import { BIGINT, formatType, type SqlType } from "../../language/types.ts";
import {
  callsIn,
  isCallOf,
  requireCondition,
  requireNoTableFunction,
  requireScalar,
  typeOf,
} from "../../planner/expression-checks.ts";
import { notGrouped } from "../../planner/aggregation.ts";
import type { ResultColumn } from "../../planner/plan.ts";
import { Scope, slotOf, WINDOW_BOUNDS } from "../../planner/scope.ts";
import { expandSelectList, type SelectedColumn } from "../../planner/select-list.ts";
import { CallColumns, isSameExpression, slotsIn } from "../../planner/stage.ts";
import { isCompound } from "../../values/compare.ts";
import { type RowLayout, rowLayoutOf } from "../row-layout.ts";
import type { KeyRange } from "../view-store.ts";
import { type JoinKey, joinKeysOf, keyRangesOf } from "./conditions.ts";

export interface JoinPlan {
  readonly type: JoinType;
  readonly condition: Expression;
  readonly keys: readonly JoinKey[];
  readonly firstRightSlot: number;
}

/** Its output has the values of `groupBy`, and then the results of `calls`. */
export interface GroupPlan {
  readonly groupBy: readonly Expression[];
  readonly calls: readonly ExpressionOf<"call">[];
  readonly inputTypes: readonly SqlType[];
  /** The slots by which the rows of a group are ordered, for functions such as LATEST_BY_OFFSET. */
  readonly arrivalOrder: readonly number[];
}

export interface PullPlan {
  readonly sources: readonly SourceDefinition[];
  /** Of the first table. */
  readonly ranges: readonly KeyRange[];
  /** Whether `ranges` name whole keys. */
  readonly isLookup: boolean;
  /** It joins, groups or sorts, for which it needs a slot. */
  readonly isComplex: boolean;
  readonly joins: readonly JoinPlan[];
  readonly where: Expression | null;
  readonly group: GroupPlan | null;
  readonly having: Expression | null;
  readonly selected: readonly Expression[];
  readonly columns: readonly ResultColumn[];
  readonly orderBy: readonly OrderItem[];
  readonly limit: number | null;
}

export function planPull(query: Query, catalog: Catalog): PullPlan {
  const scope = new Scope(query, catalog);
  checkClauses(query, scope);
  const sources = scope.relations.map(({ source }) => source);
  const layouts = sources.map(rowLayoutOf);
  const inputTypes = [...layouts.flatMap(({ types }) => types), ...(scope.isJoin ? [BIGINT] : [])];
  const firstSlotOf = (relation: number) =>
    layouts.slice(0, relation).reduce((sum, { types }) => sum + types.length, 0);
  const toInput = (expression: Expression) => localize(expression, scope, layouts, firstSlotOf);
  const scalar = (written: Expression, clause: string) => {
    const expression = scope.resolve(written);
    requireScalar(expression, clause);
    if (clause === "GROUP BY") typeOf(expression);
    else requireCondition(expression, clause);
    return expression;
  };

  const joins = query.joins.map(({ type, on }, index): JoinPlan => {
    const resolved = scalar(on, "ON");
    const condition = toInput(resolved);
    const early = slotsIn(condition).find((slot) => slot.index >= firstSlotOf(index + 2));
    if (early !== undefined)
      throw new SqlError("this column is not available before its table is joined; reorder the joins", early.at);
    const firstRightSlot = firstSlotOf(index + 1);
    return { type, condition, keys: joinKeysOf(condition, firstRightSlot), firstRightSlot };
  });
  const where = query.where && toInput(scalar(query.where, "WHERE"));
  const groupBy = query.groupBy.map((written) => scalar(written, "GROUP BY"));
  const columns = expandSelectList(query, scope);
  const having = query.having && scope.resolve(query.having);
  if (having !== null) requireCondition(having, "HAVING");
  const orderBy = query.orderBy.map((item) => ({ ...item, expression: resolveOrder(item.expression, columns, scope) }));

  const outputs = [
    ...[...columns, ...orderBy].map(({ expression }) => expression),
    ...(having === null ? [] : [having]),
  ];
  for (const expression of outputs) requireNoTableFunction(expression, "a pull query over a table");
  const isGrouped = groupBy.length > 0 || callsIn("aggregate", outputs).length > 0;
  if (having !== null && !isGrouped)
    throw new SqlError("HAVING needs an aggregation; add GROUP BY, or use WHERE", having.at);
  const calls = new CallColumns(groupBy.length);
  const toOutput = isGrouped ? (expression: Expression) => afterGrouping(expression, scope, groupBy, calls) : toInput;
  const output = {
    selected: columns.map(({ expression }) => toOutput(expression)),
    having: having && toOutput(having),
    orderBy: orderBy.map((item) => ({ ...item, expression: toOutput(item.expression) })),
  };

  const [first] = layouts;
  const access = first ? keyRangesOf(where, first, sources[0]!.window?.sizeMs ?? null) : { ranges: [], isLookup: true };
  const group = {
    groupBy: groupBy.map(toInput),
    calls: calls.calls.map((call) => ({ ...call, args: call.args.map(toInput) })),
    inputTypes,
    arrivalOrder: first ? [scope.isJoin ? inputTypes.length - 1 : first.rowtime, first.offset] : [],
  };
  return {
    sources,
    ...access,
    isComplex: isGrouped || joins.length > 0 || orderBy.length > 0,
    joins,
    where,
    group: isGrouped ? group : null,
    ...output,
    columns: columns.map((column) => ({
      name: column.name,
      type: column.type,
      fromKey: isGrouped || scope.isJoin ? null : keyShownBy(column, scope),
    })),
    limit: query.limit?.count ?? null,
  };
}

function checkClauses({ from, joins, window, partitionBy }: Query, scope: Scope): void {
  const stream = scope.relations.findIndex(({ source }) => source.kind === "STREAM");
  if (stream >= 0)
    throw new SqlError(
      `a pull query can join only tables, but ${formatName(scope.relations[stream]!.source.name)} is a stream; ` +
        "add EMIT CHANGES",
      (stream === 0 ? from : joins[stream - 1]!.relation)?.at,
    );
  if (window !== null)
    throw new SqlError(
      "WINDOW is not supported in a pull query over a table; create a windowed table with CREATE TABLE AS SELECT, " +
        "and filter it by WINDOWSTART",
      window.at,
    );
  if (partitionBy.length > 0)
    throw new SqlError("PARTITION BY is not supported in a pull query over a table; remove it", partitionBy[0]!.at);
  const windowed = joins.find(({ within }) => within !== null);
  if (windowed !== undefined)
    throw new SqlError("WITHIN applies only to a join of two streams; remove it", windowed.at);
}

/** Replaces the scope's column indexes with positions in the row. */
function localize(
  expression: Expression,
  scope: Scope,
  layouts: readonly RowLayout[],
  firstSlotOf: (relation: number) => number,
): Expression {
  return rewrite(expression, (node) => {
    const column = scope.columnOf(node);
    if (column === undefined) return undefined;
    const { relation, origin, type } = column;
    if (relation === null) return slotOf({ index: firstSlotOf(layouts.length), type }, node.at);
    if (origin === "ROWPARTITION" || origin === "ROWOFFSET")
      throw new SqlError(`${origin} is not available in a pull query over a table; add EMIT CHANGES`, node.at);
    const at = scope.relations.indexOf(relation);
    const { rowtime, pseudoColumns } = layouts[at]!;
    const index = typeof origin === "number" ? origin : rowtime + pseudoColumns.indexOf(origin);
    return slotOf({ index: firstSlotOf(at) + index, type }, node.at);
  });
}

/** A name alone is a result column if there is one. Within an expression, the tables' columns come first. */
function resolveOrder(written: Expression, columns: readonly SelectedColumn[], scope: Scope): Expression {
  const selectedAs = (node: Expression) =>
    node.kind === "column" && node.source === null ? columns.find(({ name }) => name === node.name) : undefined;
  let expression = selectedAs(written)?.expression;
  if (written.kind === "number") {
    expression = /^\d+$/.test(written.text) ? columns[Number(written.text) - 1]?.expression : undefined;
    if (expression === undefined)
      throw new SqlError(`ORDER BY ${written.text} is not a result column; use 1 to ${columns.length}`, written.at);
  } else if (written.kind === "string")
    throw new SqlError("ORDER BY a string literal has no effect; write a column name without quotes", written.at);
  // Resolving leaves the slots of the inserted expressions as they are.
  expression ??= scope.resolve(
    rewrite(written, (node) =>
      node.kind === "column" && scope.columnsNamed(node.name).length === 0 ? selectedAs(node)?.expression : undefined,
    ),
  );
  const type = typeOf(expression);
  if (isCompound(type))
    throw new SqlError(`${formatType(type)} values have no order; order by one of their elements`, written.at);
  return expression;
}

function afterGrouping(root: Expression, scope: Scope, groupBy: readonly Expression[], calls: CallColumns): Expression {
  return rewrite(root, (node) => {
    if (node.kind === "call" && isCallOf("aggregate", node)) return calls.slotFor(node);
    const index = groupBy.findIndex((grouped) => isSameExpression(grouped, node));
    // A literal stays one, because some functions need literal arguments.
    if (index >= 0 && (node.kind === "call" || slotsIn(node).length > 0))
      return slotOf({ index, type: typeOf(node) }, node.at);
    if (node.kind !== "slot") return undefined;
    throw notGrouped(node, scope, groupBy, "MAX");
  });
}

function keyShownBy({ expression }: SelectedColumn, scope: Scope): ResultColumn["fromKey"] {
  const { origin, relation } = scope.columnOf(expression) ?? {};
  if (typeof origin !== "number") return WINDOW_BOUNDS.find((bound) => bound === origin) ?? null;
  return relation?.source.columns[origin]?.role === "key" ? origin : null;
}
