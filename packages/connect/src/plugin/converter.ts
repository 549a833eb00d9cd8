/**
 * The converter API: converts between a record's bytes and its value. Schema Registry formats have their own
 * converters.
 */
import type { SchemaAndValue } from "./schema.ts";

export interface Converter {
  /**
   * Deserializes bytes, and throws if they are not in this format. `bytes` is null for a tombstone or a missing key.
   * Key and value converters also receive the record's headers, which may identify the schema.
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
  /** The value of `key.converter`, `value.converter` or `header.converter` that selects this converter. */
  readonly name: string;
  readonly aliases?: readonly string[];
  readonly version: string;
  readonly doc: string;
  /**
   * Creates a converter. `settings` are those with its prefix, such as `value.converter.`, with the prefix removed.
   * With `keepsUtf8`, it may return the bytes of UTF-8 text instead of a string. With `keepsZeros`, it passes the
   * trailing zeros of numbers to `keepDigits`.
   */
  create(
    settings: ReadonlyMap<string, string>,
    of: "key" | "value" | "header",
    options?: { readonly keepsUtf8?: boolean; readonly keepsZeros?: boolean },
  ): Converter;
}
