/** Aggregates that store their input values, up to a limit (XE25). */
import { arrayType, BIGINT, mapType, NULL, type SqlType, STRING, structType } from "../../language/types.ts";
import { equalityFor } from "../../values/compare.ts";
import type { Row, Value } from "../../values/value.ts";
import type { Accumulator, AggregateFunction, Call } from "../definition.ts";

const COLLECTED_MAX = 1_000;

function listOf({ types: [type = NULL] }: Call, stateType: SqlType): Accumulator {
  const isEqual = equalityFor(type);
  return {
    stateType,
    initial: () => [],
    add(items: Value[], args) {
      if (items.length < COLLECTED_MAX) items.push(args[0] ?? null);
      return items;
    },
    subtract(items: Value[], [value = null]) {
      const index = items.findLastIndex((item) => isEqual(item, value));
      if (index !== -1) items.splice(index, 1);
      return items;
    },
    merge: (first: Row, second: Row) => [...first, ...second].slice(0, COLLECTED_MAX),
    result: (items: Row) => [...items],
  };
}

function setOf({ types: [type = NULL] }: Call, stateType: SqlType): Accumulator {
  const isEqual = equalityFor(type);
  const insert = (items: Value[], value: Value): Value[] => {
    if (items.length >= COLLECTED_MAX) return items;
    for (const item of items) if (isEqual(item, value)) return items;
    items.push(value);
    return items;
  };
  return {
    stateType,
    initial: () => [],
    add: (items: Value[], args) => insert(items, args[0] ?? null),
    merge: (first: Row, second: Row) => second.reduce<Value[]>((items, value) => insert(items, value), [...first]),
    result: (items: Row) => [...items],
  };
}

type Counts = Map<Value, number>;

function changeCount(counts: Counts, key: Value, change: number): Counts {
  const count = (counts.get(key) ?? 0) + change;
  if (count <= 0) counts.delete(key);
  else if (key !== null && (counts.size < COLLECTED_MAX || counts.has(key))) counts.set(key, count);
  return counts;
}

const HISTOGRAM: Accumulator = {
  stateType: mapType(STRING, BIGINT),
  initial: () => new Map(),
  add: (counts: Counts, args) => changeCount(counts, args[0] ?? null, 1),
  subtract: (counts: Counts, args) => changeCount(counts, args[0] ?? null, -1),
  merge(first: Counts, second: Counts) {
    const counts = new Map(first);
    for (const [key, count] of second) changeCount(counts, key, count);
    return counts;
  },
  result: (counts: Counts) => new Map(counts),
};

/** `untracked` counts the rows whose values did not fit in the list. */
type Tally = [entries: [value: Value, count: number][], untracked: number];

function soleValueOf(_call: Call, type: SqlType): Accumulator {
  const isEqual = equalityFor(type);
  const change = (tally: Tally, value: Value, count: number): Tally => {
    const [entries] = tally;
    const entry = entries.find((candidate) => isEqual(candidate[0], value));
    if (entry !== undefined) {
      entry[1] += count;
      if (entry[1] === 0) entries.splice(entries.indexOf(entry), 1);
    } else if (count > 0 && entries.length < COLLECTED_MAX) entries.push([value, count]);
    else tally[1] += count;
    return tally;
  };
  const entryType = structType([
    { name: "VALUE", type },
    { name: "COUNT", type: BIGINT },
  ]);
  return {
    stateType: structType([
      { name: "ENTRIES", type: arrayType(entryType) },
      { name: "UNTRACKED", type: BIGINT },
    ]),
    initial: () => [[], 0],
    add: (tally: Tally, args) => change(tally, args[0] ?? null, 1),
    subtract: (tally: Tally, args) => change(tally, args[0] ?? null, -1),
    merge(first: Tally, second: Tally) {
      const tally: Tally = [[], first[1] + second[1]];
      for (const [value, count] of [...first[0], ...second[0]]) change(tally, value, count);
      return tally;
    },
    result: ([entries, untracked]: Tally) =>
      entries.length === 1 && untracked === 0 ? (entries[0]?.[0] ?? null) : null,
  };
}

export const COLLECTING_AGGREGATES: readonly AggregateFunction[] = [
  {
    name: "COLLECT_LIST",
    category: "aggregate",
    description: `Returns the first ${COLLECTED_MAX} values as an array, including NULL.`,
    example: ["COLLECT_LIST(X)", "[1,2,2,null]"],
    overloads: [{ parameters: "value T", returns: "ARRAY<T>", implement: listOf }],
  },
  {
    name: "COLLECT_SET",
    category: "aggregate",
    description: `Returns the first ${COLLECTED_MAX} distinct values as an array, including NULL.`,
    example: ["COLLECT_SET(X)", "[1,2,null]"],
    overloads: [{ parameters: "value T", returns: "ARRAY<T>", implement: setOf }],
  },
  {
    name: "HISTOGRAM",
    category: "aggregate",
    description: `Counts how often each string occurs, for the first ${COLLECTED_MAX} distinct strings. It skips NULL.`,
    example: ["HISTOGRAM(CAST(X AS STRING))", '{"1":1,"2":2}'],
    overloads: [{ parameters: "value STRING", returns: "MAP<STRING, BIGINT>", implement: () => HISTOGRAM }],
  },
  {
    name: "ATTR",
    category: "aggregate",
    description: "Returns the value that all rows of the group share, or NULL if they differ.",
    example: ["ATTR(X = 3)", "false"],
    overloads: [{ parameters: "value T", returns: "T", implement: soleValueOf }],
  },
];
