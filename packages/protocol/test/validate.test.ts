/**
 * Validation of batches whose header, records and payload are inconsistent. The errors are those of Apache Kafka 4.3,
 * unless a case explains a difference.
 */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { ATTRIBUTE, BATCH_AT, BATCH_HEADER_BYTES } from "../src/batch.ts";
import { ProtocolError } from "../src/protocol-error.ts";
import { buildBatch, type RecordToWrite } from "../src/records/build.ts";
import { compress, COMPRESSIONS, decompress, type Compression } from "../src/records/compression.ts";
import { sealBatch, verifyBatchCrc } from "../src/records/crc32c.ts";
import { readRecords } from "../src/records/read.ts";
import { rebuildBatch } from "../src/records/rebuild-batch.ts";
import { validateProduceBatch, type ProduceRules } from "../src/records/validate.ts";
import { Writer } from "../src/writer.ts";

const NOW_MS = 1_700_000_000_000;
const HOUR_MS = 3_600_000;
const rules: ProduceRules = {
  maxMessageBytes: 1_000_000,
  nowMs: NOW_MS,
  timestampAfterMaxMs: HOUR_MS,
  timestampBeforeMaxMs: Infinity,
  timestampType: "CreateTime",
  compacted: false,
};

/** The raw fields of a record, which may be invalid. */
interface RawRecord {
  readonly timestampDelta: number;
  readonly offsetDelta: number;
  readonly key: string | null;
  readonly value: string | null;
  readonly headers: readonly (readonly [name: string, value: string | null])[];
  /** Added to the record's length field. */
  readonly lengthError: number;
}

const raw = (change: Partial<RawRecord> = {}): RawRecord => ({
  timestampDelta: 0,
  offsetDelta: 0,
  key: null,
  value: "v",
  headers: [],
  lengthError: 0,
  ...change,
});
const numbered = (records: readonly RawRecord[]) => records.map((record, offsetDelta) => ({ ...record, offsetDelta }));

function bytesOf(records: readonly RawRecord[]): Uint8Array {
  const field = (out: Writer, text: string | null) => {
    const bytes = text === null ? null : Buffer.from(text);
    out.varint(bytes?.length ?? -1);
    if (bytes) out.raw(bytes);
  };
  return Buffer.concat(
    records.map((record) => {
      const body = new Writer();
      body.int8(0);
      body.varlong(record.timestampDelta);
      body.varint(record.offsetDelta);
      field(body, record.key);
      field(body, record.value);
      body.varint(record.headers.length);
      for (const [name, value] of record.headers) {
        field(body, name);
        field(body, value);
      }
      const size = new Writer();
      size.varint(body.at + record.lengthError);
      return Buffer.concat([size.finish(), body.finish()]);
    }),
  );
}

interface Claims {
  readonly recordCount?: number;
  readonly baseTimestampMs?: number;
  readonly maxTimestampMs?: number;
  readonly producerId?: number;
  readonly attributes?: number;
  readonly baseOffset?: number;
}

/** A batch of these records with the header values in `claims` and a valid CRC. */
function batchOf(records: readonly RawRecord[] | Uint8Array, codec: Compression = "none", claims: Claims = {}) {
  const payload = records instanceof Uint8Array ? records : bytesOf(records);
  const count = claims.recordCount ?? (records instanceof Uint8Array ? 1 : records.length);
  const idempotent = claims.producerId === undefined ? {} : { ...claims, producerEpoch: 0, baseSequence: 5 };
  const template = buildBatch([{ key: null, value: null, timestampMs: claims.baseTimestampMs ?? NOW_MS }], idempotent);
  const batch = rebuildBatch(template, payload, codec);
  const view = new DataView(batch.buffer);
  const deltas = records instanceof Uint8Array ? [0] : records.map(({ timestampDelta }) => timestampDelta);
  const newest = (claims.baseTimestampMs ?? NOW_MS) + Math.max(...deltas);
  view.setBigInt64(BATCH_AT.baseOffset, BigInt(claims.baseOffset ?? 0));
  view.setBigInt64(BATCH_AT.maxTimestamp, BigInt(claims.maxTimestampMs ?? newest));
  view.setInt32(BATCH_AT.recordCount, count);
  view.setInt32(BATCH_AT.lastOffsetDelta, count - 1);
  view.setInt16(BATCH_AT.attributes, view.getInt16(BATCH_AT.attributes) | (claims.attributes ?? 0));
  sealBatch(batch);
  return batch;
}

