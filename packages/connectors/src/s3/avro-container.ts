/** Avro's object container file: a header with the schema, then compressed blocks of encoded records. */
import { createHash } from "node:crypto";
import { crc32, deflateRawSync, zstdCompressSync } from "node:zlib";
import { snappyCompress } from "hyparquet-writer/src/snappy.js";
import type { S3Config } from "./s3-settings.ts";

const MAGIC = Buffer.from("Obj\u0001");
const SYNC_BYTES = 16;
/** Readers hold a block in memory, and split files between blocks. */
const BLOCK_BYTES = 64_000;

const DEFLATE = { name: "deflate", compress: (block: Buffer) => deflateRawSync(block) };
const CODECS = {
  null: { name: "null", compress: (block: Buffer) => block },
  deflate: DEFLATE,
  // Node has neither. The header names the codec, and every reader must support deflate.
  bzip2: DEFLATE,
  xz: DEFLATE,
  zstandard: { name: "zstandard", compress: (block: Buffer) => zstdCompressSync(block) },
  snappy: {
    name: "snappy",
    compress: (block: Buffer) => {
      const checksum = Buffer.alloc(4);
      checksum.writeUInt32BE(crc32(block));
      return Buffer.concat([snappyCompress(block), checksum]);
    },
  },
};

export function avroContainer(schema: string, rows: readonly Uint8Array[], codec: S3Config["avro.codec"]): Buffer {
  const { name, compress } = CODECS[codec];
  const blocks = [...blocksOf(rows)].map((block) => [count(block.length), ...sized(compress(Buffer.concat(block)))]);
  // Not random, so that redelivered records give the same bytes (IO84).
  const hash = createHash("sha256");
  for (const part of blocks.flat()) hash.update(part);
  const sync = hash.digest().subarray(0, SYNC_BYTES);
  const metadata = ["avro.schema", schema, "avro.codec", name].flatMap((text) => sized(Buffer.from(text)));
  const header = [MAGIC, count(2), ...metadata, count(0)];
  return Buffer.concat([header, ...blocks].flatMap((parts) => [...parts, sync]));
}

function* blocksOf(rows: readonly Uint8Array[]): Generator<readonly Uint8Array[]> {
  let [start, sizeBytes] = [0, 0];
  for (const [at, row] of rows.entries()) {
    sizeBytes += row.length;
    if (sizeBytes < BLOCK_BYTES && at < rows.length - 1) continue;
    yield rows.slice(start, at + 1);
    [start, sizeBytes] = [at + 1, 0];
  }
}

const sized = (bytes: Uint8Array) => [count(bytes.length), bytes];

/** A long that is not negative. */
function count(value: number): Uint8Array {
  const bytes: number[] = [];
  let rest = value * 2;
  for (; rest >= 128; rest = Math.floor(rest / 128)) bytes.push((rest % 128) + 128);
  return Uint8Array.of(...bytes, rest);
}
