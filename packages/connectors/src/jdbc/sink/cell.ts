/** A record's field as the value of one column, with the type that decodes it. */
import type { ConnectValue } from "@vitrine/connect/plugin";
import { exactDigits, isMembers, jsonOf, parseJson } from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";
import { roundedDigits } from "../../exact-bytes.ts";
import type { ColumnKind, FieldType } from "../field-type.ts";
import type { FieldTypes } from "../type-headers.ts";
import { RecordError } from "./sink-options.ts";

export interface Cell {
  readonly name: string;
  /** null: neither a schema nor a header gives it. */
  readonly type: FieldType | null;
  readonly value: ConnectValue;
  /** The text of a JSON number that its double prints differently: a decimal until it is decoded, or one like 1.50. */
  readonly digits?: string | undefined;
  /** The original value, if a type header decoded it. */
  readonly encoded?: ConnectValue | undefined;
  /** A created table gets its column, but an existing table need not have one. */
  readonly isOptional?: true;
  /** Only a date or time column gets the decoded value (IO145a). */
  readonly isSqlTime?: true;
}

export type Members = { readonly [name: string]: ConnectValue };

/** A decimal that is text already, such as a JSON number that a double would round. */
export const DIGITS: FieldType = { kind: "decimal", isArray: false, isEncoded: false, decode: (value) => value };
export const NONE: readonly Cell[] = [];

export function cellsOf(row: Members, types: FieldTypes | null, times: FieldTypes | null = null): readonly Cell[] {
  const values = Object.values(row);
  const cells = Object.keys(row).map((name, at): Cell => {
    const value = values[at]!;
    const type = types?.get(name) ?? null;
    const digits = typeof value === "number" ? exactDigits(row, name) : undefined;
    if (digits === undefined) return { name, type, value };
    const needsText = type?.kind !== "decimal" && roundedDigits(row, name) !== undefined;
    return needsText ? { name, type: DIGITS, value: digits } : { name, type, value, digits };
  });
  // A type header is then that of the query's input, which has other fields.
  if (times !== null) return cells.map((cell) => asSqlTime(cell, times.get(cell.name)));
  const unknown = types === null ? undefined : cells.find(({ type }) => type === null);
  if (unknown === undefined) return cells;
  // Renamed after the header was written: its number or base64 text would be stored undecoded.
  for (const [name, type] of types!)
    if (type.isEncoded && name !== "" && !Object.hasOwn(row, name))
      throw new RecordError(
        `the type header names the field ${name}, which a transform may have renamed to ${unknown.name}; ` +
          "transform in the source connector, or use converters with schemas",
      );
  return cells;
}

export function asSqlTime(cell: Cell, type: FieldType | undefined): Cell {
  // A transform may have converted it.
  if (type === undefined || typeof cell.value === "string" || (cell.type?.kind ?? "json") !== "json") return cell;
  const decode = (value: ConnectValue) => type.decode(timeCountOf(value));
  return { ...cell, type: { ...type, decode }, isSqlTime: true, ...(cell.value === null && { isOptional: true }) };
}

/** Protobuf has a date or a time of day as a message. */
function timeCountOf(value: ConnectValue): ConnectValue {
  if (Array.isArray(value)) return value.map(timeCountOf);
  if (!isMembers(value)) return value;
  const part = (name: string) => Number(ownValue(value, name));
  if ("year" in value) return new Date(0).setUTCFullYear(part("year"), part("month") - 1, part("day")) / 86_400_000;
  return ((part("hours") * 60 + part("minutes")) * 60 + part("seconds")) * 1_000 + part("nanos") / 1e6;
}

export function decoded(cell: Cell): Cell {
  const { name, type, value } = cell;
  if (!type?.isEncoded) return cell;
  try {
    return { ...cell, value: type.decode(value, cell.digits), encoded: type.isFromHeader && value };
  } catch (error) {
    const reason = (error as Error).message;
    throw new RecordError(`${excerpt(value)} in the field ${name} is not a valid ${type.kind} value: ${reason}`);
  }
}

/** The kind of column that the cell needs; null: it has neither a type nor a value. */
export function kindOf({ type, value }: Cell, isKey: boolean): ColumnKind | null {
  if (type !== null) return type.kind;
  if (value === null) return null;
  if (value instanceof Uint8Array) return "bytes";
  if (typeof value === "object") return "json";
  if (typeof value === "boolean") return "boolean";
  if (typeof value === "string") return "text";
  return isKey && (typeof value === "bigint" || Number.isInteger(value)) ? "integer" : "number";
}

/** The start of a value, for messages. */
export function excerpt(value: ConnectValue): string {
  const text = jsonOf(value);
  return text.length > 60 ? `${text.slice(0, 60)}...` : text;
}

export function objectIn(value: ConnectValue): Members | null {
  if (isMembers(value)) return value;
  if (typeof value !== "string" || !value.startsWith("{")) return null;
  try {
    return parseJson(value) as Members;
  } catch {
    return null;
  }
}