/** A batch that declares `codec` and has this exact payload. */
function compressedBytes(codec: Compression, payload: Uint8Array): Uint8Array {
  const batch = batchOf([raw()]);
  const out = Buffer.concat([batch.subarray(0, BATCH_HEADER_BYTES), payload]);
  out.writeInt32BE(out.length - BATCH_AT.leaderEpoch, BATCH_AT.batchLength);
  out.writeInt16BE(COMPRESSIONS.indexOf(codec), BATCH_AT.attributes);
  sealBatch(out);
  return out;
}

function accepted(batch: Uint8Array, change: Partial<ProduceRules> = {}) {
  const check = validateProduceBatch(batch, { ...rules, ...change });
  if (!check.ok) throw new Error(`refused: ${check.error}: ${check.message}`);
  expect(verifyBatchCrc(check.bytes)).toBe(true);
  return check;
}

const three = ["one", "two", "three"].map((value) => raw({ value }));
const text = (bytes: Uint8Array | null) => (bytes === null ? null : Buffer.from(bytes).toString());

describe.each(COMPRESSIONS)("a batch in %s", (codec) => {
  test("B62 a wrong max timestamp in the header is repaired (Sarama before 1.45.1 leaves it at -1)", () => {
    const records = numbered([raw({ timestampDelta: 7 }), raw({ timestampDelta: 90 }), raw({ timestampDelta: -40 })]);
    for (const maxTimestampMs of [-1, NOW_MS, NOW_MS + 10 * HOUR_MS]) {
      const sent = batchOf(records, codec, { maxTimestampMs });
      const copy = new Uint8Array(sent);
      const { bytes, meta } = accepted(sent);
      expect(meta.maxTimestampMs).toBe(NOW_MS + 90);
      expect(readRecords(bytes).map(({ timestampMs }) => timestampMs - NOW_MS)).toEqual([7, 90, -40]);
      expect(sent).toEqual(copy);
    }
  });

  test("B62 offset deltas that are all 0 are renumbered, and other fields are preserved (Kayrock, old Sarama)", () => {
    const records = three.map((record, i) => ({
      ...record,
      key: i === 1 ? null : `key ${i}`,
      headers: i === 2 ? ([["trace", "x"]] as const) : [],
      timestampDelta: 100 * i,
    }));
    const { bytes, meta, decodedRecords } = accepted(batchOf(records, codec, { producerId: 9 }));
    const read = readRecords(bytes);
    expect(read.map(({ offset }) => offset)).toEqual([0, 1, 2]);
    expect(read.map(({ key }) => text(key))).toEqual(["key 0", null, "key 2"]);
    expect(read.map(({ value }) => text(value))).toEqual(["one", "two", "three"]);
    expect(read.map(({ timestampMs }) => timestampMs - NOW_MS)).toEqual([0, 100, 200]);
    expect(read[2]!.headers.map(({ key, value }) => [key, text(value)])).toEqual([["trace", "x"]]);
    expect(meta).toMatchObject({ producerId: 9, baseSequence: 5, recordCount: 3, lastOffset: 2 });
    expect(meta.attributes & ATTRIBUTE.compressionMask).toBe(COMPRESSIONS.indexOf(codec));
    expect(decodedRecords).toBe(3);
  });

  test("B62 a valid batch is accepted without copying", () => {
    const sent = batchOf(numbered(three), codec);
    expect(accepted(sent)).toMatchObject({ decodedRecords: 0 });
    expect(accepted(sent).bytes).toBe(sent);
  });

  test("B88 the result lists each schema id with the first record that references it", () => {
    const framed = (id: number) => `\0\0\0\0${String.fromCodePoint(id)}x`;
    const records = numbered([
      raw({ value: framed(7), headers: [["trace", "x"]] }),
      raw({ key: framed(9), value: framed(8) }),
      raw({ key: "plain", value: framed(7) }),
      raw({ value: null }),
      raw({ value: "plain" }),
    ]);
    const schemaIdsOf = (keys: boolean) => {
      const schemas = { topic: "orders", keys, values: true };
      const check = validateProduceBatch(batchOf(records, codec), { ...rules, schemas });
      return check.ok ? check.schemaIds : check;
    };
    const plain = (batchIndex: number, what: string) => ({
      batchIndex,
      message: expect.stringContaining(`its ${what} has no schema id`) as string,
    });
    const values = new Map([
      [7, 0],
      [8, 1],
    ]);
    expect(schemaIdsOf(false)).toEqual({ keys: new Map(), values, problems: [plain(4, "value")] });
    const keys = new Map([[9, 1]]);
    expect(schemaIdsOf(true)).toEqual({ keys, values, problems: [plain(2, "key"), plain(4, "value")] });
    expect(accepted(batchOf(records, codec))).not.toHaveProperty("schemaIds");
  });

  test.each<[string, readonly RawRecord[] | Uint8Array, Claims]>([
    ["fewer records than stated", numbered(three), { recordCount: 4 }],
    ["more records than stated", numbered(three), { recordCount: 2 }],
    ["a byte after the last record", Buffer.concat([bytesOf([raw()]), Uint8Array.of(0)]), {}],
    [
      "a record that declares one byte too many",
      [raw({ lengthError: 1 }), raw({ offsetDelta: 1, lengthError: -1 })],
      {},
    ],
    ["a record that declares one byte too few", [raw({ lengthError: -1 })], {}],
    ["a record that states a negative size", Uint8Array.of(37, 0, 0, 0, 1, 24, ...Buffer.from("twelve bytes"), 0), {}],
    ["an empty record", Uint8Array.of(0), {}],
    ["a record that ends within a number", Uint8Array.of(14, 0, 0, 0, 1, 0x80, 0x80, 0x80), {}],
    ["a value that extends past the batch", Uint8Array.of(14, 0, 0, 0, 1, 100, 0, 0), {}],
    ["more headers than there are bytes", Uint8Array.of(12, 0, 0, 0, 1, 1, 100), {}],
    ["a header without a name", Uint8Array.of(16, 0, 0, 0, 1, 1, 2, 1, 1), {}],
    ["no bytes at all", new Uint8Array(), {}],
  ])("B61 %s is INVALID_RECORD", (_what, records, claims) => {
    expect(validateProduceBatch(batchOf(records, codec, claims), rules)).toMatchObject({
      ok: false,
      error: "INVALID_RECORD",
    });
  });

  test("B61 a nonzero base offset is rejected", () => {
    const check = validateProduceBatch(batchOf(numbered(three), codec, { baseOffset: 5 }), rules);
    expect(check).toMatchObject({ ok: false, error: "INVALID_RECORD" });
  });

  test("B62 a client's LogAppendTime flag is cleared on a CreateTime topic, and rejected on a LogAppendTime topic", () => {
    const sent = batchOf(numbered(three), codec, { attributes: ATTRIBUTE.logAppendTime, maxTimestampMs: 5 });
    expect(accepted(sent).meta).toMatchObject({ maxTimestampMs: NOW_MS, attributes: COMPRESSIONS.indexOf(codec) });
    expect(validateProduceBatch(sent, { ...rules, timestampType: "LogAppendTime" })).toMatchObject({
      error: "INVALID_TIMESTAMP",
    });
  });

  test("B63 the records' timestamps are checked, not the header's, and those too new are reported", () => {
    const records = numbered([raw(), raw({ timestampDelta: 2 * HOUR_MS }), raw({ timestampDelta: HOUR_MS })]);
    expect(validateProduceBatch(batchOf(records, codec, { maxTimestampMs: NOW_MS }), rules)).toMatchObject({
      error: "INVALID_TIMESTAMP",
      recordErrors: [{ batchIndex: 1 }],
    });
    const { meta } = accepted(batchOf(records, codec), { timestampType: "LogAppendTime" });
    expect(meta.maxTimestampMs).toBe(NOW_MS);
  });

  test("B63 a missing key and an invalid timestamp are both reported, and the timestamp determines the error", () => {
    const records = numbered([raw(), raw({ key: "k", timestampDelta: 2 * HOUR_MS }), raw({ key: "k" })]);
    expect(validateProduceBatch(batchOf(records, codec), { ...rules, compacted: true })).toMatchObject({
      error: "INVALID_TIMESTAMP",
      recordErrors: [{ batchIndex: 0 }, { batchIndex: 1 }],
    });
  });
});

