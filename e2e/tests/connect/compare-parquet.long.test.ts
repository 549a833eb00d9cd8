/** The S3 sink writes to a real store, and DuckDB reads each topic's objects together. fastavro reads Avro. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { CreateBucketCommand, GetObjectCommand, ListObjectsV2Command, S3Client } from "@aws-sdk/client-s3";
import { type ConnectValue, DECIMAL, parseJson, type Schema, TIMESTAMP } from "@vitrine/connect/plugin";
import { startSink, type TestedSink } from "@vitrine/connect/testing";
import { randomBelow, seededRandom } from "@vitrine/core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { findPython } from "../../references/clients/python.ts";
import { anyKind, type Kind, LEAVES, pick, type Shown, structOf } from "../../references/comparisons/parquet-values.ts";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { sink, withProgram } from "../../fixtures/connect/connector-servers.ts";
import { type OtherServer, S3_KEY, startS3 } from "../../fixtures/connect/other-servers.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";

type Records = Parameters<TestedSink["put"]>[0];

interface Table {
  /** The column types of each object. */
  readonly types: readonly Readonly<Record<string, string>>[];
  readonly rows: readonly Readonly<Record<string, Shown>>[];
}

const Bucket = "lake";
const CODECS = ["snappy", "gzip", "zstd", "brotli", "none"];
const AVRO = { "format.class": "io.confluent.connect.s3.format.avro.AvroFormat", "flush.size": "1000" };

const rowSchema = (fields: Readonly<Record<string, Schema>>): Schema => ({
  type: "struct",
  name: "my-shop.orders.Value",
  optional: true,
  fields: Object.entries(fields).map(([field, schema]) => ({ field, schema })),
});

