/** JSON Schema as one of the registry's formats. Values stay JSON, and the schema validates them. */
import { isUtf8 } from "node:buffer";
import { parseExact } from "../json/parse.ts";
import { formatExact } from "../json/stringify.ts";
import { compactJson, stableJson } from "../json/stable-json.ts";
import {
  type Difference,
  type EditableValue,
  type ParsedSchema,
  type CompatibilityOptions,
  type ResolvedReference,
  InvalidValue,
} from "../schema.ts";
import { jsonDifferences } from "./differences.ts";
import { Documents, isSchema, type JsonSchema, textOf } from "./documents.ts";
import { type ExactJson, isJsonObject, parseJsonExactly, readJson } from "./json-text.ts";
import { draftOf } from "./validation/drafts.ts";
import { checkJsonSchema, Validator } from "./validation/validator.ts";

export class JsonSchemaText implements ParsedSchema {
  readonly type = "JSON";
  readonly name: string | null;
  readonly text: string;
  /** With exact numbers. */
  readonly #root: JsonSchema;
  readonly #references: readonly ResolvedReference[];
  #documents: Documents | null = null;
  #validator: Validator | null = null;

  constructor(text: string, root: JsonSchema, references: readonly ResolvedReference[]) {
    this.text = text;
    this.#root = root;
    this.name = textOf(root, "title") || null;
    this.#references = references;
  }

  normalized(): string {
    return stableJson(this.#root);
  }

  differencesFrom(
    writer: ParsedSchema,
    { compatibilityPolicy: policy = "STRICT" }: CompatibilityOptions,
  ): readonly Difference[] {
    if (!(writer instanceof JsonSchemaText)) return [];
    const sides = { reader: this.documents, writer: writer.documents, policy };
    return jsonDifferences(sides, sides.reader.follow("#", "")!.schema, sides.writer.follow("#", "")!.schema);
  }

  /** With numbers as doubles. */
  get documents(): Documents {
    return (this.#documents ??= new Documents(
      schemasOf([{ name: "", text: this.text }, ...this.#references], (text) => JSON.parse(text)),
    ));
  }

  formatted(): null {
    return null;
  }

  encode(value: unknown): Uint8Array | InvalidValue {
    return this.encodeText(formatExact(value));
  }

  encodeText(json: string): Uint8Array | InvalidValue {
    const read = this.#validated(json);
    if (read instanceof InvalidValue) return read;
    // To consumers of draft 4, `1.0` is not an integer; `1` is.
    return Buffer.from(draftOf(this.#root) === 4 ? JSON.stringify(read.value) : read.compact);
  }

  decode(bytes: Uint8Array): { readonly value: unknown } | InvalidValue {
    return decoding(bytes, (text) => ({ value: parseExact(text) }));
  }

  decodeText(bytes: Uint8Array): string | InvalidValue {
    return decoding(bytes, (text) => readJson(text).compact);
  }

  /** The value has `JsonNumber`s. */
  decodeExact(bytes: Uint8Array, validates: boolean): { readonly value: unknown } | InvalidValue {
    const read = decoding(bytes, (text) => ({ value: parseJsonExactly(text) }));
    return read instanceof InvalidValue || !validates ? read : (this.#check(read.value) ?? read);
  }

  decodeForEdit(bytes: Uint8Array): EditableValue | InvalidValue {
    const read = this.decode(bytes);
    return read instanceof InvalidValue ? read : { text: Buffer.from(bytes).toString(), message: null };
  }

  /** The text is validated and stored as it is, with its white space. */
  encodeEdited(_value: unknown, { text }: EditableValue): Uint8Array | InvalidValue {
    const read = this.#validated(text);
    if (read instanceof InvalidValue) return read;
    return Buffer.from(text.isWellFormed() ? text : JSON.stringify(read.value));
  }

  #validated(json: string): ExactJson | InvalidValue {
    let read: ExactJson;
    try {
      read = readJson(json);
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      return new InvalidValue("a value with a schema must be sent as JSON");
    }
    return this.#check(read.value) ?? read;
  }

  #check(value: unknown): InvalidValue | null {
    this.#validator ??= new Validator(this.#root, schemasOf(this.#references, parseJsonExactly));
    const message = this.#validator.validate(value);
    return message === null ? null : new InvalidValue(message);
  }
}

/** The schema, or why it is invalid. */
export function parseJsonSchema(text: string, references: readonly ResolvedReference[]): JsonSchemaText | string {
  let root: unknown;
  try {
    root = parseJsonExactly(text);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return `the schema is not JSON: ${error.message}`;
  }
  if (typeof root !== "boolean" && !isJsonObject(root)) return "a JSON Schema must be an object, true or false";
  const message = checkJsonSchema(root);
  if (message !== null) return `the schema is not a valid JSON Schema: ${message}`;
  return new JsonSchemaText(compactJson(text), root, references);
}

/** By name. References in other formats are left out. */
function schemasOf(texts: readonly ResolvedReference[], parse: (text: string) => unknown): Map<string, JsonSchema> {
  const schemas = new Map<string, JsonSchema>();
  for (const { name, text } of texts)
    try {
      const schema = parse(text);
      if (isSchema(schema)) schemas.set(name, schema);
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
    }
  return schemas;
}

function decoding<Read>(bytes: Uint8Array, read: (text: string) => Read): Read | InvalidValue {
  if (!isUtf8(bytes)) return new InvalidValue("the value is not JSON: it is not valid UTF-8");
  try {
    return read(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString());
  } catch (error) {
    return new InvalidValue(`the value is not JSON: ${error instanceof Error ? error.message : String(error)}`);
  }
}
