/**
 * A shape is a format-neutral tree that describes an Avro, Protobuf or JSON schema, so that one converter to and from
 * SQL values serves all three. Below, "data" is the JavaScript value that the format's decoder returns and its encoder
 * accepts.
 */
import { objectOf } from "@vitrine/core";
import type { SqlType } from "../language/types.ts";
import type { Value } from "../values/value.ts";

export type Entry = readonly [key: unknown, value: unknown];

/** `read` converts data to a SQL value, and `write` does the reverse. Callers handle null, so neither receives it. */
export interface ScalarShape {
  readonly kind: "scalar";
  readonly type: SqlType;
  readonly read: (data: never) => Value;
  readonly write: (value: never) => unknown;
  /** True for a decimal that JSON holds as its unscaled bytes in base64, which must not be parsed as a number. */
  readonly isBinary?: boolean;
}

export interface ShapeField {
  readonly name: string;
  /** The property that holds this field in the data. For an Avro union's branch it is the full name, unlike `name`. */
  readonly member: string;
  readonly shape: Shape;
  /** Whether the schema accepts null here. If it does not, a SQL NULL is written by omitting the field. */
  readonly isNullable: boolean;
  /** True if the field can be neither null nor omitted, so writing a row without a value for it fails. */
  readonly isRequired: boolean;
}

export interface StructShape {
  readonly kind: "struct";
  /** The same object for every use of one schema type, so that a traversal can detect a type that contains itself. */
  readonly id: object;
  /** Lazy, because a type may contain itself. */
  readonly fields: () => readonly ShapeField[];
  /** True if the struct represents a union: each field is one branch, and exactly one has a value. */
  readonly isUnion?: boolean;
}

export interface MapShape {
  readonly kind: "map";
  readonly key: Shape;
  readonly value: Shape;
  readonly entries: (data: never) => readonly Entry[];
  readonly build: (entries: readonly Entry[]) => unknown;
}

export type Shape = (
  | ScalarShape
  | StructShape
  | MapShape
  | { readonly kind: "array"; readonly item: Shape }
  | { readonly kind: "unsupported" }
) & {
  /**
   * A second interpretation of the same data, used if the column's declared type matches it. For example, a timestamp
   * in microseconds is a BIGINT by default, but can be declared as a TIMESTAMP.
   */
  readonly alternative?: Shape;
  /** The alternative is a date or time of a database's column, and is inferred instead of the integer (XF24). */
  readonly isDatabaseTime?: true;
};

export const UNSUPPORTED: Shape = { kind: "unsupported" };

const same = (value: Value): Value => value;

export function scalarShape(
  type: SqlType,
  read: ScalarShape["read"] = same,
  write: ScalarShape["write"] = same,
): ScalarShape {
  return { kind: "scalar", type, read, write };
}

/** A map whose data is a plain object. Keys become property names, so they are written as strings. */
export function objectMapShape(key: Shape, value: Shape): MapShape {
  const build = (entries: readonly Entry[]) => objectOf(entries.map(([name, item]) => [String(name), item]));
  return { kind: "map", key, value, entries: Object.entries, build };
}
