/** Plans a SELECT, in the order FROM, WHERE, then GROUP BY or table functions and PARTITION BY, then the list. */
import type { Catalog } from "../catalog/definitions.ts";
import { SqlError } from "../language/errors.ts";
import { type Expression, jsonWithoutPositions, rewrite } from "../language/expression.ts";
import type { Query } from "../language/statement.ts";
import { planAggregation, requireNoNewWindowBound } from "./aggregation.ts";
import { callsIn, isCallOf, requireCondition, requireKeyType, requireScalar, typeOf } from "./expression-checks.ts";
import { planFrom } from "./joins.ts";
import { rejectMistakes } from "./mistakes.ts";
import { gatheringKeys } from "./moved-keys.ts";
import type { ResultColumn, Step, TransientPlan } from "./plan.ts";
import { Scope, WINDOW_BOUNDS } from "./scope.ts";
import { expandSelectList, type SelectedColumn } from "./select-list.ts";
import { sourcesOf } from "./sources.ts";
import {
  CallColumns,
  filterStage,
  idsIn,
  internalKey,
  isSameExpression,
  localize,
  outputOf,
  project,
  rekeyStage,
  type Stage,
} from "./stage.ts";

export interface OutputColumn extends SelectedColumn {
  /** `expression` in terms of the last stage's columns. */
  readonly computed: Expression;
}

export interface PlannedQuery {
  readonly scope: Scope;
  readonly stage: Stage;
  readonly columns: readonly OutputColumn[];
}

const SINGLE_GROUP: Expression = { kind: "number", text: "1" };

/** Plans a push query. */
export function planTransient(query: Query, catalog: Catalog): TransientPlan {
  const { scope, stage, columns } = planQuery(query, catalog, false);
  const keyColumns = stage.keyParts.map(({ selectors }) => selecting(selectors, columns)[0]);
  const fromKey = (column: OutputColumn): ResultColumn["fromKey"] => {
    if (keyColumns.includes(column)) return keyColumns.indexOf(column);
    const origin = stage.key.window === null ? null : scope.columnOf(column.expression)?.origin;
    return WINDOW_BOUNDS.find((bound) => bound === origin) ?? null;
  };
  const root = buildResult(stage, columns);
  const { isPlaced } = catalog;
  // One task reads all partitions.
  const keys = isPlaced && sourcesOf(root).map(({ topic }) => ({ topic, partitions: 1, isPlaced: isPlaced(topic) }));
  return {
    root: keys === undefined ? root : gatheringKeys(root, keys),
    columns: columns.map((column) => ({ name: column.name, type: column.type, fromKey: fromKey(column) })),
    limit: query.limit?.count ?? null,
  };
}

/** The columns that select the first of a key's selectors that is selected at all. */
export function selecting(selectors: readonly Expression[], columns: readonly OutputColumn[]): OutputColumn[] {
  const matches = selectors.map((selector) =>
    columns.filter(({ expression }) => isSameExpression(expression, selector)),
  );
  return matches.find((found) => found.length > 0) ?? [];
}

/** The steps that produce these columns, without positions. */
export function buildResult(stage: Stage, columns: readonly Pick<OutputColumn, "computed" | "type">[]): Step {
  const built = stage.build(idsIn(columns.map(({ computed }) => computed)));
  const expressions = columns.map(({ computed }) => localize(computed, built));
  const types = columns.map(({ type }) => type);
  return JSON.parse(jsonWithoutPositions(project("select", built.step, expressions, types))) as Step;
}