/**
 * Six records as the Java client 4.3.0 writes them: lz4 in blocks of 64 KiB, snappy in xerial's framing, gzip and zstd
 * as streams.
 */
const FROM_JAVA: readonly (readonly [codec: Compression, base64: string])[] = [
  [
    "gzip",
    "AAAAAAAAAAAAAACgAAAAAAIQnFzBAAEAAAAFAAABooqFGysAAAGiioUcEwAAAAAAAAAAAAAAAAAAAAAABh+LCAAAAAAAAP8LYmBgYMk2dEpUKEvMKU1VyE9TyE3Mq1TIycxOVcgs0VHIK81NSi1SMGQIYbjAzMSSbURQqRFYKQtLtjFBpcZgpWws2SYElZqAlXKwZJsSVGoKVsrFkm1GUKkZAwAiKfm4AQEAAA==",
  ],
  [
    "snappy",
    "AAAAAAAAAAAAAACxAAAAAAIm+xTWAAIAAAAFAAABooqFZMMAAAGiioVoiQAAAAAAAAABAAAAAAAAAAAABoJTTkFQUFkAAAAAAQAAAAEAAABsgQLIUgAAAARrMUJhIHZhbHVlIG9mIG1hbnkgbGlrZSBpdCwgbnVtYmVyIDEAVACMDwIEazJCfisAADIFKwwEBGszglYAADMFKwwGBGs0gisAADQFKwwIBGs1gisAADUFKwwKBGs2gisABDYA",
  ],
  [
    "lz4",
    "AAAAAAAAAAAAAACvAAAAAAJRzhU6AAMAAAAFAAABooqFpJAAAAGiioWoigAAAAAAAAACAAAAAAAAAAAABgQiTRhgQIJvAAAA/yNSAAAABGsxQmEgdmFsdWUgb2YgbWFueSBsaWtlIGl0LCBudW1iZXIgMQBUAPIPAgRrMisADhEyKwBPBARrMysADq8zAFQA9A8GBGs0KwAOETQrAE8IBGs1KwAOETUrAE8KBGs2KwALUGVyIDYAAAAAAA==",
  ],
  [
    "zstd",
    "AAAAAAAAAAAAAACcAAAAAAILLxIxAAQAAAAFAAABooqF8cUAAAGiioX1NgAAAAAAAAADAAAAAAAAAAAABii1L/0AWPwCAIQEUgAAAARrMUJhIHZhbHVlIG9mIG1hbnkgbGlrZSBpdCwgbnVtYmVyIDEAVADiDQIEazIyBARrMzMGBGs0NAgEazU1CgRrNjYACQBgEBAuGASECwYB4YJBQLjiRgUFAQAA",
  ],
];

