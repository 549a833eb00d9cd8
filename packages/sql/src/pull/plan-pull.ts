/** Plans a query without EMIT, in the order FROM, WHERE, GROUP BY, HAVING, the list, DISTINCT, ORDER BY and LIMIT. */
import type { Catalog, SourceDefinition } from "../catalog/definitions.ts";
import { SqlError } from "../language/errors.ts";
import { conjunctsOf, type Expression, rewrite } from "../language/expression.ts";
import { COLUMNS_MAX } from "../language/limits.ts";
import type { Query, Relation } from "../language/statement.ts";
import { isCallOf, typeOf } from "../planner/expression-checks.ts";
import { rejectMistakes } from "../planner/mistakes.ts";
import type { ResultColumn } from "../planner/plan.ts";
import { WINDOW_BOUNDS } from "../planner/scope.ts";
import { relationsOf } from "../planner/sources.ts";
import { CallColumns, isSameExpression } from "../planner/stage.ts";
import { type Clauses, resolveClauses } from "./clauses.ts";
import { type JoinKey, joinKeysOf } from "./conditions.ts";
import { planFrom } from "./plan-from.ts";
import { columnsOfCalls, dependsOnOrder, planGroups } from "./plan-groups.ts";
import { type RowPosition, scansOf, type SelectPlan, selectsOf, type Step } from "./plan.ts";
import { type Environment, QueryScope } from "./query-scope.ts";
import { StepBuilder } from "./step-builder.ts";
import { preferringWideSums } from "../planner/wide-sums.ts";

/** Each step adds to the depth of the stack while the query runs. */
const STEPS_MAX = 1_000;
const STATELESS: ReadonlySet<Step["kind"]> = new Set(["filter", "explode", "project", "limit"]);

export interface PullPlan extends SelectPlan {
  /** The sources that are read from their topics, and from copies. Both include those of subqueries, each once. */
  readonly scanned: readonly SourceDefinition[];
  readonly copied: readonly SourceDefinition[];
  /** It holds rows, for which it needs a slot. */
  readonly isComplex: boolean;
}

export function planPull(query: Query, catalog: Catalog): PullPlan {
  rejectMistakes(query, catalog, { retainsRows: false });
  const { plan } = preferringWideSums(query, catalog, (chosen) => new Planner(chosen).plan(query, null));
  const selects = selectsOf(plan);
  const steps = selects.flatMap((select) => select.steps);
  const scans = selects.flatMap(scansOf);
  const scanned = [...new Set(scans.flatMap((scan) => (scan.kind === "topic" ? scan.source : [])))];
  const copied = [...new Set(scans.flatMap((scan) => (scan.kind === "table" ? scan.source : [])))];
  return { ...plan, scanned, copied, isComplex: steps.some(({ kind }) => !STATELESS.has(kind)) };
}

class Planner {
  readonly #catalog: Catalog;
  readonly #nowMs = Date.now();
  /** A name from WITH can be used several times. */
  readonly #derived = new Map<Query, SelectPlan>();

  constructor(catalog: Catalog) {
    this.#catalog = catalog;
  }

