/**
 * Everything that a server does with a parsed schema. A task may run in another thread, so its input and output are
 * plain data. It may be interrupted and run again, so it changes no state outside the schema object.
 */
import { DIFFERENCES_MAX, truncated } from "@vitrine/formats/budget";
import { type Cells, typedCells } from "@vitrine/formats/cells";
import { formatEditable, parseExact } from "@vitrine/formats/json";
import {
  type Difference,
  type EditableValue,
  type ParsedSchema,
  type SchemaMatch,
  InvalidValue,
} from "@vitrine/formats/schema";
import type { RegistrySettings } from "../types.ts";
import type { SchemaSource } from "./schema-source.ts";

/** The schema or the value is invalid. */
export interface Invalid {
  readonly fault: string;
}

type Encoded = { readonly bytes: Uint8Array } | Invalid;

/** The bytes in these tasks have no frame. */
export const TASKS = {
  describe: ({ name, text, violation }: ParsedSchema, _input: null) => ({
    name,
    text,
    violation: violation ? truncated(violation) : null,
  }),
  match: (sent: ParsedSchema, match: SchemaMatch, stored: ParsedSchema) => ({
    isSame: sent.matches?.(stored, match) ?? false,
  }),
  normalize: (schema: ParsedSchema, _input: null) => ({ text: schema.normalized() }),
  format: (schema: ParsedSchema, format: string) => ({ text: schema.formatted(format) }),
  compare,
  encode: encodePlain,
  encodeEdited,
  encodeCells,
  decode,
  decodeForEdit,
};

export type TaskName = keyof typeof TASKS;
export type TaskInput<Name extends TaskName> = Parameters<(typeof TASKS)[Name]>[1];
export type TaskOutput<Name extends TaskName> = ReturnType<(typeof TASKS)[Name]> | Invalid;

function compare(
  reader: ParsedSchema,
  settings: Pick<RegistrySettings, "compatibilityPolicy">,
  writer: ParsedSchema,
): { readonly differences: readonly Difference[] } {
  const found = reader.differencesFrom(writer, settings).slice(0, DIFFERENCES_MAX);
  return { differences: found.map((one) => ({ ...one, path: truncated(one.path), detail: truncated(one.detail) })) };
}

function encoded(bytes: Uint8Array | InvalidValue): Encoded {
  return bytes instanceof InvalidValue ? { fault: bytes.detail } : { bytes };
}

function encode(schema: ParsedSchema, json: string, toBytes: ParsedSchema["encode"]): Encoded {
  let value: unknown;
  try {
    value = schema.parseJson === undefined ? parseExact(json) : schema.parseJson(json);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return { fault: "a value with a schema must be sent as JSON" };
  }
  return encoded(toBytes(value));
}

function encodePlain(schema: ParsedSchema, json: string): Encoded {
  if (schema.encodeText !== undefined) return encoded(schema.encodeText(json));
  return encode(schema, json, (value) => schema.encode(value));
}

function encodeCells(schema: ParsedSchema, cells: Cells): Encoded {
  const [text, { message }] = [typedCells(schema, cells), cells];
  return message === null ? encodePlain(schema, text) : encodeEdited(schema, { text, message });
}

function encodeEdited(schema: ParsedSchema, edited: EditableValue): Encoded {
  return encode(schema, edited.text, (value) => schema.encodeEdited(value, edited));
}

function decode(
  schema: ParsedSchema,
  bytes: Uint8Array,
): { readonly json: string; readonly name: string | null } | Invalid {
  const read = schema.decodeText?.(bytes) ?? schema.decode(bytes);
  if (typeof read === "string") return { json: read, name: schema.name };
  return read instanceof InvalidValue
    ? { fault: read.detail }
    : { json: formatEditable(read.value), name: read.name ?? schema.name };
}

/** `exact`: encoding the text gives the same bytes. */
function decodeForEdit(
  schema: ParsedSchema,
  bytes: Uint8Array,
): (EditableValue & { readonly exact: boolean; readonly name: string | null }) | Invalid {
  const read = schema.decodeForEdit(bytes);
  if (read instanceof InvalidValue) return { fault: read.detail };
  const again = encodeEdited(schema, read);
  return {
    ...read,
    name: read.message ?? schema.name,
    exact: "bytes" in again && Buffer.compare(again.bytes, bytes) === 0,
  };
}

export interface Work<Name extends TaskName> {
  /** Owners take turns, and a slow one moves to a thread as a whole: a schema id, or a subject. */
  readonly owner: string;
  readonly task: Name;
  readonly schema: SchemaSource;
  readonly other?: SchemaSource | undefined;
}

/** May throw to abandon the decision. */
export type RunTask = <Name extends TaskName>(
  work: Omit<Work<Name>, "owner">,
  input: TaskInput<Name>,
) => TaskOutput<Name>;
