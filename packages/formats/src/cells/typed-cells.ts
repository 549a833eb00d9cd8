/** CSV cells are text. The schema decides which JSON value each one is (SR29). */
import { AvroSchema } from "../avro/avro-schema.ts";
import { inferredCellJson } from "../files/csv/numbers.ts";
import { JsonSchemaText } from "../json-schema/json-schema.ts";
import type { ProtobufSchema } from "../protobuf/protobuf-schema.ts";
import type { ParsedSchema } from "../schema.ts";
import { avroColumns } from "./avro-columns.ts";
import { ANY_KIND, type CellKind, type Columns } from "./columns.ts";
import { jsonColumns } from "./json-columns.ts";
import { protobufColumns } from "./protobuf-columns.ts";

export interface Cells {
  /** JSON text: an object or array of strings for a row, or one string for a key. */
  readonly json: string;
  /** Protobuf: the message's full name; null: the first of the file. */
  readonly message: string | null;
  /** Where the schema allows a string and also a number or boolean, a cell that spells one becomes one. */
  readonly infers: boolean;
}

/** The JSON text of the value. A cell that is not of its type stays a string, so that encoding reports it. */
export function typedCells(schema: ParsedSchema, { json, message, infers }: Cells): string {
  const columns = knownColumns(schema, message);
  const cells = JSON.parse(json) as string | readonly string[] | Readonly<Record<string, string>>;
  const object = (entries: readonly (readonly [string, string])[]) => {
    let members = "";
    for (const [name, text] of entries) {
      const value = typed(text, columns.kindsOf(name), infers);
      if (value !== null) members += `${members && ","}${JSON.stringify(name)}:${value}`;
    }
    return `{${members}}`;
  };
  if (typeof cells === "string") {
    const [only, second] = columns.names;
    if (only !== undefined && second === undefined && !isContainer(cells)) return object([[only, cells]]);
    return typed(cells, columns.kindsOf(null), infers) ?? '""';
  }
  if (!Array.isArray(cells)) return object(Object.entries(cells));
  return `[${(cells as readonly string[]).map((text, at) => typed(text, columns.kindsOf(at), infers) ?? '""').join(",")}]`;
}

/** The rows of a file ask about the same columns, and each answer takes a search of the schema. */
const latestColumns = new WeakMap<ParsedSchema, Columns & { readonly message: string | null }>();

function knownColumns(schema: ParsedSchema, message: string | null): Columns {
  const latest = latestColumns.get(schema);
  if (latest?.message === message) return latest;
  const columns = columnsOf(schema, message);
  const names = new Set(columns.names);
  const known = new Map<string, readonly CellKind[]>();
  const search = (column: string | number | null) => columns.kindsOf(column);
  const kindsOf: Columns["kindsOf"] = (column) =>
    typeof column === "string" && names.has(column) ? known.getOrInsertComputed(column, search) : search(column);
  latestColumns.set(schema, { names: columns.names, kindsOf, message });
  return { names: columns.names, kindsOf };
}

function columnsOf(schema: ParsedSchema, message: string | null): Columns {
  if (schema instanceof AvroSchema) return avroColumns(schema.root);
  if (schema instanceof JsonSchemaText) return jsonColumns(schema.documents);
  return protobufColumns((schema as ProtobufSchema).message(message));
}

const NUMBER = /^\s*(?:\+|(-))?(?=\.?\d)(\d*)(?:\.(\d*))?([eE][+-]?\d+)?\s*$/;

/** null: the field is absent, and takes its default. */
function typed(text: string, kinds: readonly CellKind[], infers: boolean): string | null {
  if (infers && ANY_KIND.every((kind) => kinds.includes(kind))) return inferredCellJson(text);
  if (kinds.includes("string")) {
    if (!infers) return JSON.stringify(text);
    const isNumber = kinds.includes("number") && /^-?\d+(?:\.\d+)?$/.test(text) && String(Number(text)) === text;
    const isBoolean = kinds.includes("boolean") && /^(?:true|false|TRUE|FALSE)$/.test(text);
    return isNumber || isBoolean ? text.toLowerCase() : JSON.stringify(text);
  }
  if (text === "") return kinds.includes("null") ? "null" : null;
  const number = kinds.includes("number") ? NUMBER.exec(text) : null;
  if (number !== null) {
    const [, minus = "", whole = "", fraction = "", exponent = ""] = number;
    return `${minus}${whole.replace(/^0+/, "") || "0"}${fraction && `.${fraction}`}${exponent}`;
  }
  const word = text.trim().toLowerCase();
  if (kinds.includes("boolean") && /^(?:true|false|1|0)$/.test(word)) return String(word === "true" || word === "1");
  return kinds.includes("container") && isContainer(text) ? text : JSON.stringify(text);
}

function isContainer(text: string): boolean {
  if (!/^\s*[[{]/.test(text)) return false;
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
