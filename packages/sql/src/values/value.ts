import type { Big } from "big.js";

/**
 * A value does not carry its type; the code that handles it is chosen from the type when a query is compiled. Values
 * are never modified.
 *
 * | Type | Representation |
 * | --- | --- |
 * | BOOLEAN, STRING, BYTES | boolean, string, Uint8Array |
 * | INTEGER, DOUBLE | number; an INTEGER is never -0 |
 * | BIGINT | number if it is a safe integer, otherwise bigint, so that equal values are `===` |
 * | DECIMAL | Big, with at most the type's scale; trailing zeros come from the type |
 * | DATE, TIME, TIMESTAMP | number: days since 1970, milliseconds since midnight, milliseconds since 1970 |
 * | ARRAY, STRUCT | array; a struct's fields are in the order of its type |
 * | MAP | Map, in insertion order; its keys are never BYTES, DECIMAL or compound |
 */
export type Value =
  | null
  | boolean
  | number
  | bigint
  | string
  | Uint8Array
  | Big
  | readonly Value[]
  | ReadonlyMap<Value, Value>;

export type Row = readonly Value[];

/** Throws a `ValueError` if the value cannot be computed. */
export type Evaluator = (row: Row) => Value;
