/** What a client learns from the status of a write. */
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import type { ReceiptLine } from "@vitrine/api";
import { randomBelow, seededRandom } from "@vitrine/core";
import { HttpClient, receiptsOfFailure } from "@vitrine/live-client";
import { readRecords } from "@vitrine/protocol";
import { expect, onTestFinished, test, vi } from "vitest";
import { serve, valuesOf } from "./harness.ts";

const NDJSON = { "content-type": "application/x-ndjson" };
const h = await serve();
// A streamed request makes the harness listen.
await h.send("POST", "/topics/t/values", "1\n", NDJSON);
let topics = 0;

/** Partition 0 accepts writes, and partition 1 rejects them. */
function degradedTopic(): string {
  const name = `degraded${topics++}`;
  h.engine.create(name, 2, { "min.insync.replicas": "4" });
  h.engine.faults.set(`${name}-1`, { error: "NOT_ENOUGH_REPLICAS" });
  return name;
}

const linesTo = (...partitions: number[]) => partitions.map((one) => `{"partition":${one},"value":1}\n`).join("");
const parsed = (lines: string) =>
  lines
    .trimEnd()
    .split("\n")
    .map((line): unknown => JSON.parse(line));

function openUpload(topic: string, extraHeaders = {}) {
  const headers = { ...NDJSON, ...extraHeaders };
  const body = request(`${h.app.listeningOrigin}/topics/${topic}/records`, { method: "POST", headers });
  return { body, response: once(body, "response").then(([response]) => response as IncomingMessage) };
}

test.each([
  ["NDJSON", "", "1\n2\n", NDJSON],
  ["gzip", "", gzipSync("1\n".repeat(100_000)), { ...NDJSON, "content-encoding": "gzip" }],
  ["lines", "&split=lines", "a\nb", {}],
  ["CSV", "", "a,b\n1,2\n", { "content-type": "text/csv" }],
  ["an array", "&split=array", "[1,2]", {}],
  ["an invalid line after it", "", "2\nx\n", NDJSON],
  ["return=minimal", "", "2\nx\n", { ...NDJSON, prefer: "return=minimal" }],
])("UP2 an outage gives 503: %s", async (_name, query, body, headers) => {
  expect(await h.send("POST", `/topics/${degradedTopic()}/values?partition=1${query}`, body, headers)).toMatchObject({
    status: 503,
    headers: { "retry-after": "1", "content-type": "application/problem+json" },
    json: { kafka_error: "NOT_ENOUGH_REPLICAS", retriable: true, side_effects: "none" },
  });
});

test("UP2 UP4 a partial write gives 503, and its receipts account for each record", async () => {
  const path = `/topics/${degradedTopic()}/records`;
  const body = linesTo(0, 0, 1, 1);
  const minimal = await h.send("POST", path, body, { ...NDJSON, prefer: "return=minimal" });
  expect(minimal).toMatchObject({ status: 503, json: { taken: 2, records: 4 } });
  const client = new HttpClient({ baseUrl: h.app.listeningOrigin });
  const sent = client.text("POST", path, { body, contentType: NDJSON["content-type"] });
  await expect(sent).rejects.toMatchObject({ problem: { status: 503, side_effects: "applied", records: 4, taken: 2 } });
  const error = { side_effects: "none" };
  expect(parsed(await sent.catch((failure: unknown) => receiptsOfFailure(failure, 5)))).toMatchObject([
    { n: 0, offset: 2 },
    { n: 1, offset: 3 },
    { n: 2, error },
    { n: 3, error },
    // A record that the server did not read.
    { n: 4, error },
  ]);
});

test.each([
  ["records", '{"level":"info"}\n{"level":"warn"}\n', {}, 422],
  ["values", "x\ny\n", {}, 400],
  ["values", "1\n", { "content-encoding": "lzma" }, 415],
  ["values?partition=9", "1\n", {}, 404],
  ["values", "x\n1\n", {}, 400],
  ["values", "1\nx\n", {}, 422],
  ["values", "\n", {}, 200],
])("UP3 /%s with %j and %j gives %d", async (route, body, headers, status) => {
  expect((await h.send("POST", `/topics/t/${route}`, body, { ...NDJSON, ...headers })).status).toBe(status);
});

