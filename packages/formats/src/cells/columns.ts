/**
 * The kinds of value that a cell may hold. `string` is any text, including the empty string, and `container` is a JSON
 * object or array. A type that is written as a string but is never empty, such as a decimal or an enum, needs no kind.
 */
export type CellKind = "null" | "boolean" | "number" | "string" | "container";

export const ANY_KIND: readonly CellKind[] = ["null", "boolean", "number", "string", "container"];

/** A schema as the columns of a table. */
export interface Columns {
  /** The names of the top-level fields. */
  readonly names: readonly string[];
  /** By name, by position in a row without names, or null for the whole value. */
  kindsOf(column: string | number | null): readonly CellKind[];
}

/** A column that the schema does not have is passed on, so that encoding reports it. */
export const UNKNOWN_COLUMN: readonly CellKind[] = ["string"];
