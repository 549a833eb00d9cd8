/** Joins rows with a table, through its primary key or a temporary index on the equalities of ON (XV7). */
import type { Expression } from "../../language/expression.ts";
import { isSameType } from "../../language/types.ts";
import type { Row } from "../../values/value.ts";
import { AFTER_ALL, sortKeyFor } from "../sort-key.ts";
import { ALL_KEYS } from "../view-store.ts";
import type { JoinKey } from "./conditions.ts";
import type { JoinPlan } from "./plan-pull.ts";
import { conditionOf, type Context, type Input, type Rows, scan, valueOf } from "./rows.ts";

/** No key equals it. */
const UNMATCHABLE = AFTER_ALL;

export function join(left: Rows, right: Input, plan: JoinPlan, context: Context): Rows {
  const { keyCount, types, windowStart } = right.store.layout;
  const byPrimaryKey = types
    .slice(0, keyCount)
    .flatMap(
      (type, index) =>
        plan.keys.find(
          (key) =>
            key.right.kind === "slot" && key.right.index === plan.firstRightSlot + index && isSameType(key.type, type),
        ) ?? [],
    );
  // A lookup reads all windows of a key, so further equalities need the index.
  const isSelective = windowStart === null || plan.keys.length === keyCount;
  return byPrimaryKey.length === keyCount && isSelective && (plan.type === "INNER" || plan.type === "LEFT")
    ? lookupJoin(left, right, { ...plan, keys: byPrimaryKey }, context)
    : indexJoin(left, right, plan, context);
}

function* lookupJoin(left: Rows, right: Input, plan: JoinPlan, context: Context): Rows {
  const matches = conditionOf(plan.condition, context);
  const keyOf = keyFunction(plan.keys, "left", context);
  const { view, store } = right;
  const noRight = store.layout.types.map(() => null);
  const candidatesOf = (key: string): Rows =>
    store.layout.windowStart === null
      ? [view.read(store, () => store.readRow(key))]
      : scan(right, [{ from: key, to: key + AFTER_ALL }]);
  for (const row of left) {
    let isMatched = false;
    const key = row && keyOf(row);
    if (key !== null)
      for (const candidate of candidatesOf(key)) {
        const joined = candidate && [...row!, ...candidate];
        const isMatch = joined !== null && matches(joined);
        isMatched ||= isMatch;
        yield isMatch ? joined : null;
      }
    yield row !== null && !isMatched && plan.type === "LEFT" ? [...row, ...noRight] : null;
  }
}

function* indexJoin(left: Rows, right: Input, plan: JoinPlan, context: Context): Rows {
  const { types } = right.store.layout;
  const matches = conditionOf(plan.condition, context);
  const [leftKeyOf, rightKeyOf] = [keyFunction(plan.keys, "left", context), keyFunction(plan.keys, "right", context)];
  const noLeft = Array.from({ length: plan.firstRightSlot }, () => null);
  const noRight = types.map(() => null);
  const keepsLeft = plan.type === "LEFT" || plan.type === "FULL";
  const keepsRight = plan.type === "RIGHT" || plan.type === "FULL";

  const index = context.scratch.createTable(types);
  for (const row of scan(right, [ALL_KEYS])) {
    if (row !== null) index.add(rightKeyOf([...noLeft, ...row]) ?? UNMATCHABLE, row);
    yield null;
  }
  const isRightMatched = new Uint8Array(index.size);
  for (const row of left) {
    let isMatched = false;
    const key = row && leftKeyOf(row);
    if (key !== null)
      for (const candidate of index.entries(key)) {
        const joined = [...row!, ...candidate.row];
        const isMatch = matches(joined);
        if (isMatch) isRightMatched[candidate.id] = 1;
        isMatched ||= isMatch;
        yield isMatch ? joined : null;
      }
    yield row !== null && !isMatched && keepsLeft ? [...row, ...noRight] : null;
  }
  if (keepsRight) for (const { id, row } of index.entries()) yield isRightMatched[id] ? null : [...noLeft, ...row];
}

/** The function returns null if a part is NULL, which equals nothing. */
function keyFunction(keys: readonly JoinKey[], side: "left" | "right", context: Context): (row: Row) => string | null {
  const parts = keys.map(({ type, [side]: operand }) => {
    const converted: Expression = { kind: "cast", operand, type };
    return { evaluate: valueOf(converted, context, "a join key was set to NULL"), encode: sortKeyFor(type) };
  });
  return (row) => {
    let key = "";
    for (const { evaluate, encode } of parts) {
      const value = evaluate(row);
      if (value === null) return null;
      key += encode(value);
    }
    return key;
  };
}