test("UP1 a chunked body's status waits for its later chunks", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  const topic = degradedTopic();
  const { body, response } = openUpload(topic);
  body.write(linesTo(0));
  while (h.engine.batches(topic).length === 0) await new Promise(setImmediate);
  await vi.advanceTimersByTimeAsync(900);
  body.end(linesTo(1));
  expect((await response).resume().statusCode).toBe(503);
});

test("UP2 an endless upload gets an error status if its first write fails", async () => {
  const { body, response } = openUpload(degradedTopic());
  body.write(linesTo(1));
  expect((await response).statusCode).toBe(503);
  expect(parsed(await text(await response))).toMatchObject([{ side_effects: "none", truncated: true }]);
  body.destroy();
});

test.each([
  ["an outage", linesTo(1), 503],
  ["an invalid record", "x\n", 422],
])("UP5 UP6 an endless upload gets live receipts, and %s aborts its response", async (_name, line, status) => {
  const { body, response } = openUpload(degradedTopic());
  body.on("error", () => {}).write(linesTo(0));
  const reply = await response;
  expect(reply.statusCode).toBe(200);
  let received = "";
  reply.on("data", (chunk: Buffer) => (received += chunk.toString()));
  body.write(line);
  await expect(once(reply, "end")).rejects.toThrow("aborted");
  expect(parsed(received)).toMatchObject([
    { offset: 0 },
    { n: 1, error: {} },
    { error: { status }, records: 2, taken: 1 },
  ]);
});

test.each([
  ["an array", 40],
  ["an array", 4_000],
  ["NDJSON", 40],
  ["NDJSON", 8_000],
])("UP4 the receipts of %s with %i records say exactly which to send again", async (form, count) => {
  const [topic, random] = [degradedTopic(), seededRandom(count)];
  const records = Array.from({ length: count }, (_, value) => ({ value, partition: randomBelow(random, 2) }));
  const send = (some: typeof records) =>
    form === "an array"
      ? h.send("POST", `/topics/${topic}/records`, some)
      : h.send("POST", `/topics/${topic}/records`, some.map((one) => JSON.stringify(one)).join("\n"), NDJSON);
  const { status, json } = await send(records);
  expect([status, json["side_effects"], json["taken"]]).toEqual([
    503,
    "applied",
    h.engine.byName.get(topic)!.logs[0]!.end,
  ]);
  const receipts = parsed(receiptsOfFailure({ problem: json }, count)) as ReceiptLine[];
  h.engine.faults.clear();
  const again = receipts.flatMap(({ n, error }) => (error === undefined ? [] : records[n!]!));
  expect((await send(again)).status).toBe(200);
  const stored = h.engine.byName
    .get(topic)!
    .logs.flatMap(({ batches }) => batches.flatMap(({ bytes }) => readRecords(bytes)));
  const values = stored.map(({ value }) => Number(Buffer.from(value!).toString()));
  expect(values.toSorted((a, b) => a - b)).toEqual(records.map(({ value }) => value));
});

test("a buffered body with an invalid record writes nothing, in any partition", async () => {
  h.engine.create("checked", 2, { "cleanup.policy": "compact" });
  const records = [
    { partition: 0, key: "a", value: 1 },
    { partition: 1, value: 2 },
  ];
  expect((await h.send("POST", "/topics/checked/records", records)).json).toMatchObject({
    status: 422,
    side_effects: "none",
  });
  expect(await valuesOf(h, "checked")).toEqual([]);
});

test("UP8 a sender that waits for the response's headers gets them, unless it sent Expect", async () => {
  const topic = degradedTopic();
  const expecting = openUpload(topic, { expect: "100-continue" });
  await once(expecting.body, "continue");
  for (const offset of [0, 1]) {
    const { body, response } = openUpload(topic);
    body.flushHeaders();
    const reply = await response;
    body.end(linesTo(0));
    expect([reply.statusCode, parsed(await text(reply))]).toMatchObject([200, [{ offset }]]);
  }
  expecting.body.end(linesTo(1));
  expect((await expecting.response).resume().statusCode).toBe(503);
});

