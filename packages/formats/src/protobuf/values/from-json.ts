/** Protobuf's JSON as a message. A value is preserved exactly or rejected with its path (SR56). */
import { type DescEnum, type DescMessage, type Registry, ScalarType } from "@bufbuild/protobuf";
import { isPlainObject, shortJson } from "../../json/stringify.ts";
import { INTEGER_RANGES, type IntegerRange, is64Bit } from "../descriptors.ts";
import {
  type Field,
  Fields,
  holds,
  indexOf,
  isRepeated,
  type Item,
  type ItemType,
  NESTING_MAX,
  type Scalar,
  ValueError,
} from "./fields.ts";
import { anyType, hasSpecialJson, isOpaque, parseDuration, parseTimestamp, snakeCase, UNKNOWN } from "./well-known.ts";
import { decodeFields, encodeFields } from "./wire.ts";

const INT32_RANGE = INTEGER_RANGES.get(ScalarType.INT32)!;
const NUMBER = /^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i;

/** Throws a ValueError. `isNative`: bytes are a Uint8Array, and NaN and the infinities may be numbers. */
export function fieldsFromJson(type: DescMessage, json: unknown, types: Registry, isNative = false): Fields {
  return new JsonReader(types, isNative).message(type, json);
}

class JsonReader {
  readonly #types: Registry;
  readonly #isNative: boolean;
  readonly #path: (string | number)[] = [];
  #depth = 0;

  constructor(types: Registry, isNative: boolean) {
    this.#isNative = isNative;
    this.#types = types;
  }

  message(type: DescMessage, json: unknown): Fields {
    if (this.#depth++ > NESTING_MAX) throw new ValueError(`messages are nested more than ${NESTING_MAX} deep`);
    const fields = new Fields(type);
    if (hasSpecialJson(type.typeName) && !isOpaque(json)) this.#special(fields, json);
    else this.#members(fields, this.#entries(json));
    this.#depth--;
    return fields;
  }

  #members(into: Fields, members: readonly (readonly [string, unknown])[]): void {
    const { type } = into;
    const seen = new Set<object>();
    let encoded: Fields | undefined;
    for (const [name, json] of members) {
      if (json === undefined) continue;
      this.#path.push(name);
      if (name === UNKNOWN) encoded = this.#unknown(into, json);
      else {
        const field = indexOf(type).byName.get(name) ?? this.#extension(type, name);
        if (json !== null || takesNull(field)) {
          if (seen.has(field.oneof ?? field))
            throw this.#error(`${field.oneof ? `oneof ${field.oneof.name}` : field.name} is set more than once`);
          seen.add(field.oneof ?? field);
          this.#field(into, field, json);
        }
      }
      this.#path.pop();
    }
    const overridden = encoded?.entries.keys().find((field) => seen.has(field.oneof ?? field));
    if (overridden !== undefined) throw this.#error(`${overridden.name} is also set in ${UNKNOWN}; remove one`);
    const missing = into.missing();
    if (missing !== undefined && encoded?.entries.has(missing) !== true)
      throw this.#error(`the required field ${missing.name} is missing`);
  }

