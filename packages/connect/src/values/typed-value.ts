/** Checks values against their schema, and converts JSON's forms to the schema's types. */
import { ownValue } from "@vitrine/core";
import { parseDecimal, rescaled } from "@vitrine/formats/decimal";
import { type ConnectValue, DECIMAL, type Schema } from "../plugin/schema.ts";
import { decimalBytes } from "./decimal.ts";
import { type Entry, entriesOf, exactDigits, fromEntries, hasExactDigits, keepDigits } from "./exact-digits.ts";
import { fitsSchema } from "./fits-schema.ts";
import { isList, isMembers, jsonOf } from "./json-value.ts";
import { integerOfType } from "./numbers.ts";

/** Which optional fields get their default value: null and absent ones, only absent ones, or none. */
export type Defaults = "null" | "absent" | "none";

/**
 * Converts a value to match its schema: absent fields become their default or null, and base64 becomes bytes. Returns
 * the same object if nothing changes. Throws with the path, such as `a.b[2]`, of a value that does not fit.
 */
export function checked(
  schema: Schema,
  value: ConnectValue | undefined,
  defaults: Defaults = "null",
  digits?: string,
): ConnectValue {
  const fits = digits === undefined && fitsSchema(schema, value, defaults !== "null") && !hasExactDigits(value!);
  return fits ? value! : converted(schema, value, defaults, "", digits);
}

function converted(
  schema: Schema,
  value: ConnectValue | undefined,
  defaults: Defaults,
  path: string,
  digits: string | undefined,
): ConnectValue {
  if (value === undefined || value === null) {
    const keepsNull = schema.optional === true && (defaults === "none" || (defaults === "absent" && value === null));
    if (schema.default !== undefined && !keepsNull) return schema.default;
    if (schema.optional === true) return null;
    throw new Error(`${path || "the value"} is missing or null, but its schema is not optional`);
  }
  const entry = (name: string, of: Schema | undefined, member: ConnectValue | undefined, exact?: string): Entry => {
    if (of === undefined) return [name, member ?? null, exact];
    return [
      name,
      converted(of, member, defaults, childPath(path, name), exact),
      of.type === "float64" ? exact : undefined,
    ];
  };
  if (schema.type === "struct" && isMembers(value))
    return fromEntries(
      (schema.fields ?? []).map(({ field, schema: of }) =>
        entry(field, of, ownValue(value, field), exactDigits(value, field)),
      ),
    );
  if (schema.type === "map" && isMembers(value))
    return fromEntries(entriesOf(value).map(([name, member, exact]) => entry(name, schema.values, member, exact)));
  if (typeof value === "object" && isList(value)) {
    const { items, keys, values } = schema;
    if (schema.type === "array") {
      if (items === undefined) return value;
      const list: ConnectValue[] = [];
      for (const [at, item] of value.entries()) {
        const exact = exactDigits(value, String(at));
        list.push(converted(items, item, defaults, `${path}[${at}]`, exact));
        if (items.type === "float64") keepDigits(list, String(at), exact);
      }
      return list;
    }
    if (schema.type === "map" && keys !== undefined && keys.type !== "string" && value.every(isPair))
      return fromEntries(
        value.map((pair) => {
          const key = converted(keys, pair[0], defaults, `a key of ${path || "the map"}`, exactDigits(pair, "0"));
          return entry(jsonOf(key), values, pair[1], exactDigits(pair, "1"));
        }),
      );
  }
  const result = primitive(schema, value, digits);
  if (result !== null) return result;
  const found = digits === undefined ? kindOf(value) : `the number ${digits.slice(0, 100)}`;
  throw new Error(`${path || "the value"} is ${found}, not ${typeName(schema)}`);
}

function isPair(value: ConnectValue): value is readonly ConnectValue[] {
  return Array.isArray(value) && value.length === 2;
}

function typeName({ type, name, parameters }: Schema): string {
  if (name === DECIMAL) return `a Decimal with scale ${parameters?.["scale"]} (a number, or bytes in base64)`;
  return type === "bytes" ? "bytes in base64" : type;
}

const NOT_FINITE: ReadonlySet<ConnectValue> = new Set(["NaN", "Infinity", "-Infinity"]);

/** Null if the value is not of the schema's type. */
function primitive(schema: Schema, value: ConnectValue, digits: string | undefined): ConnectValue {
  const isNumber = typeof value === "number" || typeof value === "bigint";
  const { type } = schema;
  switch (type) {
    case "int8":
    case "int16":
    case "int32":
    case "int64": {
      if (!isNumber) return null;
      if (digits === undefined)
        return typeof value === "bigint" || Number.isInteger(value) ? integerOfType(type, BigInt(value)) : null;
      const decimal = parseDecimal(digits);
      const integer = decimal && rescaled(decimal, 0);
      return integer === null ? null : integerOfType(type, integer);
    }
    case "float32":
    case "float64": {
      if (NOT_FINITE.has(value)) return Number(value);
      if (!isNumber) return null;
      const nearest = type === "float32" ? Math.fround(Number(value)) : Number(value);
      const overflows = !Number.isFinite(nearest) && (digits !== undefined || !Object.is(nearest, value));
      return overflows ? null : Number(value);
    }
    case "boolean":
    case "string":
      return typeof value === type ? value : null;
    case "bytes":
      if (value instanceof Uint8Array) return value;
      if (typeof value === "string") return bytesOfBase64(value, schema.name === DECIMAL);
      return isNumber && schema.name === DECIMAL ? decimalBytes(schema, digits ?? String(value)) : null;
    case "array":
    case "map":
    case "struct":
      return null;
  }
}

/** `Buffer.from` skips invalid characters, which would turn "12.34" into another number. */
function bytesOfBase64(text: string, isDecimal: boolean): Uint8Array | null {
  const bytes = Buffer.from(text, "base64");
  const canonical = bytes.toString("base64");
  if (canonical === text) return isDecimal && text === "" ? null : bytes;
  // Line breaks, the URL alphabet and missing padding are harmless, but "150" is more likely a number than base64.
  const bare = (base64: string) =>
    base64
      .replaceAll(/\s|==?\s?$/g, "")
      .replaceAll("-", "+")
      .replaceAll("_", "/");
  return !isDecimal && bare(canonical) === bare(text) ? bytes : null;
}

function childPath(path: string, name: string): string {
  return path === "" ? name : `${path}.${name}`;
}

export function kindOf(value: ConnectValue): string {
  if (value === null) return "null";
  if (value instanceof Uint8Array) return "bytes";
  if (typeof value === "object") return isList(value) ? "an array" : "an object";
  return typeof value === "number" || typeof value === "bigint" ? `the number ${value}` : `a ${typeof value}`;
}

/** Infers a schema for a schemaless value, for formats and transforms that need one. */
export function schemaOf(value: ConnectValue): Schema {
  if (value === null) return { type: "string", optional: true };
  if (value instanceof Uint8Array) return { type: "bytes" };
  switch (typeof value) {
    case "string":
      return { type: "string" };
    case "boolean":
      return { type: "boolean" };
    case "bigint":
      return { type: "int64" };
    case "number":
      return { type: Number.isInteger(value) ? "int64" : "float64" };
    default:
  }
  if (isList(value)) return { type: "array", items: { ...schemaOf(value[0] ?? null), optional: true } };
  const fields = Object.entries(value).map(([field, of]) => ({ field, schema: { ...schemaOf(of), optional: true } }));
  return { type: "struct", fields };
}
