/** Protobuf, with the types that Confluent's converter gives its schemas. */
import type { DescField, DescMessage, ParsedSchema, ProtobufSchema } from "@vitrine/formats/codecs";
import { isoDateText } from "@vitrine/formats/epoch-days";
import { formats } from "@vitrine/streams/shared-serdes";
import type { Big } from "big.js";
import type { Format } from "../../catalog/definitions.ts";
import { ValueError } from "../../language/errors.ts";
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
import { toLong } from "../../values/bigint.ts";
import { DAY_MS, formatTimestamp, parseDate, parseTimestamp } from "../../values/time.ts";
import type { Value } from "../../values/value.ts";
import type { RowCodec } from "../codec.ts";
import { integerReaderFor, textParserFor } from "../scalars.ts";
import { objectMapShape, type ScalarShape, scalarShape, type Shape, UNSUPPORTED } from "../shape.ts";
import type { Wrapping } from "../wrapping.ts";
import { readerFor, writerFor } from "./convert.ts";
import { decimalTypeOf, readDecimal, unscaledBytes } from "./decimals.ts";
import { generateProto } from "./generate-proto.ts";
import type { SchemaFormat } from "./schema-format.ts";
import { withDatabaseTime } from "./time-shapes.ts";

const WRAPPER = /^google\.protobuf\.(?:Double|Float|U?Int64|U?Int32|Bool|String|Bytes)Value$/;
const JSON_MESSAGE = /^google\.protobuf\.(?:Any|Struct|Value|ListValue)$/;
/** Each value has its own scale if the field declares none. */
const UNDECLARED_SCALE = 18;
/** The message indexes of the first message of a file. */
const FIRST_MESSAGE = Uint8Array.of(0);

interface Clock {
  readonly hours: number;
  readonly minutes: number;
  readonly seconds: number;
  readonly nanos: number;
}

const pad = (value: number, digits: number) => String(value).padStart(digits, "0");
const checkTime = integerReaderFor(TIME);

/** The registry's codec has Protobuf's JSON forms for Timestamp, Duration and FieldMask. */
const MESSAGE_SHAPES: ReadonlyMap<string, Shape> = new Map([
  ["google.protobuf.Duration", scalarShape(STRING, textOf)],
  ["google.protobuf.FieldMask", scalarShape(STRING, textOf)],
  [
    "google.protobuf.Timestamp",
    scalarShape(
      TIMESTAMP,
      (data: unknown) => parseTimestamp(textOf(data)),
      (ms: number) => `${formatTimestamp(ms)}Z`,
    ),
  ],
  [
    "google.type.Date",
    scalarShape(
      DATE,
      (date: { year: number; month: number; day: number }) =>
        parseDate(`${pad(date.year, 4)}-${pad(date.month, 2)}-${pad(date.day, 2)}`),
      (days: number) => {
        const date = new Date(days * DAY_MS);
        const year = date.getUTCFullYear();
        if (!(year >= 1 && year <= 9999))
          throw new ValueError(`${isoDateText(days)} is outside Protobuf's years 1 to 9999`);
        return { year, month: date.getUTCMonth() + 1, day: date.getUTCDate() };
      },
    ),
  ],
  [
    "google.type.TimeOfDay",
    scalarShape(
      TIME,
      ({ hours, minutes, seconds, nanos }: Clock) =>
        checkTime(((hours * 60 + minutes) * 60 + seconds) * 1_000 + Math.floor(nanos / 1e6)),
      (ms: number): Clock => ({
        hours: Math.floor(ms / 3_600_000),
        minutes: Math.floor(ms / 60_000) % 60,
        seconds: Math.floor(ms / 1_000) % 60,
        nanos: (ms % 1_000) * 1e6,
      }),
    ),
  ],
]);

function textOf(data: unknown): string {
  return typeof data === "string" ? data : jsonOf(data);
}

function jsonOf(data: unknown): string {
  return JSON.stringify(data, (_name, part: unknown) => (typeof part === "bigint" ? String(part) : part));
}

function primitiveShape(scalar: number): ScalarShape {
  const name = formats().ScalarType[scalar]!;
  if (name === "BOOL") return scalarShape(BOOLEAN);
  if (name === "STRING") return scalarShape(STRING);
  if (name === "BYTES") return scalarShape(BYTES);
  if (name === "FLOAT" || name === "DOUBLE") return scalarShape(DOUBLE);
  return /^(?:S?INT|SFIXED)32$/.test(name) ? scalarShape(INTEGER) : scalarShape(BIGINT, toLong);
}

