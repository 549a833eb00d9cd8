/** The deliberate differences from Kafka and Debezium. */
import { isDeepStrictEqual } from "node:util";
import { type Case, normalizedJson, type Outcome } from "./run-case.ts";

export interface Difference {
  readonly name: string;
  readonly applies: (given: Case, ours: Outcome, reference: Outcome) => boolean;
}

const fails = ({ error }: Outcome, reason: RegExp) => error !== undefined && reason.test(error);
const succeeds = ({ error }: Outcome) => error === undefined;
const setting = ({ step }: Case, name: string) => step?.settings[name] ?? "";

/** The normalized JSON of the field a, or of the whole payload if it is not an object with that field. */
function result({ key, value }: Outcome): string {
  const text = value ?? key ?? "";
  return /^\{"payload":(?:\{"a":)?("(?:[^"\\]|\\.)*"|[^,}]*)/.exec(text)?.[1] ?? "";
}

/** Whether the outcomes are equal once each text of ours is replaced by the reference's. */
function equalExcept(ours: Outcome, reference: Outcome, ...pairs: readonly (readonly [string, string])[]): boolean {
  const replaced = pairs.reduce((text, [from, to]) => text.replaceAll(from, to), JSON.stringify(ours));
  return replaced === JSON.stringify(reference);
}

const LONG_FRACTION = "0.1234567890123456789012";
const LONG_INTEGER = "123456789012345678901234567890";
const STRUCTURED = /^[[{]/;

const CONVERTERS: readonly Difference[] = [
  {
    name: "a long fraction keeps its digits",
    applies: ({ text }, ours, reference) =>
      (text.includes(LONG_FRACTION) || text === "1e400") &&
      equalExcept(
        ours,
        reference,
        ["1e400", String.raw`\"Infinity\"`],
        [LONG_FRACTION, "0.12345678901234568"],
        [normalizedJson(LONG_FRACTION), "12345678901234568e-17"],
      ),
  },
  {
    name: "an integer beyond int64 is not wrapped",
    applies: (given, ours, reference) =>
      given.text === LONG_INTEGER &&
      (equalExcept(ours, reference, [LONG_INTEGER, "-4362896299872285998"]) ||
        fails(ours, /LongConverter cannot write/) ||
        (setting(given, "spec").includes("float") &&
          Math.fround(Number(result(ours))) === Math.fround(Number(LONG_INTEGER)))),
  },
  {
    name: "a schemaless 2.0 is the number 2",
    applies: ({ text }, ours, reference) => text === "2.0" && equalExcept(reference, ours, ["2.0", "2"]),
  },
  {
    name: "a float32 is written with the fewest digits",
    applies: (given, ours, reference) =>
      (setting(given, "spec").endsWith("float32") || given.group.startsWith("FloatConverter")) &&
      Math.fround(Number(result(ours))) === Math.fround(Number(result(reference))) &&
      equalExcept(ours, reference, [result(ours), result(reference)]),
  },
  {
    name: "empty input and text after the JSON are rejected",
    applies: ({ text }, ours) => ["", '{"a":1} x'].includes(text) && fails(ours, /is not valid JSON/),
  },
  {
    name: "a value that does not fit its schema is rejected",
    applies: ({ group, text }, ours, reference) =>
      group === "JsonConverter, any value for any type" &&
      fails(ours, /, not /) &&
      succeeds(reference) &&
      !reference.value!.startsWith(`{"payload":${normalizedJson(text)},`),
  },
  {
    name: "NaN can be read again",
    applies: ({ text }, ours, reference) => text === '"NaN"' && result(ours) === text && result(reference) === "0",
  },
  {
    name: "a decimal is rescaled if no digit is lost",
    applies: ({ type }, ours, reference) =>
      type === "Decimal" && succeeds(ours) && fails(reference, /mismatching scale/),
  },
  {
    name: "without schemas, a null value is always a tombstone",
    applies: ({ write }, ours, reference) =>
      write.settings["schemas.enable"] === "false" && ours.value === null && reference.value === "null",
  },
  {
    name: "text that the encoding cannot represent is rejected",
    applies: (_given, ours, { value }) =>
      fails(ours, /is not valid (?:UTF|US-)|cannot encode/i) && /[?\ufffd]/.test(value ?? ""),
  },
  {
    name: "StringConverter writes bytes unchanged, and dates as numbers",
    applies: ({ group, type, text }, { value }) =>
      group === "StringConverter, writing" &&
      (type === "bytes"
        ? value === Buffer.from(text, "base64").toString("latin1")
        : /^(?:Date|Time)/.test(type) && value === text),
  },
  {
    name: "structs, maps and arrays as text are JSON",
    applies: (given, ours, reference) =>
      STRUCTURED.test(given.text) &&
      (/^(?:String|SimpleHeader)Converter, writing/.test(given.group)
        ? ours.value === given.text
        : succeeds(ours) && fails(reference, /does not support casting from/)),
  },
  {
    name: "number converters and ByteArrayConverter write every value that they can hold",
    applies: (_given, ours, reference) =>
      succeeds(ours) && fails(reference, /Failed to serialize to|not compatible with objects of type class java.math/),
  },
  {
    name: "header text stays a string unless it is plain JSON",
    applies: ({ group, text }, ours) =>
      /^(?:SimpleHeaderConverter, reading|InsertHeader)/.test(group) &&
      ["007", "+5", "1.10", "1e3", "TRUE", "2024-03-15", " 1", "12 monkeys", "{broken"].includes(text) &&
      (ours.value === text ||
        result({ value: ours.headers?.at(-1)?.[1] ?? ours.value ?? null }) === JSON.stringify(text)),
  },
  {
    name: "in a header, a fraction is a float64, and arrays and objects are schemaless",
    applies: ({ group, text }, ours, reference) =>
      group === "SimpleHeaderConverter, reading" &&
      ["1.5", "[1,2]", '{"a":"b"}'].includes(text) &&
      ours.value!.split(',"schema"')[0] === reference.value!.split(',"schema"')[0],
  },
  {
    name: "a header that is not UTF-8 stays bytes",
    applies: ({ text }, ours) => text === "binary" && result(ours) === '"yA=="',
  },
];

const TRANSFORMS: readonly Difference[] = [
  {
    name: "Cast rejects a number that is out of range",
    applies({ group, step }, { error = "" }) {
      const [, number, type, bits] = /: "?([-+\de.E]+)"? is not a valid (int|float)(\d+)/.exec(error) ?? [];
      if (group !== "Cast" || step === undefined || number === undefined) return false;
      if (type === "int") return Math.abs(Number(number)) >= 2 ** (Number(bits) - 1);
      return !Number.isFinite(bits === "32" ? Math.fround(Number(number)) : Number(number));
    },
  },
  {
    name: "Cast to boolean rejects strings that do not mean true or false",
    applies: ({ text }, ours, reference) =>
      text.startsWith('"') && fails(ours, /is not a valid boolean/) && result(reference) === "false",
  },
  {
    name: "Cast reads every string that is exactly an integer",
    applies: ({ group, text }, ours) =>
      group === "Cast" && ['" 8 "', '"1e3"'].includes(text) && result(ours) === String(Number(JSON.parse(text))),
  },
  {
    name: "Cast of a whole decimal or date drops the logical type",
    applies: (given, ours, reference) =>
      given.group === "Cast" &&
      !setting(given, "spec").includes(":") &&
      succeeds(ours) &&
      fails(reference, /Invalid type for (?:Decimal|Date|Time)/),
  },
  {
    name: "a date before 1970-01-02 is not written as a time of day",
    applies: ({ type }, ours, reference) =>
      /^(?:Date|Timestamp)$/.test(type) &&
      equalExcept(
        ours,
        reference,
        ["1969-12-31T", ""],
        ["1970-01-01", "00:00:00.000Z"],
        ["1960-01-01", "00:00:00.000Z"],
      ),
  },
  {
    name: "two fields with the same name are rejected",
    applies: ({ group }, ours) =>
      ["Flatten", "ReplaceField"].includes(group) && fails(ours, /would produce two fields/),
  },
  {
    name: "ReplaceField ignores the rename of an excluded field",
    applies: (given, ours) =>
      setting(given, "renames") === "n:a" && setting(given, "include") === "b,a" && succeeds(ours),
  },
  {
    name: "Flatten and ExtractField accept maps",
    applies: ({ type }, ours, reference) =>
      ["map", "pairs"].includes(type) &&
      succeeds(ours) &&
      fails(reference, /does not support MAP|on non-struct|Only Struct/),
  },
  {
    name: "MaskField masks every type, and passes tombstones",
    applies: ({ group, type }, ours, reference) =>
      group === "MaskField" &&
      succeeds(ours) &&
      fails(reference, type === "tombstone" ? /found: null/ : /Cannot mask value of type/),
  },
  {
    name: "MaskField does not truncate its replacement",
    applies: (given, ours, reference) =>
      setting(given, "replacement") === "12.50" &&
      result(reference) === "12" &&
      (fails(ours, /is not a valid int/) || result(ours) === "125e-1"),
  },
  {
    name: "SetSchemaMetadata infers a missing schema",
    applies: (_given, ours, reference) => succeeds(ours) && fails(reference, /Schema required/),
  },
  {
    name: "TimestampConverter accepts more input",
    applies: ({ group, text }, ours, reference) =>
      group === "TimestampConverter" &&
      succeeds(ours) &&
      (fails(reference, /java.util.Date does not have|config.format" is null/) ||
        (text === "null" && fails(reference, /known timestamp type/)) ||
        (text.endsWith('+05:30"') && result(ours) === String(Date.parse("2024-03-15T10:30+05:30")))),
  },
  {
    name: "invalid dates, trailing text and week years with months are rejected",
    applies: (given, ours) =>
      (['"20240230"', '"2024-13-01"', '"2024-03-15T10:30:00+02:00"'].includes(given.text) &&
        fails(ours, /not a valid date/)) ||
      (setting(given, "format") === "YYYY-MM-dd" && fails(ours, /the calendar year is yyyy/)),
  },
  {
    name: "a Unix time beyond int64 is rejected",
    applies: (_given, ours, reference) => fails(ours, /is out of range/) && result(reference) === "9223372036854775807",
  },
  {
    name: "S is a fraction of a second",
    applies: (given, ours, reference) =>
      (given.text.endsWith('00.5Z"') && result(ours).endsWith("600500")) ||
      (given.text.endsWith('.123456"') && result(ours).endsWith("600123")) ||
      (setting(given, "timestamp.format").startsWith("ss.S") &&
        Math.round(Number.parseFloat(ours.topic!) * 1_000) === given.timestampMs! % 60_000 &&
        succeeds(reference)),
  },
  {
    name: "dates before 1582 are Gregorian",
    applies: ({ text }, ours) => text === '"00010101"' && result(ours) === String(Date.parse("0001-01-01")),
  },
  {
    name: "possessive quantifiers and class intersections are rejected",
    applies: ({ text }, ours) => /\*\+|&&/.test(text) && fails(ours, /not supported/),
  },
];

const DEBEZIUM: readonly Difference[] = [
  {
    name: "drop.fields follows replace.null.with.default",
    applies: (given, ours, reference) =>
      setting(given, "drop.fields.header.name") !== "" &&
      setting(given, "replace.null.with.default") === "false" &&
      ours.value?.split('"schema":')[1] === reference.value?.split('"schema":')[1] &&
      /"[ab]":null/.test(ours.value ?? "") &&
      isDeepStrictEqual({ ...ours, value: null }, { ...reference, value: null }),
  },
  {
    name: "drop.fields works with delete-to-tombstone",
    applies: (given, ours, reference) =>
      setting(given, "delete.tombstone.handling.mode") === "delete-to-tombstone" &&
      ours.value === null &&
      fails(reference, /NullPointerException.*Schema.fields/),
  },
  {
    name: "EventRouter skips truncate events",
    applies: ({ group, type }, ours) => group === "EventRouter" && type === "t" && ours.dropped === true,
  },
  {
    name: "EventRouter reads timestamptz columns",
    applies: (given, ours) =>
      setting(given, "table.field.event.timestamp") === "zoned" && ours.timestampMs === 1_700_000_000_123,
  },
  {
    name: "an expanded payload keeps empty arrays, mixed numbers and top-level arrays",
    applies: (given, { value }) =>
      setting(given, "table.expand.json.payload") === "true" &&
      ['{"tags":[]}', '{"prices":[1,2.5]}', '[{"a":1}]'].includes(given.text) &&
      (value ?? "").includes(`"payload":${normalizedJson(given.text)}`),
  },
];

export const DIFFERENCES: readonly Difference[] = [...CONVERTERS, ...TRANSFORMS, ...DEBEZIUM];
