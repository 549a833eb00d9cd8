/** Parses the JSON of an Avro schema into types. An error has the path and the reason. */
import { parseExact } from "../json/parse.ts";
import { shortJson } from "../json/stringify.ts";
import { invalidDefault } from "./default-value.ts";
import {
  type AvroEnum,
  type AvroField,
  type AvroNamed,
  type AvroRecord,
  type AvroType,
  type Json,
  namespaceOf,
  PRIMITIVES,
  type PrimitiveName,
  type Properties,
  shortName,
} from "./types.ts";

/** Named types by full name, including those of referenced schemas. */
export type AvroNames = Map<string, AvroNamed>;

/** A schema error with its path, such as `/fields/0/type`. */
export class AvroSchemaError extends Error {}

type Members = { readonly [name: string]: Json };

const NAME = /^[A-Za-z_][A-Za-z0-9_]*$/;
const DEPTH_MAX = 200;
const isPrimitiveName = (name: string): name is PrimitiveName => (PRIMITIVES as readonly string[]).includes(name);
const isMembers = (value: Json | undefined): value is Members =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/**
 * Adds the schema's named types to `names`. Throws an `AvroSchemaError` if it is invalid or redefines a name in
 * `taken`.
 */
export function parseAvro(text: string, names: AvroNames, taken: Set<string>): AvroType {
  let json: Json;
  try {
    json = parseExact(text) as Json;
  } catch (error) {
    throw new AvroSchemaError(`the schema is not JSON: ${error instanceof Error ? error.message : String(error)}`);
  }
  return new AvroReader(names, taken).type(json, "", "", 0);
}

class AvroReader {
  readonly #names: AvroNames;
  readonly #taken: Set<string>;

  constructor(names: AvroNames, taken: Set<string>) {
    this.#names = names;
    this.#taken = taken;
  }

  type(json: Json | undefined, namespace: string, path: string, depth: number): AvroType {
    if (depth > DEPTH_MAX) throw new AvroSchemaError(`${path}: types are nested deeper than ${DEPTH_MAX}`);
    if (typeof json === "string") return this.#byName(json, namespace, path);
    if (Array.isArray(json)) return this.#union(json as readonly Json[], namespace, path, depth);
    if (!isMembers(json)) throw schemaError(path, "a type must be a name, an object or an array");
    const { type } = json;
    if (typeof type !== "string") {
      // {"type": {"type": "string"}} is equivalent to the inner type.
      if (type === undefined) throw schemaError(path, "the type is missing");
      return this.type(type, namespace, `${path}/type`, depth + 1);
    }
    switch (type) {
      case "record":
      case "error":
        return this.#record(json, namespace, path, depth);
      case "enum":
        return this.#enum(json, namespace, path);
      case "fixed":
        return this.#fixed(json, namespace, path);
      case "array":
        return {
          kind: "array",
          items: this.type(json["items"], namespace, `${path}/items`, depth + 1),
          properties: propertiesOf(json, ["type", "items"]),
        };
      case "map":
        return {
          kind: "map",
          values: this.type(json["values"], namespace, `${path}/values`, depth + 1),
          properties: propertiesOf(json, ["type", "values"]),
        };
      default:
        if (isPrimitiveName(type)) return { kind: type, properties: propertiesOf(json, ["type"]) };
        return this.#byName(type, namespace, path);
    }
  }

