/** Transforms that convert timestamps and route by them. */
import { parseDecimal, truncateToScale } from "@vitrine/formats/decimal";
import { LOGICAL_TIMES } from "@vitrine/formats/logical-time";
import { exactDigits } from "../values/exact-digits.ts";
import { integerOfType } from "../values/numbers.ts";
import { kindOf } from "../values/typed-value.ts";
import { DAY_MS } from "../values/value-text.ts";
import { type JavaDateFormat, javaDateFormat, javaDateFormatError } from "../java/date-format.ts";
import { type ConnectValue, DATE, type Schema, type SchemaAndValue, TIME, TIMESTAMP } from "../plugin/schema.ts";
import { defineTransform } from "../plugin/transform.ts";
import { forKeyAndValue, PACKAGE } from "./key-and-value.ts";
import { changeFields, derivedSchema, NULL_SETTING, optionalIf, withFields } from "./members.ts";
import { labelOf } from "./type-labels.ts";

export const timestampRouter = defineTransform({
  type: "transformation",
  name: `${PACKAGE}.TimestampRouter`,
  aliases: ["TimestampRouter"],
  version: "1.0",
  doc: "Puts the record's timestamp into the topic name.",
  config: {
    "topic.format": {
      type: "string",
      doc: "The new name, with ${topic} and ${timestamp}.",
      default: "${topic}-${timestamp}",
    },
    "timestamp.format": {
      type: "string",
      doc: "A SimpleDateFormat pattern, applied in UTC.",
      default: "yyyyMMdd",
      check: javaDateFormatError,
    },
  },
  create(config) {
    const { format } = javaDateFormat(config["timestamp.format"]);
    return (record) => {
      if (record.timestampMs === null) throw new Error("TimestampRouter needs a record with a timestamp");
      const time = format(record.timestampMs);
      const topic = config["topic.format"]
        .replaceAll("${topic}", () => record.topic)
        .replaceAll("${timestamp}", () => time);
      return { ...record, topic };
    };
  },
});

const SCHEMAS = {
  string: { type: "string" },
  unix: { type: "int64" },
  Date: { type: "int32", name: DATE, version: 1 },
  Time: { type: "int32", name: TIME, version: 1 },
  Timestamp: { type: "int64", name: TIMESTAMP, version: 1 },
} as const satisfies Record<string, Schema>;

/** The decimal places of a millisecond count that each unit has. */
const SCALES = { seconds: -3, milliseconds: 0, microseconds: 3, nanoseconds: 6 } as const;

export const timestampConverter = forKeyAndValue({
  name: "TimestampConverter",
  doc: "Converts a timestamp between string, Unix time, Date, Time and Timestamp.",
  config: {
    field: { type: "string", doc: "The field; if empty, the whole value.", default: "" },
    "target.type": {
      type: "string",
      doc: "The type to convert to.",
      oneOf: ["string", "unix", "Date", "Time", "Timestamp"],
    },
    format: {
      type: "string",
      doc: "A SimpleDateFormat pattern for reading and writing strings, in UTC.",
      default: "",
      check: javaDateFormatError,
    },
    "unix.precision": {
      type: "string",
      doc: "The unit of Unix times, both read and written.",
      default: "milliseconds",
      oneOf: ["seconds", "milliseconds", "microseconds", "nanoseconds"],
    },
    ...NULL_SETTING,
  },
  relabeller: (config) => (field) => {
    const target = config["target.type"];
    return field !== config.field ? null : target === "unix" ? "int64" : target;
  },
  create(config, of) {
    const { field, "target.type": target, format: pattern, "replace.null.with.default": replacesNull } = config;
    if (target === "string" && pattern === "") throw new Error("TimestampConverter needs a format to write strings");
    const format = pattern === "" ? null : javaDateFormat(pattern);
    const scale = SCALES[config["unix.precision"]];
    const convert = (data: SchemaAndValue, label: string | null) =>
      write(target, labelledMs(data, label) ?? readMs(data, format, scale), format, scale);
    const names = new Set([field]);
    const convertField = (data: SchemaAndValue, label: string | null = null) =>
      changeFields(data, names, "TimestampConverter", replacesNull, (member) => convert(member, label));
    const retyped = ({ optional }: Schema) => optionalIf(optional, SCHEMAS[target]);
    const schemaFor = derivedSchema((schema) => {
      if (field === "") return retyped(schema);
      const struct = withFields(schema, "TimestampConverter", (fields) =>
        fields.map((at) => (at.field === field ? { field, schema: retyped(at.schema) } : at)),
      );
      const value = schema.default ?? null;
      return optionalIf(
        schema.optional,
        value === null ? struct : { ...struct, default: convertField({ schema, value }) },
      );
    });
    return (data, record) => {
      const change = field === "" ? convert : convertField;
      return {
        schema: schemaFor(data.schema),
        value: data.value === null ? null : change(data, labelOf(record, of, field)),
      };
    };
  },
});

