/** JSON Schema as one of the registry's formats. Values stay JSON; the schema says which. */
import { parseExact } from "@vitrine/core";
import { formatExact } from "../value-json.ts";
import { compactJson, stableJson } from "../stable-json.ts";
import {
  type Difference,
  type EditableValue,
  type ParsedSchema,
  type RegistrySettings,
  type ResolvedReference,
  ValueFault,
} from "../words.ts";
import { jsonDifferences } from "./differences.ts";
import { Documents, isSchema, type JsonSchema, textOf } from "./documents.ts";
import { checkJsonSchema, compileJsonSchema, JsonSchemaFault } from "./validate.ts";

export class JsonSchemaText implements ParsedSchema {
  readonly type = "JSON";
  readonly name: string | null;
  readonly text: string;
  readonly #root: JsonSchema;
  readonly #references: ReadonlyMap<string, JsonSchema>;
  #documents: Documents | null = null;
  #validate: ((value: unknown) => string | null) | null = null;

  constructor(text: string, root: JsonSchema, references: ReadonlyMap<string, JsonSchema>) {
    this.text = text;
    this.#root = root;
    this.name = textOf(root, "title") || null;
    this.#references = references;
  }

  normalized(): string {
    return stableJson(parseExact(this.text));
  }

  differencesFrom(
    writer: ParsedSchema,
    { compatibilityPolicy: policy = "STRICT" }: Pick<RegistrySettings, "compatibilityPolicy">,
  ): readonly Difference[] {
    if (!(writer instanceof JsonSchemaText)) return [];
    return jsonDifferences({ reader: this.documents, writer: writer.documents, policy }, this.#root, writer.#root);
  }

  get documents(): Documents {
    return (this.#documents ??= new Documents(new Map([["", this.#root], ...this.#references])));
  }

  formatted(): null {
    return null;
  }

  encode(value: unknown): Uint8Array | ValueFault {
    const text = formatExact(value);
    // Ajv knows no bigints; the bytes keep every digit.
    const wrong = this.#check(JSON.parse(text));
    return wrong === null ? Buffer.from(text) : new ValueFault(wrong);
  }

  decode(bytes: Uint8Array): { readonly value: unknown } | ValueFault {
    try {
      return { value: parseExact(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString()) };
    } catch (error) {
      return new ValueFault(`the value is not JSON: ${error instanceof Error ? error.message : String(error)}`);
    }
  }

  decodeForEdit(bytes: Uint8Array): EditableValue | ValueFault {
    const read = this.decode(bytes);
    return read instanceof ValueFault ? read : { text: Buffer.from(bytes).toString(), message: null };
  }

  /** The text is validated and stored as it is, with its whitespace and its spelling of numbers. */
  encodeEdited(_value: unknown, { text }: EditableValue): Uint8Array | ValueFault {
    const wrong = this.#check(JSON.parse(text));
    return wrong === null ? Buffer.from(text) : new ValueFault(wrong);
  }

  #check(value: unknown): string | null {
    try {
      this.#validate ??= compileJsonSchema(this.#root, this.#references);
    } catch (error) {
      if (error instanceof JsonSchemaFault) return `the schema itself cannot be used: ${error.message}`;
      throw error;
    }
    return this.#validate(value);
  }
}

/** The schema, or a sentence. */
export function parseJsonSchema(text: string, references: readonly ResolvedReference[]): JsonSchemaText | string {
  const root = readSchema(text);
  if (typeof root === "string") return root;
  const wrong = checkJsonSchema(root.schema);
  if (wrong !== null) return `the schema is no JSON Schema: ${wrong}`;
  const known = new Map<string, JsonSchema>();
  for (const reference of references) {
    const read = readSchema(reference.text);
    if (typeof read !== "string") known.set(reference.name, read.schema);
  }
  return new JsonSchemaText(compactJson(text), root.schema, known);
}

function readSchema(text: string): { readonly schema: JsonSchema } | string {
  try {
    const schema: unknown = JSON.parse(text);
    return isSchema(schema) ? { schema } : "a JSON Schema is an object, true or false";
  } catch (error) {
    return `the schema is not JSON: ${error instanceof Error ? error.message : String(error)}`;
  }
}
