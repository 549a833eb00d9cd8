/** Codecs for formats that are UTF-8 text. */
import { isUtf8 } from "node:buffer";
import { utf8Of } from "@vitrine/protocol";
import { STRING_SERDE } from "@vitrine/streams/shared-serdes";
import { ValueError } from "../language/errors.ts";
import type { Row } from "../values/value.ts";
import type { RowCodec } from "./codec.ts";

export function decodeUtf8(bytes: Uint8Array): string {
  const text = utf8Of(bytes);
  if (!text.includes("\ufffd") || isUtf8(bytes)) return text;
  throw new ValueError("the bytes are not valid UTF-8; check the format and the column types with PRINT");
}

export function decodeBinaryString(bytes: string): string {
  // Only ASCII has the same length in UTF-8, and measuring that is several times as fast as a regular expression.
  return Buffer.byteLength(bytes) === bytes.length ? bytes : decodeUtf8(Buffer.from(bytes, "latin1"));
}

/** JSON escapes unpaired surrogates; other text formats cannot. */
export function wellFormed(text: string): string {
  if (text.isWellFormed()) return text;
  throw new ValueError("a string has an unpaired surrogate, which UTF-8 cannot encode");
}

/** `print` returns well-formed text. */
export function textCodec(parse: (text: string) => Row, print: (row: Row) => string | null): RowCodec {
  return {
    decode: (bytes) => parse(decodeUtf8(bytes)),
    encode(row) {
      const text = print(row);
      return text === null ? null : Buffer.from(text);
    },
    toBinaryString(row) {
      const text = print(row);
      return text === null ? null : STRING_SERDE.toBinaryString!(text);
    },
    fromBinaryString: (bytes) => parse(decodeBinaryString(bytes)),
  };
}
