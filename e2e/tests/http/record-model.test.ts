/** Generated records are written through each interface, and every interface reads what the test wrote (RM1 to RM5). */
import { parseValue, valueJson } from "@vitrine/api";
import { randomBelow, seededRandom } from "@vitrine/core";
import { connect, type ConsumerRecord, latestStore } from "@vitrine/live-client/browser";
import { openQueue } from "@vitrine/live-client/queues";
import { EventSourceParserStream } from "eventsource-parser/stream";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { assertions } from "../../../apps/vitrine/src/assertions.ts";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";

interface Row {
  readonly key: string;
  readonly value: unknown;
}
interface Wire extends Row {
  readonly key_json?: string;
}

const cluster = await startCluster({ args: ["--brokers", "1"] });
const page = connect(cluster.url);
const { run } = await commandLine(() => ({}));
afterAll(async () => {
  page.close();
  await cluster.stop();
});

async function call(method: string, path: string, body?: string, type = "application/json"): Promise<string> {
  const response = await cluster.fetch(path, { method, ...(body && { body, headers: { "content-type": type } }) });
  const text = await response.text();
  if (!response.ok) throw new Error(`${response.status} ${text}`);
  return text;
}
const get = async <Reply = { records: Wire[] }>(path: string) => parseValue(await call("GET", path)) as Reply;
const helper = assertions(async (_failure, method, path, body) => JSON.parse(await call(method, path, body as string)));
const linesOf = (text: string) => text.trimEnd().split("\n");

async function cli(args: readonly string[], input = ""): Promise<string> {
  const { code, stdout, stderr } = await run([...args, "--url", cluster.url], input);
  if (code !== 0) throw new Error(stderr);
  return stdout;
}

const register = (subject: string, schema: unknown) =>
  call("POST", `/services/schema_registry/subjects/${subject}/versions`, valueJson({ schema: valueJson(schema) }));

