import type { Header } from "@vitrine/streams";
import type { Row } from "../values/value.ts";

/** Converts between the bytes of a key or value and the columns that it was created for. Both throw `ValueError`. */
export interface RowCodec {
  /** Throws Streams' `RetriableError` if the Schema Registry is unavailable. */
  decode(bytes: Uint8Array, headers: readonly Header[]): Row;
  /** Null for an unwrapped NULL, and for the format NONE. */
  encode(row: Row): Uint8Array | null;
  /** Optional, for speed: the same conversions with one character per byte, the form in which stores hold data. */
  readonly toBinaryString?: (row: Row) => string | null;
  readonly fromBinaryString?: (bytes: string, headers?: readonly Header[]) => Row;
}
