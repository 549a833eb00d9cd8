/**
 * Gives the fields of a change event one form, whatever their encoding: decimals, long integers and times are exact
 * text, and bytes are base64 (XD1). Rows are stored in this form, so that a column can be added later (XD4).
 */
import { LOGICAL_TIMES } from "@vitrine/formats/logical-time";
import { Big } from "big.js";
import { isJsonObject } from "../formats/infer-json.ts";
import { readDecimal } from "../formats/registry/decimals.ts";
import { type Label, variableScaleOf } from "../formats/type-header.ts";
import { DAY_MS } from "../values/time.ts";

export type Plain = null | boolean | number | string | readonly Plain[] | { readonly [name: string]: Plain };
export type Fields = Readonly<Record<string, Plain>>;
export type FieldType = Pick<Label, "name" | "scale">;

export const PLACEHOLDER = "__debezium_unavailable_value";
export const PLACEHOLDER_BYTES = Buffer.from(PLACEHOLDER);
const PLACEHOLDER_MAP = { [PLACEHOLDER]: PLACEHOLDER };
const PLACEHOLDER_TEXTS: ReadonlySet<unknown> = new Set([
  PLACEHOLDER,
  PLACEHOLDER_BYTES.toString("base64"),
  PLACEHOLDER_BYTES.toString("hex"),
  JSON.stringify(PLACEHOLDER_MAP),
  // Java's UUID.nameUUIDFromBytes of the placeholder, for an array of UUIDs.
  "b68a35a7-17ad-35b3-af2a-ae46edb4545a",
]);

const NS_PER_MS = 1_000_000n;
const NS_PER_UNIT: ReadonlyMap<string, bigint> = new Map([
  ["", NS_PER_MS],
  ["Micro", 1_000n],
  ["Nano", 1n],
]);

/** Whether the encoded value stands for a large one that an update did not change. */
export function isPlaceholder(json: unknown): boolean {
  if (Array.isArray(json))
    return json.length === 1
      ? isPlaceholder(json[0])
      : json.length === PLACEHOLDER_BYTES.length &&
          json.every((item, at) => Number(exactJson(item)) === PLACEHOLDER_BYTES[at]);
  if (!isJsonObject(json)) return PLACEHOLDER_TEXTS.has(json);
  return (
    Object.hasOwn(json, PLACEHOLDER) || (variableScaleOf(json) !== null && isPlaceholder(Reflect.get(json, "value")))
  );
}

/** A number that a double would round becomes text. */
function exactJson(json: unknown): Plain {
  if (JSON.isRawJSON(json)) return String(Number(json.rawJSON)) === json.rawJSON ? Number(json.rawJSON) : json.rawJSON;
  if (typeof json === "bigint" || (typeof json === "number" && !Number.isFinite(json))) return String(json);
  if (Array.isArray(json)) return json.map(exactJson);
  if (!isJsonObject(json)) return (json ?? null) as Plain;
  return Object.fromEntries(Object.entries(json).map(([name, item]) => [name, exactJson(item)]));
}

/** PostgreSQL's infinities are beyond every calendar, and become text that fits no time column. */
function isoText(ns: bigint): string {
  const belowMs = ((ns % NS_PER_MS) + NS_PER_MS) % NS_PER_MS;
  const date = new Date(Number((ns - belowMs) / NS_PER_MS));
  if (Number.isNaN(date.getTime())) return ns < 0n ? "-infinity" : "infinity";
  return date.toISOString().slice(0, -1) + String(belowMs).padStart(6, "0").replace(/0+$/, "");
}

function timeValue(given: number | string, name: string): Plain {
  const value = (typeof given === "string" ? LOGICAL_TIMES.get(name)?.countOf(given) : null) ?? given;
  const [, unit = "", kind] = /^(Micro|Nano)?(Date|Time|Timestamp)$/.exec(name) ?? [];
  if (kind === undefined || !/^-?\d{1,19}$/.test(String(value))) return given;
  if (kind === "Date") return isoText(BigInt(value) * BigInt(DAY_MS) * NS_PER_MS).split("T")[0]!;
  const text = isoText(BigInt(value) * NS_PER_UNIT.get(unit)!);
  if (kind === "Timestamp") return text;
  return text.startsWith("1970-01-01T") ? text.slice("1970-01-01T".length) : "24:00:00";
}

function decimalText(base64: string, scale: number): string {
  try {
    return readDecimal(Buffer.from(base64, "base64"), scale).toFixed();
  } catch {
    return "a number with too many digits";
  }
}

/** The text that `decimalText` gives for the same decimal. An exponent could make that text huge. */
function numberText(value: number | string): Plain {
  return /^-?[\d.]+(?:e[+-]?\d{1,3})?$/i.test(String(value)) ? new Big(value).toFixed() : value;
}

/** `json` is the value as Connect's JSON converter writes it. */
export function plainValue(json: unknown, type: FieldType | undefined): Plain {
  if (Array.isArray(json)) return json.map((item) => plainValue(item, type));
  const value = exactJson(json);
  if (type === undefined || value === null || typeof value === "boolean") return value;
  const { name, scale } = type;
  if (typeof value === "object") {
    const own = name === "VariableScaleDecimal" ? variableScaleOf(value) : null;
    return own === null ? value : decimalText(String(Reflect.get(value, "value")), own);
  }
  if (name === "Decimal" && typeof json === "string") return decimalText(json, scale);
  if (name.endsWith("Decimal")) return typeof json === "string" ? value : numberText(value);
  if (/^(?:IsoDate|IsoTime|ZonedTime)$/.test(name)) return String(value).replace(/Z$/, "");
  if (name === "float32" && typeof value === "number") return shortestFloat32(value);
  return timeValue(value, name);
}

/** Avro reads the real 0.1 as 0.10000000149011612. */
function shortestFloat32(value: number): number {
  for (let digits = 1; digits <= 9; digits++) {
    const candidate = Number(value.toPrecision(digits));
    if (Math.fround(candidate) === Math.fround(value)) return candidate;
  }
  return value;
}
