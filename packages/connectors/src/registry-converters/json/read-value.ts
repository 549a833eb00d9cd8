/** JSON values as Connect's: exactly, or not at all (IO97). */
import { checked, type ConnectValue, DECIMAL, type Schema, type SchemaAndValue } from "@vitrine/connect/plugin";
import { objectOf, ownValue } from "@vitrine/core";
import {
  doubleOf,
  isJsonObject,
  isNumber,
  type JsonNumber,
  parseDecimal,
  rescaled,
  twosComplement,
} from "@vitrine/schema-registry/formats";
import { atPath, below, scaleOf, ValueError } from "./value-error.ts";

const INTEGER_BITS = new Map([
  ["int8", 8],
  ["int16", 16],
  ["int32", 32],
  ["int64", 64],
]);

/** `json` has exact numbers. It comes without a schema if it holds more than the Connect schema does. */
export function readValue(schema: Schema | null, json: unknown, replacesNull: boolean): SchemaAndValue {
  const reader = new ValueReader(replacesNull);
  const value = atPath(() => reader.read(schema, json));
  return reader.fits ? { schema, value } : { schema: null, value: atPath(() => reader.read(null, json)) };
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
    if (Array.isArray(json) && (schema === null || schema.type === "array"))
      return json.map((item, at) => below(at, () => this.read(schema?.items ?? null, item)));
    if (isJsonObject(json) && schema?.type === "struct") return this.#struct(schema, json);
    if (isJsonObject(json) && (schema === null || schema.type === "map"))
      return objectOf(
        Object.entries(json).map(([name, member]) => [
          name,
          below(name, () => this.read(schema?.values ?? null, member)),
        ]),
      );
    if (isNumber(json)) return this.#number(schema, json);
    if (typeof json === "string" && schema?.type === "bytes") return bytesOf(json);
    return schema === null ? (json as ConnectValue) : ofType(schema, json as ConnectValue);
  }

  #struct({ fields = [] }: Schema, json: Readonly<Record<string, unknown>>): ConnectValue {
    if (fields.filter(({ field }) => Object.hasOwn(json, field)).length < Object.keys(json).length) this.fits = false;
    return objectOf(
      fields.map(({ field, schema }) => [field, below(field, () => this.read(schema, ownValue(json, field)))]),
    );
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
      const double = doubleOf(json);
      if (double === null) this.fits = false;
      return ofType(schema, double ?? 0);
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
  const exact = (/^-?\d+$/.test(json.text) ? atScale(json, 0) : doubleOf(json)) ?? atScale(json, 0);
  if (exact !== null) return exact;
  throw new ValueError(
    `is ${shown(json)}, which float64 would round; declare it as a Decimal in the schema, or send it as a string`,
  );
}

function atScale(json: JsonNumber, scale: number): bigint | null {
  const decimal = parseDecimal(String(json));
  return decimal && rescaled(decimal, scale);
}

/** Node skips what is not base64. */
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