/** A database's time in ISO text, whatever `format` says, or a count whose schema has a unit finer than Kafka's. */
function labelledMs({ schema, value }: SchemaAndValue, label: string | null): bigint | null {
  const isText = typeof value === "string";
  const name = (isText ? label : /^io\.debezium\.time\.((?:Micro|Nano)\w+)$/.exec(schema?.name ?? "")?.[1]) ?? "";
  const time = LOGICAL_TIMES.get(name);
  if (time === undefined || (isText && value.endsWith("infinity"))) return null;
  const count = isText ? time.countOf(value) : typeof value === "bigint" || Number.isInteger(value) ? value : null;
  if (count === null) return null;
  const units = BigInt(count as number | bigint);
  if (name === "Date") return units * BigInt(DAY_MS);
  const unitsPerMs = name.startsWith("Micro") ? 1_000n : name.startsWith("Nano") ? 1_000_000n : 1n;
  return (units - (units < 0n ? unitsPerMs - 1n : 0n)) / unitsPerMs;
}

function readMs(data: SchemaAndValue, format: JavaDateFormat | null, scale: number): bigint {
  const { schema, value } = data;
  if (typeof value === "string") return BigInt(format === null ? parseStandardTimeMs(value) : format.parse(value));
  const isNumber = typeof value === "number" || typeof value === "bigint";
  const number = isNumber ? parseDecimal(exactDigits(data, "value") ?? String(value)) : null;
  if (number === null) throw new Error(`TimestampConverter needs a string or a number, but got ${kindOf(value)}`);
  if (schema?.name === DATE || schema?.name === "io.debezium.time.Date")
    return truncateToScale(number, 0) * BigInt(DAY_MS);
  const isMs = schema?.name === TIME || schema?.name === TIMESTAMP;
  return truncateToScale(number, isMs ? 0 : -scale);
}

const ISO_DATE = javaDateFormat("yyyy-MM-dd");

/** ISO 8601, in UTC unless it has an offset, or RFC 2822. The result never depends on the worker's time zone. */
export function parseStandardTimeMs(text: string): number {
  const iso = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|[+-]\d\d(?::?\d\d)?)?)?$/i.exec(
    text.trim(),
  );
  let timeMs = NaN;
  if (iso !== null) {
    const [, date, time = "00:00", zone = "Z"] = iso;
    // Date.parse would turn February 30 into March 1.
    ISO_DATE.parse(date!);
    timeMs = Date.parse(`${date}T${time}${zone.length === 3 ? `${zone}:00` : zone}`);
  } else if (/ \d{4} \d\d:\d\d(?::\d\d)? (?:GMT|UTC|(?:GMT)?[+-]\d{4})$/.test(text)) timeMs = Date.parse(text);
  if (!Number.isNaN(timeMs)) return timeMs;
  throw new Error(`${JSON.stringify(text.slice(0, 100))} is not an ISO 8601 timestamp; other forms need a format`);
}

function write(
  target: keyof typeof SCHEMAS,
  timeMs: bigint,
  format: JavaDateFormat | null,
  scale: number,
): ConnectValue {
  if (target === "string") return format!.format(Number(timeMs));
  const dayMs = BigInt(DAY_MS);
  const timeOfDayMs = ((timeMs % dayMs) + dayMs) % dayMs;
  const forms = {
    unix: truncateToScale({ unscaled: timeMs, scale: 0 }, scale),
    Date: (timeMs - timeOfDayMs) / dayMs,
    Time: timeOfDayMs,
    Timestamp: timeMs,
  };
  const value = integerOfType(SCHEMAS[target].type, forms[target]);
  if (value !== null) return value;
  throw new Error(`the timestamp ${timeMs} ms is out of range for target.type=${target}; check unix.precision`);
}
