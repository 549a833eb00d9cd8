/** Connect values as the JSON of a Protobuf message. The encoder rejects whatever is passed on and does not fit. */
import {
  type ConnectValue,
  DATE,
  DECIMAL,
  exactDigits,
  isMembers,
  type Schema,
  TIME,
  TIMESTAMP,
} from "@vitrine/connect/plugin";
import { objectOf } from "@vitrine/core";
import { formatDecimal } from "@vitrine/formats/decimal";
import { unscaledOf } from "@vitrine/formats/decimal-bytes";
import { parseExact } from "@vitrine/formats/json";
import {
  type DescField,
  type DescMessage,
  hasPresence,
  type ProtobufSchema,
  ScalarType,
} from "@vitrine/formats/codecs";
import { fieldSchemas } from "../../exact-bytes.ts";
import { scrubbed } from "../avro/names.ts";
import {
  DATE_MESSAGE,
  DAY_MS,
  DECIMAL_MESSAGE,
  isJsonText,
  PRECISION,
  TIME_MESSAGE,
  TIMESTAMP_MESSAGE,
  WRAPPER,
} from "./names.ts";
import { isCollection, nullFlagsOf } from "./null-flags.ts";
import type { ProtobufOptions } from "./protobuf-options.ts";

/** What a field holds; empty inside a `Struct`, `Value` or `Any`, where any JSON fits. */
type Target = Partial<Pick<DescField, "message" | "enum" | "scalar">>;

export class ValueWriter {
  readonly #registered: ProtobufSchema;
  readonly #scrubsNames: boolean;
  readonly #emptiesNulls: boolean;
  readonly #nullFlags = new WeakMap<DescMessage, ReadonlyMap<string, DescField>>();
  readonly #targets = new WeakMap<DescMessage, ReadonlyMap<string, DescField>>();

  constructor(registered: ProtobufSchema, { scrubsNames, nulls }: ProtobufOptions) {
    this.#registered = registered;
    this.#emptiesNulls = nulls === "empty";
    this.#scrubsNames = scrubsNames;
  }

  /** `schema` is undefined for a value without one. Throws where the value would change. */
  json(target: Target, schema: Schema | undefined, value: ConnectValue, path = ""): unknown {
    if (value === null || typeof value === "boolean") return value;
    if (target.message !== undefined && WRAPPER.test(target.message.typeName))
      return this.json(target.message.fields[0]!, schema, value, path);
    if (typeof value === "string") return stringJson(target, schema, value, path);
    if (typeof value === "number" || typeof value === "bigint") return numberJson(target, schema, value, path);
    if (value instanceof Uint8Array) return bytesJson(target, schema, value, path);
    const child = (of: Target, type: Schema | undefined, holder: object, name: string, member: ConnectValue) => {
      if (typeof member === "number") checkDigits(of, exactDigits(holder, name), `${path}/${name}`);
      return this.json(of, type, member, `${path}/${name}`);
    };
    if (!isMembers(value))
      return (value as readonly ConnectValue[]).map((item, at) => child(target, schema?.items, value, `${at}`, item));
    const isMessage = target.message !== undefined && !isJsonText(target.message.typeName);
    const fields = isMessage ? this.#fields(target.message) : null;
    const schemas = schema === undefined ? undefined : fieldSchemas(schema);
    const members: (readonly [string, unknown])[] = [];
    for (const [name, member] of Object.entries(value)) {
      const fieldName = this.#scrubsNames && isMessage ? scrubbed(name) : name;
      const field = fields?.get(fieldName);
      const of = schemas?.get(name) ?? schema?.values;
      if (member === null && field !== undefined && !canBeAbsent(field)) {
        const flag = this.#nullFlagOf(field, `${path}/${name}`);
        if (flag !== undefined) members.push([flag.name, true]);
        continue;
      }
      // In JSON, null would set a field of the type Value.
      if (member === null && field !== undefined && of !== undefined) continue;
      if (field?.fieldKind === "map" && isMembers(member)) {
        const entries = Object.entries(member).map(
          ([key, item]) => [key, child(field, of?.values, member, key, item)] as const,
        );
        members.push([fieldName, objectOf(entries)]);
      } else members.push([fieldName, child(field ?? {}, of, value, name, member)]);
    }
    return objectOf(members);
  }

  /** Throws if the field has no flag, unless the settings allow its empty value instead. */
  #nullFlagOf(field: DescField, path: string): DescField | undefined {
    const { parent, name } = field;
    if (!this.#nullFlags.has(parent)) this.#nullFlags.set(parent, nullFlagsOf(this.#registered, parent));
    const flag = this.#nullFlags.get(parent)!.get(name);
    if (flag !== undefined || this.#emptiesNulls) return flag;
    throw new Error(
      `${path}: null would be read back as ${isCollection(field) ? `an empty ${field.fieldKind}` : "zero or empty"}; ` +
        "let the converter register its own schema, or set null.handling.mode=empty to allow that",
    );
  }

  #fields(message: DescMessage): ReadonlyMap<string, DescField> {
    return this.#targets.getOrInsertComputed(message, () => {
      const byJsonName = message.fields.map((field) => [field.jsonName, field] as const);
      return new Map([...byJsonName, ...message.fields.map((field) => [field.name, field] as const)]);
    });
  }
}

