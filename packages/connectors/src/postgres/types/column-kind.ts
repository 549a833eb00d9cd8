/** Maps PostgreSQL's types to the schemas and values that Debezium uses for them. */
import type { ConnectValue, Schema } from "@vitrine/connect/plugin";
import { objectOf } from "@vitrine/core";
import { parse as parseArray } from "postgres-array";
import { moneyKind, numericKind } from "./decimal-kinds.ts";
import { legacyKind } from "./legacy-kinds.ts";
import type { PostgresSourceConfig } from "../settings.ts";
import { ZONED_TIME, dateKind, intervalKind, timeKind, timestampKind, zonedTimestampKind } from "./time-kinds.ts";
import { type ColumnType, UnrepresentableValue, type ValueKind, int64, logical, textKind } from "./value-kind.ts";

const number = (type: Schema["type"]): ValueKind => ({ schema: { type }, read: Number, zero: 0 });

const INT64: ValueKind = {
  schema: { type: "int64" },
  read: (text) => (text.length < 16 ? Number(text) : int64(BigInt(text))),
  zero: 0,
};

const POINT: ValueKind = {
  schema: {
    ...logical("struct", "data.geometry.Point"),
    doc: "Geometry (POINT)",
    fields: [
      { field: "x", schema: { type: "float64" } },
      { field: "y", schema: { type: "float64" } },
      { field: "wkb", schema: { type: "bytes", optional: true } },
      { field: "srid", schema: { type: "int32", optional: true } },
    ],
  },
  read: point,
  zero: point("(0,0)"),
};

const RANGES = ["int4range", "int8range", "numrange", "daterange", "tsrange", "tstzrange"];
/** Debezium's bytes for `varbit` would lose the number of leading zeros. */
const STRINGS = [
  "text",
  "varchar",
  "bpchar",
  "char",
  "name",
  "citext",
  "inet",
  "cidr",
  "macaddr",
  "macaddr8",
  "varbit",
];

const FIXED_KINDS: ReadonlyMap<string, ValueKind> = new Map<string, ValueKind>([
  ["bool", { schema: { type: "boolean" }, read: (text) => text.startsWith("t"), zero: false }],
  ["int2", number("int16")],
  ["int4", number("int32")],
  ["int8", INT64],
  ["oid", INT64],
  ["float4", number("float32")],
  ["float8", number("float64")],
  ["json", textKind(logical("string", "data.Json"))],
  ["jsonb", textKind(logical("string", "data.Json"))],
  ["xml", textKind(logical("string", "data.Xml"))],
  ["uuid", textKind(logical("string", "data.Uuid"))],
  ["ltree", textKind(logical("string", "data.Ltree"))],
  ["tsvector", textKind(logical("string", "data.Tsvector"))],
  ["timetz", ZONED_TIME],
  ["point", POINT],
  ...[...STRINGS, ...RANGES].map((name): [string, ValueKind] => [name, textKind()]),
]);

/** Debezium maps these types but not arrays of them, nor arrays of domains. */
const UNMAPPED_ELEMENTS = new Set(["money", "name", "interval", "bit", "varbit", "xml", "point"]);

/** null: the column is left out. */
export function columnKind(type: ColumnType, config: PostgresSourceConfig): ValueKind | null {
  const known = mappedKind(type, config);
  if (known !== null) return config["legacy.types.enabled"] === true ? legacyKind(type, known, config) : known;
  const included = config["include.unknown.datatypes"];
  if (included === null) return textKind();
  if (!included) return null;
  const bytes = binaryKind(config["binary.handling.mode"], (text) => Buffer.from(text));
  // Only boxes are not separated by commas.
  return type.element === undefined || type.element.name === "box" ? bytes : arrayKind(bytes);
}

