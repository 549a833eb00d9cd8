/** What HTTP needs of a schema registry: values go in and come out as JSON, and lie in the log as serializers write them. */
import type { DecodeReply } from "@vitrine/api";

export interface SchemaOfValue {
  readonly id: number;
  readonly type: string;
  readonly subject: string;
  readonly version: number;
  /** What the schema calls it: `shop.Order`; null: nothing. */
  readonly name: string | null;
}

/** `fault`: why a value that names a schema cannot be read. */
export type ReadValue = { readonly schema: SchemaOfValue; readonly json: string } | { readonly fault: string };

export interface ValueWriter {
  /** `fault`: what does not fit the schema, with its place in the value. */
  encode(json: string): { readonly bytes: Uint8Array } | { readonly fault: string };
  /** The inverse of `decodeForEdit`. */
  encodeEdited(edited: { readonly text: string; readonly message: string | null }): ReturnType<ValueWriter["encode"]>;
}

export interface SchemaValues {
  /** Keys or values as text that keeps what plain JSON would lose: union branches, the message type, whitespace. */
  decodeForEdit(topic: string, values: readonly Uint8Array[]): Promise<DecodeReply["items"]>;
  /** `said`: `latest` of the topic's own subject, an id, or `SUBJECT:VERSION`. A refusal has the registry's code, whose first three digits are a status. */
  writerFor(topic: string, said: string): Promise<ValueWriter | { readonly code: number; readonly message: string }>;
  /** What reads these values: null for one that names no schema. */
  reader(topic: string, values: readonly (Uint8Array | null)[]): Promise<(value: Uint8Array) => ReadValue | null>;
}
