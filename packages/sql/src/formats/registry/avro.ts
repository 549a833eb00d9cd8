/** Avro, with the types that Kafka Connect gives its schemas. */
import type { AvroSchema, AvroType, ParsedSchema } from "@vitrine/formats/codecs";
import { formats } from "@vitrine/streams/shared-serdes";
import type { Big } from "big.js";
import {
  BIGINT,
  BOOLEAN,
  BYTES,
  DATE,
  DOUBLE,
  INTEGER,
  type SqlType,
  STRING,
  TIME,
  TIMESTAMP,
} from "../../language/types.ts";
import { integerReaderFor } from "../scalars.ts";
import { type Entry, objectMapShape, scalarShape, type Shape, type ShapeField, UNSUPPORTED } from "../shape.ts";
import { readerFor, writerFor } from "./convert.ts";
import { decimalTypeOf, readDecimal, unscaledBytes } from "./decimals.ts";
import type { SchemaFormat } from "./schema-format.ts";
import { timeShape, withDatabaseTime } from "./time-shapes.ts";

const DEFAULT_NAME = "io.confluent.ksql.avro_schemas.KsqlDataSourceSchema";
const CONNECT = "org.apache.kafka.connect.data.";

/** By logical type, or by Connect's name, which older converters wrote alone. */
const MILLISECOND_TYPES: ReadonlyMap<unknown, SqlType> = new Map([
  ["date", DATE],
  ["time-millis", TIME],
  ["timestamp-millis", TIMESTAMP],
  ["local-timestamp-millis", TIMESTAMP],
  [`${CONNECT}Date`, DATE],
  [`${CONNECT}Time`, TIME],
  [`${CONNECT}Timestamp`, TIMESTAMP],
]);

/** These are inferred as BIGINT, which loses no digits. */
const FINER_TYPES: ReadonlyMap<unknown, readonly [type: SqlType, unitsPerMs: number]> = new Map([
  ["time-micros", [TIME, 1e3]],
  ["timestamp-micros", [TIMESTAMP, 1e3]],
  ["local-timestamp-micros", [TIMESTAMP, 1e3]],
  ["timestamp-nanos", [TIMESTAMP, 1e6]],
  ["local-timestamp-nanos", [TIMESTAMP, 1e6]],
]);

const latin1 = (text: string) => Buffer.from(text, "latin1");
const shortName = (name: string) => name.slice(name.lastIndexOf(".") + 1);

function integerShape(type: SqlType, properties: ReadonlyMap<string, unknown>): Shape {
  const logical = properties.get("logicalType") ?? properties.get("connect.name");
  const time = MILLISECOND_TYPES.get(logical);
  if (time !== undefined) return scalarShape(time, integerReaderFor(time));
  const finer = FINER_TYPES.get(logical);
  const plain = finer === undefined ? scalarShape(type) : { ...scalarShape(type), alternative: timeShape(...finer) };
  return withDatabaseTime(plain, properties.get("connect.name"));
}

function binaryShape(properties: ReadonlyMap<string, unknown>): Shape {
  if (properties.get("logicalType") !== "decimal") return scalarShape(BYTES, latin1);
  const type = decimalTypeOf(properties.get("precision"), properties.get("scale"));
  if (type === null) return UNSUPPORTED;
  const write = (value: Big) => new (formats().ScaledBytes)(unscaledBytes(value, type.scale), type.scale);
  return scalarShape(type, (data: string) => readDecimal(latin1(data), type.scale), write);
}

/** Connect writes a map whose keys are not plain strings as an array of entries. */
function arrayShape(items: AvroType): Shape {
  const array: Shape = { kind: "array", item: shapeOf(items) };
  if (items.kind !== "record" || items.fields.map((field) => field.name).join() !== "key,value") return array;
  const isMap =
    items.name === "io.confluent.connect.avro.MapEntry" || items.properties.get("connect.internal.type") === "MapEntry";
  if (!isMap || items.fields.some((field) => contains(field.type, items))) return array;
  return {
    kind: "map",
    key: shapeOf(items.fields[0]!.type),
    value: shapeOf(items.fields[1]!.type),
    entries: (data: readonly { key: unknown; value: unknown }[]) => data.map(({ key, value }) => [key, value]),
    build: (entries: readonly Entry[]) => entries.map(([key, value]) => ({ key, value })),
    alternative: array,
  };
}

/** Whether building the shape of `type` could lead back to `entry`. Records are lazy, except entries. */
function contains(type: AvroType, entry: AvroType, seen = new Set<AvroType>()): boolean {
  if (type === entry) return true;
  if (seen.has(type)) return false;
  seen.add(type);
  if (type.kind === "array") return contains(type.items, entry, seen);
  if (type.kind === "map") return contains(type.values, entry, seen);
  if (type.kind === "union") return type.branches.some((branch) => contains(branch, entry, seen));
  return type.kind === "record" && type.fields.some((field) => contains(field.type, entry, seen));
}