  #extension(type: DescMessage, name: string): Field {
    const extension = /^\[.*\]$/.test(name) ? this.#types.getExtension(name.slice(1, -1)) : undefined;
    if (extension?.extendee.typeName !== type.typeName) throw this.#error(`${type.typeName} has no such field`);
    return extension;
  }

  #unknown(into: Fields, json: unknown): Fields {
    const bytes = this.#bytes(json);
    into.unknown.push(bytes);
    try {
      return decodeFields(into.type, bytes, this.#types, this.#depth - 1);
    } catch {
      throw this.#expected("encoded Protobuf fields", json);
    }
  }

  #field(into: Fields, field: Field, json: unknown): void {
    if (!isRepeated(field)) return into.add(field, { item: this.#item(field, json) });
    if (field.fieldKind !== "map" && !Array.isArray(json)) throw this.#expected("an array", json);
    let keys: Set<unknown> | undefined;
    for (const [at, member] of field.fieldKind === "map" ? this.#entries(json) : (json as unknown[]).entries()) {
      this.#path.push(at);
      const item = this.#item(field, member);
      if (field.fieldKind !== "map") into.add(field, { item });
      else {
        const isFlag = field.mapKey === ScalarType.BOOL && (at === "true" || at === "false");
        const key = isFlag ? at === "true" : this.#scalar(field.mapKey, at);
        if ((keys ??= new Set()).has(key)) throw this.#error("the map has this key twice");
        keys.add(key);
        into.add(field, { key, item });
      }
      this.#path.pop();
    }
  }

  #item(type: ItemType, json: unknown): Item {
    if (type.message !== undefined) return this.message(type.message, json);
    return type.enum === undefined ? this.#scalar(type.scalar!, json) : this.#enum(type.enum, json);
  }

  #enum(type: DescEnum, json: unknown): number {
    if (json === null && type.typeName === "google.protobuf.NullValue") return 0;
    const number =
      typeof json === "number"
        ? Number(this.#integer(json, INT32_RANGE))
        : type.values.find(({ name }) => name === json)?.number;
    if (number === undefined || !holds(type, number)) throw this.#expected(`a value of ${type.typeName}`, json);
    return number;
  }

  #scalar(type: ScalarType, json: unknown): Scalar {
    const range = INTEGER_RANGES.get(type);
    // Every integer type holds these.
    if (range !== undefined && typeof json === "number" && json > 0 && (json | 0) === json)
      return is64Bit(range) ? BigInt(json) : json;
    if (range !== undefined) return is64Bit(range) ? this.#integer(json, range) : Number(this.#integer(json, range));
    if (type === ScalarType.BYTES) {
      if (!this.#isNative) return this.#bytes(json);
      if (json instanceof Uint8Array) return json;
      throw this.#expected("a Uint8Array", json);
    }
    if (type === ScalarType.BOOL) {
      if (typeof json !== "boolean") throw this.#expected("true or false", json);
      return json;
    }
    if (type === ScalarType.STRING) {
      if (typeof json !== "string") throw this.#expected("a string", json);
      if (!json.isWellFormed()) throw this.#expected("a string without unpaired surrogates", json);
      return Buffer.from(json);
    }
    if (json === "NaN" || json === "Infinity" || json === "-Infinity") return Number(json);
    if (this.#isNative && typeof json === "number" && !Number.isFinite(json)) return json;
    const isNumber =
      typeof json === "string" ? NUMBER.test(json) : typeof json === "number" || typeof json === "bigint";
    const value = !isNumber ? Number.NaN : type === ScalarType.FLOAT ? Math.fround(Number(json)) : Number(json);
    if (!Number.isFinite(value)) throw this.#expected(type === ScalarType.FLOAT ? "a float" : "a double", json);
    if (changesInteger(json, value)) throw this.#expected("an integer that the floating-point type can hold", json);
    return value;
  }

  #integer(json: unknown, [min, max]: IntegerRange): bigint {
    const value = integerOf(json);
    if (value === null || value < min || value > max) throw this.#expected(`an integer from ${min} to ${max}`, json);
    return value;
  }

  /** Either alphabet, with or without padding. */
  #bytes(json: unknown): Uint8Array {
    const digits = typeof json === "string" ? json.replaceAll(/\s/g, "").replace(/==?$/, "") : "=";
    if (/[^\w+/-]/.test(digits) || digits.length % 4 === 1) throw this.#expected("base64", json);
    return Buffer.from(digits, "base64");
  }

  #special(into: Fields, json: unknown): void {
    const { name, fields } = into.type;
    const first = fields[0]!;
    switch (name) {
      case "Any":
        return this.#any(into, json);
      case "Timestamp":
      case "Duration": {
        const parts = typeof json === "string" ? (name === "Duration" ? parseDuration : parseTimestamp)(json) : null;
        if (parts === null)
          throw this.#expected(
            name === "Duration" ? 'a duration like "1.5s"' : 'a time like "2024-03-01T12:00:00Z"',
            json,
          );
        return parts.forEach((item, at) => into.add(fields[at]!, { item }));
      }
      case "FieldMask":
        if (typeof json !== "string" || json.includes("_")) throw this.#expected('paths like "a.fooBar,b"', json);
        return this.#field(into, first, json === "" ? [] : json.split(",").map(snakeCase));
      case "Value": {
        const kind = json === null ? "null" : Array.isArray(json) ? "list" : (KINDS.get(typeof json) ?? "struct");
        return this.#field(into, indexOf(into.type).byName.get(`${kind}_value`)!, json);
      }
      default:
        return this.#field(into, first, json);
    }
  }

  #any(into: Fields, json: unknown): void {
    const members = new Map(this.#entries(json));
    if (members.size === 0) return;
    const url = members.get("@type");
    if (typeof url !== "string" || url === "") throw this.#expected('an object with "@type"', json);
    members.delete("@type");
    const type = anyType(url, this.#types);
    let bytes: Uint8Array;
    if (members.size === 1 && members.has(UNKNOWN)) bytes = this.#bytes(members.get(UNKNOWN));
    else if (type === undefined)
      throw this.#error(`the schema does not import ${url}; send the encoded message in base64 as "${UNKNOWN}"`);
    else if (!hasSpecialJson(type.typeName)) bytes = encodeFields(this.message(type, Object.fromEntries(members)));
    else if (members.size === 1 && members.has("value")) bytes = encodeFields(this.message(type, members.get("value")));
    else throw this.#expected('an object with "@type" and "value"', json);
    into.add(into.type.fields[0]!, { item: this.#scalar(ScalarType.STRING, url) });
    into.add(into.type.fields[1]!, { item: bytes });
  }

  #entries(json: unknown): readonly (readonly [string, unknown])[] {
    if (!isPlainObject(json)) throw this.#expected("an object", json);
    return Object.entries(json);
  }

  #expected(what: string, json: unknown): ValueError {
    return this.#error(`expected ${what}, found ${shortJson(json)}`);
  }

  #error(message: string): ValueError {
    const path = this.#path.map((part) => `/${String(part).slice(0, 100)}`).join("");
    return new ValueError(path === "" ? message : `${path}: ${message}`);
  }
}

