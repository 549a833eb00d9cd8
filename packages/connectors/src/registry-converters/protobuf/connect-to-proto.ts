/** Connect schemas as .proto files. */
import { isDeepStrictEqual } from "node:util";
import { DATE, DECIMAL, type Schema, TIME, TIMESTAMP } from "@vitrine/connect/plugin";
import { scrubbed } from "../avro/names.ts";
import { identifier } from "../identifier.ts";
import {
  DATE_MESSAGE,
  DECIMAL_MESSAGE,
  LOGICAL_NAME,
  PRECISION,
  TIME_MESSAGE,
  TIMESTAMP_MESSAGE,
  UNNAMED,
} from "./names.ts";
import type { ProtobufOptions } from "./protobuf-options.ts";

const SCALARS = {
  int8: ["int32", "Int32Value"],
  int16: ["int32", "Int32Value"],
  int32: ["int32", "Int32Value"],
  int64: ["int64", "Int64Value"],
  float32: ["float", "FloatValue"],
  float64: ["double", "DoubleValue"],
  boolean: ["bool", "BoolValue"],
  string: ["string", "StringValue"],
  bytes: ["bytes", "BytesValue"],
} as const;

const LOGICAL_TYPES: ReadonlyMap<string | undefined, readonly [message: string, file: string]> = new Map([
  [TIMESTAMP, [TIMESTAMP_MESSAGE, "google/protobuf/timestamp.proto"]],
  [DATE, [DATE_MESSAGE, "google/type/date.proto"]],
  [TIME, [TIME_MESSAGE, "google/type/timeofday.proto"]],
  [DECIMAL, [DECIMAL_MESSAGE, "confluent/type/decimal.proto"]],
]);

/** `plain`: Date, Time and Decimal as their numbers and bytes, as earlier releases registered them. */
type LogicalStyle = "messages" | "plain";

/** Throws where Protobuf has no equivalent. */
export function protoOf(schema: Schema, options: ProtobufOptions, style: LogicalStyle): string {
  if (schema.type !== "struct")
    throw new Error(`Protobuf needs a struct, not ${schema.type}; wrap it with the transform HoistField`);
  return new ProtoWriter(options, style).file(schema);
}

class ProtoWriter {
  readonly #options: ProtobufOptions;
  readonly #style: LogicalStyle;
  readonly #defined = new Map<string, Schema>();
  /** The first is the type of the values. */
  readonly #messages: string[] = [];
  readonly #imports = new Set<string>();
  #scope = "";
  #unnamed = 0;

  constructor(options: ProtobufOptions, style: LogicalStyle) {
    this.#options = options;
    this.#style = style;
  }

  file(root: Schema): string {
    const space = (root.name ?? "")
      .split(".")
      .slice(0, -1)
      .map((part) => this.#name(part, "the schema"));
    this.#scope = space.map((part) => `.${part}`).join("");
    this.#message(root, "");
    return [
      'syntax = "proto3";',
      ...(space.length === 0 ? [] : [`package ${space.join(".")};`]),
      ...Array.from(this.#imports, (file) => `import "${file}";`),
      ...this.#messages,
    ].join("\n");
  }

  /** Returns its full name, which nothing in an inner scope can hide. */
  #message(schema: Schema, path: string): string {
    const name =
      schema.name === undefined
        ? `${UNNAMED}${++this.#unnamed}`
        : this.#name(schema.name.slice(schema.name.lastIndexOf(".") + 1), path || "the schema");
    const known = this.#defined.get(name);
    if (known !== undefined) {
      if (known.fields === schema.fields || isDeepStrictEqual(known.fields, schema.fields))
        return `${this.#scope}.${name}`;
      throw new Error(`${path}: two different structs are named ${name}; rename one`);
    }
    this.#defined.set(name, schema);
    const at = this.#messages.push("") - 1;
    const names = new Set<string>();
    const lines = (schema.fields ?? []).map(({ field, schema: of }, index) => {
      const own = `${path}/${field}`;
      const fieldName = this.#name(field, own);
      if (names.has(fieldName)) throw new Error(`${own}: another field is also named ${fieldName}; rename one`);
      names.add(fieldName);
      return `  ${this.#field(of, own)} ${fieldName} = ${index + 1}${this.#meta(of.items ?? of.values ?? of)};`;
    });
    // proto3 otherwise rejects `order_id` beside `orderId`.
    const jsonNames = Array.from(names, (one) =>
      one.replaceAll(/_+(.?)/g, (_, letter: string) => letter.toUpperCase()),
    );
    if (new Set(jsonNames).size < names.size) lines.unshift("  option deprecated_legacy_json_field_conflicts = true;");
    this.#messages[at] = `message ${name} {\n${lines.join("\n")}\n}`;
    return `${this.#scope}.${name}`;
  }

  #field(schema: Schema, path: string): string {
    if (schema.type === "array") return `repeated ${this.#single(schema.items, `${path}/items`)}`;
    if (schema.type === "map") {
      const { keys = { type: "string" } } = schema;
      if (!/^(?:int|string|boolean)/.test(keys.type))
        throw new Error(`${path}: Protobuf map keys are strings, integers or booleans, not ${keys.type}`);
      return `map<${SCALARS[keys.type as keyof typeof SCALARS][0]}, ${this.#single(schema.values, `${path}/values`)}>`;
    }
    const type = this.#single(schema, path);
    if (schema.optional !== true) return type;
    if (!this.#options.wrapsNullables || schema.type === "struct" || type.startsWith(".")) return `optional ${type}`;
    this.#imports.add("google/protobuf/wrappers.proto");
    return `.google.protobuf.${SCALARS[schema.type][1]}`;
  }

  #single(schema: Schema | undefined, path: string): string {
    if (schema === undefined) throw new Error(`${path}: the schema does not specify their type`);
    const { type, name } = schema;
    if (type === "struct") return this.#message(schema, path);
    if (type === "array" || type === "map")
      throw new Error(`${path}: Protobuf cannot nest lists and maps directly; put a struct around the inner one`);
    const logical = this.#style === "messages" || name === TIMESTAMP ? LOGICAL_TYPES.get(name) : undefined;
    if (logical === undefined) return SCALARS[type][0];
    this.#imports.add(logical[1]);
    return `.${logical[0]}`;
  }

  /** What a reader needs to restore the logical type. */
  #meta({ name, parameters }: Schema): string {
    if (this.#style === "plain" || (name !== DECIMAL && name !== DATE && name !== TIME)) return "";
    const { scale = "0", [PRECISION]: precision } = parameters ?? {};
    const params = name !== DECIMAL ? { [LOGICAL_NAME]: name } : { ...(precision && { precision }), scale };
    const entries = Object.entries(params).map(([key, value]) => `{ key: "${key}" value: ${JSON.stringify(value)} }`);
    this.#imports.add("confluent/meta.proto");
    return ` [(.confluent.field_meta) = { params: [${entries.join(", ")}] }]`;
  }

  #name(name: string, path: string): string {
    return identifier(this.#options.scrubsNames ? scrubbed(name) : name, path, "Protobuf");
  }
}