function branchField(branch: AvroType): ShapeField {
  const member = "name" in branch ? branch.name : branch.kind;
  return { name: shortName(member), member, shape: shapeOf(branch), isNullable: false, isRequired: false };
}

function shapeOf(type: AvroType): Shape {
  switch (type.kind) {
    case "null":
      return UNSUPPORTED;
    case "boolean":
      return scalarShape(BOOLEAN);
    case "int":
      return integerShape(INTEGER, type.properties);
    case "long":
      return integerShape(BIGINT, type.properties);
    case "float":
    case "double":
      return scalarShape(DOUBLE);
    case "string":
    case "enum":
      return scalarShape(STRING);
    case "bytes":
    case "fixed":
      return binaryShape(type.properties);
    case "array":
      return arrayShape(type.items);
    case "map":
      return objectMapShape(scalarShape(STRING), shapeOf(type.values));
    case "union": {
      const branches = type.branches.filter((branch) => branch.kind !== "null");
      if (branches.length <= 1) return branches.length === 0 ? UNSUPPORTED : shapeOf(branches[0]!);
      const fields = branches.map(branchField);
      const isAmbiguous = new Set(fields.map((field) => field.name)).size < fields.length;
      const named = fields.map((field) => (isAmbiguous ? { ...field, name: field.member } : field));
      return { kind: "struct", id: type, fields: () => named, isUnion: true };
    }
    case "record": {
      const fields = () =>
        type.fields.map(({ name, type: inner, defaultValue }) => {
          const isNullable = (inner.kind === "union" ? inner.branches : [inner]).some(({ kind }) => kind === "null");
          const isRequired = !isNullable && defaultValue === undefined;
          return { name, member: name, shape: shapeOf(inner), isNullable, isRequired };
        });
      return { kind: "struct", id: type, fields };
    }
  }
}

function generate(root: SqlType, fullName: string): unknown {
  const namespace = fullName.slice(0, Math.max(0, fullName.lastIndexOf(".")));
  const names = new Set<string>();
  const record = (path: string, fields: readonly { name: string; type: SqlType }[]) => {
    let name = path;
    for (let suffix = 2; names.has(name); suffix++) name = `${path}_${suffix}`;
    names.add(name);
    return {
      type: "record",
      name,
      ...(namespace !== "" && { namespace }),
      fields: fields.map((field) => ({
        name: field.name,
        type: ["null", schemaOf(field.type, `${path}_${field.name}`)],
        default: null,
      })),
    };
  };
  const logical = (type: string, name: string, logicalType: string) => ({
    type,
    "connect.version": 1,
    "connect.name": CONNECT + name,
    logicalType,
  });
  const schemaOf = (type: SqlType, path: string): unknown => {
    switch (type.kind) {
      case "INTEGER":
        return "int";
      case "BIGINT":
        return "long";
      case "NULL":
        return "string";
      case "BOOLEAN":
      case "DOUBLE":
      case "STRING":
      case "BYTES":
        return type.kind.toLowerCase();
      case "DATE":
        return logical("int", "Date", "date");
      case "TIME":
        return logical("int", "Time", "time-millis");
      case "TIMESTAMP":
        return logical("long", "Timestamp", "timestamp-millis");
      case "DECIMAL": {
        const { precision, scale } = type;
        const parameters = { scale: String(scale), "connect.decimal.precision": String(precision) };
        return { ...logical("bytes", "Decimal", "decimal"), scale, precision, "connect.parameters": parameters };
      }
      case "ARRAY":
        return { type: "array", items: ["null", schemaOf(type.item, path)] };
      case "MAP": {
        if (type.key.kind === "STRING") return { type: "map", values: ["null", schemaOf(type.value, path)] };
        const entry = record(path, [
          { name: "key", type: type.key },
          { name: "value", type: type.value },
        ]);
        return { type: "array", items: { ...entry, "connect.internal.type": "MapEntry" } };
      }
      case "STRUCT":
        return record(path, type.fields);
    }
  };
  return schemaOf(root, shortName(fullName));
}

const rootOf = (schema: ParsedSchema) => (schema as AvroSchema).root;

export const AVRO: SchemaFormat = {
  type: "AVRO",
  generate: (type, format) => JSON.stringify(generate(type, format.schemaFullName ?? DEFAULT_NAME)),
  shapeOf: (schema) => shapeOf(rootOf(schema)),
  reader(schema, type, wanted) {
    const [root, { decodeAvro }] = [rootOf(schema), formats()];
    const read = readerFor(shapeOf(root), type, wanted);
    return (payload) => read(decodeAvro(root, payload, "raw"));
  },
  writer(schema, type) {
    const [root, { encodeAvro }] = [rootOf(schema), formats()];
    const write = writerFor(shapeOf(root), type);
    return (value) => encodeAvro(root, write(value) as never, "named");
  },
};
