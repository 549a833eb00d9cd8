/** Converts Avro schemas and values to Connect's. */
import {
  type ConnectValue,
  DATE,
  DECIMAL,
  type Schema,
  type SchemaField,
  type SchemaType,
  TIME,
  TIMESTAMP,
} from "@vitrine/connect/plugin";
import { objectOf, ownValue } from "@vitrine/core";
import {
  type AvroRecord,
  type AvroType,
  type AvroUnion,
  branchName,
  invalidDefault,
  type Json,
  type Properties,
  shortName,
} from "@vitrine/formats/codecs";
import type { AvroOptions } from "./avro-options.ts";
import { ENUM, FIXED_NAME, FIXED_SIZE, PRECISION, DEFAULT_PRECISION, UNION, UNNAMED } from "./names.ts";

const PLAIN: Readonly<Partial<Record<AvroType["kind"], SchemaType>>> = {
  int: "int32",
  long: "int64",
  float: "float32",
  double: "float64",
  boolean: "boolean",
  string: "string",
  bytes: "bytes",
};

const LOGICAL: ReadonlyMap<string, string> = new Map([
  ["int date", DATE],
  ["int time-millis", TIME],
  ["long timestamp-millis", TIMESTAMP],
]);

export class ConnectReader {
  /** A record type may be recursive. */
  readonly #records = new Map<AvroRecord, Schema>();
  readonly #options: AvroOptions;

  constructor(options: AvroOptions) {
    this.#options = options;
  }

  schema(type: AvroType): Schema {
    switch (type.kind) {
      case "null":
        return { type: "string", optional: true };
      case "union": {
        const branches = valuesOf(type);
        const isOptional = branches.length < type.branches.length;
        const schema =
          branches.length === 1
            ? this.schema(branches[0]!)
            : {
                type: "struct" as const,
                name: UNION,
                fields: branches.map((branch) => ({
                  field: this.#fieldOf(type, branch),
                  schema: { ...this.#branch(branch), optional: true },
                })),
              };
        return isOptional ? { ...schema, optional: true } : schema;
      }
      case "record":
        return this.#record(type);
      case "array":
        return { type: "array", items: this.schema(type.items), ...connectMetadata(type.properties) };
      case "map":
        return {
          type: "map",
          keys: { type: "string" },
          values: this.schema(type.values),
          ...connectMetadata(type.properties),
        };
      case "enum": {
        const symbols = type.symbols.map((symbol) => [`${ENUM}.${symbol}`, symbol] as const);
        return {
          type: "string",
          ...(type.doc === null ? {} : { doc: type.doc }),
          ...connectMetadata(type.properties),
          parameters: Object.fromEntries([[ENUM, type.name], ...symbols]),
        };
      }
      case "fixed": {
        const decimal = decimalOf(type.properties);
        if (decimal !== null) return { type: "bytes", ...decimal };
        const parameters = { [FIXED_SIZE]: String(type.sizeBytes) };
        return { type: "bytes", name: type.name, ...connectMetadata(type.properties), parameters };
      }
      default: {
        const { kind, properties } = type;
        const narrow = properties.get("connect.type");
        const logical = LOGICAL.get(`${kind} ${textOf(properties, "logicalType")}`);
        return {
          type: kind === "int" && (narrow === "int8" || narrow === "int16") ? narrow : PLAIN[kind]!,
          ...(logical === undefined ? {} : { name: logical, version: 1 }),
          ...(kind === "bytes" ? decimalOf(properties) : null),
          ...connectMetadata(properties),
        };
      }
    }
  }

  #record(type: AvroRecord): Schema {
    const known = this.#records.get(type);
    if (known !== undefined) return known;
    const fields: SchemaField[] = [];
    const schema: Schema = {
      type: "struct",
      ...(type.name.startsWith(UNNAMED) ? {} : { name: type.name }),
      ...(type.doc === null ? {} : { doc: type.doc }),
      fields,
      ...connectMetadata(type.properties),
    };
    this.#records.set(type, schema);
    for (const { name, type: of, doc, defaultValue } of type.fields) {
      const found = this.schema(of);
      fields.push({
        field: name,
        schema: {
          ...(doc === null ? {} : { doc }),
          ...found,
          ...((defaultValue ?? null) === null ? {} : { default: this.value(of, defaultValue!, true) }),
        },
      });
    }
    return schema;
  }

