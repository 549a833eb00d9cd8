/** Gives CSV rows and JSON objects the key and value schemas of Spool Dir's settings (IO19a). */
import type { ConnectValue, Schema, SchemaAndValue, SchemaField, SchemaType } from "@vitrine/connect/plugin";
import { DATE, DECIMAL, exactDigits, isMembers, jsonOf, TIME, TIMESTAMP } from "@vitrine/connect/plugin";
import { objectOf, ownValue } from "@vitrine/core";
import { decimalBytes } from "@vitrine/formats/decimal-bytes";
import { epochNanosOf } from "../time-text.ts";

const TYPES: readonly SchemaType[] = ["string", "boolean", "int8", "int16", "int32", "int64", "float32", "float64"];
const DAY_MS = 86_400_000;

interface SpoolDirSchema {
  readonly name?: string;
  readonly type?: string;
  readonly isOptional?: boolean;
  readonly version?: number;
  readonly parameters?: Readonly<Record<string, string>>;
  readonly fieldSchemas?: Readonly<Record<string, SpoolDirSchema>>;
}

/** Parses the JSON of `key.schema` or `value.schema`. Throws if it is not a struct of supported fields. */
export function parseRowSchema(text: string): Schema {
  const { type, name, fieldSchemas = {} } = (JSON.parse(text) ?? {}) as SpoolDirSchema;
  if (type !== "STRUCT") throw new Error('must have "type": "STRUCT" and "fieldSchemas"');
  const fields = Object.entries(fieldSchemas).map(([field, given]): SchemaField => {
    const { isOptional = false, fieldSchemas: _, ...rest } = given;
    const fieldType = given.name === DECIMAL ? "bytes" : TYPES.find((one) => one === given.type?.toLowerCase());
    if (fieldType === undefined)
      throw new Error(`field ${field} has the unsupported type ${given.type}; use one of ${TYPES.join(", ")}`);
    return { field, schema: { ...rest, type: fieldType, optional: isOptional } };
  });
  return { type: "struct", ...(name !== undefined && { name }), fields };
}

/** Every field is an optional string, as in Spool Dir's generated schemas. */
export function stringSchema(name: string, fields: readonly string[]): Schema {
  return {
    type: "struct",
    name,
    fields: fields.map((field) => ({ field, schema: { type: "string", optional: true } })),
  };
}

/** The fields of `row` that the schema lists, converted to their types. Throws if one does not fit. */
export function typedRow(row: ConnectValue, schema: Schema): SchemaAndValue {
  if (!isMembers(row)) throw new Error("it is not an object, which a schema requires");
  // As in Spool Dir, names match in any case.
  const nameOf = (field: string) =>
    Object.hasOwn(row, field) ? field : Object.keys(row).find((name) => name.toLowerCase() === field.toLowerCase());
  const names = schema.fields!.map(({ field }) => nameOf(field));
  if (names.length > 0 && names.every((name) => name === undefined))
    throw new Error(
      `it has none of the fields ${schema.fields!.map(({ field }) => field).join(", ")}; if a CSV has no header row, set csv.first.row.as.header=false`,
    );
  const members = schema.fields!.map(({ field, schema: type }, i): [string, ConnectValue] => {
    const name = names[i] ?? field;
    const cell = ownValue(row, name) ?? null;
    const isMissing = cell === null || (cell === "" && type.type !== "string");
    if (isMissing && type.optional === true) return [field, null];
    if (isMissing) throw new Error(`it has no value for the required field ${field}`);
    const text = typeof cell === "string" ? cell : (exactDigits(row, name) ?? jsonOf(cell));
    const value = type.type === "string" ? text : converted(text.trim(), type);
    if (value === null)
      throw new Error(
        `${JSON.stringify(text.slice(0, 100))} in field ${field} is not a valid ${type.name ?? type.type}`,
      );
    return [field, value];
  });
  return { schema, value: objectOf(members) };
}

/** Null if the type cannot hold the text exactly. */
function converted(text: string, { type, name, parameters }: Schema): ConnectValue {
  // A huge exponent would expand to as many digits.
  if (name === DECIMAL)
    return /e[+-]?\d{4}/i.test(text) ? null : decimalBytes(text, Number(parameters?.["scale"] ?? 0));
  if (name === TIMESTAMP || name === DATE || name === TIME) {
    const nanos = epochNanosOf(name === TIME ? `1970-01-01T${text}` : text);
    if (nanos === null || nanos % 1_000_000n !== 0n) return null;
    const millis = Number(nanos / 1_000_000n);
    if (name !== DATE) return millis;
    return millis % DAY_MS === 0 ? millis / DAY_MS : null;
  }
  if (type === "boolean") return /^(?:true|false)$/i.test(text) ? text.length === 4 : null;
  if (type === "float32" || type === "float64") {
    const number = /^[-+]?(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?$/i.test(text) ? Number(text) : Number.NaN;
    return Number.isFinite(type === "float32" ? Math.fround(number) : number) ? number : null;
  }
  if (!/^[-+]?\d{1,20}$/.test(text)) return null;
  const integer = BigInt(text);
  if (BigInt.asIntN(Number(type.slice("int".length)), integer) !== integer) return null;
  return Number.isSafeInteger(Number(integer)) ? Number(integer) : integer;
}
