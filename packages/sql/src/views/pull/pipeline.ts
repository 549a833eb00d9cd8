/** Connects the operators of a pull query. */
import { formatName } from "../../language/names.ts";
import { typeOf } from "../../planner/expression-checks.ts";
import { isSameExpression } from "../../planner/stage.ts";
import { reportError } from "../../topology/problems.ts";
import { limitedRowFunctionOf } from "../../topology/row-functions.ts";
import { tooLarge } from "../../values/size.ts";
import type { Row } from "../../values/value.ts";
import { orderKeyFor } from "../sort-key.ts";
import { group } from "./group.ts";
import { join } from "./join.ts";
import type { PullPlan } from "./plan-pull.ts";
import { conditionOf, type Context, type Input, type Rows, scan, valueOf } from "./rows.ts";

/** Up to this LIMIT, a sort discards the rows that cannot be in the result. */
const TOP_ROWS_MAX = 10_000;
const TOP_SLACK_ROWS = 200;

/** How many rows reached each clause, which explains an empty result. */
export interface Counts {
  joined: number;
  grouped: number;
}

/** The result rows, without the LIMIT. */
export function pipeline(plan: PullPlan, inputs: readonly Input[], context: Context, counts: Counts): Rows {
  let rows: Rows = inputs[0] === undefined ? [[]] : scan(inputs[0], plan.ranges);
  for (const [index, step] of plan.joins.entries()) rows = join(rows, inputs[index + 1]!, step, context);
  if (plan.joins.length > 0) {
    const slots = inputs.map(({ store }, at) => (plan.joins[at - 1]?.firstRightSlot ?? 0) + store.layout.rowtime);
    rows = map(rows, (row) => [...row, Math.max(...slots.map((slot) => Number(row[slot] ?? -Infinity)))]);
  }
  if (plan.where !== null) {
    const matches = conditionOf(plan.where, context);
    rows = map(rows, (row) => (++counts.joined && matches(row) ? row : null));
  }
  if (plan.group !== null) rows = group(rows, plan.group, context);
  if (plan.having !== null) {
    const matches = conditionOf(plan.having, context);
    rows = map(rows, (row) => (++counts.grouped && matches(row) ? row : null));
  }
  const effects = plan.columns.map(({ name }) => `column ${formatName(name)} was set to NULL`);
  const project = limitedRowFunctionOf(
    plan.selected.map((expression, index) => valueOf(expression, context, effects[index]!)),
    (index) => reportError(context.onProblem, effects[index]!, tooLarge("the row")),
  );
  return plan.orderBy.length === 0 ? map(rows, project) : sort(rows, project, plan, context);
}

function* map(input: Rows, convert: (row: Row) => Row | null): Rows {
  for (const row of input) yield row && convert(row);
}

function* sort(input: Rows, project: (row: Row) => Row, plan: PullPlan, context: Context): Rows {
  const parts = plan.orderBy.map(({ expression, isDescending, nulls }) => ({
    // A selected expression is evaluated once, because its result may be random.
    column: plan.selected.findIndex((selected) => isSameExpression(selected, expression)),
    evaluate: valueOf(expression, context, "a sort key was set to NULL"),
    encode: orderKeyFor(typeOf(expression), isDescending, nulls === "FIRST"),
  }));
  const sorted = context.scratch.createTable(plan.columns.map(({ type }) => type));
  const limit = plan.limit ?? Infinity;
  let cutoff: string | null = null;
  for (const row of input) {
    if (row !== null) {
      const result = project(row);
      let key = "";
      for (const { column, evaluate, encode } of parts) key += encode(column < 0 ? evaluate(row) : result[column]!);
      if (cutoff === null || key < cutoff) {
        sorted.add(key, result);
        if (limit <= TOP_ROWS_MAX && sorted.size % (limit + TOP_SLACK_ROWS) === 0) cutoff = sorted.keepFirst(limit);
      }
    }
    yield null;
  }
  for (const { row } of sorted.entries()) yield row;
}
