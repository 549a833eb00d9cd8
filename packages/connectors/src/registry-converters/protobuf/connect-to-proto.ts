/** Connect schemas as .proto files. */
import { isDeepStrictEqual } from "node:util";
import { DATE, DECIMAL, type Schema, TIME, TIMESTAMP } from "@vitrine/connect/plugin";
import type { ProtobufSchema } from "@vitrine/formats/codecs";
import { scrubbed } from "../avro/names.ts";
import { identifier } from "../identifier.ts";
import {
  DATE_MESSAGE,
  DEBEZIUM_TYPE,
  DECIMAL_MESSAGE,
  LOGICAL_NAME,
  PRECISION,
  TIME_MESSAGE,
  TIMESTAMP_MESSAGE,
  UNNAMED,
} from "./names.ts";
import { NULL_OF, nullFlagName } from "./null-flags.ts";
import type { ProtobufOptions } from "./protobuf-options.ts";
import { reservedGaps, SubjectLayout, TYPED_MARK } from "./subject-layout.ts";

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

/** Throws where Protobuf has no equivalent. */
export function protoOf(schema: Schema, options: ProtobufOptions, history: readonly ProtobufSchema[]): string {
  if (schema.type !== "struct")
    throw new Error(`Protobuf needs a struct, not ${schema.type}; wrap it with the transform HoistField`);
  return new ProtoWriter(options, schema, history).file(schema);
}

function underlyingType({ type }: Schema): string {
  return type === "struct" || type === "array" || type === "map" ? "message" : SCALARS[type][0];
}

class ProtoWriter {
  readonly #options: ProtobufOptions;
  readonly #layout: SubjectLayout;
  readonly #defined = new Map<string, Schema>();
  /** The first is the type of the values. */
  readonly #messages: string[] = [];
  readonly #imports = new Set<string>();
  readonly #scope: string;
  #unnamed = 0;

  constructor(options: ProtobufOptions, root: Schema, history: readonly ProtobufSchema[]) {
    this.#options = options;
    const parts = (root.name ?? `${UNNAMED}1`).split(".").map((part) => this.#name(part, "the schema"));
    this.#scope = ["", ...parts.slice(0, -1)].join(".");
    this.#layout = new SubjectLayout(history, parts.join("."));
  }

  file(root: Schema): string {
    this.#message(root, "");
    return [
      'syntax = "proto3";',
      ...(this.#scope === "" ? [] : [`package ${this.#scope.slice(1)};`]),
      ...Array.from(this.#imports, (file) => `import "${file}";`),
      ...this.#messages,
      ...this.#layout.messageNames.filter((name) => !this.#defined.has(name)).map((name) => `message ${name} {}`),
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
    const { fields = [] } = schema;
    const fullName = `${this.#scope}.${name}`.slice(1);
    const fieldNames = fields.map(({ field }) => this.#name(field, `${path}/${field}`));
    const nullable = fieldNames.filter((one, index) => this.#needsNullFlag(fullName, one, fields[index]!.schema));
    const taken = new Set(fieldNames);
    const flagNames = nullable.map((one) => nullFlagName(one, taken));
    const numbers = this.#layout.numbers(fullName, [...fieldNames, ...flagNames]);
    const lines = fields.map(({ field, schema: of }, index) => {
      const own = `${path}/${field}`;
      const fieldName = fieldNames[index]!;
      if (names.has(fieldName)) throw new Error(`${own}: another field is also named ${fieldName}; rename one`);
      names.add(fieldName);
      const item = of.items ?? of.values ?? of;
      const isUntyped = this.#layout.isUntyped(fullName, fieldName, underlyingType(item));
      const type = this.#field(of, own, isUntyped);
      return `  ${type} ${fieldName} = ${numbers[index]}${isUntyped ? "" : this.#meta(item)};`;
    });
    for (const [index, flagName] of flagNames.entries()) {
      names.add(flagName);
      const option = this.#option({ [NULL_OF]: nullable[index]! });
      lines.push(`  optional bool ${flagName} = ${numbers[fields.length + index]}${option};`);
    }
    lines.push(...reservedGaps(numbers));
    if (at === 0 && !this.#layout.isLegacy && !names.has(TYPED_MARK)) lines.push(`  reserved "${TYPED_MARK}";`);
    // proto3 otherwise rejects `order_id` beside `orderId`.
    const jsonNames = Array.from(names, (one) =>
      one.replaceAll(/_+(.?)/g, (_, letter: string) => letter.toUpperCase()),
    );
    if (new Set(jsonNames).size < names.size) lines.unshift("  option deprecated_legacy_json_field_conflicts = true;");
    this.#messages[at] = `message ${name} {\n${lines.join("\n")}\n}`;
    return `${this.#scope}.${name}`;
  }

  /** A converter that may not register must still find the schema that was registered without the flag. */
  #needsNullFlag(message: string, name: string, { type, optional }: Schema): boolean {
    if ((type !== "array" && type !== "map") || optional !== true || this.#options.nulls === "empty") return false;
    return this.#options.registers || !this.#layout.lacksNullFlag(message, name);
  }

  #field(schema: Schema, path: string, isUntyped: boolean): string {
    if (schema.type === "array") return `repeated ${this.#single(schema.items, `${path}/items`, isUntyped)}`;
    if (schema.type === "map") {
      const { keys = { type: "string" } } = schema;
      if (!/^(?:int|string|boolean)/.test(keys.type))
        throw new Error(`${path}: Protobuf map keys are strings, integers or booleans, not ${keys.type}`);
      return `map<${SCALARS[keys.type as keyof typeof SCALARS][0]}, ${this.#single(schema.values, `${path}/values`, isUntyped)}>`;
    }
    const type = this.#single(schema, path, isUntyped);
    if (schema.optional !== true) return type;
    if (!this.#options.wrapsNullables || schema.type === "struct" || type.startsWith(".")) return `optional ${type}`;
    this.#imports.add("google/protobuf/wrappers.proto");
    return `.google.protobuf.${SCALARS[schema.type][1]}`;
  }

  #single(schema: Schema | undefined, path: string, isUntyped: boolean): string {
    if (schema === undefined) throw new Error(`${path}: the schema does not specify their type`);
    const { type, name } = schema;
    if (type === "struct") return this.#message(schema, path);
    if (type === "array" || type === "map")
      throw new Error(`${path}: Protobuf cannot nest lists and maps directly; put a struct around the inner one`);
    const logical = !isUntyped || name === TIMESTAMP ? LOGICAL_TYPES.get(name) : undefined;
    if (logical === undefined) return SCALARS[type][0];
    this.#imports.add(logical[1]);
    return `.${logical[0]}`;
  }

  /** What a reader needs to restore the logical type. */
  #meta({ name = "", parameters }: Schema): string {
    if (name !== DECIMAL && name !== DATE && name !== TIME && !DEBEZIUM_TYPE.test(name)) return "";
    const { scale = "0", [PRECISION]: precision, length } = parameters ?? {};
    const params =
      name !== DECIMAL
        ? { [LOGICAL_NAME]: name, ...(length && { length }) }
        : { ...(precision && { precision }), scale };
    return this.#option(params);
  }

  #option(params: Readonly<Record<string, string>>): string {
    const entries = Object.entries(params).map(([key, value]) => `{ key: "${key}" value: ${JSON.stringify(value)} }`);
    this.#imports.add("confluent/meta.proto");
    return ` [(.confluent.field_meta) = { params: [${entries.join(", ")}] }]`;
  }

  #name(name: string, path: string): string {
    return identifier(this.#options.scrubsNames ? scrubbed(name) : name, path, "Protobuf");
  }
}