test.each(FROM_JAVA)("B62 a batch of the Java client in %s passes as it was sent", (codec, base64) => {
  const sent = Buffer.from(base64, "base64");
  const { bytes, meta } = accepted(sent, { nowMs: Date.UTC(2026, 11, 19) });
  expect(bytes).toBe(sent);
  expect(meta.attributes).toBe(COMPRESSIONS.indexOf(codec));
  expect(readRecords(bytes).map(({ key, value }) => `${text(key)}: ${text(value)}`)).toEqual(
    [1, 2, 3, 4, 5, 6].map((number) => `k${number}: a value of many like it, number ${number}`),
  );
});

test.each(COMPRESSIONS.filter((name) => name !== "none"))(
  "B61 invalid %s data is INVALID_RECORD, not Kafka's UNKNOWN_SERVER_ERROR or the retriable CORRUPT_MESSAGE",
  (codec) => {
    for (const payload of [Buffer.from("this is not what it says"), new Uint8Array()])
      expect(validateProduceBatch(compressedBytes(codec, payload), rules)).toMatchObject({ error: "INVALID_RECORD" });
  },
);

test("B63 nanosecond timestamps are INVALID_TIMESTAMP, with an explanation", () => {
  const sent = batchOf([raw()]);
  const view = new DataView(sent.buffer);
  for (const at of [BATCH_AT.baseTimestamp, BATCH_AT.maxTimestamp]) view.setBigInt64(at, BigInt(NOW_MS) * 1_000_000n);
  sealBatch(sent);
  expect(validateProduceBatch(sent, rules)).toMatchObject({
    error: "INVALID_TIMESTAMP",
    message: expect.stringMatching(/1700000000000000000 .*nanoseconds/) as string,
  });
});

