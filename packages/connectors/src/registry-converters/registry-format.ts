/** The interface between the registry converter and one format. A conversion error is thrown with the value's path. */
import type { ConnectValue, Schema, SchemaAndValue } from "@vitrine/connect/plugin";
import type { ParsedSchema, SchemaType } from "@vitrine/formats/codecs";

export interface RegistryFormat {
  readonly type: SchemaType;
  /** The schema as the registry gets it. `history`: the subject's versions, newest first. */
  textOf(schema: Schema, history?: readonly ParsedSchema[]): string;
  /** How many of the subject's versions `textOf` needs; absent: none. */
  historyDepth?(schema: Schema): number;
  /** For a schema that the registry rejects after `latest`: a wider one that holds the same values (IO103). */
  widened?(schema: Schema, latest: ParsedSchema): { readonly text: string; readonly writtenAs: Schema };
  /** Returns a function that encodes values, with or without a Connect schema, in the registered schema. */
  writer(registered: ParsedSchema): WritesValue;
  reader(registered: ParsedSchema): ReadsValue;
}

/** `digits`: the original text of a value that is a number and that a double does not hold. */
export type WritesValue = (schema: Schema | null, value: ConnectValue, digits?: string) => Uint8Array;
export type ReadsValue = (bytes: Uint8Array) => SchemaAndValue;
