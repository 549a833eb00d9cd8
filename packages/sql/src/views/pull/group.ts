/** Aggregates rows. Groups with a small state are computed in memory; SQLite sorts the rows of all others (XV7). */
import { compileAggregate } from "../../expressions/compile.ts";
import type { SqlType } from "../../language/types.ts";
import { typeOf } from "../../planner/expression-checks.ts";
import { guarded, reportError } from "../../topology/problems.ts";
import { evaluateAll } from "../../topology/row-functions.ts";
import type { Row, Value } from "../../values/value.ts";
import { rowKeyFor } from "../sort-key.ts";
import type { GroupPlan } from "./plan-pull.ts";
import { type Context, type Rows, valueOf } from "./rows.ts";
import type { SortedRows } from "./scratch.ts";

const MEMORY_BYTES_MAX = 16 * 1024 ** 2;
const GROUP_OVERHEAD_BYTES = 256;
const STATE_BYTES = 128;

interface Group {
  readonly values: Row;
  /** Undefined once a function has rejected a value, which makes its result NULL, as in a persistent query. */
  readonly states: (Value | undefined)[];
}

export function* group(input: Rows, plan: GroupPlan, context: Context): Rows {
  const { onProblem } = context;
  const groupTypes = plan.groupBy.map(typeOf);
  const evaluators = plan.groupBy.map((expression) => valueOf(expression, context, "a group value was set to NULL"));
  const keyOf = rowKeyFor(groupTypes);
  const arrivalOf = rowKeyFor(plan.inputTypes, plan.arrivalOrder);
  const calls = plan.calls.map((call) => {
    const { args, accumulator } = compileAggregate(call);
    return {
      accumulator,
      args: args.map((argument) => guarded(argument, onProblem, `an argument of ${call.name} was set to NULL`)),
      result: guarded(([state]) => accumulator.result(state!), onProblem, `${call.name} was set to NULL`),
      effect: `${call.name} was set to NULL`,
    };
  });
  let added = 0;
  const open = (values: Row): Group => ({ values, states: calls.map(({ accumulator }) => accumulator.initial()) });
  const add = ({ states }: Group, row: Row) => {
    added++;
    for (let at = 0; at < calls.length; at++) {
      const { accumulator, args, effect } = calls[at]!;
      if (states[at] === undefined) continue;
      try {
        states[at] = accumulator.add(states[at]!, evaluateAll(args, row), added);
      } catch (error) {
        states[at] = undefined;
        reportError(onProblem, effect, error);
      }
    }
  };
  const finish = ({ values, states }: Group): Row => [
    ...values,
    ...calls.map(({ result }, at) => (states[at] === undefined ? null : result([states[at]]))),
  ];

  // The functions that depend on the order of rows all have a state of variable size.
  let freeBytes = calls.every(({ accumulator }) => hasFixedSize(accumulator.stateType)) ? MEMORY_BYTES_MAX : 0;
  const groups = new Map<string, Group>();
  let spilled: SortedRows | null = null;
  for (const row of input) {
    if (row !== null) {
      const values = evaluateAll(evaluators, row);
      const key = keyOf(values);
      let known = groups.get(key);
      if (known === undefined && freeBytes > 0) {
        groups.set(key, (known = open(values)));
        freeBytes -= GROUP_OVERHEAD_BYTES + 3 * key.length + STATE_BYTES * calls.length;
      }
      if (known !== undefined) add(known, row);
      else {
        spilled ??= context.scratch.createTable([...plan.inputTypes, ...groupTypes]);
        spilled.add(key + arrivalOf(row), [...row, ...values]);
      }
    }
    yield null;
  }
  for (const known of groups.values()) yield finish(known);

  let current: Group | null = null;
  let currentKey = "";
  for (const { key, row } of spilled?.entries() ?? []) {
    const isNew = current === null || !key.startsWith(currentKey);
    yield isNew && current !== null ? finish(current) : null;
    if (isNew) {
      current = open(row.slice(plan.inputTypes.length));
      currentKey = keyOf(current.values);
    }
    add(current!, row);
  }
  if (current !== null) yield finish(current);
  if (added === 0 && plan.groupBy.length === 0) yield finish(open([]));
}

function hasFixedSize(type: SqlType): boolean {
  if (type.kind === "STRUCT") return type.fields.every((field) => hasFixedSize(field.type));
  return !["STRING", "BYTES", "ARRAY", "MAP"].includes(type.kind);
}
