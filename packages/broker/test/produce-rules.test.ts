import { errorFromCode, ZERO_UUID } from "@vitrine/core";
import {
  buildBatch,
  compress,
  compressionOf,
  MAX_DECOMPRESSED_BYTES,
  readRecords,
  sealBatch,
  type Compression,
} from "@vitrine/protocol";
import { BATCH_AT, BATCH_HEADER_BYTES, splitBatches } from "@vitrine/protocol/batch";
import { ApiKey, newProduceRequest, type ResponseOf } from "@vitrine/protocol/types";
import { beforeEach, describe, expect, test } from "vitest";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

const NOW_MS = 1_700_000_000_000;
let cluster: SmallCluster;
let client: TestClient;
beforeEach(() => {
  cluster = new SmallCluster();
  client = new TestClient(cluster);
});

const text = (value: string) => new TextEncoder().encode(value);
const records = (...values: string[]) =>
  values.map((value) => ({ key: text(`key of ${value}`), value: text(value), timestampMs: NOW_MS }));
const valuesOf = (batch: Uint8Array) => readRecords(batch).map(({ value }) => new TextDecoder().decode(value!));
const stored = (name: string) => splitBatches(client.fetch(name).records!).batches.map(({ bytes }) => bytes);
const codecOf = (batch: Uint8Array) =>
  compressionOf(new DataView(batch.buffer, batch.byteOffset).getInt16(BATCH_AT.attributes));
const decoded = (name: string) => cluster.broker(client.leaderOf(name)).traffic.decodedRecords;

/** The bytes that a broker must not change: all but the base offset and leader epoch. */
const untouched = (batch: Uint8Array) =>
  Buffer.concat([batch.subarray(BATCH_AT.batchLength, BATCH_AT.leaderEpoch), batch.subarray(BATCH_AT.magic)]);

/** A batch with one raw snappy block, as librdkafka writes it. Vitrine's encoder uses xerial framing. */
function rawSnappy(): Uint8Array {
  const plain = buildBatch(records("a", "b"));
  const body = plain.subarray(BATCH_HEADER_BYTES);
  // A raw block of literals only: length as a varint, then pieces of at most 60 bytes.
  const parts: Uint8Array[] = [Uint8Array.of((body.length & 0x7f) | 0x80, body.length >> 7)];
  for (let at = 0; at < body.length; at += 60) {
    const piece = body.subarray(at, at + 60);
    parts.push(Uint8Array.of((piece.length - 1) << 2), piece);
  }
  const batch = Buffer.concat([plain.subarray(0, BATCH_HEADER_BYTES), ...parts]);
  batch.writeInt32BE(batch.length - BATCH_AT.leaderEpoch, BATCH_AT.batchLength);
  batch.writeInt16BE(2, BATCH_AT.attributes);
  sealBatch(batch);
  return batch;
}