test("an lz4 block cannot exceed its frame's declared block size, which the size check relies on", () => {
  const compressed = Buffer.from(compress("lz4", new Uint8Array(3_000_000)));
  expect(decompress("lz4", compressed, 3_000_000)).toHaveLength(3_000_000);
  // Declare 64 KiB blocks, and try every header checksum.
  compressed[5] = 0x40;
  for (let checksum = 0; checksum < 256; checksum++) {
    compressed[6] = checksum;
    expect(() => decompress("lz4", compressed, 3_000_000)).toThrow(ProtocolError);
  }
});

test("timestamp -1 passes the timestamp bounds, and any negative length is null, as in Kafka", () => {
  const bounded = { timestampBeforeMaxMs: HOUR_MS };
  expect(accepted(batchOf(numbered(three), "none", { baseTimestampMs: -1 }), bounded).meta.maxTimestampMs).toBe(-1);
  const odd = accepted(batchOf(Uint8Array.of(12, 0, 0, 0, 3, 3, 0)));
  expect(readRecords(odd.bytes)).toMatchObject([{ key: null, value: null }]);
});

describe("arbitrary records", () => {
  const anyField = fc.oneof(
    fc.constant(null),
    fc.string({ maxLength: 12 }).map((value) => Buffer.from(value)),
    fc.nat(9_000).map((size) => Buffer.alloc(size, "x")),
  );
  const anyRecord: fc.Arbitrary<RecordToWrite> = fc.record({
    key: anyField,
    value: anyField,
    timestampMs: fc.oneof(
      fc.integer({ min: NOW_MS - 100, max: NOW_MS + 100 }),
      fc.integer({ min: -1, max: NOW_MS + HOUR_MS }),
    ),
    headers: fc.array(fc.record({ key: fc.string({ maxLength: 5 }), value: fc.constantFrom(null, Buffer.from("h")) }), {
      maxLength: 2,
    }),
  });
  const anyRecords = fc.array(anyRecord, { minLength: 1, maxLength: 80 });

  test("B62 any valid batch is accepted unchanged", async () => {
    await fc.assert(
      fc.property(anyRecords, fc.constantFrom(...COMPRESSIONS), (records, compression) => {
        const sent = buildBatch(records, { compression });
        expect(accepted(sent).bytes).toBe(sent);
      }),
      { numRuns: 200 },
    );
  });

  test("B61 B62 a batch with one changed byte is rejected, or is stored with a consistent header", async () => {
    await fc.assert(
      fc.property(anyRecords, fc.nat(), fc.integer({ min: 1, max: 255 }), (records, position, change) => {
        const sent = buildBatch(records);
        sent[BATCH_AT.attributes + (position % (sent.length - BATCH_AT.attributes))]! ^= change;
        sealBatch(sent);
        const check = validateProduceBatch(sent, rules);
        if (!check.ok) return;
        const read = readRecords(check.bytes);
        expect(read.map(({ offset }) => offset)).toEqual(read.map((_, index) => index));
        expect(read).toHaveLength(check.meta.recordCount);
        expect(check.meta.maxTimestampMs).toBe(Math.max(-1, ...read.map(({ timestampMs }) => timestampMs)));
      }),
      { numRuns: 1_000 },
    );
  });
});
