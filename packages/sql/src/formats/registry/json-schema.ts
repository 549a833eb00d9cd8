/** JSON Schema, with Confluent's annotations for the types that JSON lacks. */
import { objectOf, ownValue } from "@vitrine/core";
import type { Documents, JsonSchemaText, Located, ParsedSchema } from "@vitrine/formats/codecs";
import { isObject } from "@vitrine/formats/json";
import type { Big } from "big.js";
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
import { parseDecimal } from "../../values/decimal.ts";
import { jsonWriterFor } from "../../values/json-text.ts";
import type { Value } from "../../values/value.ts";
import { jsonReaderFor } from "../json-reader.ts";
import { jsonEncoderFor } from "../json-writer.ts";
import { parseBase64 } from "../scalars.ts";
import { objectMapShape, scalarShape, type Shape, type ShapeField } from "../shape.ts";
import { decodeUtf8 } from "../utf8.ts";
import { writerFor } from "./convert.ts";
import { decimalTypeOf, readDecimal, unscaledBytes } from "./decimals.ts";
import type { SchemaFormat } from "./schema-format.ts";
import { withDatabaseTime } from "./time-shapes.ts";

type Keywords = Readonly<Record<string, unknown>>;

interface Part {
  readonly keywords: Keywords;
  readonly document: string;
}

const CONNECT = "org.apache.kafka.connect.data.";
/** References can form cycles that pass through no object. */
const PARTS_MAX = 100;
const DEPTH_MAX = 100;

const TIME_TYPES: ReadonlyMap<unknown, SqlType> = new Map([
  [`${CONNECT}Date`, DATE],
  [`${CONNECT}Time`, TIME],
  [`${CONNECT}Timestamp`, TIMESTAMP],
]);

const keywordsOf = (value: unknown): Keywords => (isObject(value) ? value : {});
const listOf = (value: unknown): unknown[] => (value === undefined ? [] : [value].flat());

/** Its `read` is unused, because JSON is read by the declared type. */
function plainShape(type: SqlType): Shape {
  const write = jsonWriterFor(type, { times: "number" });
  return scalarShape(type, undefined, (value: Value) => JSON.rawJSON(write(value)));
}

/** The schemas that all apply to a value that is not null. `isMixed`: it has one of several types. */
function partsOf(documents: Documents, located: Located): { parts: Part[]; isNullable: boolean; isMixed: boolean } {
  const parts: Part[] = [];
  const pending = [located];
  let [isNullable, isMixed] = [false, false];
  while (pending.length > 0 && parts.length < PARTS_MAX) {
    const { schema, document } = documents.resolved(pending.shift()!);
    const keywords = keywordsOf(schema);
    parts.push({ keywords, document });
    const choices = listOf(keywords["oneOf"] ?? keywords["anyOf"]);
    const valued = choices.filter((choice) => keywordsOf(choice)["type"] !== "null");
    isNullable ||= valued.length < choices.length || listOf(keywords["type"]).includes("null");
    isMixed ||= valued.length > 1 && keywords["type"] === undefined;
    for (const inner of [...listOf(keywords["allOf"]), ...(valued.length === 1 ? valued : [])])
      pending.push({ schema: keywordsOf(inner), document });
  }
  return { parts, isNullable, isMixed };
}

function fieldsOf(documents: Documents, parts: readonly Part[]): ShapeField[] {
  const required = new Set(parts.flatMap(({ keywords }) => listOf(keywords["required"])));
  const fields = new Map<string, ShapeField & { readonly index: number }>();
  for (const { keywords, document } of parts)
    for (const [name, schema] of Object.entries(keywordsOf(keywords["properties"]))) {
      const located = { schema: keywordsOf(schema), document };
      const { isNullable } = partsOf(documents, located);
      const index = Number(located.schema["connect.index"] ?? fields.size);
      const isRequired = required.has(name) && !isNullable;
      if (!fields.has(name))
        fields.set(name, { name, member: name, shape: shapeOf(documents, located), isNullable, isRequired, index });
    }
  return [...fields.values()].toSorted((a, b) => a.index - b.index);
}

function decimalShape(parameters: Keywords, isBase64: boolean): Shape {
  const type = decimalTypeOf(parameters["connect.decimal.precision"], parameters["scale"]);
  if (type === null) return plainShape(STRING);
  if (!isBase64) return plainShape(type);
  const read = (data: unknown) =>
    typeof data === "string" ? readDecimal(parseBase64(data), type.scale) : parseDecimal(JSON.stringify(data));
  return { ...scalarShape(type, read, (value: Big) => unscaledBytes(value, type.scale).toBase64()), isBinary: true };
}

