/** Codecs for formats that are UTF-8 text. */
import { isUtf8 } from "node:buffer";
import { bufferOf, STRING_SERDE } from "@vitrine/streams/shared-serdes";
import { ValueError } from "../language/errors.ts";
import type { Row } from "../values/value.ts";
import type { RowCodec } from "./codec.ts";

const NON_ASCII = /[\u0080-\uffff]/;

export function decodeUtf8(bytes: Uint8Array): string {
  const text = bufferOf(bytes).toString();
  if (!text.includes("\ufffd") || isUtf8(bytes)) return text;
  throw new ValueError("the bytes are not valid UTF-8; check the format and the column types with PRINT");
}

export function decodeBinaryString(bytes: string): string {
  return NON_ASCII.test(bytes) ? decodeUtf8(Buffer.from(bytes, "latin1")) : bytes;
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
