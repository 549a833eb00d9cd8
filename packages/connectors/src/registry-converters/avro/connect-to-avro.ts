/** Converts Connect schemas to Avro schemas. */
import { isDeepStrictEqual } from "node:util";
import { checked, type ConnectValue, DATE, DECIMAL, type Schema, TIME, TIMESTAMP } from "@vitrine/connect/plugin";
import { objectOf, ownValue } from "@vitrine/core";
import type { Json } from "@vitrine/formats/codecs";
import { identifier } from "../identifier.ts";
import type { AvroOptions } from "./avro-options.ts";
import {
  ENUM,
  FIXED_NAME,
  FIXED_SIZE,
  PRECISION,
  DEFAULT_PRECISION,
  scrubbed,
  scrubbedFullName,
  UNION,
  UNNAMED,
} from "./names.ts";
import { scaleOf } from "./value-to-avro.ts";

const PLAIN = {
  int8: "int",
  int16: "int",
  int32: "int",
  int64: "long",
  float32: "float",
  float64: "double",
  boolean: "boolean",
  string: "string",
  bytes: "bytes",
} as const;

const LOGICAL: ReadonlyMap<string, string> = new Map([
  [DATE, "date"],
  [TIME, "time-millis"],
  [TIMESTAMP, "timestamp-millis"],
]);

/** Throws if Avro cannot express the schema. */
export function avroSchemaOf(schema: Schema, options: AvroOptions): Json {
  return new AvroWriter(options).type(schema, "");
}

class AvroWriter {
  readonly #defined = new Map<string, Schema>();
  #unnamed = 0;
  readonly #options: AvroOptions;

  constructor(options: AvroOptions) {
    this.#options = options;
  }

  type(schema: Schema, path: string): Json {
    const type = this.#bare(schema, path);
    if (schema.optional !== true) return type;
    const branches = Array.isArray(type) ? (type as readonly Json[]) : [type];
    // The default of a field has to fit the first branch.
    return (schema.default ?? null) === null ? ["null", ...branches] : [...branches, "null"];
  }