function canBeAbsent(field: DescField): boolean {
  return !isCollection(field) && (hasPresence(field) || field.message !== undefined);
}

function stringJson(target: Target, schema: Schema | undefined, value: string, path: string): unknown {
  // Without a schema, a string in a bytes field is base64, as in JSON.
  if (target.scalar === ScalarType.BYTES && schema !== undefined)
    throw new Error(`${path}: expected bytes, found a string`);
  if (target.enum !== undefined && /^-?\d+$/.test(value)) return Number(value);
  const name = target.message?.typeName;
  return name !== undefined && name === schema?.name && isJsonText(name) ? parseExact(value) : value;
}

function numberJson(target: Target, schema: Schema | undefined, value: number | bigint, path: string): unknown {
  const message = target.message?.typeName;
  const number = Number(value);
  if (schema?.name === TIMESTAMP && (message === TIMESTAMP_MESSAGE || target.scalar === ScalarType.STRING))
    return dateOf(number, path).toISOString();
  if (schema?.name === DATE && message === DATE_MESSAGE) {
    const date = dateOf(number * DAY_MS, path);
    return { year: date.getUTCFullYear(), month: date.getUTCMonth() + 1, day: date.getUTCDate() };
  }
  if (schema?.name === TIME && message === TIME_MESSAGE) {
    if (number < 0 || number > DAY_MS) throw new Error(`${path}: ${value} ms is not a time of day`);
    const [hours, minutes, seconds] = [number / 3_600_000, (number / 60_000) % 60, (number / 1000) % 60].map(
      Math.floor,
    );
    return { hours, minutes, seconds, nanos: (number % 1000) * 1e6 };
  }
  if (!Number.isFinite(number)) return String(value);
  const isFloat = target.scalar === ScalarType.FLOAT;
  const isRounded = isFloat && schema?.type !== "float32" && !survivesFloat(number);
  if (
    isRounded ||
    ((isFloat || target.scalar === ScalarType.DOUBLE) && typeof value === "bigint" && BigInt(number) !== value)
  )
    throw new Error(`${path}: ${value} has more digits than a ${isFloat ? "float" : "double"} holds`);
  return value;
}

/** `digits`: the JSON number that the value only approximates. A double may be printed with up to 17. */
function checkDigits({ scalar }: Target, digits: string | undefined, path: string): void {
  if (digits === undefined) return;
  const significant = /[1-9](?:\d*[1-9])?/.exec(digits.split(/e/i)[0]!.replace(".", ""))?.[0] ?? "";
  const isInteger = scalar !== undefined && scalar !== ScalarType.DOUBLE && scalar !== ScalarType.FLOAT;
  if (isInteger || significant.length > 17)
    throw new Error(`${path}: ${digits.slice(0, 100)} would be rounded; send it as a string or a Decimal`);
}

function survivesFloat(value: number): boolean {
  const rounded = Math.fround(value);
  return rounded === value || [6, 7, 8, 9].some((digits) => Number(rounded.toPrecision(digits)) === value);
}

function dateOf(timeMs: number, path: string): Date {
  const date = new Date(timeMs);
  const year = date.getUTCFullYear();
  if (year >= 1 && year <= 9999) return date;
  throw new Error(`${path}: ${timeMs} ms since 1970 is outside the years 1 to 9999 of Protobuf`);
}

function bytesJson(target: Target, schema: Schema | undefined, value: Uint8Array, path: string): unknown {
  const base64 = Buffer.from(value.buffer, value.byteOffset, value.length).toString("base64");
  if (target.scalar === ScalarType.BYTES) return base64;
  if (schema?.name !== DECIMAL) {
    if (target.scalar !== undefined || target.enum !== undefined)
      throw new Error(`${path}: the field cannot hold bytes`);
    return base64;
  }
  const { scale = "0", [PRECISION]: precision } = schema.parameters ?? {};
  const decimal = { unscaled: unscaledOf(value), scale: Number(scale) };
  if (target.message?.typeName === DECIMAL_MESSAGE) {
    // Readers round to the precision, so it must not be lower than the number of digits.
    const digits = String(decimal.unscaled).replace("-", "").length;
    return { value: base64, precision: Math.max(digits, Number(precision) || 0), scale: decimal.scale };
  }
  if (target.scalar === ScalarType.FLOAT || target.scalar === ScalarType.DOUBLE)
    throw new Error(`${path}: a Decimal would be rounded in this field; convert it with the transform Cast`);
  const text = formatDecimal(decimal);
  return target.message?.typeName === "google.type.Decimal" ? { value: text } : text;
}
