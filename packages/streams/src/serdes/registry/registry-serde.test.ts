import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { RetriableError, StreamsError, TopologyError } from "../../api/errors.ts";
import type { RegistrySerdeOptions } from "../../api/registry.ts";
import type { Serde } from "../../api/serde.ts";
import { codecOf } from "../binary-string.ts";
import { serdes } from "../serdes.ts";

const url = "mock://registry-serde";
const at = (topic: string, isKey = false) => ({ topic, isKey, headers: [] });
const record = (name: string, ...fields: object[]) => ({ type: "record", name, fields });
const decimal = (scale: number) => ({ type: "bytes", logicalType: "decimal", precision: 30, scale });

function throughStore(serde: Serde<unknown>, value: unknown): unknown {
  const codec = codecOf(serde, "app-store-changelog", false);
  return codec.decode(codec.encode(value)!);
}

function errorOf(action: () => unknown): Error {
  try {
    action();
  } catch (error) {
    return error as Error;
  }
  throw new Error("nothing was thrown");
}

describe("Avro", () => {
  const schema = record(
    "shop.Order",
    { name: "id", type: "long" },
    { name: "price", type: decimal(2) },
    { name: "blob", type: ["null", "bytes", "string"], default: null },
    { name: "amount", type: ["long", "double"] },
    { name: "tags", type: { type: "map", values: "float" }, default: {} },
  );
  const avro = serdes.avro<object>({ url, schema });
  const order = { id: 2n ** 63n - 1n, price: "12345678901234567890.10", blob: null, amount: 1, tags: { a: NaN } };

  test.each([{}, { blob: "text" }, { blob: Buffer.of(0, 255) }, { amount: { double: 1 } }, { amount: 1e20, id: -1 }])(
    "a value passes through a store unchanged: %o",
    (fields) => expect(throughStore(avro, { ...order, ...fields })).toStrictEqual({ ...order, ...fields }),
  );

  test("an undefined field takes its default", () => {
    expect(throughStore(avro, { ...order, tags: undefined })).toStrictEqual({ ...order, tags: {} });
  });

  test.each([
    [{ id: 2 ** 60 }, "/id"],
    [{ price: "1.234" }, "more decimal places"],
    [{ tags: new Map([["a", 1]]) }, "/tags"],
    [{ other: 1 }, "no such field"],
  ])("%o is rejected, and can be skipped", (fields, message) => {
    const error = errorOf(() => avro.serialize({ ...order, ...fields }, at("orders")));
    expect(error.message).toContain(message);
    expect(error).not.toBeInstanceOf(StreamsError);
  });

  test("data is resolved against the reader's schema", () => {
    const reader = record(
      "shop.Order",
      { name: "total", aliases: ["price"], type: ["null", decimal(3)] },
      { name: "blob", type: ["null", "string"] },
      { name: "amount", type: "double" },
      { name: "added", type: "bytes", default: "\u00ff" },
    );
    const bytes = avro.serialize({ ...order, blob: Buffer.from("é") }, at("orders"))!;
    const read = (own: object) => serdes.avro({ url, schema: own }).deserialize(bytes, at("orders"));
    expect(read(reader)).toEqual({ total: "12345678901234567890.100", blob: "é", amount: 1, added: Buffer.of(255) });
    expect(() => read(record("shop.Order", { name: "missing", type: "int" }))).toThrow("/missing is missing");
    expect(() => read(record("Other"))).toThrow("the reader expects Other, but the writer has shop.Order");
  });

  test("without a schema, an object can be written as it was read, and a new one cannot", () => {
    const generic = serdes.avro<object>({ url });
    const bytes = avro.serialize(order, at("orders"))!;
    expect(generic.serialize(generic.deserialize(bytes, at("orders")), at("copies"))).toEqual(bytes);
    expect(() => generic.serialize(order, at("copies"))).toThrow(StreamsError);
  });

  test("subjects follow the strategy, and must exist unless schemas are registered automatically", () => {
    const write = (options: Partial<RegistrySerdeOptions>, topic: string) =>
      serdes.avro({ url, ...options }).serialize(order, at(topic));
    expect(() => write({ schema, autoRegisterSchemas: false }, "new")).toThrow(
      /subject new-value.*register the schema/,
    );
    expect(() => write({ schema, useLatestVersion: true }, "new")).toThrow(StreamsError);
    const bytes = write({ schema, subjectNameStrategy: "TopicRecordNameStrategy" }, "new");
    expect(write({ useLatestVersion: true, subjectNameStrategy: () => "new-shop.Order" }, "any")).toEqual(bytes);
    expect(write({ schema, useLatestVersion: true }, "app-new-changelog")).toEqual(bytes);
  });

  test("references are registered, and resolved by readers", () => {
    const references = [{ name: "Money", schema: record("Money", { name: "cents", type: "long" }) }];
    const writer = serdes.avro({ url, schema: record("Bill", { name: "sum", type: "Money" }), references });
    const bytes = writer.serialize({ sum: { cents: 5 } }, at("bills"))!;
    expect(serdes.avro({ url }).deserialize(bytes, at("bills"))).toEqual({ sum: { cents: 5 } });
  });

  test("the schema id may be in a header", () => {
    const bytes = avro.serialize(order, at("orders"))!;
    const headers = [{ key: "__value_schema_id", value: bytes.subarray(0, 5) }];
    expect(avro.deserialize(bytes.subarray(5), { ...at("orders"), headers })).toEqual(order);
  });

  test("bad bytes, unknown ids and other formats can be skipped", () => {
    const json = serdes.jsonSchema({ url, schema: {} }).serialize(1, at("json"))!;
    const truncated = avro.serialize(order, at("orders"))!.subarray(0, 8);
    for (const bytes of [Buffer.from("{}"), Buffer.of(0, 0, 1, 0, 0, 2), json, truncated])
      expect(errorOf(() => avro.deserialize(bytes, at("orders")))).not.toBeInstanceOf(StreamsError);
  });
});

