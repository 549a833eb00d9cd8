/** The time of a record, by `timestamp.extractor`. */
import {
  type ConnectValue,
  DATE,
  isMembers,
  jsonOf,
  type SchemaAndValue,
  type SinkRecord,
} from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";
import { extractorName, type S3Config } from "./s3-settings.ts";

const MS_PER_UNIT = new Map([
  [DATE, 86_400_000],
  ["io.debezium.time.Date", 86_400_000],
]);
const UNITS_PER_MS = new Map([
  ["io.debezium.time.MicroTimestamp", 1_000n],
  ["io.debezium.time.NanoTimestamp", 1_000_000n],
]);
const ISO =
  /^(\d{4}|[+-]\d{4,6})-(\d\d)-(\d\d)(?:[T ](\d\d):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?)?(?:Z|([+-])(\d\d)(?::?(\d\d))?)?$/i;

/** The function throws for a record that has no time. */
export function timeExtractor(config: S3Config): (record: SinkRecord) => number {
  const extractor = extractorName(config["timestamp.extractor"]);
  if (extractor === "Wallclock") return () => Date.now();
  if (extractor === "RecordField") return (record) => fieldTimeMs(record.value, config["timestamp.field"]);
  return ({ timestampMs }) => {
    if (timestampMs === null) throw new Error("the record has no timestamp; use another timestamp.extractor");
    return timestampMs;
  };
}

function fieldTimeMs(data: SchemaAndValue, path: string): number {
  const { schema, value } = nestedField(data, path);
  const name = schema?.name ?? "";
  if (typeof value === "bigint" || Number.isInteger(value))
    return Number(BigInt(value as number | bigint) / (UNITS_PER_MS.get(name) ?? 1n)) * (MS_PER_UNIT.get(name) ?? 1);
  if (typeof value === "number" && Number.isFinite(value)) return Math.trunc(value);
  if (typeof value === "string" && /^-?\d{1,16}$/.test(value)) return Number(value);
  const nanos = typeof value === "string" ? isoNanos(value) : null;
  if (nanos !== null) return Number(nanos / 1_000_000n);
  throw new Error(`timestamp.field ${path} is ${shown(value)}; it must be milliseconds since 1970 or an ISO 8601 time`);
}

/** Nanoseconds since 1970; a time without an offset is in UTC. null: it is not a valid ISO 8601 date. */
export function isoNanos(text: string): bigint | null {
  const match = ISO.exec(text);
  if (match === null) return null;
  const [, year, month, day, hour = "0", minute = "0", second = "0", fraction = "", sign, hours = "0", minutes = "0"] =
    match;
  const date = new Date(0);
  date.setUTCFullYear(Number(year), Number(month) - 1, Number(day));
  if (date.getUTCMonth() !== Number(month) - 1 || Number(hour) > 23 || Number(minute) > 59 || Number(second) > 59)
    return null;
  const offsetMinutes = (sign === "-" ? -1 : 1) * (Number(hours) * 60 + Number(minutes));
  const seconds = (Number(hour) * 60 + Number(minute) - offsetMinutes) * 60 + Number(second);
  return BigInt(date.getTime() + seconds * 1_000) * 1_000_000n + BigInt(fraction.padEnd(9, "0"));
}

/** A field by its name, or else by the names between the dots. A missing field is null. */
export function nestedField(data: SchemaAndValue, path: string): SchemaAndValue {
  let { schema, value } = data;
  for (const name of isMembers(value) && Object.hasOwn(value, path) ? [path] : path.split(".")) {
    value = isMembers(value) ? (ownValue(value, name) ?? null) : null;
    schema = schema?.values ?? schema?.fields?.find(({ field }) => field === name)?.schema ?? null;
  }
  return { schema: schema ?? null, value };
}

/** A value in an error message. */
export function shown(value: ConnectValue): string {
  return jsonOf(value).slice(0, 100);
}
