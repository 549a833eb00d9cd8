import type { Header } from "@vitrine/streams";
import type { RowCodec } from "./codec.ts";
import { payloadDecoder } from "./embedded-schema.ts";
import { jsonReaderFor } from "./json-reader.ts";
import { jsonEncoderFor } from "./json-writer.ts";
import { labelsOf, perTypeHeader, rowDecoder, typeHeaderOf } from "./type-header.ts";
import { decodeBinaryString, decodeUtf8 } from "./utf8.ts";
import type { Wrapping } from "./wrapping.ts";

/** The magic byte 0 and a schema id. No JSON text begins with that byte, so JSON can also read JSON_SR. */
const FRAME_BYTES = 5;

const isFramed = (bytes: Uint8Array) => bytes[0] === 0 && bytes.length > FRAME_BYTES;

export function jsonCodec({ type, wanted, toRow, toValue }: Wrapping, readsTypeHeader = false): RowCodec {
  const read = jsonReaderFor(type, wanted);
  const { toBytes, toBinaryString } = jsonEncoderFor(type);
  const decoderFor = perTypeHeader((header) => rowDecoder(labelsOf(header), type));
  const bySchema = readsTypeHeader ? payloadDecoder(type) : null;
  const readRow = (text: string, headers: readonly Header[] | undefined) => {
    const header = readsTypeHeader && headers !== undefined ? typeHeaderOf(headers) : null;
    return toRow(read(text, header === null ? bySchema : decoderFor(header)));
  };
  return {
    decode: (bytes, headers) => readRow(decodeUtf8(isFramed(bytes) ? bytes.subarray(FRAME_BYTES) : bytes), headers),
    encode: (row) => (toValue(row) === null ? null : toBytes(toValue(row))),
    toBinaryString: (row) => (toValue(row) === null ? null : toBinaryString(toValue(row))),
    fromBinaryString: (bytes, headers) => readRow(decodeBinaryString(bytes), headers),
  };
}
