/** The time of a record, by `timestamp.extractor`. */
import {
  type ConnectValue,
  DATE,
  isMembers,
  jsonOf,
  type SchemaAndValue,
  type SinkRecord,
} from "@vitrine/connect/plugin";
import { memberOf } from "../exact-bytes.ts";
import { epochNanosOf } from "../time-text.ts";
import { extractorName, type S3Config } from "./s3-settings.ts";

const MS_PER_UNIT = new Map([
  [DATE, 86_400_000],
  ["io.debezium.time.Date", 86_400_000],
]);
const UNITS_PER_MS = new Map([
  ["io.debezium.time.MicroTimestamp", 1_000n],
  ["io.debezium.time.NanoTimestamp", 1_000_000n],
]);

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
  const nanos = typeof value === "string" ? epochNanosOf(value) : null;
  if (nanos !== null) return Number(nanos / 1_000_000n);
  throw new Error(`timestamp.field ${path} is ${shown(value)}; it must be milliseconds since 1970 or an ISO 8601 time`);
}

/** A field by its name, or else by the names between the dots. A missing field is null. */
export function nestedField(data: SchemaAndValue, path: string): SchemaAndValue {
  const names = isMembers(data.value) && Object.hasOwn(data.value, path) ? [path] : path.split(".");
  return names.reduce((parent, name) => memberOf(parent, name), data);
}

/** A value in an error message. */
export function shown(value: ConnectValue): string {
  return jsonOf(value).slice(0, 100);
}
