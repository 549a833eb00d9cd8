import { createHash } from "node:crypto";
import { crc32, gunzipSync, zstdDecompressSync } from "node:zlib";
import { parseSettings } from "@vitrine/connect";
import { type ConnectValue, DECIMAL, parseJson } from "@vitrine/connect/plugin";
import { startSink } from "@vitrine/connect/testing";
import * as fc from "fast-check";
import { parquetReadObjects, snappyUncompress } from "hyparquet";
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { DELETE_EVENT, TOMBSTONE, TRUNCATE_EVENT, UNWRAPPED_TRUNCATE } from "../../test/deletion-records.ts";
import { documented } from "../../test/documented.ts";
import { S3Server } from "../../test/s3-server.ts";
import { LONG_FRACTION, PRICE, RATE, TYPED_JSON, TYPED_ROW } from "../../test/typed-row.ts";
import { s3Sink } from "./s3-sink.ts";

const server = new S3Server();
beforeAll(() => server.start());
afterAll(() => server.stop());
beforeEach(() => {
  server.objects.clear();
  server.fail = () => undefined;
  server.rejectsChecksums = false;
});

const start = (others: Record<string, string>) =>
  startSink(s3Sink, documented("S3Sink", { ...server.settings, ...others }));
const bodies = () => [...server.objects.values()].map(({ body }) => body);
const texts = () => [...server.objects].map(([key, { body }]) => [key, body.toString()] as const);
const row = (value: ConnectValue, offset: number, timestampMs = 0) => ({
  topic: "orders",
  value: { value },
  offset,
  timestampMs,
});
const lines = { "format.class": "io.confluent.connect.s3.format.json.JsonFormat", "flush.size": "2" };

test("IO80 offsets are committed up to the last object, and a second run writes the same ones", async () => {
  const rows = [10, 11, 12, 13, 14].map((offset) => row({ n: offset }, offset));
  const sink = await start(lines);
  await sink.put(rows);
  expect(await sink.commit()).toEqual([{ topic: "orders", partition: 0, offset: 14 }]);
  await sink.stop();
  const first = texts();
  expect(first).toEqual([
    ["topics/orders/partition=0/orders+0+0000000010.json", '{"n":10}\n{"n":11}\n'],
    ["topics/orders/partition=0/orders+0+0000000012.json", '{"n":12}\n{"n":13}\n'],
  ]);
  const again = await start(lines);
  await again.put(rows);
  await again.stop();
  expect(texts()).toEqual(first);
});

test.each([
  ["0.7", [2, 3]],
  ["0.6", []],
])(
  "IO9 with the defaults of %s, delete and truncate events are stored, and %j rejected",
  async (defaults, rejected) => {
    const sink = await start({ ...lines, "vitrine.defaults": defaults });
    await sink.put([DELETE_EVENT, TOMBSTONE, TOMBSTONE, UNWRAPPED_TRUNCATE, TRUNCATE_EVENT]);
    await sink.stop();
    expect(bodies().map(String)).toEqual([expect.stringMatching(/"op":"d".*\n.*"op":"t"/)]);
    expect(sink.reported.map(({ record }) => record.original.offset)).toEqual(rejected);
  },
);

test("IO80 a failed write is retried without duplicates", async () => {
  const sink = await start(lines);
  server.fail = () => 404;
  await expect(sink.put([row(1, 0), row(2, 1)])).rejects.toThrow(
    /cannot write topics\/orders.* to the bucket b at http:/,
  );
  server.fail = () => undefined;
  await sink.put([row(1, 0), row(2, 1), row(3, 2)]);
  expect(bodies().map(String)).toEqual(["1\n2\n"]);
  expect(await sink.commit()).toMatchObject([{ offset: 2 }]);
  await sink.stop();
});

test("IO87 another store than Amazon's gets Content-MD5 instead of CRC32, and conditional writes", async () => {
  server.rejectsChecksums = true;
  const sink = await start(lines);
  await sink.put([row(1, 0), row(2, 1)]);
  await sink.stop();
  expect([...server.objects.values()].map(({ headers }) => headers)).toMatchObject([
    { "content-md5": createHash("md5").update("1\n2\n").digest("base64"), "if-none-match": "*" },
  ]);
});

