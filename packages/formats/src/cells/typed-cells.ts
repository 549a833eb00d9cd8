/** CSV cells are text. The schema decides which JSON value each one is (SR29). */
import { AvroSchema } from "../avro/avro-schema.ts";
import type { CellRow } from "../files/csv/csv-table.ts";
import { inferredCellJson, PLAIN_NUMBER } from "../files/csv/numbers.ts";
import { JsonSchemaText } from "../json-schema/json-schema.ts";
import type { ProtobufSchema } from "../protobuf/protobuf-schema.ts";
import type { ParsedSchema } from "../schema.ts";
import { avroColumns } from "./avro-columns.ts";
import { ANY_KIND, type CellKind, type Columns } from "./columns.ts";
import { jsonColumns } from "./json-columns.ts";
import { protobufColumns } from "./protobuf-columns.ts";

export interface Cells {
  /** A row, or the one cell of a key. */
  readonly row: CellRow | string;
  /** Protobuf: the message's full name; null: the first of the file. */
  readonly message: string | null;
  /** Where the schema allows a string and also a number or boolean, a cell that spells one becomes one. */
  readonly infers: boolean;
}

/** The JSON text of the value. A cell that is not of its type stays a string, so that encoding reports it. */
export function typedCells(schema: ParsedSchema, { row, message, infers }: Cells): string {
  const columns = knownColumns(schema, message);
  if (typeof row === "string") {
    if (columns.names.length === 1 && !isContainer(row))
      return typedCells(schema, { row: { names: columns.names, cells: [row] }, message, infers });
    return typed(row, columns.kindsOf(null), infers) ?? '""';
  }
  const { names, cells } = row;
  if (names === null) return `[${cells.map((text, at) => typed(text, columns.kindsOf(at), infers) ?? '""').join()}]`;
  const members = columns.membersOf(names);
  let json = "";
  for (let at = 0; at < members.length; at++) {
    const { prefix, kinds } = members[at]!;
    const value = typed(cells[at]!, kinds, infers);
    if (value !== null) json += (json && ",") + prefix + value;
  }
  return `{${json}}`;
}

interface Member {
  /** The JSON before the value, such as `"name":`. */
  readonly prefix: string;
  readonly kinds: readonly CellKind[];
}

interface KnownColumns extends Columns {
  readonly message: string | null;
  membersOf(names: readonly string[]): readonly Member[];
}

/** The rows of a file ask about the same columns, and each answer takes a search of the schema. */
const latestColumns = new WeakMap<ParsedSchema, KnownColumns>();

function knownColumns(schema: ParsedSchema, message: string | null): KnownColumns {
  const latest = latestColumns.get(schema);
  if (latest?.message === message) return latest;
  const columns = columnsOf(schema, message);
  const declared = new Set(columns.names);
  const members = new Map<string, Member>();
  const headers = new WeakMap<readonly string[], readonly Member[]>();
  const memberOf = (name: string) => ({ prefix: `${JSON.stringify(name)}:`, kinds: columns.kindsOf(name) });
  const search = (names: readonly string[]) =>
    names.map((name) => (declared.has(name) ? members.getOrInsertComputed(name, memberOf) : memberOf(name)));
  const known: KnownColumns = {
    names: columns.names,
    kindsOf: (column) => columns.kindsOf(column),
    message,
    membersOf: (names) => headers.getOrInsertComputed(names, search),
  };
  latestColumns.set(schema, known);
  return known;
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
  if (kinds.includes("number") && PLAIN_NUMBER.test(text)) return text;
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
