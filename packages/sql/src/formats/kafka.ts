/** KAFKA: one primitive, as Kafka's Java serializers write it (XF7). */
import { bufferOf, int32String, int64String } from "@vitrine/streams/shared-serdes";
import { ValueError } from "../language/errors.ts";
import type { SqlType } from "../language/types.ts";
import { type Long, toLong } from "../values/bigint.ts";
import type { Row, Value } from "../values/value.ts";
import type { RowCodec } from "./codec.ts";
import { textCodec, wellFormed } from "./utf8.ts";

function fixedSize(
  kind: string,
  sizeBytes: number,
  read: (bytes: Buffer) => Value,
  write: (value: never) => string,
): RowCodec {
  const toBinaryString = (row: Row) => (row[0] === null ? null : write(row[0] as never));
  return {
    decode(bytes) {
      if (bytes.length === sizeBytes) return [read(bufferOf(bytes))];
      throw new ValueError(
        `the format KAFKA has ${sizeBytes} bytes for ${kind}, found ${bytes.length}; ` +
          "for digits as text, declare STRING or use the format JSON",
      );
    },
    encode: (row) => (row[0] === null ? null : Buffer.from(toBinaryString(row)!, "latin1")),
    toBinaryString,
  };
}

const scratch = Buffer.alloc(8);

function readLong(bytes: Buffer): Long {
  const value = bytes.readInt32BE(0) * 2 ** 32 + bytes.readUInt32BE(4);
  return Number.isSafeInteger(value) ? value : toLong(bytes.readBigInt64BE());
}

function writeLong(value: Long): string {
  return typeof value === "number" ? int64String(value) : scratch.toString("latin1", 0, scratch.writeBigInt64BE(value));
}

function writeDouble(value: number): string {
  // NaN has many bit patterns; this is Java's.
  if (Number.isNaN(value)) return "\u007f\u00f8\0\0\0\0\0\0";
  return scratch.toString("latin1", 0, scratch.writeDoubleBE(value));
}

export const KAFKA_CODECS: ReadonlyMap<SqlType["kind"], RowCodec> = new Map([
  ["INTEGER", fixedSize("INTEGER", 4, (bytes) => bytes.readInt32BE(), int32String)],
  ["BIGINT", fixedSize("BIGINT", 8, readLong, writeLong)],
  ["DOUBLE", fixedSize("DOUBLE", 8, (bytes) => bytes.readDoubleBE(), writeDouble)],
  [
    "STRING",
    textCodec(
      (text) => [text],
      (row) => (row[0] === null ? null : wellFormed(row[0] as string)),
    ),
  ],
  // The input is part of a whole fetch response, which a stored value must not retain.
  ["BYTES", { decode: (bytes) => [Buffer.from(bytes)], encode: (row) => row[0] as Uint8Array | null }],
]);