function mappedKind(type: ColumnType, config: PostgresSourceConfig): ValueKind | null {
  const { name, modifier, element, labels } = type;
  if (element !== undefined) {
    const kind = element.isDomain || UNMAPPED_ELEMENTS.has(element.name) ? null : mappedKind(element, config);
    return kind === null ? null : arrayKind(kind);
  }
  if (labels !== undefined)
    return textKind({ ...logical("string", "data.Enum"), parameters: { allowed: labels.join(",") } });
  const timeMode = config["time.precision.mode"];
  switch (name) {
    case "numeric":
      return numericKind(modifier, config["decimal.handling.mode"]);
    case "money":
      return moneyKind(type.scale ?? 2, config["money.fraction.digits"], config["decimal.handling.mode"]);
    case "date":
      return dateKind(timeMode);
    case "time":
      return timeKind(modifier, timeMode);
    case "timestamp":
      return timestampKind(modifier, timeMode);
    case "timestamptz":
      return zonedTimestampKind(modifier);
    case "interval":
      return intervalKind(config["interval.handling.mode"]);
    case "bytea":
      return binaryKind(config["binary.handling.mode"], (text) => Buffer.from(text.slice(2), "hex"));
    case "bit":
      return bitKind(modifier);
    case "hstore":
      return hstoreKind(config["hstore.handling.mode"]);
    default:
      return FIXED_KINDS.get(name) ?? null;
  }
}

function arrayKind({ schema, read, isAltered }: ValueKind): ValueKind {
  return {
    schema: { type: "array", items: { ...schema, optional: true } },
    read(text) {
      if (/^(?:\[[^=]*=)?\{\{/.test(text)) throw new UnrepresentableValue("it has more than one dimension");
      return parseArray(text, read);
    },
    // The text starts with the bounds if the first index is not 1.
    isAltered: (text) =>
      text.startsWith("[") || (isAltered !== undefined && parseArray(text, isAltered).includes(true)),
    zero: [],
  };
}

function binaryKind(mode: PostgresSourceConfig["binary.handling.mode"], bytes: (text: string) => Buffer): ValueKind {
  if (mode === "bytes") return { schema: { type: "bytes" }, read: bytes, zero: Buffer.alloc(0) };
  if (mode !== "base64-url-safe") return { ...textKind(), read: (text) => bytes(text).toString(mode) };
  // Java keeps the padding, Node's base64url does not.
  return { ...textKind(), read: (text) => bytes(text).toString("base64").replaceAll("+", "-").replaceAll("/", "_") };
}

/** The bits as a little-endian number without leading zero bytes. */
function bitKind(length: number): ValueKind {
  if (length < 0) return textKind();
  if (length === 1) return { schema: { type: "boolean" }, read: (text) => text === "1", zero: false };
  return {
    schema: { ...logical("bytes", "data.Bits"), parameters: { length: String(length) } },
    read(text) {
      const hex = text.includes("1") ? BigInt(`0b${text}`).toString(16) : "";
      return Buffer.from(Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, "hex").toReversed());
    },
    zero: Buffer.alloc(0),
  };
}

function hstoreKind(mode: PostgresSourceConfig["hstore.handling.mode"]): ValueKind {
  if (mode === "json")
    return { schema: logical("string", "data.Json"), read: (text) => JSON.stringify(hstore(text)), zero: "{}" };
  return {
    schema: { type: "map", keys: { type: "string" }, values: { type: "string", optional: true } },
    read: hstore,
    zero: {},
  };
}

/** `"key"=>"value", "other"=>NULL`. A scan, because a regular expression overflows the stack on large values. */
function hstore(text: string): Record<string, string | null> {
  let at = 0;
  const next = (): string | null => {
    const start = at + 1;
    if (text[at] !== '"') {
      at += "NULL, ".length;
      return null;
    }
    for (at = start; at < text.length && text[at] !== '"';) at += text[at] === "\\" ? 2 : 1;
    const content = text.slice(start, at).replaceAll(/\\(.)/gs, "$1");
    // The closing quote, then "=>" or ", ".
    at += 3;
    return content;
  };
  const members: [string, string | null][] = [];
  while (at < text.length) members.push([next()!, next()]);
  return objectOf(members);
}

function point(text: string): ConnectValue {
  const [x = 0, y = 0] = text.slice(1, -1).split(",").map(Number);
  // Well-known binary: little-endian, geometry type 1.
  const wkb = Buffer.alloc(21);
  wkb.set([1, 1]);
  wkb.writeDoubleLE(x, 5);
  wkb.writeDoubleLE(y, 13);
  return { x, y, wkb, srid: null };
}