test("split=array stores each element's bytes, in as many batches as they need", async () => {
  h.engine.create("array", 1, { "max.message.bytes": "1000" });
  const long = `"${"x".repeat(600)}"`;
  const elements = ['{"z":12345678901234567890,\n "a":1.0}', '"\\u00eb],ë"', "[ 1,[] ]", "null", long, long];
  expect((await h.send("POST", "/topics/array/values?split=array", ` [ ${elements.join(" ,\n")}]\n`)).status).toBe(200);
  expect(await valuesOf(h, "array")).toEqual(elements);
});

test.each([
  ["an empty array", "[]", 200],
  ["invalid JSON", "[1,2,", 400],
  ["an object", "{}", 422],
  ["too many elements", `[${"1,".repeat(200_000)}1]`, 413],
  ["too many bytes", `[1${" ".repeat(16 << 20)}]`, 413],
])("split=array writes nothing for %s", async (_name, body, status) => {
  const response = await h.send("POST", "/topics/none/values?split=array", gzipSync(body), {
    "content-encoding": "gzip",
  });
  expect(response.status).toBe(status);
  expect(await valuesOf(h, "none")).toEqual([]);
});

test("acks=0 reports a record that is rejected before it is sent", async () => {
  h.engine.create("compacted", 1, { "cleanup.policy": "compact" });
  expect((await h.send("POST", "/topics/compacted/values?acks=0", "no key")).status).toBe(422);
});

test.each(["if-match", "if-none-match", "if-unmodified-since"])(
  "a write with an unevaluated %s changes nothing",
  async (name) => {
    h.engine.create(name);
    const rejected = { status: 412, json: { type: "/problems/unsupported-precondition" } };
    const keyless = { status: 422, json: { type: "/problems/invalid-condition" } };
    const response = await h.send("POST", `/topics/${name}/values`, "x", { [name]: "*" });
    expect(response).toMatchObject(name === "if-unmodified-since" ? rejected : keyless);
    expect(await h.send("PATCH", `/v1/topics/${name}`, { partitions: 2 }, { [name]: "*" })).toMatchObject(rejected);
    expect(await valuesOf(h, name)).toEqual([]);
  },
);

test.each([
  ["if-none-match", 200],
  ["if-modified-since", 200],
  ["if-range", 200],
  ["if-match", 412],
])("a read with %s gets %d", async (name, status) => {
  expect((await h.send("GET", "/topics", undefined, { [name]: '"other"' })).status).toBe(status);
});

test.each([
  ["a,b\n1,2\n", "wait=5, return=minimal", 200, "failed offsets records taken topic"],
  ["a,b\n", "wait=5;return=minimal", 200, "failed offsets records taken topic"],
  ["a,b", "return=minimal", 422, expect.stringContaining("hint") as string],
  ["a,b\n1,2\n3\n", "return=minimal", 422, expect.stringContaining("receipts") as string],
  ['a,b\n1,2\n3,"4', "return=minimal", 400, expect.stringContaining("receipts") as string],
  ["a,a\n1,2\n", "return=minimal", 422, expect.stringContaining("receipts") as string],
  ["a,b\n3\n", "return=minimal", 422, expect.not.stringContaining("topic") as string],
  ["a,b\n1,2\n", "no-return=minimal", 200, "n offset partition"],
])("the CSV %j with Prefer: %s gets %i", async (body, prefer, status, fields) => {
  const response = await h.send("POST", "/topics/csv/records?separator=comma", body, {
    "content-type": "text/csv",
    prefer,
  });
  expect([response.status, Object.keys(response.json).toSorted().join(" ")]).toEqual([status, fields]);
});

test.each([
  ["values", NDJSON["content-type"], "1\nx\n2\n", true, 2],
  ["records", "text/csv", "a,b\n1,2\n3\n4,5\n", true, 1],
  ["values?split=lines", "text/plain", "a\n\xff\n", false, 2],
])(
  "UP3 UP4 /%s with %s reports whether it stopped at the invalid record",
  async (route, type, text, truncated, records) => {
    const { json } = await h.send("POST", `/topics/csv/${route}`, Buffer.from(text, "latin1"), {
      "content-type": type,
    });
    expect(json).toMatchObject({ status: 422, truncated, records, taken: 1, line: type === "text/csv" ? 3 : 2 });
  },
);