  #branch(type: AvroType): Schema {
    const schema = this.schema(type);
    if (type.kind !== "fixed" || schema.name !== DECIMAL) return schema;
    const parameters = { ...schema.parameters, [FIXED_NAME]: type.name, [FIXED_SIZE]: String(type.sizeBytes) };
    return { ...schema, parameters };
  }

  /** Without its namespace, unless another branch has the same name. */
  #fieldOf(union: AvroUnion, branch: AvroType): string {
    const short = (type: AvroType) => shortName(branchName(type));
    const isUnique = union.branches.every((other) => other === branch || short(other) !== short(branch));
    return isUnique && !this.#options.qualifiesBranches ? short(branch) : branchName(branch);
  }

  /** `json` is in the decoder's `raw` form, where a union names its branch. A default value does not name it. */
  value(type: AvroType, json: Json, isDefault = false): ConnectValue {
    if (json === null) return null;
    switch (type.kind) {
      case "float":
      case "double":
        return Number(json);
      case "bytes":
      case "fixed":
        return Buffer.from(json as string, "latin1");
      case "array":
        return (json as readonly Json[]).map((item) => this.value(type.items, item, isDefault));
      case "map":
        return objectOf(
          Object.entries(json as Members).map(([name, item]) => [name, this.value(type.values, item, isDefault)]),
        );
      case "record":
        return objectOf(
          type.fields.map(({ name, type: of, defaultValue = null }) => {
            const member = ownValue(json as Members, name);
            return [name, this.value(of, member === undefined ? defaultValue : member, isDefault)];
          }),
        );
      case "union": {
        const branches = valuesOf(type);
        if (branches.length === 1) return this.value(branches[0]!, json, isDefault);
        const [name, value] = isDefault
          ? [branchName(branches.find((branch) => invalidDefault(branch, json) === null)!), json]
          : Object.entries(json as Members)[0]!;
        return objectOf(
          branches.map((branch) => [
            this.#fieldOf(type, branch),
            branchName(branch) === name ? this.value(branch, value, isDefault) : null,
          ]),
        );
      }
      default:
        return json as ConnectValue;
    }
  }
}

type Members = { readonly [name: string]: Json };

/** The `connect.*` properties that converters add to a type. */
function connectMetadata(properties: Properties): Partial<Schema> {
  const [name, version, doc, parameters] = ["name", "version", "doc", "parameters"].map((word) =>
    properties.get(`connect.${word}`),
  );
  return {
    ...(typeof name === "string" ? { name } : {}),
    ...(typeof version === "number" ? { version } : {}),
    ...(typeof doc === "string" ? { doc } : {}),
    ...(typeof parameters === "object" && parameters !== null
      ? { parameters: parameters as Readonly<Record<string, string>> }
      : {}),
  };
}

/** Empty unless the property is a string or a number. */
function textOf(properties: Properties, name: string): string {
  const value = properties.get(name);
  return typeof value === "string" || typeof value === "number" ? String(value) : "";
}

function decimalOf(properties: Properties): Pick<Schema, "name" | "version" | "parameters"> | null {
  if (properties.get("logicalType") !== "decimal") return null;
  const precision = Number(properties.get("precision") ?? DEFAULT_PRECISION);
  return {
    name: DECIMAL,
    version: 1,
    parameters: {
      scale: textOf(properties, "scale") || "0",
      ...(precision === DEFAULT_PRECISION ? {} : { [PRECISION]: String(precision) }),
    },
  };
}

function valuesOf({ branches }: AvroUnion): readonly AvroType[] {
  return branches.filter(({ kind }) => kind !== "null");
}
