import type { SchemaCodec } from "../codec.ts";
import { Writer } from "../writer.ts";

const writer = new Writer();

/** Encodes a coordinator record's key or value after an int16 prefix: the type for a key, the version for a value. */
export function encodePrefixed<T>(codec: SchemaCodec<T>, prefix: number, message: T, version: number): Uint8Array {
  writer.reset();
  writer.int16(prefix);
  codec.write(writer, message, version);
  return writer.finish();
}
