/**
 * Compressed payloads as non-Java libraries write them. Vitrine must read what Kafka's decoders read and reject what
 * they cannot.
 */
import { createHash } from "node:crypto";
import { constants, gzipSync, zstdCompressSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import { BATCH_AT, BATCH_HEADER_BYTES } from "../src/batch.ts";
import { ProtocolError } from "../src/protocol-error.ts";
import { buildBatch } from "../src/records/build.ts";
import { compress, COMPRESSIONS, decompress, type Compression } from "../src/records/compression.ts";
import { sealBatch } from "../src/records/crc32c.ts";
import { readRecords } from "../src/records/read.ts";
import { validateProduceBatch, type ProduceRules } from "../src/records/validate.ts";

const NOW_MS = 1_700_000_000_000;
const rules: ProduceRules = {
  maxMessageBytes: 1_000_000,
  nowMs: NOW_MS,
  timestampAfterMaxMs: 3_600_000,
  timestampBeforeMaxMs: Infinity,
  timestampType: "CreateTime",
  compacted: false,
};
const records = Array.from({ length: 40 }, (_, index) => ({
  key: null,
  value: Buffer.alloc(3_000, index),
  timestampMs: NOW_MS,
}));
const plain = buildBatch(records).subarray(BATCH_HEADER_BYTES);
const half = plain.length >> 1;
const halves = [plain.subarray(0, half), plain.subarray(half)];

/** A batch with this exact payload. */
function batchOf(codec: Compression, payload: Uint8Array): Uint8Array {
  const batch = Buffer.concat([buildBatch(records).subarray(0, BATCH_HEADER_BYTES), payload]);
  batch.writeInt32BE(batch.length - BATCH_AT.leaderEpoch, BATCH_AT.batchLength);
  batch.writeInt16BE(COMPRESSIONS.indexOf(codec), BATCH_AT.attributes);
  sealBatch(batch);
  return batch;
}

/** A skippable zstd frame. */
const SKIPPABLE = Buffer.from([0x50, 0x2a, 0x4d, 0x18, 3, 0, 0, 0, 1, 2, 3]);

describe("valid streams in several pieces", () => {
  test.each<[string, Compression, Uint8Array[]]>([
    ["gzip members", "gzip", halves.map((part) => gzipSync(part))],
    ["zstd frames", "zstd", halves.map((part) => zstdCompressSync(part))],
    ["zstd frames with others between them", "zstd", halves.flatMap((part) => [SKIPPABLE, zstdCompressSync(part)])],
    ["xerial streams of snappy", "snappy", halves.map((part) => compress("snappy", part))],
  ])("B61 %s", (_what, codec, pieces) => {
    const batch = batchOf(codec, Buffer.concat(pieces));
    expect(validateProduceBatch(batch, rules)).toMatchObject({ ok: true, bytes: batch });
    expect(readRecords(batch).map(({ value }) => value![0])).toEqual(records.map((_, index) => index));
  });

  test("zstd frames are separated with every kind of header and block", () => {
    const { ZSTD_c_checksumFlag, ZSTD_c_contentSizeFlag } = constants;
    const noise = createHash("shake128", { outputLength: 140_000 }).digest();
    const inputs = [0, 1, 300, 400_000].flatMap((size) => ["a", "abc", noise].map((fill) => Buffer.alloc(size, fill)));
    for (const flags of [0, 1, 2, 3]) {
      const params = { [ZSTD_c_checksumFlag]: flags & 1, [ZSTD_c_contentSizeFlag]: flags >> 1 };
      const frames = inputs.map((input) => zstdCompressSync(input, { params }));
      expect(Buffer.concat(inputs).equals(decompress("zstd", Buffer.concat(frames)))).toBe(true);
      const tooMany = Array.from({ length: 1_001 }, (_, at) => frames[at] ?? SKIPPABLE);
      expect(() => decompress("zstd", Buffer.concat(tooMany))).toThrow("more than 1000 frames");
    }
  });

  test("concatenated zstd frames share the size limit, and their number is bounded", () => {
    const zeros = zstdCompressSync(new Uint8Array(1_000));
    const three = Buffer.concat([zeros, zeros, zeros]);
    expect(decompress("zstd", three, 3_000)).toHaveLength(3_000);
    for (const maxBytes of [2_999, 2_000, 999])
      expect(() => decompress("zstd", three, maxBytes)).toThrow(
        expect.objectContaining({ errorName: "MESSAGE_TOO_LARGE" }),
      );
    const many = Buffer.concat(Array.from({ length: 1_001 }, () => SKIPPABLE));
    expect(() => decompress("zstd", many)).toThrow("more than 1000 frames");
  });
});

/** Marks the frame's blocks as linked, and finds the header checksum by brute force. */
function linked(frame: Uint8Array): Uint8Array {
  const out = Buffer.from(frame);
  out[4]! &= ~0x20;
  for (let checksum = 0; checksum < 256; checksum++) {
    out[6] = checksum;
    try {
      decompress("lz4", out);
      return out;
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
    }
  }
  throw new Error("no checksum is right");
}

describe("payloads that Kafka's clients cannot read are rejected", () => {
  test("B61 linked lz4 blocks are rejected on produce, but stored ones are readable", () => {
    const batch = batchOf("lz4", linked(compress("lz4", plain)));
    expect(validateProduceBatch(batch, rules)).toMatchObject({
      ok: false,
      error: "INVALID_RECORD",
      message: expect.stringContaining("block_linked=False") as string,
    });
    expect(readRecords(batch)).toHaveLength(records.length);
    expect(validateProduceBatch(batchOf("lz4", compress("lz4", plain)), rules).ok).toBe(true);
  });

  test.each<[string, Compression, Uint8Array]>([
    ["bytes after the last zstd frame", "zstd", Buffer.concat([zstdCompressSync(plain), Buffer.from("more")])],
    ["an empty snappy block", "snappy", Buffer.concat([compress("snappy", plain), Buffer.alloc(4)])],
  ])("B61 %s", (_what, codec, payload) => {
    expect(validateProduceBatch(batchOf(codec, payload), rules)).toMatchObject({ ok: false, error: "INVALID_RECORD" });
  });
});