  #bare(schema: Schema, path: string): Json {
    const { type, name, parameters = {} } = schema;
    switch (type) {
      case "struct":
        if (name === UNION)
          return (schema.fields ?? []).map((field) => this.#bare(field.schema, `${path}/${field.field}`));
        return this.#struct(schema, path);
      case "array":
        if (schema.items === undefined)
          throw new Error(`${path || "the schema"}: an array schema must specify its item type`);
        return { type: "array", items: this.type(schema.items, `${path}/items`), ...this.#annotations(schema) };
      case "map":
        if (schema.values === undefined)
          throw new Error(`${path || "the schema"}: a map schema must specify its value type`);
        if ((schema.keys?.type ?? "string") !== "string")
          throw new Error(`${path || "the schema"}: Avro map keys must be strings, not ${schema.keys!.type}`);
        return { type: "map", values: this.type(schema.values, `${path}/values`), ...this.#annotations(schema) };
      default:
    }
    const symbols = type === "string" ? ownValue(parameters, ENUM) : undefined;
    if (symbols !== undefined)
      return this.#named(symbols, schema, path, (fullName) => ({
        type: "enum",
        name: fullName,
        symbols: Object.entries(parameters).flatMap(([key, symbol]) => (key.startsWith(`${ENUM}.`) ? [symbol] : [])),
      }));
    const size = type === "bytes" ? ownValue(parameters, FIXED_SIZE) : undefined;
    const fixedName = name === DECIMAL ? ownValue(parameters, FIXED_NAME) : name;
    if (size !== undefined && fixedName !== undefined)
      return this.#named(fixedName, schema, path, (fullName) => ({
        type: "fixed",
        name: fullName,
        size: Number(size),
        ...logical(schema, path),
      }));
    const properties = { ...this.#annotations(schema), ...logical(schema, path) };
    const plain = PLAIN[type];
    const narrow =
      (type === "int8" || type === "int16") && this.#options.writesMetadata ? { "connect.type": type } : {};
    const all = { ...narrow, ...properties };
    return Object.keys(all).length === 0 ? plain : { type: plain, ...all };
  }

  #struct(schema: Schema, path: string): Json {
    const name = schema.name ?? `${UNNAMED}${++this.#unnamed === 1 ? "" : this.#unnamed}`;
    return this.#named(name, schema, path, (fullName) => ({
      type: "record",
      name: fullName,
      ...(schema.doc === undefined ? {} : { doc: schema.doc }),
      fields: (schema.fields ?? []).map(({ field, schema: of }) => {
        const value = of.default ?? (of.optional === true ? null : undefined);
        return {
          name: this.#options.scrubsNames ? scrubbed(field) : identifier(field, `${path}/${field}`, "Avro"),
          type: this.type(of, `${path}/${field}`),
          ...(value === undefined
            ? {}
            : { default: this.#default(of, value === null ? null : checked(of, value, "absent")) }),
        };
      }),
      ...this.#annotations({ ...schema, doc: "" }),
    }));
  }

  /** Avro defines a named type at its first use, and refers to it by name afterwards. */
  #named(name: string, schema: Schema, path: string, define: (fullName: string) => Json): Json {
    const fullName = this.#options.scrubsNames ? scrubbedFullName(name) : name;
    const known = this.#defined.get(name);
    if (known === undefined) {
      this.#defined.set(name, schema);
      return define(fullName);
    }
    if (known.fields === schema.fields && schema.fields !== undefined) return fullName;
    if (isDeepStrictEqual([known.fields, known.parameters], [schema.fields, schema.parameters])) return fullName;
    throw new Error(`${path || "the schema"}: ${name} is already the name of another type; type names must be unique`);
  }

  #annotations(schema: Schema): Annotations {
    return this.#options.writesMetadata ? annotations(schema) : {};
  }

  /** In a default, bytes are Latin-1 text, and a union is the value of its branch without the name. */
  #default(schema: Schema | undefined, value: ConnectValue): Json {
    if (typeof value === "number" && !Number.isFinite(value)) return String(value);
    if (value === null || typeof value !== "object") return value;
    if (value instanceof Uint8Array) return Buffer.from(value).toString("latin1");
    if (Array.isArray(value))
      return (value as readonly ConnectValue[]).map((item) => this.#default(schema?.items, item));
    const members = Object.entries(value).map(([name, member]) => {
      const field = schema?.fields?.find((one) => one.field === name);
      const json = this.#default(field?.schema ?? schema?.values, member);
      return [field !== undefined && this.#options.scrubsNames ? scrubbed(name) : name, json] as const;
    });
    return schema?.name === UNION ? (members.find(([, json]) => json !== null)?.[1] ?? null) : objectOf(members);
  }
}

type Annotations = { readonly [name: string]: Json };

/** The `connect.*` properties for metadata that Avro cannot express. */
function annotations({ name, version, doc = "", parameters }: Schema): Annotations {
  const isLogical = name === DECIMAL || LOGICAL.has(name ?? "");
  const shownVersion = version ?? (isLogical ? 1 : undefined);
  return {
    ...(doc === "" ? {} : { "connect.doc": doc }),
    ...(shownVersion === undefined ? {} : { "connect.version": shownVersion }),
    ...(parameters === undefined ? {} : { "connect.parameters": { ...parameters } }),
    ...(name === undefined ? {} : { "connect.name": name }),
  };
}

function logical(schema: Schema, path: string): Annotations {
  const { name = "", parameters = {} } = schema;
  const logicalType = LOGICAL.get(name);
  if (logicalType !== undefined) return { logicalType };
  if (name !== DECIMAL) return {};
  // Avro readers reject a negative scale, or one above the precision. PostgreSQL allows both.
  const scale = scaleOf(schema, path);
  if (scale < 0) return {};
  const precision = Math.max(scale, Number(ownValue(parameters, PRECISION) ?? DEFAULT_PRECISION));
  return { logicalType: "decimal", precision, scale };
}