describe("B51 B52 compression", () => {
  const CODECS: readonly Compression[] = ["none", "gzip", "snappy", "lz4", "zstd"];

  test.each(CODECS)("B51 a %s batch is returned byte for byte, without re-encoding", (compression) => {
    client.createTopic("t");
    client.produce("t", records("before"));
    const sent = buildBatch(records("a", "b", "c"), { compression });
    expect(client.produce("t", new Uint8Array(sent))).toMatchObject({ error: "NONE", offset: 1 });
    expect(untouched(stored("t")[1]!)).toEqual(untouched(sent));
    expect(decoded("t")).toBe(0);
  });

  test("B51 B52 librdkafka's raw snappy is stored unchanged and can be recompressed", () => {
    client.createTopic("kept");
    client.createTopic("zstd", { configs: { "compression.type": "zstd" } });
    const sent = rawSnappy();
    expect(client.produce("kept", new Uint8Array(sent)).error).toBe("NONE");
    expect(untouched(stored("kept")[0]!)).toEqual(untouched(sent));
    expect(client.produce("zstd", new Uint8Array(sent)).error).toBe("NONE");
    expect(valuesOf(stored("zstd")[0]!)).toEqual(["a", "b"]);
  });

  test.each(["zstd", "lz4", "snappy", "gzip", "uncompressed"] as const)(
    "B52 compression.type=%s recompresses every batch and preserves offsets, timestamps and sequences",
    (type) => {
      client.createTopic("t", { configs: { "compression.type": type } });
      for (const [i, compression] of CODECS.entries()) {
        const options = { compression, producerId: 7, producerEpoch: 0, baseSequence: 2 * i };
        expect(client.produce("t", records(`${i}a`, `${i}b`), options)).toMatchObject({ error: "NONE", offset: 2 * i });
        // A retry is recognized as a duplicate, although the stored bytes differ.
        expect(client.produce("t", records(`${i}a`, `${i}b`), options)).toMatchObject({ error: "NONE", offset: 2 * i });
      }
      const batches = stored("t");
      expect(batches.map(codecOf)).toEqual(CODECS.map(() => (type === "uncompressed" ? "none" : type)));
      expect(batches.flatMap(valuesOf)).toEqual(CODECS.flatMap((_, i) => [`${i}a`, `${i}b`]));
      expect(batches.flatMap((batch) => readRecords(batch).map(({ offset }) => offset))).toEqual([
        0, 1, 2, 3, 4, 5, 6, 7, 8, 9,
      ]);
      expect(decoded("t")).toBeGreaterThan(0);
    },
  );

  test("B52 a client that is too old for zstd gets an error from a zstd topic", () => {
    client.createTopic("t", { configs: { "compression.type": "zstd" } });
    client.produce("t", records("a"));
    expect(client.fetch("t", {}, { apiVersion: 9 }).error).toBe("UNSUPPORTED_COMPRESSION_TYPE");
    expect(client.fetch("t", {}, { apiVersion: 10 }).error).toBe("NONE");
  });

  test("B52 the topic's compression level is used", () => {
    client.createTopic("fast", { configs: { "compression.type": "gzip", "compression.gzip.level": "1" } });
    client.createTopic("small", { configs: { "compression.type": "gzip", "compression.gzip.level": "9" } });
    const batch = () =>
      buildBatch(records(...Array.from({ length: 300 }, (_, i) => `a value like others, number ${i * i}`)));
    for (const name of ["fast", "small"]) expect(client.produce(name, batch()).error).toBe("NONE");
    expect(stored("small")[0]!.length).toBeLessThan(stored("fast")[0]!.length);
  });
});

describe("sizes", () => {
  /** A batch of exactly this size. */
  const batchOf = (bytes: number) => {
    const record = (size: number) => [{ key: null, value: new Uint8Array(size), timestampMs: NOW_MS }];
    // Lengths are varints, so the overhead is measured with a value of similar size.
    const overhead = buildBatch(record(bytes - 80)).length - (bytes - 80);
    const batch = buildBatch(record(bytes - overhead));
    expect(batch).toHaveLength(bytes);
    return batch;
  };

  test("a batch of 1,048,588 bytes is accepted, and one more byte gets MESSAGE_TOO_LARGE", () => {
    client.createTopic("t");
    expect(client.produce("t", batchOf(1_048_588)).error).toBe("NONE");
    const rejected = client.produce("t", batchOf(1_048_589));
    expect(rejected.error).toBe("MESSAGE_TOO_LARGE");
    expect(rejected.errorMessage).toMatch(/1048589 bytes; max\.message\.bytes allows 1048588/);
    expect(client.logOf("t").logEndOffset).toBe(1);
  });

  test("a topic's own max.message.bytes applies", () => {
    client.createTopic("t", { configs: { "max.message.bytes": "2000" } });
    expect(client.produce("t", batchOf(2_000)).error).toBe("NONE");
    expect(client.produce("t", batchOf(2_001)).error).toBe("MESSAGE_TOO_LARGE");
    const { observer, traffic } = cluster.broker(client.leaderOf("t"));
    expect(observer.writers()).toMatchObject([{ topic: "t", records: 1 }]);
    expect(traffic.errors.report(0).filter(({ category }) => category === "failure")).toMatchObject([
      { request: "Produce", resource: "t", count: 1, error: "MESSAGE_TOO_LARGE" },
    ]);
  });
});