function decimalShape(parameters: ReadonlyMap<string, string>): Shape {
  const scale = parameters.get("scale") ?? (parameters.has("precision") ? 0 : UNDECLARED_SCALE);
  const type = decimalTypeOf(parameters.get("precision"), scale);
  if (type === null) return UNSUPPORTED;
  return scalarShape(
    type,
    (data: { value: Uint8Array; scale: number }) => readDecimal(data.value, data.scale),
    (value: Big) => ({ value: unscaledBytes(value, type.scale), precision: type.precision, scale: type.scale }),
  );
}

function itemShape(schema: ProtobufSchema, field: DescField): Shape {
  const { message, scalar } = field;
  // A number that the enum does not define is read as its digits.
  if (message === undefined) return scalar === undefined ? scalarShape(STRING, String) : primitiveShape(scalar);
  const { typeName } = message;
  if (typeName === "confluent.type.Decimal") return decimalShape(schema.fieldParameters(field));
  if (JSON_MESSAGE.test(typeName)) return scalarShape(STRING, jsonOf, JSON.parse);
  if (!WRAPPER.test(typeName)) return MESSAGE_SHAPES.get(typeName) ?? messageShape(schema, message);
  const inner = primitiveShape(message.fields[0]!.scalar!);
  const read = (data: unknown) => {
    // The codec returns an object for a wrapper with unknown fields or invalid UTF-8.
    if (typeof data === "object" && !(data instanceof Uint8Array)) throw new ValueError(`a ${typeName} is malformed`);
    return inner.read(data as never);
  };
  return { ...inner, read };
}

function fieldShape(schema: ProtobufSchema, field: DescField): Shape {
  const item = withDatabaseTime(itemShape(schema, field), schema.fieldParameters(field).get("connect.name"));
  if (field.fieldKind === "list") return { kind: "array", item };
  if (field.fieldKind !== "map") return item;
  const { type } = primitiveShape(field.mapKey);
  return objectMapShape(scalarShape(type, textParserFor(type)), item);
}

function messageShape(schema: ProtobufSchema, message: DescMessage): Shape {
  const fields = () =>
    message.fields.map((field) => {
      const { name } = field;
      return { name, member: name, shape: fieldShape(schema, field), isNullable: false, isRequired: false };
    });
  return { kind: "struct", id: message, fields };
}

function messageOf(schema: ParsedSchema, { schemaFullName }: Format): DescMessage {
  const message = (schema as ProtobufSchema).message(schemaFullName ?? null);
  if (message !== null) return message;
  throw new ValueError(`the schema has no message${schemaFullName === undefined ? "" : ` ${schemaFullName}`}`);
}

export const PROTOBUF: SchemaFormat = {
  type: "PROTOBUF",
  generate: generateProto,
  shapeOf: (schema, format) => messageShape(schema as ProtobufSchema, messageOf(schema, format)),
  reader(parsed: ParsedSchema, type: SqlType, wanted?: readonly boolean[]) {
    const schema = parsed as ProtobufSchema;
    const readers = new Map<DescMessage, (data: unknown) => Value>();
    return (payload) => {
      const { value, message } = schema.decodeNative(payload, schema);
      if (!readers.has(message)) readers.set(message, readerFor(messageShape(schema, message), type, wanted));
      return readers.get(message)!(value);
    };
  },
  writer(parsed, type, format) {
    const [schema, message] = [parsed as ProtobufSchema, messageOf(parsed, format)];
    const write = writerFor(messageShape(schema, message), type);
    return (value) => schema.encodeNative(write(value), message);
  },
};

/** PROTOBUF_NOSR: a bare message, whose fields are numbered in the order of the columns. */
export function protobufCodec({ type, wanted, toRow }: Wrapping, format: Format): RowCodec {
  const schema = formats().parseSchemaText("PROTOBUF", generateProto(type, format), []);
  if (typeof schema === "string") throw new ValueError(`the columns have no Protobuf schema: ${schema}`);
  const [read, write] = [PROTOBUF.reader(schema, type, wanted), PROTOBUF.writer(schema, type, format, true)];
  return {
    decode(bytes) {
      try {
        return toRow(read(Buffer.concat([FIRST_MESSAGE, bytes])));
      } catch (error) {
        throw new ValueError(`invalid Protobuf message: ${(error as Error).message}`);
      }
    },
    encode(row) {
      try {
        return write(row).subarray(FIRST_MESSAGE.length);
      } catch (error) {
        throw new ValueError(`the row cannot be written as Protobuf: ${(error as Error).message}`);
      }
    },
  };
}
