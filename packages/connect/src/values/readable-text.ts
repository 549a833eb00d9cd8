/** Decimals, dates and times that need no schema: `12.50` for "BOI=", and `2024-03-15` for 19797 (CN57). */
import { formatDecimal, SCALE_MAX } from "@vitrine/formats/decimal";
import { unscaledOf } from "@vitrine/formats/decimal-bytes";
import { LOGICAL_TIMES } from "@vitrine/formats/logical-time";
import { type ConnectValue, DATE, DECIMAL, type Schema, TIME, TIMESTAMP } from "../plugin/schema.ts";
import { DEFAULTS } from "../plugin/setting.ts";
import { scaleOf } from "./decimal.ts";
import { isMembers } from "./json-value.ts";

/** Without any of these, values are written as Kafka's JsonConverter writes them. */
export interface ValueForms {
  /** As Kafka's `decimal.format=NUMERIC`: a Decimal is a number, possibly with an exponent. */
  readonly numericDecimals: boolean;
  /** Every decimal, Debezium's VariableScaleDecimal too, is a number with all its digits. */
  readonly plainDecimals?: boolean;
  /** Dates, times and timestamps are ISO 8601 text. */
  readonly isoTimes?: boolean;
  /** Equal values have one text, so a VariableScaleDecimal has no trailing zeros. */
  readonly isKey?: boolean;
}

const VARIABLE_DECIMAL = "io.debezium.data.VariableScaleDecimal";
const TIMES = new Map([
  [DATE, LOGICAL_TIMES.get("Date")!],
  [TIME, LOGICAL_TIMES.get("Time")!],
  [TIMESTAMP, LOGICAL_TIMES.get("Timestamp")!],
  ...[...LOGICAL_TIMES].map(([label, time]) => [`io.debezium.time.${label}`, time] as const),
]);
/** Debezium sends these bytes for a large value that did not change. Readers recognize them only in its encoding. */
const PLACEHOLDER = Buffer.from("__debezium_unavailable_value");

export const isDecimal = ({ name }: Schema) => name === DECIMAL || name === VARIABLE_DECIMAL;
/** A transform may have changed the type and kept the name. */
export const isTime = ({ type, name = "" }: Schema) => (type === "int32" || type === "int64") && TIMES.has(name);

export function isPlaceholderList(items: readonly ConnectValue[]): boolean {
  return items.length === PLACEHOLDER.length && items.every((item, at) => item === PLACEHOLDER[at]);
}

/** The digits of a decimal, or the ISO text of a time. Null for other values, and for those that `forms` leave out. */
export function readableText(schema: Schema, value: ConnectValue, forms: ValueForms): string | null {
  if (schema.name === undefined || value === null) return null;
  if (isDecimal(schema)) return forms.plainDecimals === true ? digitsOf(schema, value, forms) : null;
  if (forms.isoTimes !== true || !isTime(schema) || (typeof value !== "number" && typeof value !== "bigint"))
    return null;
  const text = TIMES.get(schema.name)!.textOf(value);
  // Kafka's Timestamp is an instant, whereas Debezium's have no zone. Three decimal places let instants sort as text.
  if (schema.name !== TIMESTAMP || text.endsWith("infinity")) return text;
  const [seconds, fraction = ""] = text.split(".");
  return `${seconds}.${fraction.padEnd(3, "0")}Z`;
}

function digitsOf(schema: Schema, value: ConnectValue, { isKey = false }: ValueForms): string | null {
  const [bytes, given] = isMembers(value) ? [value["value"], value["scale"]] : [value, undefined];
  if (!(bytes instanceof Uint8Array) || PLACEHOLDER.equals(bytes)) return null;
  if (bytes.length === 0) throw new Error("a Decimal value has no bytes");
  const isVariable = schema.name === VARIABLE_DECIMAL;
  const scale = isVariable ? Number(given) : scaleOf(schema);
  if (!Number.isInteger(scale)) return null;
  const unscaled = unscaledOf(bytes);
  // Without the exponent, a few bytes could become a huge string.
  if (Math.abs(scale) > SCALE_MAX) return `${unscaled}E${-scale}`;
  if (scale <= 0) return String(unscaled * 10n ** BigInt(-scale));
  const text = formatDecimal({ unscaled, scale });
  if (!isVariable || !isKey) return text;
  let end = text.length;
  while (text[end - 1] === "0") end--;
  return text.slice(0, text[end - 1] === "." ? end - 1 : end);
}

/** From the settings `decimal.format` and `time.format`, in upper case. Either value of the first is Kafka's form. */
export function valueForms(decimals: string | null, times: string): ValueForms {
  return { numericDecimals: decimals === "NUMERIC", plainDecimals: decimals === null, isoTimes: times === "ISO" };
}

/** The forms of a converter that writes no schema. Headers count as keys, because Debezium puts keys into them. */
export function converterForms(settings: ReadonlyMap<string, string>, of: "key" | "value" | "header"): ValueForms {
  const isEarlier = settings.get(DEFAULTS) === "0.6";
  const decimals = choiceOf(settings, "decimal.format", "BASE64", "NUMERIC") ?? (isEarlier ? "BASE64" : null);
  const times = choiceOf(settings, "time.format", "ISO", "NUMERIC") ?? (isEarlier ? "NUMERIC" : "ISO");
  return { ...valueForms(decimals, times), isKey: of !== "value" };
}

/** The word that a converter's setting has, in any case. Null if it is not set. */
export function choiceOf(settings: ReadonlyMap<string, string>, name: string, ...words: string[]): string | null {
  const given = settings.get(name)?.trim().toLowerCase();
  if (given === undefined) return null;
  const word = words.find((one) => one.toLowerCase() === given);
  if (word !== undefined) return word;
  throw new Error(`Invalid value ${given} for configuration ${name}: use ${words.join(" or ").toLowerCase()}`);
}