test("IO87 if a store that only the environment names rejects CRC32, the error names the setting", async () => {
  server.rejectsChecksums = true;
  const { "store.url": url, ...settings } = server.settings;
  vi.stubEnv("AWS_ENDPOINT_URL_S3", url);
  vi.stubEnv("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "false");
  const sink = await startSink(s3Sink, { ...lines, ...settings, "s3.path.style.access.enabled": "true" });
  onTestFinished(() => sink.stop());
  await expect(sink.put([row(1, 0), row(2, 1)])).rejects.toThrow(/checksum.* not implemented; set store\.url/);
});

test("IO80 an object ends with its hour, or with the time that it may span", async () => {
  const hour = 3_600_000;
  const sink = await start({
    ...lines,
    "flush.size": "100",
    "partitioner.class": "HourlyPartitioner",
    "rotate.interval.ms": "1000",
  });
  await sink.put([
    row(1, 0, 0),
    row(2, 1, 999),
    row(3, 2, 1000),
    row(4, 3, hour),
    row(null, 4, hour),
    row(5, 5, 2 * hour),
  ]);
  expect(texts().map(([name, body]) => [name.replace(/.*(hour.*)\/.*/, "$1"), body])).toEqual([
    ["hour=00", "1\n2\n"],
    ["hour=00", "3\n"],
    ["hour=01", "4\n"],
  ]);
  await sink.stop();
});

test("JSON lines can be compressed", async () => {
  const sink = await start({ ...lines, "flush.size": "1", "s3.compression.type": "gzip" });
  await sink.put([row("x", 0)]);
  expect(bodies().map((body) => gunzipSync(body).toString())).toEqual(['"x"\n']);
  await sink.stop();
});

type TestRecord = Parameters<Awaited<ReturnType<typeof start>>["put"]>[0][number];

/** One run of a task. */
async function run(settings: Record<string, string>, records: readonly TestRecord[]) {
  const sink = await start({ ...lines, "flush.size": "1", "rotate.interval.ms": "-1", ...settings });
  await sink.put(records);
  await sink.stop();
  return sink.reported.map(({ error }) => error.message);
}

test.each([
  [{ "format.class": "JsonFormat" }, ".json"],
  [{ "format.class": "ByteArrayFormat" }, ".bin"],
  [{ "format.class": "ByteArrayFormat", "format.bytearray.extension": ".csv" }, ".csv"],
])("with %j, names end in %s, followed by .gz if the object is compressed", async (format, extension) => {
  await run(format, [row("x", 0)]);
  await run({ ...format, "s3.compression.type": "gzip" }, [row("y", 1)]);
  expect([...server.objects.keys()]).toEqual([
    `topics/orders/partition=0/orders+0+0000000000${extension}`,
    `topics/orders/partition=0/orders+0+0000000001${extension}.gz`,
  ]);
});

const ofTopic = (topicId: string, ...values: ConnectValue[]) =>
  values.map((value, offset) => ({ ...row(value, offset), topicId }));

test.each<[string, Record<string, string>, S3Server["fail"]]>([
  ["conditional writes", {}, () => undefined],
  ["a store that rejects conditions", {}, (_method, isConditional) => (isConditional ? 501 : undefined)],
  ["conditions turned off", { "enable.conditional.writes": "false" }, (_method, is) => (is ? 400 : undefined)],
])("IO84 a recreated topic overwrites nothing, and is stored once: %s", async (_name, settings, fail) => {
  server.fail = fail;
  await run(settings, ofTopic("old", 1, 2));
  await run(settings, ofTopic("new", 1, 4, 5));
  await run(settings, ofTopic("new", 1, 4, 5));
  expect(texts().map(([key, body]) => [key.split("/").at(-1), body])).toEqual([
    ["orders+0+0000000000.json", "1\n"],
    ["orders+0+0000000001.json", "2\n"],
    ["orders+0+0000000000+new.json", "1\n"],
    ["orders+0+0000000001+new.json", "4\n"],
    ["orders+0+0000000002.json", "5\n"],
  ]);
});

test("IO84 objects without metadata, and objects that cannot be read, are never overwritten", async () => {
  for (const offset of [0, 1])
    server.objects.set(`topics/orders/partition=0/orders+0+000000000${offset}.json`, {
      body: Buffer.from("1\n"),
      headers: {},
    });
  await run({}, ofTopic("new", 1, 2));
  server.fail = (method) => (method === "HEAD" ? 403 : undefined);
  await run({}, ofTopic("newer", 3));
  expect(bodies().join("")).toBe("1\n1\n2\n3\n");
});

test("IO84 buffered records are written when their topic is deleted", async () => {
  const sink = await start(lines);
  await sink.put(ofTopic("old", 1, 2, 3));
  await sink.deleteTopic("orders");
  await sink.put(ofTopic("new", 4, 5));
  await sink.stop();
  expect(bodies().map(String)).toEqual(["1\n2\n", "3\n", "4\n5\n"]);
});

test("IO84 each record is stored once, wherever runs crash and cut their batches", async () => {
  const crashes = fc.array(fc.record({ size: fc.integer({ min: 1, max: 5 }), writes: fc.nat(5) }), { maxLength: 3 });
  const property = fc.property(fc.array(fc.nat(1), { minLength: 1, maxLength: 8 }), crashes, async (kinds, runs) => {
    server.objects.clear();
    const records = ofTopic("id", ...kinds.map((kind, n) => ({ kind, n })));
    const byKind = { ...lines, "partitioner.class": "FieldPartitioner", "partition.field.name": "kind" };
    for (const { size, writes } of [...runs, { size: 3, writes: Infinity }]) {
      let left = writes;
      server.fail = (method) => (method === "PUT" && left-- <= 0 ? 400 : undefined);
      const sink = await start({ ...byKind, "flush.size": String(size) });
      await sink
        .put(records)
        .then(() => sink.deleteTopic("orders"))
        .catch(() => undefined);
      await sink.stop();
    }
    const stored = bodies()
      .join("")
      .match(/(?<="n":)\d+/g)!;
    expect(stored.map(Number).toSorted((a, b) => a - b)).toEqual([...kinds.keys()]);
  });
  await fc.assert(property, { numRuns: 12 });
});

test("IO82 routed records go to the folder of their new topic, under the name of their own", async () => {
  const routed = (topic: string, routedTo: string) => ({ ...row(topic, 0), topic, routedTo });
  const errors = await run({}, [routed("eu", "all"), routed("us", "all"), routed("odd", "../up")]);
  expect([...server.objects.keys()]).toEqual([
    "topics/all/partition=0/eu+0+0000000000.json",
    "topics/all/partition=0/us+0+0000000000.json",
  ]);
  expect(errors).toEqual([expect.stringContaining("is not a valid object prefix")]);
});

const HOURS = "'year'=YYYY/'month'=MM/'day'=dd/'hour'=HH";

test.each<[pattern: string, durationMs: number, timezone: string, time: ConnectValue, folder: string]>([
  [HOURS, 3_600_000, "UTC", "2024-12-30T23:59:59.999Z", "year=2024/month=12/day=30/hour=23"],
  [HOURS, 3_600_000, "Asia/Kolkata", "2024-12-31T18:30:00Z", "year=2025/month=01/day=01/hour=00"],
  [HOURS, 86_400_000, "America/New_York", "2024-03-10T23:00:00-04:00", "year=2024/month=03/day=10/hour=00"],
  [HOURS, 86_400_000, "America/St_Johns", "2024-11-03T23:59:00-03:30", "year=2024/month=11/day=03/hour=00"],
  ["YYYYMMdd/HHmm/", 600_000, "Europe/Paris", Date.UTC(2024, 6, 1, 10, 19), "20240701/1210"],
  ["YYYY-MM-dd", 86_400_000, "UTC", "-1", "1969-12-31"],
])("IO82 TimeBasedPartitioner %s, %d ms in %s: %s", async (pattern, durationMs, timezone, time, folder) => {
  const settings = {
    "partitioner.class": "io.confluent.connect.storage.partitioner.TimeBasedPartitioner",
    "path.format": pattern,
    "partition.duration.ms": String(durationMs),
    timezone,
    "timestamp.extractor": "RecordField",
    "timestamp.field": "event.at",
  };
  const errors = await run(settings, [row({ event: { at: time } }, 0), row({ event: { at: "2024-02-30" } }, 1)]);
  expect([...server.objects.keys()]).toEqual([`topics/orders/${folder}/orders+0+0000000000.json`]);
  expect(errors).toEqual([expect.stringContaining('timestamp.field event.at is "2024-02-30"')]);
});

test("IO6 a field's value stays one folder", async () => {
  await run({ "partitioner.class": "FieldPartitioner", "partition.field.name": "a,b" }, [row({ a: "../x=1%" }, 0)]);
  expect([...server.objects.keys()]).toEqual(["topics/orders/a=..%2Fx%3D1%25/b=null/orders+0+0000000000.json"]);
});

test("bytes and decimals are written exactly", async () => {
  const bytes = { "format.class": "ByteArrayFormat", "format.bytearray.separator": String.raw`\u0000\r` };
  await run(bytes, [row(Uint8Array.of(0xff, 0xc8), 0)]);
  const schema = { type: "array", items: { type: "bytes", name: DECIMAL, parameters: { scale: "3" } } } as const;
  const value = [Uint8Array.of(0xff), Buffer.from("0de0b6b3a7640001", "hex")];
  await run({ "json.decimal.format": "numeric" }, [{ value: { schema, value } }]);
  expect(bodies()).toEqual([Buffer.of(0xff, 0xc8, 0, 13), Buffer.from("[-0.001,1000000000000000.001]\n")]);
});

test("encryption, ACL and tags reach the store", async () => {
  const settings = { "s3.ssea.name": "aws:kms", "s3.sse.kms.key.id": "k", "s3.acl.canned": "private" };
  await run({ ...settings, "s3.object.tagging": "true", "s3.object.tagging.key.value.pairs": "a:b" }, [row(1, 5)]);
  expect([...server.objects.values()][0]!.headers).toMatchObject({
    "x-amz-server-side-encryption": "aws:kms",
    "x-amz-server-side-encryption-aws-kms-key-id": "k",
    "x-amz-acl": "private",
    "x-amz-tagging": "startOffset=5&endOffset=5&recordCount=1&a=b",
  });
});

test.each(["store.kafka.keys=true", "schema.compatibility=FORWARD", "behavior.on.null.values=write", "timezone=Mars"])(
  "IO4 %s is rejected",
  async (setting) => {
    const [name, value] = setting.split("=") as [string, string];
    await expect(start({ [name]: value })).rejects.toThrow(name);
  },
);

test("IO4 schema.compatibility=BACKWARD is rejected except with AvroFormat", async () => {
  const errorsOf = (format: string) => {
    const settings = documented("S3Sink", { "format.class": format, "schema.compatibility": "BACKWARD" });
    return s3Sink.validate!(parseSettings(s3Sink.config, new Map(Object.entries(settings))).config);
  };
  expect(await errorsOf("ParquetFormat")).toMatchObject([{ setting: "schema.compatibility" }]);
  expect(await errorsOf("AvroFormat")).toEqual([]);
});

test("IO85 an Avro block is a zstandard frame, or raw snappy followed by a CRC-32", async () => {
  const blockOf = async (codec: string) => {
    server.objects.clear();
    await run({ "format.class": "AvroFormat", "avro.codec": codec }, [row("a".repeat(30), 0)]);
    const file = bodies()[0]!;
    // After the header's sync marker, the record count and the size take one byte each.
    return file.subarray(file.indexOf(file.subarray(-16)) + 18, -16);
  };
  const plain = await blockOf("null");
  expect(zstdDecompressSync(await blockOf("zstandard"))).toEqual(plain);
  const [snappy, output] = [await blockOf("snappy"), Buffer.alloc(plain.length)];
  snappyUncompress(snappy.subarray(0, -4), output);
  expect([output, snappy.readUInt32BE(snappy.length - 4)]).toEqual([plain, crc32(plain)]);
});

const PARQUET = { "format.class": "ParquetFormat" };

test("IO83 without a schema, a column keeps its first type in every task, and mismatched values are rescued", async () => {
  await run(PARQUET, [row({ total: 1, id: 2n ** 60n, note: null }, 0)]);
  await run(PARQUET, [row({ total: 2.5, id: 7, note: "a" }, 1), row({ total: "n/a", ID: 8, constructor: true }, 2)]);
  const files = [...server.objects].filter(([key]) => key.endsWith(".snappy.parquet"));
  const read = await Promise.all(
    files.map(([, { body }]) => parquetReadObjects({ file: new Uint8Array(body).buffer })),
  );
  expect(read.flat().map(({ _rescued_data: rescued, ...columns }) => [columns, rescued])).toEqual([
    [{ total: 1, id: 2n ** 60n }, null],
    [{ total: 2.5, id: 7n, note: "a" }, null],
    [{ total: null, id: null, note: null, constructor: true }, expect.anything()],
  ]);
});

const lastRows = () => parquetReadObjects({ file: new Uint8Array(bodies().at(-1)!).buffer });
const LONG_RATE = `{"rate":${LONG_FRACTION}}`;

test("IO83 a long number is exact in its column, or the task stops", async () => {
  await run(PARQUET, [row(parseJson(`{"long":${LONG_FRACTION},"rate":0.5}`), 0)]);
  await run(PARQUET, [row(parseJson(`{"long":${LONG_FRACTION}}`), 1)]);
  expect(await lastRows()).toEqual([{ long: LONG_FRACTION, _rescued_data: null }]);
  for (const text of [LONG_RATE, '{"rate":9007199254740993}'])
    await expect(run(PARQUET, [row(parseJson(text), 2)])).rejects.toThrow("does not fit the float64 column rate");
});

test("IO83 a connector of 0.6 still rounds a long number, and rescues its digits", async () => {
  await run({ ...PARQUET, "vitrine.defaults": "0.6" }, [row(parseJson(LONG_RATE), 0)]);
  expect(await lastRows()).toMatchObject([{ rate: Number(LONG_FRACTION) }]);
  expect(bodies().at(-1)!.toString()).toContain(LONG_RATE);
});

test("IO83 the columns of a database's rows have the types of their header, in every task", async () => {
  const headers = [{ key: "__vitrine.value.types", value: "id=int64&total=Decimal:2&free=VariableScaleDecimal" }];
  const order = (text: string, offset: number) => ({ ...row(parseJson(text), offset), headers });
  await run(PARQUET, [order('{"id":1,"total":12.5,"free":1}', 0)]);
  expect(await lastRows()).toEqual([{ id: 1n, total: 12.5, free: "1", _rescued_data: null }]);
  await run(PARQUET, [order(`{"id":9007199254740993,"total":123456789012345678.91,"free":${LONG_FRACTION}}`, 1)]);
  expect(await lastRows()).toMatchObject([{ id: 9_007_199_254_740_993n, free: LONG_FRACTION, _rescued_data: null }]);
  // This reader turns a DECIMAL into a double, so the test looks for the unscaled value.
  expect(bodies().at(-1)!.toString("hex")).toContain(12_345_678_901_234_567_891n.toString(16));
  await expect(run(PARQUET, [order('{"total":1.255}', 2)])).rejects.toThrow("1.255 does not fit the decimal:2 column");
});

test("IO81 a value that its column cannot hold is a bad record, and the others are written", async () => {
  const price = { type: "bytes", name: DECIMAL, parameters: { scale: "1", "connect.decimal.precision": "2" } } as const;
  const schema = { type: "struct", fields: [{ field: "price", schema: price }] } as const;
  const errors = await run(
    PARQUET,
    [99, 100].map((unscaled) => ({ value: { schema, value: { price: Uint8Array.of(unscaled) } } })),
  );
  expect(errors).toEqual([expect.stringMatching(/^price is .* a decimal of at most 2 digits$/)]);
  expect(server.objects.size).toBe(1);
});

test("IO8 JSON keeps every digit, and ByteArrayFormat neither encodes a Decimal nor replaces a character", async () => {
  const json = await start(lines);
  await json.put([{ value: TYPED_ROW }, { value: RATE }]);
  await json.stop();
  const bytes = await start({ "format.class": "ByteArrayFormat", "flush.size": "1" });
  await bytes.put([{ value: { value: "\uD800" } }, { value: PRICE }]);
  await bytes.stop();
  expect(bodies().map(String)).toEqual([`${TYPED_JSON.READABLE}\n${LONG_FRACTION}\n`, "12.50\n"]);
  expect(bytes.reported.map(({ error }) => error.message)).toEqual([expect.stringContaining("unpaired surrogate")]);
});
