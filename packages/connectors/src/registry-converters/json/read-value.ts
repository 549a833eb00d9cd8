/** Converts JSON values to Connect values. A value that would change is rejected (IO97). */
import {
  checked,
  type ConnectValue,
  DECIMAL,
  keepDigits,
  type Schema,
  type SchemaAndValue,
} from "@vitrine/connect/plugin";
import { objectOf, ownValue } from "@vitrine/core";
import { doubleOf, isJsonObject, isNumber, type JsonNumber, parseBoundedDecimal } from "@vitrine/formats/codecs";
import { rescaled } from "@vitrine/formats/decimal";
import { twosComplement } from "@vitrine/formats/decimal-bytes";
import { atPath, below, scaleOf, ValueError } from "./value-error.ts";

const INTEGER_BITS = new Map([
  ["int8", 8],
  ["int16", 16],
  ["int32", 32],
  ["int64", 64],
]);

/** `json` has exact numbers. The result is schemaless if the Connect schema cannot hold the value. */
export function readValue(schema: Schema | null, json: unknown, replacesNull: boolean): SchemaAndValue {
  const reader = new ValueReader(replacesNull);
  const readAs = (of: Schema | null) => {
    const value = atPath(() => reader.read(of, json));
    return keepDigits({ schema: of, value }, "value", digitsOf(of, json, value));
  };
  const data = readAs(schema);
  return reader.fits ? data : readAs(null);
}

class ValueReader {
  /** False after a value that the JSON Schema allows and the Connect schema cannot hold. */
  fits = true;
  readonly #replacesNull: boolean;

  constructor(replacesNull: boolean) {
    this.#replacesNull = replacesNull;
  }

  read(schema: Schema | null, json: unknown): ConnectValue {
    if (json === null || json === undefined) {
      if (schema === null || (json === null && schema.optional === true && !this.#replacesNull)) return null;
      if (schema.default !== undefined || schema.optional === true) return schema.default ?? null;
      throw new ValueError("is missing, but its schema requires it");
    }
    if (Array.isArray(json) && (schema === null || schema.type === "array")) {
      const of = schema?.items ?? null;
      const items = json.map((item, at) => below(at, () => this.read(of, item)));
      for (const [at, item] of items.entries())
        if (typeof json[at] === "object") keepDigits(items, String(at), digitsOf(of, json[at], item));
      return items;
    }
    if (isJsonObject(json) && schema?.type === "struct") {
      const { fields = [] } = schema;
      if (fields.filter(({ field }) => Object.hasOwn(json, field)).length < Object.keys(json).length) this.fits = false;
      return this.#members(json, fields);
    }
    if (isJsonObject(json) && (schema === null || schema.type === "map"))
      return this.#members(
        json,
        Object.keys(json).map((field) => ({ field, schema: schema?.values ?? null })),
      );
    if (isNumber(json)) return this.#number(schema, json);
    if (typeof json === "string" && schema?.type === "bytes") return bytesOf(json);
    return schema === null ? (json as ConnectValue) : ofType(schema, json as ConnectValue);
  }

  #members(
    json: Readonly<Record<string, unknown>>,
    fields: readonly { readonly field: string; readonly schema: Schema | null }[],
  ): ConnectValue {
    const members = objectOf(
      fields.map(({ field, schema }) => [field, below(field, () => this.read(schema, ownValue(json, field)))]),
    );
    for (const { field, schema } of fields)
      keepDigits(members, field, digitsOf(schema, ownValue(json, field), ownValue(members, field)));
    return members;
  }

  #number(schema: Schema | null, json: JsonNumber): ConnectValue {
    if (schema?.type === "bytes" && schema.name === DECIMAL) {
      const unscaled = atScale(json, scaleOf(schema));
      if (unscaled !== null) return twosComplement(unscaled);
      throw new ValueError(`is ${shown(json)}, which does not fit a Decimal with scale ${scaleOf(schema)}`);
    }
    if (schema === null) return plainNumber(json);
    const bits = INTEGER_BITS.get(schema.type);
    if (bits === undefined) {
      const number = doubleOf(json) ?? plainNumber(json);
      // Extra digits can be retained only for a fraction in a float64.
      if (typeof number === "bigint" || (schema.type === "float32" && doubleOf(json) === null)) this.fits = false;
      return ofType(schema, Number(number));
    }
    const isSafe = typeof json === "number" && Number.isSafeInteger(json);
    const integer = isSafe ? BigInt(json) : atScale(json, 0);
    if (integer === null) throw new ValueError(`is ${shown(json)}, not ${schema.type}`);
    if (BigInt.asIntN(bits, integer) !== integer) this.fits = false;
    return isSafe ? json : integer;
  }
}

function plainNumber(json: JsonNumber): number | bigint {
  if (typeof json === "number") return json;
  if (/^-?\d+$/.test(json.text)) return BigInt(json.text);
  const double = Number(json.text);
  if (Number.isFinite(double) && double !== 0) return double;
  throw new ValueError(`is ${shown(json)}, which is out of the range of float64`);
}

/** The text of a fraction that was read as the nearest double (CN51). */
function digitsOf(schema: Schema | null, json: unknown, read: unknown): string | undefined {
  const isDouble = typeof read === "number" && (schema === null || schema.type === "float64");
  return isDouble && typeof json === "object" && isNumber(json) ? String(json) : undefined;
}

function atScale(json: JsonNumber, scale: number): bigint | null {
  const decimal = parseBoundedDecimal(String(json));
  return decimal && rescaled(decimal, scale);
}

/** `Buffer.from` silently skips invalid characters. */
function bytesOf(text: string): Uint8Array {
  const bytes = Buffer.from(text, "base64");
  const unpadded = text
    .replaceAll(/[\r\n]|={1,2}$/g, "")
    .replaceAll("+", "-")
    .replaceAll("/", "_");
  if (bytes.toString("base64url") === unpadded) return bytes;
  throw new ValueError(`is ${shown(JSON.stringify(text))}, not base64`);
}

function ofType(schema: Schema, value: ConnectValue): ConnectValue {
  try {
    return checked(schema, value);
  } catch (error) {
    throw new ValueError((error as Error).message.replace(/^the value /, ""));
  }
}

function shown(value: JsonNumber | string): string {
  return String(value).slice(0, 100);
}
