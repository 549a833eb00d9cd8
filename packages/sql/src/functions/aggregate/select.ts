/** Aggregates that select some of their input values: by size or by offset. They cannot aggregate a table. */
import { SqlError } from "../../language/errors.ts";
import { arrayType, BIGINT, formatType, NULL, type SqlType, structType } from "../../language/types.ts";
import { isCompound } from "../../values/compare.ts";
import { extremeComparatorFor } from "../../values/time-text.ts";
import type { Row, Value } from "../../values/value.ts";
import type { Accumulator, AggregateFunction, Call } from "../definition.ts";

const SELECTED_MAX = 10_000;

function countAt({ constants }: Call, index: number): number {
  const count = constants.at(index);
  if (typeof count === "number" && count >= 1 && count <= SELECTED_MAX) return count;
  const actual = typeof count === "number" ? `, but is ${count}` : "";
  throw new SqlError(`the number of values must be a constant from 1 to ${SELECTED_MAX}${actual}`);
}

function orderOf({ types: [type = NULL], isStandard }: Call): (a: Value, b: Value) => number {
  if (!isCompound(type)) return extremeComparatorFor(type, isStandard);
  throw new SqlError(`${formatType(type)} values have no order; aggregate an element or field`);
}

function extremeOf(call: Call, type: SqlType, direction: 1 | -1): Accumulator {
  const compare = orderOf(call);
  const choose = (best: Value, value: Value): Value =>
    value !== null && (best === null || direction * compare(value, best) > 0) ? value : best;
  return {
    stateType: type,
    initial: () => null,
    add: (best, args) => choose(best, args[0] ?? null),
    merge: choose,
    result: (best) => best,
  };
}

function topType({ types: [type = NULL, ...rest] }: Call): SqlType {
  const others = rest.slice(0, -1).map((other, index) => ({ name: `col${index}`, type: other }));
  return arrayType(others.length === 0 ? type : structType([{ name: "sort_col", type }, ...others]));
}

function topOf(call: Call, stateType: SqlType, isDistinct: boolean): Accumulator {
  const compare = orderOf(call);
  const count = countAt(call, -1);
  const hasColumns = call.types.length > 2;
  const keyOf = (entry: Value = null): Value => (hasColumns ? ((entry as Row)[0] ?? null) : entry);
  const insert = (top: Value[], entry: Value): Value[] => {
    const key = keyOf(entry);
    let index = top.length;
    while (index > 0 && compare(keyOf(top[index - 1]), key) < 0) index--;
    if (index === count || (isDistinct && index > 0 && compare(keyOf(top[index - 1]), key) === 0)) return top;
    top.splice(index, 0, entry);
    if (top.length > count) top.pop();
    return top;
  };
  return {
    stateType,
    initial: () => [],
    add(top: Value[], args) {
      const value = args[0] ?? null;
      return value === null ? top : insert(top, hasColumns ? args.slice(0, -1) : value);
    },
    merge: (first: Row, second: Row) => second.reduce<Value[]>((top, entry) => insert(top, entry), [...first]),
    result: (top: Row) => [...top],
  };
}

type Entry = readonly [position: number, value: Value];

/** An offset that was stored before timestamps counted is smaller than any timestamp, so its entry stays the oldest. */
function byOffset(call: Call, isLatest: boolean, isArray: boolean): Accumulator {
  const count = isArray ? countAt(call, 1) : 1;
  const flagIndex = isArray ? 2 : 1;
  const ignoresNulls = call.types.length > flagIndex ? call.constants[flagIndex] : true;
  if (typeof ignoresNulls !== "boolean") throw new SqlError("ignoreNulls must be the constant TRUE or FALSE");
  const entryType = structType([
    { name: "OFFSET", type: BIGINT },
    { name: "VALUE", type: call.types[0] ?? NULL },
  ]);
  return {
    stateType: arrayType(entryType),
    initial: () => [],
    add(entries: Entry[], args, position, followsUpTo = Infinity) {
      const value = args[0] ?? null;
      if (value === null && ignoresNulls) return entries;
      const index = entries.findLastIndex(([earlier]) => earlier <= followsUpTo) + 1;
      entries.splice(index, 0, [position, value]);
      if (entries.length > count) entries.splice(isLatest ? 0 : count, 1);
      return entries;
    },
    merge(first: Entry[], second: Entry[]) {
      const entries = [...first, ...second].toSorted((a, b) => a[0] - b[0]);
      return isLatest ? entries.slice(-count) : entries.slice(0, count);
    },
    result: (entries: Entry[]) => (isArray ? entries.map(valueOfEntry) : (entries[0]?.[1] ?? null)),
  };
}

const valueOfEntry = (entry: Entry): Value => entry[1];

function offsetOverloads(isLatest: boolean): AggregateFunction["overloads"] {
  return ["", ", ignoreNulls BOOLEAN", ", count INT", ", count INT, ignoreNulls BOOLEAN"].map((options) => {
    const isArray = options.includes("count");
    return {
      parameters: `value T${options}`,
      returns: isArray ? "ARRAY<T>" : "T",
      implement: (call) => byOffset(call, isLatest, isArray),
    };
  });
}

export const SELECTING_AGGREGATES: readonly AggregateFunction[] = [
  {
    name: "MIN",
    category: "aggregate",
    description: "Returns the smallest value that is not NULL.",
    example: ["MIN(X)", "1"],
    overloads: [{ parameters: "value T", returns: "T", implement: (call, type) => extremeOf(call, type, -1) }],
  },
  {
    name: "MAX",
    category: "aggregate",
    description: "Returns the largest value that is not NULL.",
    example: ["MAX(X)", "2"],
    overloads: [{ parameters: "value T", returns: "T", implement: (call, type) => extremeOf(call, type, 1) }],
  },
  {
    name: "TOPK",
    category: "aggregate",
    description:
      "Returns the k largest values that are not NULL, largest first. With other columns, each element is a struct " +
      "with the fields `sort_col`, `col0`, `col1` and so on.",
    example: ["TOPK(X, 2)", "[2,2]"],
    overloads: [
      { parameters: "value T, k INT", returns: "ARRAY<T>", implement: (call, type) => topOf(call, type, false) },
      {
        parameters: "value T, ...others ANY, k INT",
        returns: { text: "ARRAY<STRUCT<`sort_col` T, `col0` ANY, ...>>", of: topType },
        implement: (call, type) => topOf(call, type, false),
      },
    ],
  },
  {
    name: "TOPKDISTINCT",
    category: "aggregate",
    description: "Returns the k largest distinct values that are not NULL, largest first.",
    example: ["TOPKDISTINCT(X, 2)", "[2,1]"],
    overloads: [
      { parameters: "value T, k INT", returns: "ARRAY<T>", implement: (call, type) => topOf(call, type, true) },
    ],
  },
  {
    name: "EARLIEST_BY_OFFSET",
    category: "aggregate",
    description: "Returns the first value, or an array of the first values. It skips NULL unless ignoreNulls is FALSE.",
    example: ["EARLIEST_BY_OFFSET(X)", "1"],
    overloads: offsetOverloads(false),
  },
  {
    name: "LATEST_BY_OFFSET",
    category: "aggregate",
    description: "Returns the last value, or an array of the last values. It skips NULL unless ignoreNulls is FALSE.",
    example: ["LATEST_BY_OFFSET(X)", "2"],
    overloads: offsetOverloads(true),
  },
];