describe("B63 B66 invalid records", () => {
  test("B63 a record without a key in a compacted topic gets INVALID_RECORD, and Produce v8 identifies it", () => {
    client.createTopic("t", { configs: { "cleanup.policy": "compact" } });
    const mixed = records("a", "b", "c", "d").map((record, i) => (i % 2 === 1 ? { ...record, key: null } : record));
    const response = client.produce("t", mixed, { apiVersion: 8 });
    expect(response).toMatchObject({ error: "INVALID_RECORD", offset: -1 });
    expect(response.recordErrors.map(({ batchIndex }) => batchIndex)).toEqual([1, 3]);
    expect(response.recordErrors[0]!.batchIndexErrorMessage).toMatch(/without a key/);
    expect(response.errorMessage).toMatch(/2 of the batch's records are invalid/);
    expect(client.logOf("t").logEndOffset).toBe(0);
    expect(client.produce("t", records("a"), { compression: "gzip" })).toMatchObject({ error: "NONE", offset: 0 });
    // Tombstones have a key and no value.
    expect(client.produce("t", [{ key: text("k"), value: null, timestampMs: NOW_MS }]).error).toBe("NONE");
  });

  test("B63 timestamps in 1970 and an hour ahead are accepted; two hours ahead gets INVALID_TIMESTAMP", () => {
    client.createTopic("t");
    const at = (timestampMs: number) => client.produce("t", [{ key: null, value: text("x"), timestampMs }]);
    expect(at(NOW_MS + 3_500_000).error).toBe("NONE");
    expect(at(NOW_MS + 7_200_000)).toMatchObject({ error: "INVALID_TIMESTAMP", recordErrors: [{ batchIndex: 0 }] });
    expect(at(0).error).toBe("NONE");
    expect(client.logOf("t").logEndOffset).toBe(2);
  });

  test("B66 LogAppendTime sets the broker's time in the records and the response, and ignores the client's", () => {
    client.createTopic("t", { configs: { "message.timestamp.type": "LogAppendTime" } });
    const response = client.produce("t", [{ key: null, value: text("x"), timestampMs: NOW_MS + 10 * 86_400_000 }]);
    expect(response.error).toBe("NONE");
    const [record] = readRecords(stored("t")[0]!);
    expect(record!.timestampMs).toBe(response.logAppendTimeMs);
    expect(record!.timestampMs).toBeGreaterThanOrEqual(NOW_MS);
    expect(record!.timestampMs).toBeLessThan(NOW_MS + 60_000);
    client.createTopic("create-time");
    expect(client.produce("create-time", records("x")).logAppendTimeMs).toBe(-1);
  });
});

describe("B2 acks", () => {
  test("B2 acks other than 0, 1 and -1 get INVALID_REQUIRED_ACKS and append nothing; acks=0 has no response", () => {
    client.createTopic("t");
    for (const acks of [1, -1]) expect(client.produce("t", records("a"), { acks }).error).toBe("NONE");
    for (const acks of [2, -2, 5])
      expect(client.produce("t", records("a"), { acks }).error).toBe("INVALID_REQUIRED_ACKS");
    const partitionData = [{ index: 0, records: buildBatch(records("a")) }];
    const silent = newProduceRequest({ acks: 0, topicData: [{ name: "t", topicId: ZERO_UUID, partitionData }] });
    expect(cluster.call<ResponseOf<typeof ApiKey.Produce>>(client.leaderOf("t"), ApiKey.Produce, silent, 9)).toBeNull();
    expect(client.logOf("t").logEndOffset).toBe(3);
  });
});

describe("B3 P7 min.insync.replicas", () => {
  const ends = (name: string) => {
    const { logEndOffset, highWatermark } = client.logOf(name);
    return [logEndOffset, highWatermark] as number[];
  };

  test("B3 P7 below it, acks=all gets NOT_ENOUGH_REPLICAS, and acks=1 appends without advancing the high watermark", () => {
    client.createTopic("t", { configs: { "min.insync.replicas": "3" } });
    client.produce("t", records("seen"));
    const gone = [1, 2, 3].find((id) => id !== client.leaderOf("t") && id !== cluster.controllerId)!;
    cluster.kill(gone);
    const isr = () => cluster.broker(client.leaderOf("t")).image.topicsByName.get("t")!.partitions.get(0)!.isr;
    cluster.until(() => isr().length === 2, "the ISR to shrink");
    const rejected = client.produce("t", records("a"));
    expect(rejected.error).toBe("NOT_ENOUGH_REPLICAS");
    expect(ends("t")).toEqual([1, 1]);
    expect(client.produce("t", records("hidden"), { acks: 1 })).toMatchObject({ error: "NONE", offset: 1 });
    cluster.pass(2_000);
    expect(ends("t")).toEqual([2, 1]);
    expect(client.values("t")).toEqual(["seen"]);
    cluster.restart(gone);
    cluster.until(() => ends("t")[1] === 2, "the high watermark to advance");
    expect(client.values("t")).toEqual(["seen", "hidden"]);
  });

  test("P19 a write in flight when the ISR becomes too small waits for the replicas to return, or times out", () => {
    client.createTopic("t", { configs: { "min.insync.replicas": "3" } });
    const leader = client.leaderOf("t");
    const gone = [1, 2, 3].find((id) => id !== leader && id !== cluster.controllerId)!;
    const write = (value: string, timeoutMs: number) => {
      const partitionData = [{ index: 0, records: buildBatch(records(value)) }];
      const topicData = [{ name: "t", topicId: ZERO_UUID, partitionData }];
      const body = newProduceRequest({ acks: -1, timeoutMs, topicData });
      return cluster.send<ResponseOf<typeof ApiKey.Produce>>(leader, ApiKey.Produce, body, 9);
    };
    const longTimeout = write("a", 60_000);
    const shortTimeout = write("b", 8_000);
    cluster.kill(gone);
    cluster.until(() => shortTimeout.done, "the response");
    const responseOf = (reply: typeof shortTimeout) =>
      (reply.body as ResponseOf<typeof ApiKey.Produce>).responses[0]!.partitionResponses[0]!;
    expect(errorFromCode(responseOf(shortTimeout).errorCode).name).toBe("REQUEST_TIMED_OUT");
    expect(responseOf(shortTimeout).errorMessage).toMatch(
      /the ISR shrank to \[\d, \d\], and min\.insync\.replicas is 3/,
    );
    expect(longTimeout.done).toBe(false);
    cluster.restart(gone);
    cluster.until(() => longTimeout.done, "the response");
    expect(responseOf(longTimeout)).toMatchObject({ errorCode: 0, baseOffset: 0 });
    expect(client.values("t")).toEqual(["a", "b"]);
  });
});

test("a decompression bomb gets an error, whatever the topic's settings", () => {
  client.createTopic("keyed", { configs: { "cleanup.policy": "compact" } });
  client.createTopic("t");
  const payload = compress("zstd", new Uint8Array(MAX_DECOMPRESSED_BYTES + 1));
  const batch = Buffer.concat([buildBatch(records("a")).subarray(0, BATCH_HEADER_BYTES), payload]);
  batch.writeInt32BE(batch.length - BATCH_AT.leaderEpoch, BATCH_AT.batchLength);
  batch.writeInt16BE(4, BATCH_AT.attributes);
  sealBatch(batch);
  expect(batch.length).toBeLessThan(100_000);
  for (const name of ["keyed", "t"])
    expect(client.produce(name, new Uint8Array(batch)).error).toBe("MESSAGE_TOO_LARGE");
});
