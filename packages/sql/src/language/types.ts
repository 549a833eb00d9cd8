/** SQL types. They are stored as JSON in the command topic. */
import { formatName } from "./names.ts";

/** "NULL" is the type of the literal NULL, and never that of a column. */
export type PrimitiveKind =
  | "NULL"
  | "BOOLEAN"
  | "INTEGER"
  | "BIGINT"
  | "DOUBLE"
  | "STRING"
  | "BYTES"
  | "DATE"
  | "TIME"
  | "TIMESTAMP";

export interface Field {
  readonly name: string;
  readonly type: SqlType;
}

export type SqlType =
  | { readonly kind: PrimitiveKind }
  | { readonly kind: "DECIMAL"; readonly precision: number; readonly scale: number }
  | { readonly kind: "ARRAY"; readonly item: SqlType }
  | { readonly kind: "MAP"; readonly key: SqlType; readonly value: SqlType }
  | { readonly kind: "STRUCT"; readonly fields: readonly Field[] };

export type TypeOf<Kind extends SqlType["kind"]> = Extract<SqlType, { kind: Kind }>;

export const NULL: SqlType = { kind: "NULL" };
export const BOOLEAN: SqlType = { kind: "BOOLEAN" };
export const INTEGER: SqlType = { kind: "INTEGER" };
export const BIGINT: SqlType = { kind: "BIGINT" };
export const DOUBLE: SqlType = { kind: "DOUBLE" };
export const STRING: SqlType = { kind: "STRING" };
export const BYTES: SqlType = { kind: "BYTES" };
export const DATE: SqlType = { kind: "DATE" };
export const TIME: SqlType = { kind: "TIME" };
export const TIMESTAMP: SqlType = { kind: "TIMESTAMP" };

export const decimalType = (precision: number, scale: number): SqlType => ({ kind: "DECIMAL", precision, scale });
export const arrayType = (item: SqlType): SqlType => ({ kind: "ARRAY", item });
export const mapType = (key: SqlType, value: SqlType): SqlType => ({ kind: "MAP", key, value });
export const structType = (fields: readonly Field[]): SqlType => ({ kind: "STRUCT", fields });

/** The text that the parser reads back as the same type. */
export function formatType(type: SqlType): string {
  if (type.kind === "DECIMAL") return `DECIMAL(${type.precision}, ${type.scale})`;
  if (type.kind === "ARRAY") return `ARRAY<${formatType(type.item)}>`;
  if (type.kind === "MAP") return `MAP<${formatType(type.key)}, ${formatType(type.value)}>`;
  if (type.kind !== "STRUCT") return type.kind;
  return `STRUCT<${type.fields.map((field) => `${formatName(field.name, true)} ${formatType(field.type)}`).join(", ")}>`;
}

export function isSameType(first: SqlType, second: SqlType): boolean {
  return first.kind === second.kind && formatType(first) === formatType(second);
}
