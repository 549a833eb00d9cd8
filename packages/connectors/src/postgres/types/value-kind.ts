/** How the values of one PostgreSQL type become Connect values. */
import type { ConnectValue, Schema } from "@vitrine/connect/plugin";

export interface ValueKind {
  /** The schema of non-null values. */
  readonly schema: Schema;
  /** Converts PostgreSQL's text output. Throws `UnrepresentableValue` if the schema has no such value. */
  readonly read: (text: string) => ConnectValue;
  /** Whether Debezium's form of this value loses part of it. Absent: never. */
  readonly isAltered?: (text: string) => boolean;
  /** Fills a NOT NULL column whose old value PostgreSQL did not log. */
  readonly zero: ConnectValue;
}

export class UnrepresentableValue extends Error {}

/** The schema of one of Debezium's logical types. */
export const logical = (type: Schema["type"], name: string): Schema => ({
  type,
  name: `io.debezium.${name}`,
  version: 1,
});

export const textKind = (schema: Schema = { type: "string" }): ValueKind => ({
  schema,
  read: (text) => text,
  zero: "",
});

const INT64_MAX = 2n ** 63n - 1n;

/** An int64 as connectors pass it on: a number where that is exact. */
export function int64(value: bigint): number | bigint {
  if (Number.isSafeInteger(Number(value))) return Number(value);
  if (value > INT64_MAX || value < -INT64_MAX - 1n) throw new UnrepresentableValue("it does not fit in 64 bits");
  return value;
}

/** A column's type, with domains resolved to their base type. */
export interface ColumnType {
  /** The name of a base type, such as `int4`; "" for enum, composite and other user-defined types. */
  readonly name: string;
  /** Length or precision, as PostgreSQL encodes it; -1: none. */
  readonly modifier: number;
  readonly isDomain: boolean;
  /** An enum's labels. */
  readonly labels?: readonly string[];
  /** An array's element type. */
  readonly element?: ColumnType;
  /** Of `money`: the fraction digits of the server's locale. */
  readonly scale?: number;
}