describe("Protobuf", () => {
  const schemaWith = (fields: string) => `syntax = "proto3"; package p; message A {} message B { ${fields} }`;
  const schema = schemaWith("uint64 id = 1; bytes blob = 2; double ratio = 3; optional string note = 4;");
  const protobuf = serdes.protobuf({ url, schema, message: "p.B" });
  const value = { id: 2n ** 64n - 1n, blob: Buffer.of(255), ratio: -Infinity };

  test("a value passes through a store unchanged, or is rejected", () => {
    expect(throughStore(protobuf, { ...value, note: undefined })).toStrictEqual(value);
    expect(() => throughStore(protobuf, { blob: "test" })).toThrow("/blob: expected a Uint8Array");
  });

  test("an older reader retains unknown fields, and a reader of another message fails", () => {
    const bytes = protobuf.serialize(value, at("b"))!;
    const older = serdes.protobuf<object>({ url, schema: schemaWith("uint64 id = 1;"), message: "p.B" });
    const copy = older.serialize(older.deserialize(bytes, at("b")), at("c"))!;
    expect(protobuf.deserialize(copy, at("c"))).toEqual(value);
    expect(() => serdes.protobuf({ url, schema }).deserialize(bytes, at("b"))).toThrow("it is a p.B, not a p.A");
  });
});

test("JSON Schema values are validated, and retain every digit", () => {
  const json = serdes.jsonSchema<object>({ url, schema: { type: "object", required: ["id"] } });
  const frame = json.serialize({ id: 1 }, at("j"))!.subarray(0, 5);
  const bytes = Buffer.concat([frame, Buffer.from('{"id":9007199254740993,"x":0.12345678901234567890123,"y":0.5}')]);
  const value = json.deserialize(bytes, at("j"));
  expect(value).toMatchObject({ id: 9007199254740993n, y: 0.5 });
  expect(json.serialize(value, at("j"))).toEqual(bytes);
  expect(() => json.serialize({}, at("j"))).toThrow("does not match schema");
});

test.each<[RegistrySerdeOptions, string]>([
  [{ url: "localhost:8081" }, "must begin with http://"],
  [{ url: "http://user:secret@127.0.0.1" }, "must not contain a user or password; use basicAuth"],
  [{ url, schema: "{" }, "the schema of serdes.avro() cannot be used"],
])("%j is rejected when the serde is created", (options, message) => {
  const error = errorOf(() => serdes.avro(options));
  expect([error instanceof TopologyError, error.message]).toEqual([true, expect.stringContaining(message)]);
});

describe("over HTTP", () => {
  /** In a thread, because a lookup blocks this one. The first part of the path selects the behaviour. */
  const SERVER = `
    const server = require("node:http").createServer((request, response) => {
      const mode = request.url.split("/")[1];
      const respond = (status, body) => response.writeHead(status).end(JSON.stringify(body));
      if (mode === "reset") request.socket.destroy();
      else if (mode === "proxy") respond(404, "not found");
      else if (/^\\d+$/.test(mode)) respond(Number(mode), { error_code: mode * 100 + 3, message: "no" });
      else if (mode === "ok") respond(200, { schema: JSON.stringify({ type: "enum", name: "E",
        symbols: [(request.headers.authorization ?? "none").replace(/\\W/g, "_")] }) });
    }).listen(0, "127.0.0.1", () => require("node:worker_threads").parentPort.postMessage(server.address().port));`;
  let server: Worker;
  let base: string;
  const read = (modes: string[], options: Partial<RegistrySerdeOptions> = {}) =>
    serdes
      .avro({ url: modes.map((mode) => `${base}/${mode}`), timeoutMs: 60_000, ...options })
      .deserialize(Buffer.of(0, 0, 0, 0, 1, 0), at("t"));

  beforeAll(async () => {
    server = new Worker(SERVER, { eval: true, execArgv: [] });
    base = `http://127.0.0.1:${String((await once(server, "message"))[0])}`;
  });
  afterAll(() => server.terminate());

  test("credentials are sent, and the next URL is tried after a failure", () => {
    expect(read(["reset", "500", "ok"], { basicAuth: { username: "ab", password: "cde" } })).toBe("Basic_YWI6Y2Rl");
    expect(read(["ok"], { bearerToken: () => "token" })).toBe("Bearer_token");
  });

  test("only the registry's own rejection can be skipped", () => {
    for (const mode of ["reset", "proxy", "500", "429"]) expect(() => read([mode])).toThrow(RetriableError);
    expect(() => read(["silent"], { timeoutMs: 20 })).toThrow(RetriableError);
    expect(() => read(["401"])).toThrow(StreamsError);
    expect(errorOf(() => read(["404"]))).not.toBeInstanceOf(StreamsError);
  });
});
