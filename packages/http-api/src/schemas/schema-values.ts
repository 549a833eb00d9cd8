/**
 * The schema registry interface that the HTTP API uses. Values are JSON over HTTP and are stored in the serializers'
 * wire format.
 */
import type { CellRow } from "@vitrine/formats/csv";
import type { Identity } from "@vitrine/http-server";
import type { DecodeReply } from "@vitrine/api";

export interface SchemaOfValue {
  readonly id: number;
  readonly type: string;
  readonly subject: string;
  readonly version: number;
  /** The full type name, such as `shop.Order`, if the schema has one. */
  readonly name: string | null;
}

/** `fault`: why a value that names a schema cannot be read. `isUnfinished`: decoding ran out of time or memory. */
export type ReadValue =
  | { readonly schema: SchemaOfValue; readonly json: string }
  | { readonly fault: string; readonly isUnfinished?: true };

/**
 * `fault` describes the schema violation, with its path in the value. With `unfinished`, the value was not checked,
 * because it exceeded the time budget or the server is busy.
 */
export type Encoded =
  | { readonly bytes: Uint8Array }
  | { readonly fault: string; readonly unfinished?: "budget" | "busy" };

/** Returns one result per input. A call's overhead equals about a hundred values, so batch them. */
export interface ValueWriter {
  encode(jsons: readonly string[]): Promise<readonly Encoded[]>;
  /** The inverse of `decodeForEdit`. */
  encodeEdited(
    edited: readonly { readonly text: string; readonly message: string | null }[],
  ): Promise<readonly Encoded[]>;
  /** CSV rows or key cells. The schema gives their types. */
  encodeCells(rows: readonly (CellRow | string)[], infers: boolean): Promise<readonly Encoded[]>;
  /** For a record that names its schema in a header: splits encoded bytes into that header and the rest. */
  withHeader(bytes: Uint8Array): { readonly header: Uint8Array; readonly bytes: Uint8Array };
}

export type RecordPart = "key" | "value";

/** Whether a topic's keys and values have a schema, in the subjects `TOPIC-key` and `TOPIC-value`. */
export type SchemaParts = Readonly<Record<RecordPart, boolean>>;

interface CallerOption {
  /** Schemas that it may not read from the registry are treated as unknown. By default, all may be used. */
  readonly caller?: Identity;
}

export interface WriterOptions extends CallerOption {
  readonly part: RecordPart;
  /** Protobuf: the message's full name; null: the first of the file. */
  readonly message: string | null;
}

interface DecodeOptions extends CallerOption {
  readonly part: RecordPart;
  /** For each key or value, its record's schema id header. */
  readonly headers: readonly (Uint8Array | null)[];
}

export interface SchemaValues {
  /** It includes every acknowledged registration, is mostly known without a wait, and never rejects. */
  partsOf(topic: string): SchemaParts | Promise<SchemaParts>;
  /** Keys or values as text that keeps what plain JSON would lose: union branches, the message type, whitespace. */
  decodeForEdit(topic: string, values: readonly Uint8Array[], options: DecodeOptions): Promise<DecodeReply["items"]>;
  /**
   * `selector`: `latest` of the topic's own subject, an id, or `SUBJECT:VERSION`. An error has the registry's code,
   * whose first three digits are a status.
   */
  writerFor(
    topic: string,
    selector: string,
    options: WriterOptions,
  ): Promise<ValueWriter | { readonly code: number; readonly message: string }>;
  /** One result for each key or value: null if it names no schema. */
  decode(topic: string, values: readonly Uint8Array[], options: DecodeOptions): Promise<readonly (ReadValue | null)[]>;
  /** The subjects with a version that is not deleted, or why they cannot be read. */
  subjects(options?: CallerOption): Promise<readonly string[] | { readonly message: string }>;
  /** Whether any schema is stored, even one that is soft-deleted or hidden from the caller. */
  holdsSchemas(): Promise<boolean | { readonly message: string }>;
  /** Whether one of the topic's keys may decode to this text. */
  mayDecodeToKey(topic: string, text: string): Promise<boolean>;
}