withProgram("weed", (weed) =>
  describeWith(findPython(), "S3 objects read by DuckDB and fastavro", ({ program }) => {
    const directory = mkdtempSync(join(tmpdir(), "vitrine-parquet-"));
    let server: OtherServer;
    let client: S3Client;
    beforeAll(async () => {
      server = await startS3(weed);
      const endpoint = `http://127.0.0.1:${server.port}`;
      client = new S3Client({ endpoint, region: "us-west-2", forcePathStyle: true, credentials: S3_KEY });
      // The store accepts connections before it is ready.
      await waitFor(() => client.send(new CreateBucketCommand({ Bucket })), { what: "a bucket", timeoutMs: 60_000 });
    });
    afterAll(async () => {
      client?.destroy();
      await server?.[Symbol.asyncDispose]();
      rmSync(directory, { recursive: true, force: true });
    });

    /** One run of a task, until the topic is deleted. */
    async function write(topic: string, records: Records, settings: Record<string, string>): Promise<void> {
      const task = await startSink(sink("S3Sink"), {
        "store.url": `http://127.0.0.1:${server.port}`,
        "s3.bucket.name": Bucket,
        "aws.access.key.id": S3_KEY.accessKeyId,
        "aws.secret.access.key": S3_KEY.secretAccessKey,
        "format.class": "ParquetFormat",
        ...settings,
      });
      await task.put(records.map((record) => ({ topicId: "id", ...record, topic })));
      await task.deleteTopic(topic);
      await task.stop();
      expect(task.reported).toEqual([]);
    }

    async function download(topics: readonly string[]): Promise<string[]> {
      const paths: string[] = [];
      for (const topic of topics) {
        const { Contents = [] } = await client.send(new ListObjectsV2Command({ Bucket, Prefix: `topics/${topic}/` }));
        for (const { Key } of Contents) {
          const { Body } = await client.send(new GetObjectCommand({ Bucket, Key: Key! }));
          mkdirSync(dirname(join(directory, Key!)), { recursive: true });
          writeFileSync(join(directory, Key!), await Body!.transformToByteArray());
          paths.push(join(directory, Key!));
        }
      }
      return paths;
    }

    async function readAvro(...topics: readonly string[]): Promise<{ codec: string; rows: unknown[] }[]> {
      const script = join(import.meta.dirname, "../../references/comparisons/read-avro.py");
      const output = execFileSync(program, [script, ...(await download(topics))], { maxBuffer: 1 << 28 });
      return JSON.parse(output.toString()) as { codec: string; rows: unknown[] }[];
    }

    async function read(topics: readonly string[], isByName: boolean): Promise<Table[]> {
      await download(topics);
      const input = JSON.stringify(topics.map((topic) => [join(directory, "topics", topic), isByName]));
      const script = join(import.meta.dirname, "../../references/comparisons/read-parquet.py");
      const output = execFileSync(program, [script], { input, encoding: "utf8", maxBuffer: 1 << 28 });
      return Object.values(JSON.parse(output) as Record<string, Table>);
    }

    test("IO85 Avro objects keep their values over several blocks, also after a redelivery", async () => {
      const schema = rowSchema({
        "full name": { type: "string" },
        price: { type: "bytes", name: DECIMAL, parameters: { scale: "2" } },
        at: { type: "int64", name: TIMESTAMP },
        note: { type: "string", optional: true, default: "none" },
      });
      const names = Array.from({ length: 300 }, (_, at) => `é${at}`.repeat(100));
      const records = names.map((name, offset) => ({
        offset,
        value: { schema, value: { "full name": name, price: Uint8Array.of(4, 226), at: 1_000, note: null } },
      }));
      for (const codec of ["null", "deflate", "bzip2", "null"])
        await write(`avro-${codec}`, records, { ...AVRO, "avro.codec": codec });
      const rows = names.map((name) => ({
        full_name: name,
        price: "12.50",
        at: "1970-01-01 00:00:01+00:00",
        note: null,
      }));
      expect(await readAvro("avro-null", "avro-deflate", "avro-bzip2")).toEqual(
        ["null", "deflate", "deflate"].map((codec) => ({ codec, rows })),
      );
    });

    test("IO85 a value without a schema is an Anything record with all its digits", async () => {
      const value = parseJson('{"a":[1,0.5,true,null,0.12345678901234567890123]}');
      await write("anything", [{ offset: 0, value: { value } }], AVRO);
      const array = [
        { long: 1 },
        { double: 0.5 },
        { boolean: true },
        { long: null },
        { string: "0.12345678901234567890123" },
      ];
      expect(await readAvro("anything")).toMatchObject([
        { rows: [{ map: [{ key: { string: "a" }, value: { array } }] }] },
      ]);
    });

    test.each([
      ["NONE", [[{ id: 0 }, { id: 2 }], [{ id: 1, note: "new" }], [{ id: "3" }]]],
      ["BACKWARD", [[null, "new", null].map((note, id) => ({ id, note })), [{ id: "3" }]]],
    ])("IO86 schema changes lose nothing with schema.compatibility=%s", async (mode, objects) => {
      const id: Schema = { type: "int32" };
      const records = [
        { schema: rowSchema({ id }), value: { id: 0 } },
        { schema: rowSchema({ id, note: { type: "string", optional: true } }), value: { id: 1, note: "new" } },
        { schema: rowSchema({ id }), value: { id: 2 } },
        { schema: rowSchema({ id: { type: "string" } }), value: { id: "3" } },
      ].map((value, offset) => ({ offset, value }));
      await write(mode, records, { ...AVRO, "schema.compatibility": mode });
      expect((await readAvro(mode)).map(({ rows }) => rows)).toEqual(objects);
    });

    test("IO81 every type keeps its values, and has one column type in all objects", async () => {
      const random = seededRandom(81);
      const nested = Array.from({ length: 15 }, () => Array.from({ length: 10 }, () => anyKind(random, 3)));
      const tables: (readonly Kind[])[] = [LEAVES, ...nested];
      const expected: Table[] = [];
      for (const [at, columns] of tables.entries()) {
        const { schema, sample } = structOf(columns);
        const samples = Array.from({ length: at === 0 ? 1_500 : 60 }, () => sample(random));
        const records = samples.map(([value], offset) => ({ offset, value: { schema, value } }));
        const codec = { "parquet.codec": CODECS[at % CODECS.length]! };
        // The first object has one record, so many of its columns have nothing but null.
        await write(`typed${at}`, records.slice(0, 1), { ...codec, "flush.size": "1" });
        await write(`typed${at}`, records.slice(1), { ...codec, "flush.size": String(samples.length * 0.8) });
        const types = Object.fromEntries(columns.map(({ type }, index) => [`f${index}`, type]));
        expected.push({ types: [types, types, types], rows: samples.map(([, shown]) => shown as Table["rows"][0]) });
      }
      const found = await read(
        tables.map((_columns, at) => `typed${at}`),
        false,
      );
      for (const [at, { types, rows }] of expected.entries()) {
        expect(found[at]!.types, `table ${at}`).toEqual(types);
        expect(found[at]!.rows).toHaveLength(rows.length);
        for (const [row, cells] of rows.entries())
          expect(found[at]!.rows[row], `table ${at}, row ${row}`).toEqual(cells);
      }
    });

    test("IO83 records without a schema come back whole, however they differ between objects and tasks", async () => {
      const random = seededRandom(83);
      const messy: readonly ConnectValue[] = [
        1,
        2.5,
        "1",
        "",
        true,
        2n ** 60n + 1n,
        10n ** 30n,
        [1, "a"],
        { id: 2n ** 60n + 1n },
      ];
      const fields: Record<string, readonly ConnectValue[]> = {
        total: [1, 20, 2.5],
        id: [2n ** 60n + 1n, 7],
        note: ["a", "ü"],
        tags: [[], [{ a: null }]],
        ID: [3],
        // A number that is too long for this DOUBLE column would stop the task.
        ratio: messy.filter((value) => typeof value !== "bigint"),
        ...Object.fromEntries(["a", "b", "c d", "_rescued_data"].map((name) => [name, messy])),
      };
      const values = Array.from({ length: 200 }, (_, n) => {
        const given = Object.entries(fields).filter(() => randomBelow(random, 2) === 0);
        return { n, ...Object.fromEntries(given.map(([name, choices]) => [name, pick(random, choices)])) };
      });
      const records = values.map((value, offset) => ({ offset, partition: offset % 3, value: { value } }));
      const first = { n: -1, total: 1, id: 2n ** 60n, ratio: 1, a: "a", b: true, "c d": [] };
      await write("loose", [{ partition: 9, value: { value: { ...first, note: null } } }], {
        "flush.size": "1",
      });
      const ofTask = (partition: number) => records.filter((record) => record.partition === partition);
      await write("loose", ofTask(0).slice(0, 8), { "flush.size": "1" });
      await Promise.all([0, 1, 2].map((task) => write("loose", ofTask(task), { "flush.size": "20" })));

      const [{ types, rows }] = (await read(["loose"], true)) as [Table];
      const typeOf = new Map(types.flatMap((one) => Object.entries(one)));
      for (const one of types)
        for (const [name, type] of Object.entries(one)) expect(type, name).toBe(typeOf.get(name));
      expect(["total", "note", "tags"].map((name) => typeOf.get(name))).toEqual(["DOUBLE", "VARCHAR", "JSON"]);
      const valueOf = (name: string, text: string) => {
        if (typeOf.get(name) === "DOUBLE") return Number(text);
        return typeOf.get(name) === "VARCHAR" ? text : parseJson(text);
      };
      const restored = rows.map(({ _rescued_data: rescued, ...cells }) => ({
        ...Object.fromEntries(
          Object.entries(cells).flatMap(([name, text]) =>
            text === null ? [] : [[name, valueOf(name, text as string)]],
          ),
        ),
        ...(parseJson((rescued as string | null) ?? "{}") as object),
      })) as typeof values;
      expect(restored.toSorted((a, b) => a.n - b.n)).toEqual([first, ...values]);
      expect(rows.map(({ _rescued_data: rescued }) => rescued as string | null).join()).not.toMatch(
        /"(?:total|note|tags)"/,
      );
    });

    test("IO84 a recreated topic adds to the old objects, and a redelivery adds nothing", async () => {
      const of = (topicId: string, count: number) =>
        Array.from({ length: count }, (_, offset) => ({
          topicId,
          offset,
          value: { value: { text: `${topicId}${offset}` } },
        }));
      await write("again", of("a", 3), { "flush.size": "2" });
      await write("again", of("b", 3), { "flush.size": "2" });
      await write("again", of("b", 5), { "flush.size": "3" });
      const [table] = await read(["again"], false);
      expect(
        table!.rows
          .map(({ text }) => text as string)
          .toSorted()
          .join(),
      ).toBe("a0,a1,a2,b0,b1,b2,b3,b4");
    });
  }),
);
