/** How the bytes of a record become a value, and back. Formats that need a schema registry bring their own. */
import type { SchemaAndValue } from "./schema.ts";

export interface Converter {
  /**
   * `null` bytes: the record has no value (a tombstone), or no key. Throws if they are not in this format.
   * Key and value converters also get the record's headers, which may name the schema.
   */
  toConnect(
    topic: string,
    bytes: Uint8Array | null,
    headers?: readonly { readonly key: string; readonly value: Uint8Array | null }[],
  ): SchemaAndValue | Promise<SchemaAndValue>;
  fromConnect(topic: string, data: SchemaAndValue): Uint8Array | null | Promise<Uint8Array | null>;
}

export interface ConverterPlugin {
  readonly type: "converter";
  /** What `value.converter` says. */
  readonly name: string;
  readonly aliases?: readonly string[];
  readonly version: string;
  readonly doc: string;
  /** `settings` are those below `value.converter.`, without that beginning. */
  create(settings: ReadonlyMap<string, string>, of: "key" | "value" | "header"): Converter;
}
