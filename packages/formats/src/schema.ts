/** The interface that the Avro, JSON Schema and Protobuf codecs share. */

export const SCHEMA_TYPES = ["AVRO", "JSON", "PROTOBUF"] as const;
export type SchemaType = (typeof SCHEMA_TYPES)[number];

/** A schema that another one uses: `name` is what it is called there, for example a record's full name or the path of an import. */
export interface SchemaReference {
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

export interface CompatibilityOptions {
  /** LENIENT: an open JSON Schema says nothing about properties that it does not name. */
  readonly compatibilityPolicy?: "STRICT" | "LENIENT";
}

/** Why data that was written with one schema cannot be read with another. */
export interface Difference {
  /** For programs: READER_FIELD_MISSING_DEFAULT_VALUE. */
  readonly rule: string;
  /** Where in the reading schema: `/fields/amount`. */
  readonly path: string;
  /** For people, in terms of reader and writer: what it is, and what would help. */
  readonly detail: string;
}

/** A value or bytes that do not match their schema. The message starts with the path: `/items/0/price: ...`. */
export class ValueFault {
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

/** A schema that was understood. The three formats implement it. */
export interface ParsedSchema {
  readonly type: SchemaType;
  /** What it calls a value: `shop.Order`; null: nothing. */
  readonly name: string | null;
  /** As it is kept: one text for all spellings with other white space and order. */
  readonly text: string;
  /** Why it is rejected as a new version, although a stored one can be used (SR53). */
  readonly violation?: string | null;
  /** Whether it is the same schema as a stored one whose `text` differs (SR57). */
  matches?(stored: ParsedSchema, match: SchemaMatch): boolean;
  /** One text for all that mean the same. */
  normalized(): string;
  /** Nothing, where this schema reads all that `writer` can write. */
  differencesFrom(writer: ParsedSchema, settings: CompatibilityOptions): readonly Difference[];
  /** Bytes of a value, without the frame that names the schema. */
  encode(value: unknown): Uint8Array | ValueFault;
  /** Parses JSON text for `encode`, where `parseExact` would lose something that the format keeps. */
  parseJson?(text: string): unknown;
  /** The value in the bytes behind the frame. `name`: its type, where the schema has several. */
  decode(bytes: Uint8Array): { readonly value: unknown; readonly name?: string } | ValueFault;
  /** Formats that store JSON take and give its text, which keeps every digit. Used instead of `encode` and `decode`. */
  encodeText?(json: string): Uint8Array | ValueFault;
  decodeText?(bytes: Uint8Array): string | ValueFault;
  /** Unlike `decode`, keeps what encoding needs to give the same value again (SR27). */
  decodeForEdit(bytes: Uint8Array): EditableValue | ValueFault;
  /** `value` is the parsed `edited.text`. */
  encodeEdited(value: unknown, edited: EditableValue): Uint8Array | ValueFault;
  /** The text in a form that a client asked for by name; null: this type has no such form. */
  formatted(format: string): string | null;
}

/** The schemas that one refers to, in the order of its references, theirs before them. */
export interface ResolvedReference {
  readonly name: string;
  readonly text: string;
}
