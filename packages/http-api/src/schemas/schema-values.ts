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

/**
 * `fault`: what does not fit the schema, with its path in the value. With `unfinished`, the value was not checked:
 * it needs more than the time budget, or the server is busy.
 */
export type Encoded =
  | { readonly bytes: Uint8Array }
  | { readonly fault: string; readonly unfinished?: "budget" | "busy" };

/** One result for each input. A call costs about as much as a hundred values, so pass all that are at hand. */
export interface ValueWriter {
  encode(jsons: readonly string[]): Promise<readonly Encoded[]>;
  /** The inverse of `decodeForEdit`. */
  encodeEdited(
    edited: readonly { readonly text: string; readonly message: string | null }[],
  ): Promise<readonly Encoded[]>;
}

export interface SchemaValues {
  /** Keys or values as text that keeps what plain JSON would lose: union branches, the message type, whitespace. */
  decodeForEdit(topic: string, values: readonly Uint8Array[]): Promise<DecodeReply["items"]>;
  /** `said`: `latest` of the topic's own subject, an id, or `SUBJECT:VERSION`. A refusal has the registry's code, whose first three digits are a status. */
  writerFor(topic: string, said: string): Promise<ValueWriter | { readonly code: number; readonly message: string }>;
  /** One result for each value: null if it names no schema. */
  decode(topic: string, values: readonly Uint8Array[]): Promise<readonly (ReadValue | null)[]>;
}
