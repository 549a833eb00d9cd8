/** The JSON forms of Protobuf's well-known types. */
import { isUtf8 } from "node:buffer";
import type { DescMessage, Registry } from "@bufbuild/protobuf";
import { objectOf } from "@vitrine/core";
import { camelCase } from "../descriptors.ts";
import { type Fields, type Item, type ItemType, zeroOf } from "./fields.ts";

/** The JSON member that holds, in base64, encoded fields that have no JSON form (SR56). */
export const UNKNOWN = "@unknown";

const SPECIAL =
  /^google\.protobuf\.(?:Any|Timestamp|Duration|FieldMask|Struct|(?:List|Double|Float|U?Int64|U?Int32|Bool|String|Bytes)?Value)$/;
/** Years 1 to 9999. */
const TIMESTAMP_SECONDS = [-62_135_596_800n, 253_402_300_799n] as const;
const DURATION_SECONDS_MAX = 315_576_000_000n;
const NANOS_MAX = 999_999_999;

export function hasSpecialJson(typeName: string): boolean {
  return typeName.startsWith("google.") && SPECIAL.test(typeName);
}

export function anyType(url: string, types: Registry): DescMessage | undefined {
  return types.getMessage(url.slice(url.lastIndexOf("/") + 1));
}

export function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** undefined: the JSON form cannot represent this value. */
export function specialJson(fields: Fields, convert: (type: ItemType, item: Item) => unknown): unknown {
  const [first, second] = fields.type.fields;
  if (first === undefined || fields.unknown.length > 0) return undefined;
  const entries = fields.entries.get(first) ?? [];
  const secondsAndNanos = () => [(fields.get(first) ?? 0n) as bigint, (fields.get(second!) ?? 0) as number] as const;
  switch (fields.type.name) {
    case "Timestamp":
      return printTimestamp(...secondsAndNanos());
    case "Duration":
      return printDuration(...secondsAndNanos());
    case "FieldMask": {
      const paths = entries.map(({ item }) => bufferOf(item as Uint8Array).toString());
      const isReversible = (path: string) => /^[\w.]+$/.test(path) && snakeCase(camelCase(path)) === path;
      return paths.every(isReversible) ? paths.map(camelCase).join(",") : undefined;
    }
    case "Struct": {
      if (!entries.every(({ key }) => isUtf8(key as Uint8Array))) return undefined;
      const json = objectOf(
        entries.map(({ key, item }) => [String(bufferOf(key as Uint8Array)), convert(first, item)]),
      );
      return isOpaque(json) ? undefined : json;
    }
    case "ListValue":
      return entries.map(({ item }) => convert(first, item));
    case "Value": {
      const [field] = fields.entries.keys();
      if (field === undefined) return undefined;
      const item = fields.get(field)!;
      if (typeof item === "number" && (field === first ? item !== 0 : !Number.isFinite(item))) return undefined;
      if (item instanceof Uint8Array && !isUtf8(item)) return undefined;
      const json = convert(field, item);
      return isOpaque(json) ? undefined : json;
    }
    default: {
      const item = fields.get(first) ?? zeroOf(first);
      return fields.type.name === "StringValue" && !isUtf8(item as Uint8Array) ? undefined : convert(first, item);
    }
  }
}

/** An object with nothing but encoded fields. */
export function isOpaque(json: unknown): json is { readonly [UNKNOWN]: unknown } {
  return typeof json === "object" && json !== null && Object.hasOwn(json, UNKNOWN) && Object.keys(json).length === 1;
}

export function snakeCase(name: string): string {
  return name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

function printFraction(nanos: number): string {
  return `.${String(nanos).padStart(9, "0")}`.replace(/(?:000)+$/, "").replace(/\.$/, "");
}

function printTimestamp(seconds: bigint, nanos: number): string | undefined {
  if (seconds < TIMESTAMP_SECONDS[0] || seconds > TIMESTAMP_SECONDS[1] || nanos < 0 || nanos > NANOS_MAX)
    return undefined;
  return `${new Date(Number(seconds) * 1000).toISOString().slice(0, 19)}${printFraction(nanos)}Z`;
}

function printDuration(seconds: bigint, nanos: number): string | undefined {
  const size = seconds < 0n ? -seconds : seconds;
  if (size > DURATION_SECONDS_MAX || Math.abs(nanos) > NANOS_MAX || Number(seconds) * nanos < 0) return undefined;
  return `${seconds < 0n || nanos < 0 ? "-" : ""}${size}${printFraction(Math.abs(nanos))}s`;
}

type SecondsAndNanos = readonly [seconds: bigint, nanos: number];

/** null: not an RFC 3339 time in the years 1 to 9999. */
export function parseTimestamp(text: string): SecondsAndNanos | null {
  const [, local, fraction = "", zone] =
    /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d)$/.exec(text) ?? [];
  const timeMs = Date.parse(`${local}${zone}`);
  // Date.parse takes February 30 for a day in March.
  if (Number.isNaN(timeMs) || !new Date(`${local}Z`).toISOString().startsWith(local!)) return null;
  const seconds = BigInt(timeMs / 1000);
  return seconds < TIMESTAMP_SECONDS[0] || seconds > TIMESTAMP_SECONDS[1]
    ? null
    : [seconds, Number(fraction.padEnd(9, "0"))];
}

export function parseDuration(text: string): SecondsAndNanos | null {
  const [, sign, whole, fraction = ""] = /^(-?)(\d{1,20})(?:\.(\d{1,9}))?s$/.exec(text) ?? [];
  if (whole === undefined || BigInt(whole) > DURATION_SECONDS_MAX) return null;
  return [BigInt(`${sign}${whole}`), Number(`${sign}${fraction.padEnd(9, "0")}`) || 0];
}
