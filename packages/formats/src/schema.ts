/** The interface that the Avro, JSON Schema and Protobuf codecs share. */

export const SCHEMA_TYPES = ["AVRO", "JSON", "PROTOBUF"] as const;
export type SchemaType = (typeof SCHEMA_TYPES)[number];

/**
 * A reference to another schema. `name` is how the referrer names it, such as a record's full name or an import path.
 */
export interface SchemaReference {
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

export interface CompatibilityOptions {
  /** LENIENT assumes that the writer of an open JSON Schema writes no undeclared properties. */
  readonly compatibilityPolicy?: "STRICT" | "LENIENT";
}

/** Why data that was written with one schema cannot be read with another. */
export interface Difference {
  /** A code, such as READER_FIELD_MISSING_DEFAULT_VALUE. */
  readonly rule: string;
  /** The path in the reader's schema: `/fields/amount`. */
  readonly path: string;
  /** The explanation and the fix, in terms of reader and writer. */
  readonly detail: string;
}

/** A value or bytes that do not match their schema. The message starts with the path: `/items/0/price: ...`. */
export class InvalidValue {
  readonly detail: string;

  constructor(detail: string) {
    this.detail = detail;
  }
}

/** A value as JSON text for a person to edit. */
export interface EditableValue {
  readonly text: string;
  /** Protobuf: full name of the message; null: the first of the file, or another format. */
  readonly message: string | null;
}

/** How a schema that was sent is compared with a stored one. */
export interface SchemaMatch {
  /** With `normalize=true`. */
  readonly isNormal: boolean;
  /** false: it is being registered, and gets a new version unless it matches. */
  readonly isLookup: boolean;
}

/** Implemented by each of the three formats. */
export interface ParsedSchema {
  readonly type: SchemaType;
  /** The full name of the top-level type, such as `shop.Order`, if it has one. */
  readonly name: string | null;
  /** The canonical text, which the registry stores. */
  readonly text: string;
  /** Why it is rejected as a new version, although a stored one can be used (SR53). */
  readonly violation?: string | null;
  /** Whether it is the same schema as a stored one whose `text` differs (SR57). */
  matches?(stored: ParsedSchema, match: SchemaMatch): boolean;
  /** The text for `normalize=true`, which is equal for equivalent schemas. */
  normalized(): string;
  /** Empty if this schema can read every value of `writer`. */
  differencesFrom(writer: ParsedSchema, settings: CompatibilityOptions): readonly Difference[];
  /** Encodes a value, without the schema id prefix. */
  encode(value: unknown): Uint8Array | InvalidValue;
  /** Parses JSON text for `encode`, where `parseExact` would lose something that the format keeps. */
  parseJson?(text: string): unknown;
  /** Decodes the bytes after the prefix. `name` is the value's type, if the schema has several. */
  decode(bytes: Uint8Array): { readonly value: unknown; readonly name?: string } | InvalidValue;
  /** Formats that store JSON take and give its text, which keeps every digit. Used instead of `encode` and `decode`. */
  encodeText?(json: string): Uint8Array | InvalidValue;
  decodeText?(bytes: Uint8Array): string | InvalidValue;
  /** Unlike `decode`, keeps what encoding needs to give the same value again (SR27). */
  decodeForEdit(bytes: Uint8Array): EditableValue | InvalidValue;
  /** `value` is the parsed `edited.text`. */
  encodeEdited(value: unknown, edited: EditableValue): Uint8Array | InvalidValue;
  /** The text for the REST API's `format` parameter, or null if this schema type has no such format. */
  formatted(format: string): string | null;
}

/** A referenced schema. In a list, each one follows the schemas that it refers to. */
export interface ResolvedReference {
  readonly name: string;
  readonly text: string;
}