  readonly plan = (query: Query, outer: QueryScope | null, isDerived = false): ReturnType<Environment["plan"]> => {
    const derived = relationsOf(query).map((relation) => relation.query && this.#planDerived(relation.query));
    const scope = this.#scopeOf(query, derived, outer);
    const plan = planSelect(query, scope, derived, isDerived);
    // An alias can repeat a subquery, which doubles the steps at each level of nesting.
    if (selectsOf(plan).flatMap(({ steps }) => steps).length > STEPS_MAX)
      throw new SqlError(
        `the query has over ${STEPS_MAX} steps; use fewer subqueries and DISTINCT aggregates`,
        query.at,
      );
    return { plan, parameters: scope.parameters.map((one) => one.outer) };
  };

  #planDerived(query: Query): SelectPlan {
    if (!this.#derived.has(query)) this.#derived.set(query, this.plan(query, null, true).plan);
    return this.#derived.get(query)!;
  }

  /** The scope sees a subquery as a stream, under a name that nothing else in the query has. */
  #scopeOf(query: Query, derived: readonly (SelectPlan | undefined)[], outer: QueryScope | null): QueryScope {
    const sources = new Map<string, SourceDefinition>();
    const rename = (relation: Relation, position: number): Relation => {
      const plan = derived[position];
      if (plan === undefined) return relation;
      let name = `SUBQUERY_${position + 1}`;
      while (this.#catalog.source(name) !== undefined) name += "_";
      sources.set(name, sourceOf(name, plan));
      return { ...relation, name, alias: relation.alias ?? (relation.name || name) };
    };
    const from = query.from && rename(query.from, 0);
    const joins = query.joins.map((join, at) => ({ ...join, relation: rename(join.relation, at + 1) }));
    const environment = { outer, nowMs: this.#nowMs, plan: this.plan };
    return new QueryScope({ ...query, from, joins }, withSources(this.#catalog, sources), environment);
  }
}

export function withSources(catalog: Catalog, sources: ReadonlyMap<string, SourceDefinition>): Catalog {
  return { ...catalog, source: (name) => sources.get(name) ?? catalog.source(name) };
}

function sourceOf(name: string, plan: SelectPlan): SourceDefinition {
  const format = { name: "NONE", isWrapped: false } as const;
  const columns = plan.columns.map((column) => ({ name: column.name, type: column.type, role: "value" as const }));
  const layout = { topic: "", columns, keyFormat: format, valueFormat: format, window: null, timestamp: null };
  return { ...layout, name, kind: "STREAM", isReadOnly: true };
}

function planSelect(
  query: Query,
  scope: QueryScope,
  derived: readonly (SelectPlan | undefined)[],
  isDerived: boolean,
): SelectPlan {
  const clauses = resolveClauses(query, scope);
  const { isGrouped, groupBy, aggregateOrder } = clauses;
  const builder = new StepBuilder(scope);
  const planned = planFrom(builder, {
    ...clauses,
    derived,
    items: query.items,
    isOrdered: !isGrouped || dependsOnOrder(clauses.aggregates),
  });
  const correlation = planWhere(builder, clauses.where);
  const outputs = isGrouped
    ? planGroups(builder, { ...planned, groupBy, aggregateOrder, window: query.window }, clauses.outputs)
    : planTableFunctions(builder, clauses.outputs);
  if (query.having !== null) builder.filter("HAVING", [outputs.pop()!]);
  planResult(builder, query, clauses, outputs);
  const columns = clauses.columns.map(({ name, plainName, type, expression }) => ({
    name: isDerived ? plainName : name,
    type,
    fromKey: keyShownBy(expression, scope, clauses),
  }));
  return { from: planned.from, steps: builder.steps, correlation, columns };
}

/** The conditions that need neither a subquery nor the outer row come first. Returns the correlation. */
function planWhere(builder: StepBuilder, where: Expression | null): JoinKey[] {
  const conditions = where === null ? [] : conjunctsOf(where);
  const later = conditions.filter((condition) => !builder.has(condition));
  builder.filter("WHERE", conditions.filter(builder.has));
  const width = builder.row.length;
  builder.addParameters();
  const correlation = later.filter(builder.has).flatMap((condition) => joinKeysOf(builder.localize(condition), width));
  builder.filter("WHERE", later);
  return correlation;
}

function planTableFunctions(builder: StepBuilder, outputs: readonly Expression[]): Expression[] {
  const columns = new CallColumns(builder.scope.reserveIds(COLUMNS_MAX));
  const results = outputs.map((output) =>
    rewrite(output, (node) => (node.kind === "call" && isCallOf("table", node) ? columns.slotFor(node) : undefined)),
  );
  const calls = columns.calls.map(({ name, args }) => ({ name, args: args.map(builder.localize) }));
  if (calls.length > 0) builder.add({ kind: "explode", calls }, ...columnsOfCalls(columns));
  return results;
}

function planResult(builder: StepBuilder, query: Query, { columns, orderBy }: Clauses, outputs: readonly Expression[]) {
  const names = columns.map(({ name }) => name);
  const projected = outputs.slice(0, names.length);
  const by = orderBy.map(({ isDescending, nulls }, at) => {
    const expression = outputs[names.length + at]!;
    // A selected expression is evaluated once, because its result may be random.
    const index = projected.findIndex((selected) => isSameExpression(selected, expression));
    if (index < 0 && query.isDistinct)
      throw new SqlError(
        "with DISTINCT, ORDER BY can use only result columns; select this expression",
        query.orderBy[at]?.expression.at,
      );
    return {
      position: (index < 0 ? projected.push(expression) - 1 : index) as RowPosition,
      isDescending,
      isNullFirst: nulls === "FIRST",
      isTimeText: true,
    };
  });
  builder.add({ kind: "project", expressions: projected.map(builder.localize), names });
  builder.row = projected.map((expression, at) => builder.scope.newColumn(columns[at]?.type ?? typeOf(expression)));
  const { offset } = query;
  const count = query.limit?.count ?? Infinity;
  if (query.isDistinct) builder.add({ kind: "distinct" });
  if (by.length > 0) builder.add({ kind: "sort", by, count: offset + count });
  if (offset > 0 || count < Infinity) builder.add({ kind: "limit", offset, count });
  if (projected.length > names.length)
    builder.add({ kind: "project", expressions: builder.row.slice(0, names.length).map(builder.localize), names });
}

function keyShownBy(expression: Expression, scope: QueryScope, clauses: Clauses): ResultColumn["fromKey"] {
  const { isGrouped, groupBy, partitionBy } = clauses;
  const isOverStream = scope.relations[0]?.source.kind === "STREAM";
  if (!isOverStream && (isGrouped || scope.isJoin)) return null;
  const { origin, relation } = scope.columnOf(expression) ?? {};
  const bound = WINDOW_BOUNDS.find((name) => name === origin) ?? null;
  if (isGrouped || partitionBy.length > 0) {
    const index = [...groupBy, ...partitionBy].findIndex((key) => isSameExpression(key, expression));
    return index < 0 ? bound : index;
  }
  if (typeof origin !== "number" || scope.isJoin) return bound;
  return relation?.source.columns[origin]?.role === "key" ? origin : null;
}