const random = seededRandom(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
const pick = <Item>(...items: Item[]) => items[randomBelow(random, items.length)]!;
const text = () => pick("1.10", "90210", "true", "null", '"a"', "{}", "", " é\n", "cancelled");
const integer = () => pick<number | bigint>(0, -7, 2 ** 53 - 1, 2n ** 53n + 1n, -(2n ** 63n));
const anyValue = (depth = 2): unknown =>
  depth === 0
    ? pick<unknown>(text(), text(), integer(), 0.1, false)
    : pick(anyValue(0), anyValue(0), [anyValue(depth - 1), null], { a: anyValue(depth - 1) });
const order = () => ({ id: integer(), note: text() });
const ORDER = {
  type: "record",
  name: "Order",
  fields: [
    { name: "id", type: "long" },
    { name: "note", type: "string" },
  ],
};

type Writer = (topic: string, rows: readonly Row[]) => Promise<unknown>;
const each =
  (write: (topic: string, row: Row) => Promise<unknown>): Writer =>
  async (topic, rows) => {
    for (const row of rows) await write(topic, row);
  };
const WRITERS: Readonly<Record<string, Writer>> = {
  records: (topic, rows) => call("POST", `/topics/${topic}/records`, valueJson(rows)),
  upload: (topic, rows) =>
    call("POST", `/topics/${topic}/records`, rows.map(valueJson).join("\n"), "application/x-ndjson"),
  values: each((topic, { key, value }) =>
    call("POST", `/topics/${topic}/values?key=${encodeURIComponent(key)}`, valueJson(value)),
  ),
  keys: each((topic, { key, value }) =>
    call("PUT", `/topics/${topic}/keys/${encodeURIComponent(key)}`, valueJson(value)),
  ),
  transaction: (topic, rows) =>
    call("POST", "/transactions:run", valueJson({ records: rows.map((row) => ({ topic, ...row })) })),
  page: (topic, rows) => page.produce(topic, rows),
  store: each((topic, { key, value }) => latestStore(page, topic).set(key, value)),
  helper: (topic, rows) => helper.produce(topic, rows),
  lines: (topic, rows) =>
    cli(["produce", topic, "-K", "|"], rows.map(({ key, value }) => `${key}|${valueJson(value)}\n`).join("")),
  envelopes: (topic, rows) => cli(["produce", topic, "--format", "envelopes"], rows.map(valueJson).join("\n")),
};

const fromWire = ({ key, key_json, value }: Wire): Row => ({ key: key_json ?? key, value });
const fromLine = ({ k, k_json, v }: Record<string, unknown>): Row => ({ key: (k_json ?? k) as string, value: v });
const fromPage = ({ key, decodedKey, value }: ConsumerRecord): Row => ({ key: (decodedKey ?? key) as string, value });
const recordLines = (ndjson: string) =>
  linesOf(ndjson).flatMap((line) => (line.startsWith('{"p":') ? fromLine(parseValue(line) as never) : []));

async function follow(topic: string, filter?: { key: string }): Promise<Row[]> {
  const client = connect(cluster.url);
  const rows: Row[] = [];
  await new Promise<unknown>((onCurrent, onError) => {
    client.subscribe(topic, (batch) => void rows.push(...batch.map(fromPage)), {
      from: "earliest",
      ...(filter && { filter }),
      onCurrent,
      onError,
    });
  }).finally(() => client.close());
  return rows;
}

async function tail(topic: string, filter?: { key: string }): Promise<Row[]> {
  const headers = { accept: "text/event-stream" };
  const { body } = await cluster.fetch(`/topics/${topic}/records?offset=earliest&events=unnamed&${query(filter)}`, {
    headers,
  });
  const rows: Row[] = [];
  const events = body!.pipeThrough(new TextDecoderStream()).pipeThrough(new EventSourceParserStream());
  for await (const { event, data } of events) {
    if (event === "caught_up") break;
    if (event === undefined) rows.push(fromWire(parseValue(data) as Wire));
  }
  return rows;
}

/** Each returns all records of the topic, or those of one key. */
const KEY_READERS: Readonly<Record<string, (topic: string, filter?: { key: string }) => Promise<Row[]>>> = {
  forward: async (topic, filter) =>
    (await get(`/topics/${topic}/records?offset=earliest&${query(filter)}`)).records.map(fromWire),
  lookup: async (topic, filter) =>
    (await get(`/topics/${topic}/records?order=newest&${query(filter)}`)).records.map(fromWire),
  latest: async (topic, filter) => (await get(`/topics/${topic}/latest?${query(filter)}`)).records.map(fromWire),
  search: async (topic, filter) => recordLines(await call("GET", `/topics/${topic}/search?${query(filter)}`)),
  history: async (topic, filter) => (await page.history(topic, { filter, limit: 500 })).records.map(fromPage),
  async store(topic, filter) {
    const { values } = await latestStore(page, topic, filter && { filter }).load();
    // An Avro string follows five bytes for its schema and one for its length.
    return Array.from(values, ([key, value]) => ({ key: key.startsWith("\0") ? key.slice(6) : key, value }));
  },
  subscription: follow,
  sse: tail,
};
const query = (filter = {}) => String(new URLSearchParams(filter));
const sorted = (rows: readonly Row[]) => rows.toSorted((a, b) => (a.key < b.key ? -1 : 1));
const texts = (values: readonly unknown[]) => values.map(valueJson).toSorted();

describe.each([
  { topic: "plain", valueOf: anyValue, subjects: {} },
  { topic: "typed", valueOf: order, subjects: { value: ORDER } },
  { topic: "typed-keys", valueOf: order, subjects: { value: ORDER, key: "string" } },
])("$topic", ({ topic, valueOf, subjects }) => {
  const written: Row[] = [];

  test("every interface writes, at once after the schemas are registered", async () => {
    await call("PUT", `/topics/${topic}`, valueJson({ partitions: 2, config: { "cleanup.policy": "compact" } }));
    // The server has just seen the topic without a schema.
    await call("GET", `/topics/${topic}/latest`);
    for (const [part, schema] of Object.entries(subjects)) await register(`${topic}-${part}`, schema);
    for (const [name, write] of Object.entries(WRITERS)) {
      const rows = [name, `"${name}"`, `${name} 1.10/é`, `${name}2`].map((key) => ({ key, value: valueOf() }));
      if (name === "store" && "key" in subjects) await expect(write(topic, rows)).rejects.toThrow("keys have a schema");
      else await write(topic, rows).then(() => written.push(...rows));
      if (!("value" in subjects)) continue;
      await expect(write(topic, [{ key: "bad", value: { id: "x" } }]), name).rejects.toThrow(/schema/);
    }
    const stored = await helper.records(topic, { format: "text", count: written.length });
    expect(new Set(stored.map(({ keyBytes, valueBytes }) => `${keyBytes![0] === 0} ${valueBytes![0] === 0}`))).toEqual(
      new Set([`${"key" in subjects} ${"value" in subjects}`]),
    );
  });

  test("every interface reads the same records, and a key selects the same one", async () => {
    for (const [name, read] of Object.entries(KEY_READERS)) {
      expect(sorted(await read(topic)), name).toEqual(sorted(written));
      for (const row of [...written.slice(0, 3), pick(...written)])
        expect(await read(topic, { key: row.key }), `${name} ${row.key}`).toEqual([row]);
    }
    for (const { key, value } of written)
      expect(await get(`/topics/${topic}/keys/${encodeURIComponent(key)}`)).toEqual(value);
    const byHelper = await helper.records<unknown, string>(topic);
    expect(sorted(byHelper.map(({ key, value }) => ({ key, value })))).toEqual(sorted(written));

    await call("PUT", `/queues/${topic}`, valueJson({ from: "earliest" }));
    const queue = openQueue(topic, { url: cluster.url });
    const jobs = [];
    while (jobs.length < written.length) jobs.push(...(await queue.receive({ max: 100, waitMs: 5_000 })));
    const printed = [await call("GET", `/topics/${topic}/values`), await cli(["consume", topic, "--exit-at-end"])];
    for (const values of [jobs.map(({ value }) => value), ...printed.map((lines) => linesOf(lines).map(parseValue))])
      expect(texts(values)).toEqual(texts(written.map(({ value }) => value)));
  });

  test("a copy keeps the bytes, also in a topic with another schema", async () => {
    const copy = `${topic}-copy`;
    await register(`${copy}-value`, "int");
    await register(`${copy}-key`, "int");
    const exported = await call("GET", `/topics/${topic}/search?download=ndjson`);
    await call("POST", `/topics/${copy}/records?raw=1`, exported, "application/x-ndjson");
    await cli(["produce", copy, "--format", "envelopes"], await cli(["consume", topic, "--exit-at-end", "--json"]));
    const bytesOf = async (name: string) =>
      (await helper.records(name, { format: "text" })).map(({ keyBytes, valueBytes }) =>
        [...keyBytes!, -1, ...valueBytes!].join(),
      );
    const original = await bytesOf(topic);
    expect((await bytesOf(copy)).toSorted()).toEqual([...original, ...original].toSorted());
  });
});

test("bytes that look encoded stay bytes in a topic without a schema, and null deletes through every interface", async () => {
  const [{ valueBytes: value }] = (await helper.records("typed")) as [Awaited<ReturnType<typeof helper.records>>[0]];
  await call("PUT", "/topics/binary", valueJson({ config: { "cleanup.policy": "compact" } }));
  const deleters = ["records", "upload", "transaction", "page", "store", "helper", "envelopes"];
  await helper.produce(
    "binary",
    ["kept", ...deleters].map((key) => ({ key, value })),
  );
  for (const key of deleters) await WRITERS[key]!("binary", [{ key, value: null }]);
  await helper.records("binary", { count: 1 + 2 * deleters.length });
  const { records } = await page.latest("binary");
  expect(
    records.map(({ key, text: stored, encoding, schemaError }) => [
      key,
      Buffer.from(stored!, encoding === "base64" ? encoding : "utf8"),
      schemaError,
    ]),
  ).toEqual([["kept", value, undefined]]);
});

test("a store's update builds on the defaults that the schema added, and keeps a large integer", async () => {
  await register("counted-value", { ...ORDER, fields: [ORDER.fields[0], { name: "count", type: "int", default: 5 }] });
  const store = latestStore<{ id: bigint; count?: number }>(page, "counted");
  onTestFinished(store.subscribe(() => {}));
  await store.load();
  for (const key of ["a", "b", "c"]) {
    await Promise.all([
      store.set(key, { id: 2n ** 60n + 1n }),
      store.update(key, (now) => ({ ...now!, count: now!.count! + 1 })),
    ]);
    expect(await get(`/topics/counted/keys/${key}`)).toEqual({ id: 2n ** 60n + 1n, count: 6 });
  }
});

test("a patch returns the value that it stored, with the defaults of the schema", async () => {
  const fields = [
    { name: "shelf", type: ["string", "null"], default: "main" },
    { name: "n", type: "int" },
  ];
  await register("patched-value", { ...ORDER, fields });
  const path = "/topics/patched/keys/a";
  await call("PUT", path, '{"shelf":null,"n":1}');
  const patch = async (body: string) => JSON.parse(await call("PATCH", path, body)) as unknown;
  expect([await patch('{"n":2}'), await get(path)]).toEqual([0, 1].map(() => ({ shelf: null, n: 2 })));
  expect([await patch('{"shelf":null}'), await get(path)]).toEqual([0, 1].map(() => ({ shelf: "main", n: 2 })));
});

test("CSV cells take the types of the topic's schema", async () => {
  await register("rows-value", ORDER);
  await call("POST", "/topics/rows/values", "id,note\n7,1.10\n", "text/csv");
  await cli(["produce", "rows", "--format", "csv"], "id,note\n7,1.10\n");
  expect((await helper.records("rows")).map(({ value }) => value)).toEqual([0, 1].map(() => ({ id: 7, note: "1.10" })));
});