/** A value of several types, or of any, is a STRING. */
function shapeOf(documents: Documents, located: Located, depth = 0): Shape {
  const { parts, isMixed } = partsOf(documents, located);
  if (isMixed || depth > DEPTH_MAX) return plainShape(STRING);
  const partWith = (keyword: string) => parts.find(({ keywords }) => ownValue(keywords, keyword) !== undefined);
  const valueOf = (keyword: string) => ownValue(partWith(keyword)?.keywords ?? {}, keyword);
  const inner = (keyword: string) =>
    shapeOf(
      documents,
      { schema: keywordsOf(valueOf(keyword)), document: partWith(keyword)?.document ?? "" },
      depth + 1,
    );
  const types = listOf(valueOf("type")).filter((name) => name !== "null");
  const kind = types.length === 0 && partWith("properties") ? "object" : types.map(String).toSorted().join();
  const [title, connectType] = [valueOf("title"), valueOf("connect.type")];
  if (title === `${CONNECT}Decimal`) return decimalShape(keywordsOf(valueOf("connect.parameters")), kind === "string");
  switch (kind) {
    case "boolean":
      return plainShape(BOOLEAN);
    case "integer": {
      const type = TIME_TYPES.get(title) ?? (/^int(?:8|16|32)$/.test(String(connectType)) ? INTEGER : BIGINT);
      return withDatabaseTime(plainShape(type), title, (count) => JSON.rawJSON(String(count)));
    }
    case "number":
    case "integer,number":
      return plainShape(DOUBLE);
    case "array":
      return { kind: "array", item: inner("items") };
    case "object": {
      const owner = partWith("properties");
      if (owner === undefined) return objectMapShape(scalarShape(STRING), inner("additionalProperties"));
      return { kind: "struct", id: keywordsOf(owner.keywords["properties"]), fields: () => fieldsOf(documents, parts) };
    }
    default:
      return plainShape(connectType === "bytes" ? BYTES : STRING);
  }
}

function rootShapeOf(schema: ParsedSchema): Shape {
  const { documents } = schema as JsonSchemaText;
  return shapeOf(documents, documents.follow("#", "")!);
}

const nullable = (type: SqlType) => ({ oneOf: [{ type: "null" }, generate(type)] });
const logical = (type: string, name: string, connectType: string) => ({
  type,
  title: CONNECT + name,
  "connect.version": 1,
  "connect.type": connectType,
});

function generate(type: SqlType): Keywords {
  switch (type.kind) {
    case "BOOLEAN":
      return { type: "boolean" };
    case "INTEGER":
      return { type: "integer", "connect.type": "int32" };
    case "BIGINT":
      return { type: "integer", "connect.type": "int64" };
    case "DOUBLE":
      return { type: "number", "connect.type": "float64" };
    case "NULL":
    case "STRING":
      return { type: "string" };
    case "BYTES":
      return { type: "string", "connect.type": "bytes" };
    case "DATE":
      return logical("integer", "Date", "int32");
    case "TIME":
      return logical("integer", "Time", "int32");
    case "TIMESTAMP":
      return logical("integer", "Timestamp", "int64");
    case "DECIMAL": {
      const parameters = { scale: String(type.scale), "connect.decimal.precision": String(type.precision) };
      return { ...logical("number", "Decimal", "bytes"), "connect.parameters": parameters };
    }
    case "ARRAY":
      return { type: "array", items: nullable(type.item) };
    case "MAP":
      return { type: "object", "connect.type": "map", additionalProperties: nullable(type.value) };
    case "STRUCT": {
      const members = type.fields.map(
        (field, index) => [field.name, { "connect.index": index, ...nullable(field.type) }] as const,
      );
      return { type: "object", properties: objectOf(members) };
    }
  }
}

export const JSON_SCHEMA: SchemaFormat = {
  type: "JSON",
  generate: (type, { schemaFullName: title }) =>
    JSON.stringify({ ...generate(type), ...(type.kind === "STRUCT" && title !== undefined && { title }) }),
  shapeOf: rootShapeOf,
  reader(schema, type, wanted) {
    const read = jsonReaderFor(type, wanted, rootShapeOf(schema));
    return (payload) => read(decodeUtf8(payload));
  },
  writer(schema, type, _format, isGenerated) {
    if (isGenerated) return jsonEncoderFor(type).toBytes;
    const write = writerFor(rootShapeOf(schema), type);
    return (value) => {
      const bytes = (schema as JsonSchemaText).encodeText(JSON.stringify(write(value)));
      if ("detail" in bytes) throw new ValueError(bytes.detail);
      return bytes;
    };
  },
};