const KINDS: ReadonlyMap<string, string> = new Map([
  ["number", "number"],
  ["bigint", "number"],
  ["string", "string"],
  ["boolean", "bool"],
]);

/** For any other field, null means absent. */
function takesNull(field: Field): boolean {
  const name = (field.message ?? field.enum)?.typeName;
  return !isRepeated(field) && (name === "google.protobuf.Value" || name === "google.protobuf.NullValue");
}

/** A fraction becomes the nearest value of its type, but an integer must not come back as another one. */
function changesInteger(json: unknown, stored: number): boolean {
  if (typeof json !== "bigint" && !Number.isSafeInteger(json)) return false;
  if (json === stored) return false;
  const integer = BigInt(json as bigint | number);
  return ![BigInt(stored), integerOf(String(stored)), integerOf(stored.toPrecision(6))].includes(integer);
}

/** `1e3` and `"5.0"` are integers too. */
function integerOf(json: unknown): bigint | null {
  if (typeof json === "bigint") return json;
  if (typeof json === "number" && Number.isSafeInteger(json)) return BigInt(json);
  // Above 2^53, only a short literal is certain not to have been rounded while it was parsed.
  const text = typeof json === "number" && Number(json.toPrecision(15)) === json ? json.toExponential() : json;
  if (typeof text !== "string" || text.length > 100) return null;
  const [, whole, fraction = "", exponent = "0"] = /^([+-]?\d+)(?:\.(\d*))?(?:e([+-]?\d{1,2}))?$/i.exec(text) ?? [];
  if (whole === undefined) return null;
  const digits = BigInt(`${whole}${fraction}`);
  const power = BigInt(exponent) - BigInt(fraction.length);
  if (power >= 0n) return digits * 10n ** power;
  return digits % 10n ** -power === 0n ? digits / 10n ** -power : null;
}
