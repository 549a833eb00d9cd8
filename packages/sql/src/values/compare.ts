/** Order and equality for sorting and grouping: NULL equals NULL and is smallest; NaN equals NaN and is largest. */
import type { Big } from "big.js";
import type { SqlType } from "../language/types.ts";
import type { Row, Value } from "./value.ts";

type Comparator = (a: Value, b: Value) => number;
type Entries = ReadonlyMap<Value, Value>;

/** Whether values of the type are JavaScript primitives, which `===`, `<`, `Set` and `Map` compare by value. */
export function isPrimitive(type: SqlType): boolean {
  return type.kind !== "DECIMAL" && type.kind !== "BYTES" && !isCompound(type);
}

export function isCompound(type: SqlType): boolean {
  return type.kind === "ARRAY" || type.kind === "MAP" || type.kind === "STRUCT";
}

export function comparatorFor(type: SqlType): Comparator {
  const compare = nonNullComparatorFor(type);
  return (a, b) => {
    if (a === null || b === null) return Number(b === null) - Number(a === null);
    return compare(a as never, b as never);
  };
}

export function equalityFor(type: SqlType): (a: Value, b: Value) => boolean {
  if (type.kind !== "DOUBLE" && isPrimitive(type)) return (a, b) => a === b;
  const compare = comparatorFor(type);
  return (a, b) => compare(a, b) === 0;
}

/** Maps each value to a key for a `Set` or `Map`. Two values have the same key exactly if they are equal. */
export function identityFor(type: SqlType): (value: Value) => Value {
  return isPrimitive(type) ? (value) => value : canonicalText;
}

/** Among values of one type, only equal ones have the same text. COUNT_DISTINCT stores its hash: it is permanent. */
export function canonicalText(value: Value): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value !== "object" || value === null) return String(value);
  if (value instanceof Uint8Array) return `'${value.toBase64()}'`;
  if (Array.isArray(value)) return `[${(value as Row).map(canonicalText).join(",")}]`;
  if (value instanceof Map)
    return `{${Array.from(value as Entries, canonicalText)
      .toSorted()
      .join(",")}}`;
  return (value as Big).toExponential();
}

function comparePrimitives(a: number, b: number): number {
  if (a < b) return -1;
  return a > b ? 1 : 0;
}

function compareDoubles(a: number, b: number): number {
  return comparePrimitives(a, b) || Number(Number.isNaN(a)) - Number(Number.isNaN(b));
}

function nonNullComparatorFor(type: SqlType): (a: never, b: never) => number {
  if (type.kind === "DOUBLE") return compareDoubles;
  if (type.kind === "DECIMAL") return (a: Big, b: Big) => a.cmp(b);
  if (type.kind === "BYTES") return (a: Uint8Array, b: Uint8Array) => Buffer.compare(a, b);
  if (type.kind === "ARRAY") return arrayComparator(comparatorFor(type.item));
  if (type.kind === "STRUCT") return structComparator(type.fields.map((field) => comparatorFor(field.type)));
  if (type.kind !== "MAP") return comparePrimitives;
  const compareEntries = structComparator([comparatorFor(type.key), comparatorFor(type.value)]);
  const compareLists = arrayComparator(compareEntries as Comparator);
  return (a: Entries, b: Entries) => compareLists([...a].toSorted(compareEntries), [...b].toSorted(compareEntries));
}

function arrayComparator(compareItems: Comparator): (a: Row, b: Row) => number {
  return (a, b) => {
    for (let index = 0; index < a.length && index < b.length; index++) {
      const order = compareItems(a[index] ?? null, b[index] ?? null);
      if (order !== 0) return order;
    }
    return a.length - b.length;
  };
}

function structComparator(comparators: readonly Comparator[]): (a: Row, b: Row) => number {
  return (a, b) => {
    let index = 0;
    for (const compare of comparators) {
      const order = compare(a[index] ?? null, b[index] ?? null);
      if (order !== 0) return order;
      index++;
    }
    return 0;
  };
}