  #byName(name: string, namespace: string, path: string): AvroType {
    if (isPrimitiveName(name)) return { kind: name, properties: new Map() };
    const full = fullName(name, namespace);
    const known = this.#names.get(full) ?? this.#names.get(name);
    if (known === undefined)
      throw schemaError(
        path,
        `unknown type ${full}; define it before it is used, or add a reference to the schema that defines it`,
      );
    return known;
  }

  #union(json: readonly Json[], namespace: string, path: string, depth: number): AvroType {
    const branches = json.map((item, at) => this.type(item, namespace, `${path}/${at}`, depth + 1));
    const kinds = new Set<string>();
    for (const [at, branch] of branches.entries()) {
      if (branch.kind === "union")
        throw schemaError(`${path}/${at}`, "a union must not directly contain another union");
      const kind = "name" in branch ? branch.name : branch.kind;
      if (kinds.has(kind)) throw schemaError(`${path}/${at}`, `the union has ${kind} twice`);
      kinds.add(kind);
    }
    return { kind: "union", branches };
  }

  #record(json: Members, namespace: string, path: string, depth: number): AvroRecord {
    const fields: AvroField[] = [];
    const record: AvroRecord = {
      kind: "record",
      isError: json["type"] === "error",
      fields,
      ...named(json, namespace, path, ["fields"]),
    };
    this.#define(record, path);
    if (!Array.isArray(json["fields"])) throw schemaError(path, `the record ${record.name} needs an array of fields`);
    const seen = new Set<string>();
    for (const [at, item] of (json["fields"] as readonly Json[]).entries()) {
      const field = this.#field(item, namespaceOf(record.name), `${path}/fields/${at}`, depth);
      if (seen.has(field.name))
        throw schemaError(`${path}/fields/${at}`, `the record has the field ${field.name} twice`);
      seen.add(field.name);
      fields.push(field);
    }
    return record;
  }

  #field(json: Json, namespace: string, path: string, depth: number): AvroField {
    if (!isMembers(json)) throw schemaError(path, "a field must be an object with a name and a type");
    const { name, order = "ascending", doc } = json;
    if (typeof name !== "string" || !NAME.test(name))
      throw schemaError(path, `${shown(name)} is not a valid field name`);
    if (order !== "ascending" && order !== "descending" && order !== "ignore")
      throw schemaError(path, `the order must be ascending, descending or ignore, not ${shown(order)}`);
    const type = this.type(json["type"], namespace, `${path}/type`, depth + 1);
    const defaultValue = json["default"];
    const message = defaultValue === undefined ? null : invalidDefault(type, defaultValue);
    if (message !== null) throw schemaError(path, `the default of ${name} does not fit its type: ${message}`);
    return {
      name,
      type,
      doc: typeof doc === "string" ? doc : null,
      defaultValue,
      order,
      aliases: stringsOf(json["aliases"], `${path}/aliases`),
      properties: propertiesOf(json, ["name", "type", "doc", "default", "order", "aliases"]),
    };
  }

  #enum(json: Members, namespace: string, path: string): AvroEnum {
    const symbols = stringsOf(json["symbols"], `${path}/symbols`);
    const seen = new Set<string>();
    for (const [at, symbol] of symbols.entries()) {
      if (!NAME.test(symbol)) throw schemaError(`${path}/symbols/${at}`, `${shown(symbol)} is not a valid symbol name`);
      if (seen.has(symbol)) throw schemaError(`${path}/symbols/${at}`, `the enum has ${symbol} twice`);
      seen.add(symbol);
    }
    const defaultSymbol = json["default"] ?? null;
    if (defaultSymbol !== null && (typeof defaultSymbol !== "string" || !symbols.includes(defaultSymbol)))
      throw schemaError(path, `the default ${shown(defaultSymbol)} is not one of the symbols`);
    const type: AvroEnum = {
      kind: "enum",
      symbols,
      defaultSymbol,
      ...named(json, namespace, path, ["symbols", "default"]),
    };
    this.#define(type, path);
    return type;
  }

  #fixed(json: Members, namespace: string, path: string): AvroNamed {
    const { size } = json;
    if (typeof size !== "number" || !Number.isSafeInteger(size) || size < 0)
      throw schemaError(path, `the size of a fixed must be a number of bytes, not ${shown(size)}`);
    const type = { kind: "fixed", sizeBytes: size, ...named(json, namespace, path, ["size"]) } as const;
    this.#define(type, path);
    return type;
  }

  #define(type: AvroNamed, path: string): void {
    if (this.#taken.has(type.name)) throw schemaError(path, `${type.name} is defined twice`);
    this.#taken.add(type.name);
    this.#names.set(type.name, type);
  }
}

function named(json: Members, namespace: string, path: string, more: readonly string[]) {
  const { name, doc } = json;
  const declared = json["namespace"];
  if (typeof name !== "string" || name === "") throw schemaError(path, `this ${shown(json["type"])} has no name`);
  const full = fullName(name, typeof declared === "string" ? declared : namespace);
  const message = full.split(".").find((part) => !NAME.test(part));
  if (message !== undefined)
    throw schemaError(path, `${shown(full)} is not a valid name; use letters, digits and _, separated by dots`);
  if (isPrimitiveName(full)) throw schemaError(path, `${full} is the name of a built-in Avro type`);
  return {
    name: full,
    doc: typeof doc === "string" ? doc : null,
    aliases: stringsOf(json["aliases"], `${path}/aliases`).map((alias) => fullName(alias, namespaceOf(full))),
    properties: propertiesOf(json, ["type", "name", "namespace", "doc", "aliases", ...more]),
  };
}

/** A name with dots is already qualified. */
function fullName(name: string, namespace: string): string {
  if (name.includes(".")) return name.startsWith(".") ? shortName(name) : name;
  return namespace === "" ? name : `${namespace}.${name}`;
}

function stringsOf(json: Json | undefined, path: string): readonly string[] {
  if (json === undefined) return [];
  if (!Array.isArray(json) || !json.every((item) => typeof item === "string"))
    throw schemaError(path, "expected an array of names");
  return json as readonly string[];
}

function propertiesOf(json: Members, known: readonly string[]): Properties {
  return new Map(Object.entries(json).filter(([name]) => !known.includes(name)));
}

function schemaError(path: string, message: string): AvroSchemaError {
  return new AvroSchemaError(`${path === "" ? "the schema" : path}: ${message}`);
}

function shown(value: Json | undefined): string {
  return value === undefined ? "nothing" : shortJson(value);
}
