/** Avro as one of the registry's formats. */
import { formatEditable } from "../json/stringify.ts";
import {
  type Difference,
  type EditableValue,
  type ParsedSchema,
  type ResolvedReference,
  InvalidValue,
} from "../schema.ts";
import { AvroDecodeError, decodeAvro } from "./decode-value.ts";
import { avroDifferences } from "./differences.ts";
import { AvroEncodeError, encodeAvro } from "./encode-value.ts";
import { type AvroInput, parseAvroInput } from "./input.ts";
import { AvroSchemaError, type AvroNames, parseAvro } from "./parse.ts";
import { printAvro } from "./print.ts";
import { type AvroType, isNamed } from "./types.ts";

export class AvroSchema implements ParsedSchema {
  readonly type = "AVRO";
  readonly name: string | null;
  readonly root: AvroType;
  readonly text: string;
  readonly #defined: readonly string[];

  constructor(root: AvroType, defined: readonly string[]) {
    this.root = root;
    this.name = isNamed(root) ? root.name : null;
    this.#defined = defined;
    this.text = printAvro(root, { defined, sorted: false });
  }

  normalized(): string {
    return printAvro(this.root, { defined: this.#defined, sorted: true });
  }

  differencesFrom(writer: ParsedSchema): readonly Difference[] {
    return writer instanceof AvroSchema ? avroDifferences(this.root, writer.root) : [];
  }

  parseJson(text: string): unknown {
    return parseAvroInput(text);
  }

  encode(value: unknown, unions: "plain" | "named" = "plain"): Uint8Array | InvalidValue {
    try {
      return encodeAvro(this.root, value as AvroInput, unions);
    } catch (error) {
      if (error instanceof AvroEncodeError) return new InvalidValue(error.message);
      throw error;
    }
  }

  decode(bytes: Uint8Array, unions: "plain" | "named" = "plain"): { readonly value: unknown } | InvalidValue {
    try {
      return { value: decodeAvro(this.root, bytes, unions) };
    } catch (error) {
      if (error instanceof AvroDecodeError) return new InvalidValue(error.message);
      throw error;
    }
  }

  decodeForEdit(bytes: Uint8Array): EditableValue | InvalidValue {
    const read = this.decode(bytes, "named");
    return read instanceof InvalidValue ? read : { text: formatEditable(read.value), message: null };
  }

  encodeEdited(value: unknown): Uint8Array | InvalidValue {
    return this.encode(value, "named");
  }

  /** `resolved`: with the types of its references written out. */
  formatted(format: string): string | null {
    return format === "resolved" ? printAvro(this.root, { defined: [], sorted: false }) : null;
  }
}

/** Returns the schema, or an error message. */
export function parseAvroSchema(text: string, references: readonly ResolvedReference[]): AvroSchema | string {
  const names: AvroNames = new Map();
  try {
    for (const reference of references) {
      // Two references may define the same type. Each uses its own definition, and other schemas use the first.
      const found = new Map(names);
      parseAvro(reference.text, found, new Set());
      for (const [name, type] of found) if (!names.has(name)) names.set(name, type);
    }
    const defined = [...names.keys()];
    return new AvroSchema(parseAvro(text, names, new Set(defined)), defined);
  } catch (error) {
    if (error instanceof AvroSchemaError) return error.message;
    throw error;
  }
}