export function planQuery(query: Query, catalog: Catalog, isPersistent: boolean): PlannedQuery {
  checkClauses(query);
  const scope = new Scope(query, catalog);
  let stage = planFrom(query, scope, catalog);
  if (query.where !== null) {
    const condition = resolveScalar(query.where, scope, "WHERE");
    requireCondition(condition, "WHERE");
    stage = filterStage("where", stage, condition);
  }
  const groupBy = resolveKey(query.groupBy, scope, "GROUP BY");
  const isKeyRemoved = query.partitionBy.length === 1 && query.partitionBy[0]!.kind === "null";
  const partitionBy = isKeyRemoved ? [] : resolveKey(query.partitionBy, scope, "PARTITION BY");
  const selected = expandSelectList(query, scope, isPersistent);
  let computed = selected.map(({ expression }) => expression);

  const [aggregate] = callsIn("aggregate", query.having === null ? computed : [...computed, query.having]);
  if (groupBy.length > 0 || aggregate !== undefined) {
    if (query.partitionBy.length > 0)
      throw new SqlError(
        "PARTITION BY cannot be used in a query that aggregates; remove it, because GROUP BY sets the key",
        query.partitionBy[0]!.at,
      );
    if (groupBy.length === 0 && isPersistent)
      throw new SqlError(
        `${aggregate!.name} needs GROUP BY, because a table needs a key; for one total, select 1 AS id and GROUP BY 1`,
        aggregate!.at,
      );
    const groups = groupBy.length > 0 ? groupBy : [SINGLE_GROUP];
    ({ stage, selected: computed } = planAggregation(query, scope, stage, groups, computed));
  } else {
    if (query.window !== null)
      throw new SqlError("WINDOW needs an aggregation; add GROUP BY, or remove WINDOW", query.window.at);
    if (query.having !== null)
      throw new SqlError("HAVING needs an aggregation; add GROUP BY, or use WHERE", query.having.at);
    ({ stage, selected: computed } = planTableFunctions(scope, stage, computed));
    if (query.partitionBy.length > 0) stage = planPartitionBy(query, stage, partitionBy);
  }
  if (scope.semantics.isStrict) rejectMistakes(query, catalog, { retainsRows: stage.produces === "TABLE" });
  return { scope, stage, columns: selected.map((column, index) => ({ ...column, computed: computed[index]! })) };
}

function checkClauses({ from, pullOnly, emit, window, at }: Query): void {
  if (from === null) throw new SqlError("a streaming query needs a source; add FROM and a stream or table", at);
  if (pullOnly !== null)
    throw new SqlError(
      `${pullOnly.feature} is supported only in pull queries; use it in a SELECT without EMIT, which can also read ` +
        "the result of CREATE ... AS SELECT",
      pullOnly.at,
    );
  if (emit?.mode === "FINAL" && window === null)
    throw new SqlError("EMIT FINAL needs a windowed aggregation; add a WINDOW clause, or use EMIT CHANGES", emit.at);
}

function resolveScalar(written: Expression, scope: Scope, clause: string): Expression {
  const expression = scope.resolve(written);
  requireScalar(expression, clause);
  requireNoNewWindowBound(expression, scope, clause);
  return expression;
}

function resolveKey(list: readonly Expression[], scope: Scope, clause: string): Expression[] {
  const seen = new Set<string>();
  return list.map((written) => {
    const expression = resolveScalar(written, scope, clause);
    requireKeyType(typeOf(expression), written.at);
    const json = jsonWithoutPositions(expression);
    if (seen.has(json)) throw new SqlError(`${clause} has the same expression twice; remove one`, written.at);
    seen.add(json);
    return expression;
  });
}

/** Sets a stream's key, or removes it for `PARTITION BY NULL`. A windowed key keeps its window (XP8). */
function planPartitionBy(query: Query, input: Stage, expressions: readonly Expression[]): Stage {
  if (input.produces === "TABLE")
    throw new SqlError(
      "PARTITION BY needs a stream, but the query reads a table; use GROUP BY to change the key of a table",
      query.partitionBy[0]!.at,
    );
  const window = expressions.length > 0 ? input.key.window : null;
  const key = { ...internalKey(expressions.map((expression) => typeOf(expression))), window };
  return rekeyStage("partition-by", input, { key, expressions, partitions: null });
}

/** Table functions run after WHERE, and their results become columns for the select list (XP20). */
function planTableFunctions(scope: Scope, input: Stage, list: Expression[]): { stage: Stage; selected: Expression[] } {
  const columns = new CallColumns(scope.columns.length);
  const selected = list.map((expression) =>
    rewrite(expression, (node) =>
      node.kind === "call" && isCallOf("table", node) ? columns.slotFor(node) : undefined,
    ),
  );
  const [first] = columns.calls;
  if (first === undefined) return { stage: input, selected };
  if (input.produces === "TABLE")
    throw new SqlError(
      `table function ${first.name} needs a stream, but the query reads a table; create a stream on the table's topic`,
      first.at,
    );
  const build: Stage["build"] = (needed) => {
    const built = input.build(idsIn(columns.calls, needed));
    const { step, ids } = built;
    const rowTypes = [...step.rowTypes, ...columns.types];
    return {
      step: {
        id: "explode",
        kind: "explode",
        ...outputOf(step),
        rowTypes,
        calls: columns.localized(built),
        input: step,
      },
      ids: [...ids, ...columns.ids],
    };
  };
  return { stage: { ...input, build }, selected };
}
