import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";
import { BATCH_AT, BATCH_HEADER_BYTES, isBatchError, readBatchMetadata } from "../src/batch.ts";
import { buildBatch, type RecordToWrite } from "../src/records/build.ts";
import {
  compressionOf,
  COMPRESSIONS,
  decompress,
  MAX_DECOMPRESSED_BYTES,
  type Compression,
} from "../src/records/compression.ts";
import { sealBatch, verifyBatchCrc } from "../src/records/crc32c.ts";
import { readRecords } from "../src/records/read.ts";
import { rebuildBatch } from "../src/records/rebuild-batch.ts";
import { validateProduceBatch, type ProduceRules } from "../src/records/validate.ts";

const text = (value: string) => new TextEncoder().encode(value);
const hex = (bytes: Uint8Array | null) => bytes && Buffer.from(bytes).toString("hex");
/** A batch's records with their bytes in hex, for comparison. */
const plainRecords = (batch: Uint8Array) =>
  readRecords(batch).map(({ key, value, headers, ...rest }) => ({
    ...rest,
    key: hex(key),
    value: hex(value),
    headers: headers.map((header) => [header.key, hex(header.value)]),
  }));
const NOW_MS = 1_700_000_000_000;
const records: RecordToWrite[] = Array.from({ length: 20 }, (_, i) => ({
  key: i % 3 === 0 ? null : text(`key ${i}`),
  value: text(`value ${i} `.repeat(30)),
  headers: [{ key: "h", value: text(String(i)) }],
  timestampMs: NOW_MS + i,
}));
const rules: ProduceRules = {
  maxMessageBytes: 1_000_000,
  nowMs: NOW_MS,
  timestampAfterMaxMs: 3_600_000,
  timestampBeforeMaxMs: Infinity,
  timestampType: "CreateTime",
  compacted: false,
};
const codecOf = (batch: Uint8Array) =>
  compressionOf(new DataView(batch.buffer, batch.byteOffset).getInt16(BATCH_AT.attributes));

/** The same records in another codec. */
function recompressed(batch: Uint8Array, target: Compression, level?: number): Uint8Array {
  const plain = decompress(codecOf(batch)!, batch.subarray(BATCH_HEADER_BYTES));
  const out = rebuildBatch(batch, plain, target, level);
  sealBatch(out);
  return out;
}

describe("a batch in the topic's own codec", () => {
  const pairs = COMPRESSIONS.flatMap((from) => COMPRESSIONS.map((to): [Compression, Compression] => [from, to]));

  test.each(pairs)(
    "from %s to %s preserves records, offsets, timestamps, producer and sequence, with a valid CRC",
    (from, to) => {
      const options = { producerId: 9, producerEpoch: 2, baseSequence: 77, baseOffset: 500, leaderEpoch: 3 };
      const before = buildBatch(records, { ...options, compression: from });
      const after = recompressed(before, to);
      expect(codecOf(after)).toBe(to);
      expect(verifyBatchCrc(after)).toBe(true);
      expect(plainRecords(after)).toEqual(plainRecords(before));
      const { crc, attributes, sizeBytes, ...meta } = readBatchMetadata(before) as Exclude<
        ReturnType<typeof readBatchMetadata>,
        { reason: string }
      >;
      expect(readBatchMetadata(after)).toMatchObject(meta);
      expect([crc, attributes, sizeBytes]).not.toContain(undefined);
    },
  );

  test("the level affects the output size of gzip and zstd", () => {
    for (const codec of ["gzip", "zstd"] as const) {
      const at = (level: number) => recompressed(buildBatch(records), codec, level).length;
      expect(at(9)).toBeLessThan(at(1));
    }
  });

  test("a payload that contradicts its header is rejected, not recompressed", () => {
    const inconsistent = buildBatch(records, { compression: "gzip" });
    const view = new DataView(inconsistent.buffer, inconsistent.byteOffset);
    view.setInt32(BATCH_AT.recordCount, 19);
    view.setInt32(BATCH_AT.lastOffsetDelta, 18);
    sealBatch(inconsistent);
    const check = validateProduceBatch(inconsistent, { ...rules, compression: { type: "zstd" } });
    expect(check).toMatchObject({ ok: false, error: "INVALID_RECORD" });
  });

  test("a batch is rewritten only if the topic requires another codec", () => {
    const sent = buildBatch(records, { compression: "lz4" });
    for (const type of ["producer", "lz4"] as const) {
      const check = validateProduceBatch(sent, { ...rules, compression: { type } });
      expect(check).toMatchObject({ ok: true, decodedRecords: 0 });
      if (check.ok) expect(check.bytes).toBe(sent);
    }
    const plain = validateProduceBatch(sent, { ...rules, compression: { type: "uncompressed" } });
    expect(plain).toMatchObject({ ok: true, decodedRecords: 20 });
    if (plain.ok) expect(codecOf(plain.bytes)).toBe("none");
  });

  test("LogAppendTime combines with recompression, without modifying the request", () => {
    const sent = buildBatch(records, { compression: "gzip" });
    const copy = new Uint8Array(sent);
    const check = validateProduceBatch(sent, {
      ...rules,
      nowMs: NOW_MS + 5_000,
      timestampType: "LogAppendTime",
      compression: { type: "snappy" },
    });
    if (!check.ok) throw new Error(check.message);
    expect(verifyBatchCrc(check.bytes)).toBe(true);
    expect(codecOf(check.bytes)).toBe("snappy");
    expect(new Set(readRecords(check.bytes).map(({ timestampMs }) => timestampMs))).toEqual(new Set([NOW_MS + 5_000]));
    expect(isBatchError(readBatchMetadata(check.bytes))).toBe(false);
    expect(sent).toEqual(copy);
  });

  test("a batch that is too large after recompression is MESSAGE_TOO_LARGE", () => {
    const sent = buildBatch(records, { compression: "zstd" });
    const check = validateProduceBatch(sent, {
      ...rules,
      maxMessageBytes: sent.length,
      compression: { type: "uncompressed" },
    });
    expect(check).toMatchObject({ ok: false, error: "MESSAGE_TOO_LARGE" });
    if (!check.ok) expect(check.message).toMatch(/compression type \(uncompressed\)/);
  });
});

