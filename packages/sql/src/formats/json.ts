import { jsonWriterFor } from "../values/json-text.ts";
import type { RowCodec } from "./codec.ts";
import { jsonReaderFor } from "./json-reader.ts";
import { decodeUtf8, textCodec } from "./utf8.ts";
import type { Wrapping } from "./wrapping.ts";

/** The magic byte 0 and a schema id. No JSON text begins with that byte, so JSON can also read JSON_SR. */
const FRAME_BYTES = 5;

export function jsonCodec({ type, wanted, toRow, toValue }: Wrapping): RowCodec {
  const read = jsonReaderFor(type, wanted);
  const write = jsonWriterFor(type, { times: "number" });
  const codec = textCodec(
    (text) => toRow(read(text)),
    (row) => {
      const value = toValue(row);
      return value === null ? null : write(value);
    },
  );
  const isFramed = (bytes: Uint8Array) => bytes[0] === 0 && bytes.length > FRAME_BYTES;
  return {
    ...codec,
    decode: (bytes) => toRow(read(decodeUtf8(isFramed(bytes) ? bytes.subarray(FRAME_BYTES) : bytes))),
  };
}
