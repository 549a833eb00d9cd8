/** A schema of any registry format, as a tree that describes the objects of that format's decoder and encoder. */
import { objectOf } from "@vitrine/core";
import type { SqlType } from "../language/types.ts";
import type { Value } from "../values/value.ts";

export type Entry = readonly [key: unknown, value: unknown];

/** Its functions never see null. */
export interface ScalarShape {
  readonly kind: "scalar";
  readonly type: SqlType;
  readonly read: (data: never) => Value;
  readonly write: (value: never) => unknown;
  /** The data is not what plain JSON has for the type. */
  readonly isBinary?: boolean;
}

export interface ShapeField {
  readonly name: string;
  /** Its property in the data. */
  readonly member: string;
  readonly shape: Shape;
  /** Otherwise NULL is written by omitting the field. */
  readonly isNullable: boolean;
  /** It is not nullable and has no default. */
  readonly isRequired: boolean;
}

export interface StructShape {
  readonly kind: "struct";
  /** Identifies the type in its schema, to detect recursion. */
  readonly id: object;
  /** Lazy, because a type may contain itself. */
  readonly fields: () => readonly ShapeField[];
  /** Exactly one field has a value. */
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
  /** Applies instead if a column is declared with its kind of type, such as TIMESTAMP for microseconds. */
  readonly alternative?: Shape;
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

/** A map whose data is an object. */
export function objectMapShape(key: Shape, value: Shape): MapShape {
  const build = (entries: readonly Entry[]) => objectOf(entries.map(([name, item]) => [String(name), item]));
  return { kind: "map", key, value, entries: Object.entries, build };
}
