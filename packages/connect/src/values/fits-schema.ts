/** Checks whether a value already matches its schema, so that it needs no conversion or copy. Most records do. */
import { ownValue } from "@vitrine/core";
import type { ConnectValue, Schema } from "../plugin/schema.ts";
import { isList, isMembers } from "./json-value.ts";
import { isJsonNumber, shortestFloat32 } from "./numbers.ts";

/** Also false if a default has to be filled in, bytes are still base64, or a number needs a special form in JSON. */
export function fitsSchema(schema: Schema, value: ConnectValue | undefined, keepsNull: boolean): boolean {
  if (value === undefined) return false;
  if (value === null) return schema.optional === true && (keepsNull || schema.default === undefined);
  switch (schema.type) {
    case "int8":
      return isIntegerWithin(2 ** 7, value);
    case "int16":
      return isIntegerWithin(2 ** 15, value);
    case "int32":
      return isIntegerWithin(2 ** 31, value);
    case "int64":
      return isIntegerWithin(2 ** 63, value);
    case "float32":
      if (typeof value !== "number" || !isJsonNumber(value)) return false;
      return Math.fround(value) === value ? shortestFloat32(value) === value : Number.isFinite(Math.fround(value));
    case "float64":
      return typeof value === "number" && isJsonNumber(value);
    case "boolean":
      return typeof value === "boolean";
    case "string":
      return typeof value === "string";
    case "bytes":
      return value instanceof Uint8Array;
    case "array": {
      const { items } = schema;
      if (typeof value !== "object" || !isList(value)) return false;
      return items === undefined || value.every((item) => fitsSchema(items, item, keepsNull));
    }
    case "map": {
      const { values } = schema;
      if (!isMembers(value)) return false;
      return values === undefined || Object.values(value).every((member) => fitsSchema(values, member, keepsNull));
    }
    case "struct":
      return isMembers(value) && fitsFields(schema, value, keepsNull);
  }
}

function isIntegerWithin(limit: number, value: ConnectValue): boolean {
  return typeof value === "number" && Number.isInteger(value) && value < limit && value >= -limit;
}

/** Whether the value has exactly the schema's fields, in order, and each one fits. */
function fitsFields(
  { fields = [] }: Schema,
  value: Readonly<Record<string, ConnectValue>>,
  keepsNull: boolean,
): boolean {
  let at = 0;
  for (const name in value) {
    const wanted = fields[at++];
    if (wanted?.field !== name || !fitsSchema(wanted.schema, ownValue(value, name), keepsNull)) return false;
  }
  return at === fields.length;
}
