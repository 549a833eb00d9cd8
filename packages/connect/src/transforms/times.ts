/** Times in other forms, and topics by the day. */
import { objectOf, ownValue } from "@vitrine/core";
import { kindOf } from "../data/typed-value.ts";
import { type ConnectValue, DATE, type Schema, TIME, TIMESTAMP } from "../plugin/schema.ts";
import { defineTransform } from "../plugin/transform.ts";
import { type JavaDateFormat, javaDateFormat } from "../java/date-format.ts";
import { forKeyAndValue, PACKAGE } from "./key-and-value.ts";
import { derivedSchema, fieldSchema, membersOf, withFields } from "./members.ts";

const DAY_MS = 86_400_000;
const PRECISIONS = { seconds: 1_000, milliseconds: 1, microseconds: 1e-3, nanoseconds: 1e-6 } as const;

export const timestampRouter = defineTransform({
  type: "transformation",
  name: `${PACKAGE}.TimestampRouter`,
  aliases: ["TimestampRouter"],
  version: "1.0",
  doc: "Puts the record's time into the name of its topic.",
  config: {
    "topic.format": {
      type: "string",
      doc: "the new name, with ${topic} and ${timestamp}",
      default: "${topic}-${timestamp}",
    },
    "timestamp.format": {
      type: "string",
      doc: "Java's pattern for the time",
      default: "yyyyMMdd",
      check: patternFault,
    },
  },
  create(config) {
    const format = javaDateFormat(config["timestamp.format"]);
    return (record) => {
      if (record.timestampMs === null) throw new Error("the record has no time to put into the name of its topic");
      const time = format.format(record.timestampMs);
      const topic = config["topic.format"].replaceAll("${topic}", () => record.topic).replaceAll("${timestamp}", time);
      return { ...record, topic };
    };
  },
});

function patternFault(pattern: string): string | null {
  try {
    javaDateFormat(pattern);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}

type Form = "string" | "unix" | "Date" | "Time" | "Timestamp";

export const timestampConverter = forKeyAndValue({
  name: "TimestampConverter",
  doc: "Gives a time another form: text, number, date, time of the day.",
  config: {
    field: { type: "string", doc: "the field; empty: the whole", default: "" },
    "target.type": {
      type: "string",
      doc: "the form to give it",
      oneOf: ["string", "unix", "Date", "Time", "Timestamp"],
    },
    format: { type: "string", doc: "Java's pattern where text is read or written", default: "", check: patternFault },
    "unix.precision": {
      type: "string",
      doc: "what numbers count",
      default: "milliseconds",
      oneOf: ["seconds", "milliseconds", "microseconds", "nanoseconds"],
    },
  },
  create({ field, "target.type": target, format: pattern, "unix.precision": precision }) {
    if (target === "string" && pattern === "")
      throw new Error("TimestampConverter writes text by `format`, which is empty");
    const format = pattern === "" ? null : javaDateFormat(pattern);
    const perUnit = PRECISIONS[precision];
    const schemaFor = derivedSchema((schema) =>
      field === ""
        ? schemaOfForm(target, schema)
        : withFields(schema, (fields) =>
            fields.map((at) => (at.field === field ? { field, schema: schemaOfForm(target, at.schema) } : at)),
          ),
    );
    const convert = (schema: Schema | null, value: ConnectValue): ConnectValue =>
      value === null ? null : write(target, readTime(schema, value, format, perUnit), format, perUnit);
    return ({ schema = null, value }) => {
      if (field === "") return { schema: schemaFor(schema), value: convert(schema, value) };
      if (value === null) return { schema: schemaFor(schema), value };
      const members = membersOf({ value }, "TimestampConverter");
      const converted = convert(fieldSchema(schema, field), ownValue(members, field) ?? null);
      return { schema: schemaFor(schema), value: objectOf([...Object.entries(members), [field, converted]]) };
    };
  },
});

function schemaOfForm(form: Form, { optional = false }: Schema): Schema {
  const names = { Date: DATE, Time: TIME, Timestamp: TIMESTAMP } as const;
  const more = optional ? { optional } : {};
  if (form === "string") return { type: "string", ...more };
  if (form === "unix") return { type: "int64", ...more };
  return { type: form === "Timestamp" ? "int64" : "int32", name: names[form], ...more };
}

function readTime(schema: Schema | null, value: ConnectValue, format: JavaDateFormat | null, perUnit: number): number {
  if (typeof value === "string") {
    const timeMs = format === null ? Date.parse(value) : format.parse(value);
    if (Number.isNaN(timeMs))
      throw new Error(`${JSON.stringify(value)} is no time${format === null ? "" : " of this format"}`);
    return timeMs;
  }
  if (typeof value !== "number" && typeof value !== "bigint") throw new Error(`${kindOf(value)} is no time`);
  if (schema?.name === DATE) return Number(value) * DAY_MS;
  if (schema?.name === TIME || schema?.name === TIMESTAMP) return Number(value);
  if (perUnit >= 1) return Number(value) * perUnit;
  // In whole numbers: as fractions, some would be a millisecond early.
  const whole = typeof value === "bigint" ? value : BigInt(Math.trunc(value));
  return Number(whole / BigInt(Math.round(1 / perUnit)));
}

function write(form: Form, timeMs: number, format: JavaDateFormat | null, perUnit: number): ConnectValue {
  switch (form) {
    case "string":
      return format!.format(timeMs);
    case "unix":
      return Math.floor(timeMs / perUnit);
    case "Date":
      return Math.floor(timeMs / DAY_MS);
    case "Time":
      return ((timeMs % DAY_MS) + DAY_MS) % DAY_MS;
    case "Timestamp":
      return timeMs;
  }
}