describe("decompression bombs", () => {
  test.each(COMPRESSIONS.filter((name) => name !== "none"))(
    "a %s bomb is MESSAGE_TOO_LARGE, with bounded memory use",
    (compression) => {
      const sent = rebuildBatch(buildBatch(records), new Uint8Array(MAX_DECOMPRESSED_BYTES + 1), compression);
      sealBatch(sent);
      expect(sent.length).toBeLessThan(MAX_DECOMPRESSED_BYTES / 20);
      const program = fileURLToPath(new URL("./validate-in-process.ts", import.meta.url));
      const limits = JSON.stringify({ ...rules, timestampBeforeMaxMs: NOW_MS, maxMessageBytes: sent.length });
      const printed = execFileSync(process.execPath, [program, limits], { input: sent, encoding: "utf8" });
      const { error, grownBytes } = JSON.parse(printed) as { error: string | null; grownBytes: number };
      expect(error).toBe("MESSAGE_TOO_LARGE");
      expect(grownBytes).toBeLessThan(200 << 20);
    },
  );
});

describe("invalid records are reported individually", () => {
  test("B63 timestamps that are too new or too old", () => {
    const mixed = [NOW_MS, NOW_MS + 7_200_000, 1_000, NOW_MS + 1].map((timestampMs) => ({
      key: null,
      value: text("x"),
      timestampMs,
    }));
    const check = validateProduceBatch(buildBatch(mixed), rules);
    expect(check).toMatchObject({ ok: false, error: "INVALID_TIMESTAMP", recordErrors: [{ batchIndex: 1 }] });
    const bounded = validateProduceBatch(buildBatch([mixed[0]!, mixed[2]!, mixed[3]!]), {
      ...rules,
      timestampBeforeMaxMs: 60_000,
    });
    // The header has only the base and max timestamps, so this requires checking the records.
    expect(bounded).toMatchObject({ ok: false, error: "INVALID_TIMESTAMP", recordErrors: [{ batchIndex: 1 }] });
  });

  test("B63 at most 1,000 records without keys are listed, with the total count", () => {
    const keyless = Array.from({ length: 3_000 }, () => ({ key: null, value: null, timestampMs: NOW_MS }));
    const check = validateProduceBatch(buildBatch(keyless), { ...rules, compacted: true });
    if (check.ok) throw new Error("it was taken");
    expect(check.recordErrors).toHaveLength(1_000);
    expect(check.message).toMatch(/^3000 of the batch's records are invalid/);
  });
});
