/** A wrapped row is serialized as a struct of its columns, and an unwrapped one as its only column (XF5). */
import type { Format } from "../catalog/definitions.ts";
import { type Field, type SqlType, structType } from "../language/types.ts";
import type { Row, Value } from "../values/value.ts";

export interface Wrapping {
  /** The type of the serialized value. */
  readonly type: SqlType;
  /** Which fields of `type` are read. */
  readonly wanted: readonly boolean[] | undefined;
  readonly toRow: (value: Value) => Row;
  readonly toValue: (row: Row) => Value;
}

export function isProtobuf({ name }: Pick<Format, "name">): boolean {
  return name === "PROTOBUF" || name === "PROTOBUF_NOSR";
}

export function wrappingOf(format: Format, columns: readonly Field[], wanted?: readonly boolean[]): Wrapping {
  if (columns.length === 1 && !format.isWrapped && !isProtobuf(format))
    return { type: columns[0]!.type, wanted: undefined, toRow: (value) => [value], toValue: (row) => row[0] ?? null };
  const nulls = columns.map(() => null);
  return { type: structType(columns), wanted, toRow: (value) => (value as Row | null) ?? nulls, toValue: (row) => row };
}
