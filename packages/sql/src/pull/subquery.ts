/** Computes the value of a scalar, IN or EXISTS subquery for each row (XQ7). */
import { SqlError } from "../language/errors.ts";
import { typeOf } from "../planner/expression-checks.ts";
import { nullRow } from "../topology/flows.ts";
import { rowFunctionOf } from "../topology/row-functions.ts";
import { sizeOf } from "../values/size.ts";
import type { Row, Value } from "../values/value.ts";
import { rowKeyFor } from "../views/sort-key.ts";
import type { JoinKey } from "./conditions.ts";
import { keyFunction } from "./join.ts";
import type { StepOf } from "./plan.ts";
import { type Context, type Operator, type Rows, valueOf } from "./rows.ts";
import { KeySet, RowIndex } from "./scratch.ts";

const CACHE_BYTES_MAX = 2 * 1024 ** 2;
const CACHE_ENTRY_BYTES = 100;

type Computation<Result> = Generator<null, Result>;
type KeyFunction = (row: Row) => string | null;

/** The rows of a SELECT for some values of the outer row. */
export type Select = (parameters: Row) => Rows;

/** Indexes `input` on first use, and returns those of its rows that can match the parameters. */
export function correlated(
  input: Rows,
  { types }: StepOf<"parameters">,
  keys: readonly JoinKey[],
  context: Context,
): Select {
  const [innerKeyOf, outerKeyOf] = [keyFunction(keys, "left", context), keyFunction(keys, "right", context)];
  const padding = nullRow(types.length);
  let index: RowIndex | null = null;
  return function* (parameters) {
    if (index === null) {
      index = new RowIndex(context.scratch, types);
      for (const row of input) {
        const key = row && innerKeyOf(row);
        if (key !== null) index.add(key, row!);
        yield null;
      }
    }
    const key = outerKeyOf([...padding, ...parameters]);
    if (key !== null) for (const { row } of index.find(key)) yield row;
  };
}

export function subqueryOperator(step: StepOf<"subquery">, select: Select, context: Context): Operator {
  const { form, parameters, comparison } = step;
  const keys = comparison === null ? [] : [comparison];
  const [operandOf, itemOf] = [keyFunction(keys, "left", context), keyFunction(keys, "right", context)];
  if (form === "in" && parameters.length === 0) return setOperator(select, operandOf, itemOf, context);

  const { scratch } = context;
  const parametersOf = rowFunctionOf(parameters.map((one) => valueOf(one, context, "a value was set to NULL")));
  const keyOf = rowKeyFor(parameters.map(typeOf));
  const cache = new Map<string, Value>();
  let cacheBytes = 0;
  const remember = (key: string, value: Value) => {
    if (cacheBytes > Math.min(CACHE_BYTES_MAX, scratch.freeBytes)) {
      cache.clear();
      scratch.freeBytes += cacheBytes;
      cacheBytes = 0;
    }
    const bytes = CACHE_ENTRY_BYTES + key.length + 2 * sizeOf(value);
    cache.set(key, value);
    cacheBytes += bytes;
    scratch.freeBytes -= bytes;
  };
  return function* (input) {
    for (const row of input) {
      if (row === null) {
        yield null;
        continue;
      }
      const [values, operand] = [parametersOf(row), operandOf(row)];
      const key = keyOf(values) + (operand ?? "");
      // EXISTS compares no columns, so every row is a match.
      if (!cache.has(key))
        remember(key, yield* form === "scalar" ? onlyValue(select(values)) : contains(select(values), operand, itemOf));
      yield [...row, cache.get(key)!];
    }
  };
}

function* onlyValue(rows: Rows): Computation<Value> {
  let only: Row | null = null;
  for (const row of rows) {
    if (row !== null && only !== null)
      throw new SqlError("a subquery that is used as a value returned several rows; aggregate them, or add LIMIT 1");
    only ??= row;
    yield null;
  }
  return only?.[0] ?? null;
}

function* contains(rows: Rows, operand: string | null, itemOf: KeyFunction): Computation<boolean | null> {
  let otherwise: false | null = false;
  for (const row of rows) {
    yield null;
    if (row === null) continue;
    if (operand === null) return null;
    const item = itemOf(row);
    if (item === operand) return true;
    if (item === null) otherwise = null;
  }
  return otherwise;
}

function setOperator(select: Select, operandOf: KeyFunction, itemOf: KeyFunction, { scratch }: Context): Operator {
  const items = new KeySet(scratch);
  let [isLoaded, hasNull] = [false, false];
  const has = (operand: string | null) => {
    if (operand !== null && items.has(operand)) return true;
    return hasNull || (operand === null && items.size > 0) ? null : false;
  };
  return function* (input) {
    for (const row of isLoaded ? [] : select([])) {
      const item = row && itemOf(row);
      if (item !== null) items.add(item);
      else if (row !== null) hasNull = true;
      yield null;
    }
    isLoaded = true;
    for (const row of input) yield row && [...row, has(operandOf(row))];
  };
}
