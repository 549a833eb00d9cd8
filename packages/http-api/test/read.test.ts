import { buildBatch } from "@vitrine/protocol";
import { ApiKey } from "@vitrine/protocol/types";
import { beforeAll, expect, test } from "vitest";
import { type Harness, readPage, serve } from "./harness.ts";
import { noRecords } from "./memory-engine.ts";

let h: Harness;
beforeAll(async () => {
  h = await serve();
  h.engine.create("t", 2);
  for (let i = 0; i < 20; i++)
    await h.send("POST", `/topics/t/partitions/${i % 2}/records`, { value: i, timestamp: 1_000 + i });
  await h.send("DELETE", "/topics/t/partitions/0/records?before=3");
});

const read = (url: string) => readPage(h, url);

test.each([
  [
    "the default position is earliest",
    "/topics/t/partitions/0/records",
    ["0:3", "0:4", "0:5", "0:6", "0:7", "0:8", "0:9"],
    "0:10@0",
  ],
  ["an offset", "/topics/t/partitions/1/records?offset=8", ["1:8", "1:9"], "1:10@0"],
  ["a limit", "/topics/t/partitions/1/records?offset=0&limit=2", ["1:0", "1:1"], "1:2@0"],
  ["the last of each partition", "/topics/t/records?offset=-1", ["0:9", "1:9"], "0:10@0,1:10@0"],
  ["more than there are", "/topics/t/partitions/0/records?offset=-100&limit=1", ["0:3"], "0:4@0"],
  ["latest", "/topics/t/records?offset=latest", [], "0:10,1:10"],
  ["a time", "/topics/t/records?timestamp=1016", ["0:8", "0:9", "1:8", "1:9"], "0:10@0,1:10@0"],
  ["a time in ISO 8601", "/topics/t/records?timestamp=1970-01-01T00:00:01.018Z", ["0:9", "1:9"], "0:10@0,1:10@0"],
  ["a time after the last record", "/topics/t/records?since=1s", [], "0:10,1:10"],
  ["a cursor", "/topics/t/records?cursor=0:9@0,1:8@0", ["0:9", "1:8", "1:9"], "0:10@0,1:10@0"],
  ["some partitions", "/topics/t/records?partitions=1&offset=-2", ["1:8", "1:9"], "1:10@0"],
  ["a position past until stays", "/topics/t/records?cursor=0:8@0,1:5@0&until=6", ["1:5"], "0:8@0,1:6@0"],
  ["until", "/topics/t/partitions/0/records?offset=4&until=6", ["0:4", "0:5"], "0:6@0"],
  [
    "a limit across partitions leaves an exact cursor",
    "/topics/t/records?limit=8",
    ["0:3", "0:4", "0:5", "0:6", "0:7", "0:8", "0:9", "1:0"],
    "0:10@0,1:1@0",
  ],
  ["clamp", "/topics/t/partitions/0/records?offset=0&limit=1&clamp=1", ["0:3"], "0:4@0"],
])("%s", async (_name, url, positions, next) => {
  expect(await read(url)).toMatchObject({ status: 200, positions, next: next + h.engine.mark("t") });
});

test("one response reads up to the limit from three leaders, even with small batches", async () => {
  h.engine.create("wide", 3);
  const batch = buildBatch([{ key: null, value: Buffer.alloc(900, "x"), timestampMs: 1 }]);
  for (let i = 0; i < 360; i++) h.engine.store("wide", batch, i % 3);
  const leaders = new Set(h.engine.topic("wide")!.partitions.map(({ leader }) => leader));
  expect(leaders.size).toBe(3);
  const all = await read("/topics/wide/records?offset=earliest&limit=1000");
  expect(all.positions).toHaveLength(360);
  expect(all).toMatchObject({ next: `0:120@0,1:120@0,2:120@0${h.engine.mark("wide")}`, json: { up_to_date: true } });
  expect((await read("/topics/wide/records?offset=earliest&limit=200")).positions).toHaveLength(200);
});

test.each([
  [[1], 500, false],
  [[1, 2], 503, true],
])("a damaged batch is a server error: ISR %j gives %i", async (isr, status, retriable) => {
  const name = `damaged-${isr.length}`;
  h.engine.create(name);
  h.engine.setIsr(name, 0, isr);
  h.engine.damaged.set(`${name}-0`, 5);
  for (let i = 0; i < 7; i++) await h.send("POST", `/topics/${name}/values`, "x");
  const { status: got, json } = await read(`/topics/${name}/partitions/0/records?offset=5&limit=1`);
  expect(got).toBe(status);
  expect(json).toMatchObject({ kafka_error: "CORRUPT_MESSAGE", retriable, side_effects: "none", offset: 5 });
  expect(json["detail"]).toContain(`the batch at offset 5 of ${name}-0 on broker 1 is damaged`);
  expect((await read(`/topics/${name}/partitions/0/records?offset=6`)).positions).toEqual(["0:6"]);
  // The preceding records are returned, and the next read gets the error.
  expect((await read(`/topics/${name}/partitions/0/records?offset=0`)).positions).toHaveLength(5);
});

test("an oversized or undecodable batch is reported as such, not as a broker failure", async () => {
  h.engine.create("odd");
  const value = new Uint8Array(129 << 20);
  const bomb = buildBatch([{ key: null, value, timestampMs: 1 }], { compression: "gzip" });
  await h.send("POST", "/topics/odd/values", "before");
  h.engine.store("odd", bomb);
  h.engine.store("odd", noRecords());
  await h.send("POST", "/topics/odd/values", "after");
  expect((await read("/topics/odd/records?offset=0")).positions).toEqual(["0:0"]);
  const [tooLarge, none] = [await read("/topics/odd/records?offset=1"), await read("/topics/odd/records?offset=2")];
  expect([tooLarge.status, none.status]).toEqual([500, 500]);
  expect(tooLarge.json).toMatchObject({ kafka_error: "MESSAGE_TOO_LARGE", retriable: false, offset: 1 });
  expect(tooLarge.json["detail"]).toMatch(/decompresses to more than this server's limit of 134217728 bytes/);
  expect(none.json).toMatchObject({ kafka_error: "INVALID_RECORD", retriable: false, offset: 2 });
  expect((await read("/topics/odd/records?offset=3")).positions).toEqual(["0:3"]);
});

test("a batch whose codec is missing is not called malformed, and the hint does not skip it", async () => {
  h.engine.create("codec");
  h.engine.store("codec", noRecords(6));
  const { json } = await read("/topics/codec/records?offset=0");
  expect(json).toMatchObject({ status: 500, kafka_error: "UNSUPPORTED_COMPRESSION_TYPE" });
  expect(json["hint"]).toContain("reinstall Vitrine");
});

test("following next reads everything once", async () => {
  const seen: string[] = [];
  let url = "/topics/t/records?limit=3";
  for (let i = 0; i < 20; i++) {
    const page = await read(url);
    seen.push(...page.positions);
    if (page.json["up_to_date"] === (true as unknown)) break;
    url = `/topics/t/records?limit=3&cursor=${String(page.next)}`;
  }
  expect(seen).toHaveLength(17);
  expect(new Set(seen).size).toBe(17);
});

test("headers contain the next position", async () => {
  const { headers } = await h.send("GET", "/v1/topics/t/partitions/0/records?offset=3&limit=1");
  const id = h.engine.mark("t");
  expect(headers).toMatchObject({
    "next-cursor": `0:4@0${id}`,
    "high-watermark": "0:10",
    "up-to-date": "false",
    link: `</v1/topics/t/partitions/0/records?cursor=0%3A4%400${encodeURIComponent(id).replace("~", "%7E")}&limit=1>; rel="next"`,
    "cache-control": "no-store",
  });
});

test("outside the log: 410 below, 416 beyond, both with the bounds", async () => {
  expect(await h.send("GET", "/topics/t/partitions/0/records?offset=2")).toMatchObject({
    status: 410,
    json: { log_start: 3, end: 10, kafka_code: 1 },
  });
  expect(await h.send("GET", "/topics/t/partitions/0/records?offset=11")).toMatchObject({
    status: 416,
    json: { log_start: 3, end: 10 },
  });
  expect((await h.send("GET", "/topics/t/partitions/0/records?offset=10")).status).toBe(200);
});

test.each([
  ["", 200],
  ["offset=-3", 200],
  ["offset=-3&wait=1s", 200],
  ["offset=-3&key_prefix=k", 200],
  ["timestamp=0", 200],
  ["offset=1", 410],
  ["cursor=0:1", 410],
])("a read with ?%s gets %i if the log start passes its position before the fetch", async (query, status) => {
  const own = await serve();
  for (const value of [0, 1, 2, 3]) await own.send("POST", "/topics/aging/records", { key: "k", value });
  const call = own.engine.call.bind(own.engine);
  // With a key filter, the first fetch searches for the position.
  let fetchesUntilDeletion = query.includes("key") ? 2 : 1;
  own.engine.call = async (apiKey, body, options) => {
    if (apiKey === ApiKey.Fetch && --fetchesUntilDeletion === 0)
      await own.send("DELETE", "/topics/aging/partitions/0/records?before=3");
    return call(apiKey, body, options);
  };
  const json = status === 200 ? { records: [{ offset: 3 }] } : { log_start: 3 };
  expect(await own.send("GET", `/topics/aging/records?${query}`)).toMatchObject({ status, json });
});

test.each([
  ["/topics/t/record", "did you mean /topics/t/records?"],
  ["/v1/topics/t/partition/0/values", "did you mean /v1/topics/t/partitions/0/values?"],
  ["/topics/t/partitions", /^the path is incomplete; try \/topics\/t\/partitions\/PARTITION\/[a-z]+$/],
  ["/topics/t/messages", /^endpoints under \/topics\/t: .*records.* values$/],
  ["/topics/t/", "remove the trailing slash: /topics/t"],
  ["/topic/t", "did you mean /topics?"],
  ["/nothing", "GET / lists the endpoints"],
])("the unknown path %s gets a hint", async (url, hint) => {
  const { status, json } = await h.send("GET", url);
  expect([status, json["detail"]]).toEqual([404, `no endpoint exists at "${url}"`]);
  expect(json["hint"]).toEqual(typeof hint === "string" ? hint : expect.stringMatching(hint));
});

test.each([
  ["/topics/nope/records", 404, "topic nope does not exist"],
  ["/topics/t/partitions/2/records", 404, "t has no partition 2"],
  ["/topics/a%20b/records", 422, "Topic name is invalid"],
  ["/topics/t/records?offset=soon", 422, "?offset must be a number"],
  ["/topics/t/records?offset=1&since=1h", 422, "?since cannot be combined with offset"],
  ["/topics/t/records?cursor=abc", 422, "?cursor is not a valid cursor"],
  ["/topics/t/records?limit=0", 422, "?limit must be at least 1"],
  ["/topics/t/records?follow=1&wait=1s", 422, "?wait cannot be used on a tail"],
  ["/topics/t/partitions/x/records", 422, "partition is not an integer"],
])("%s is %d", async (url, status, detail) => {
  const response = await h.send("GET", url);
  expect(response.status).toBe(status);
  expect(response.json["detail"]).toContain(detail);
  expect(response.headers["content-type"]).toBe("application/problem+json");
});

test("a long poll returns with the first new record, or empty at its timeout", async () => {
  h.engine.create("poll", 3);
  const empty = await h.send("GET", "/topics/poll/records?wait=20ms");
  expect(empty.json).toMatchObject({ records: [], up_to_date: true });
  const waiting = h.send("GET", "/topics/poll/records", undefined, { prefer: "wait=20" });
  await expect.poll(() => h.engine.calls.filter((call) => call.apiKey === 1).length).toBeGreaterThan(3);
  await h.send("POST", "/topics/poll/partitions/1/values", "hi");
  expect((await waiting).json).toMatchObject({
    records: [{ partition: 1, value: "hi" }],
    next: `0:0,1:1@0,2:0${h.engine.mark("poll")}`,
  });
});

test("a closed range has an ETag for revalidation, and an open one is not cacheable", async () => {
  const url = "/topics/t/partitions/0/records?offset=4&until=6";
  const first = await h.send("GET", url);
  expect(first.headers["cache-control"]).toBe("no-cache");
  const again = await h.send("GET", url, undefined, { "if-none-match": String(first.headers["etag"]) });
  expect(again).toMatchObject({ status: 304, text: "" });
  expect((await h.send("GET", "/topics/t/partitions/0/records?offset=4&until=11")).headers).toMatchObject({
    "cache-control": "no-store",
  });
});

test("NDJSON has short names, one record per line, also for values that hold line breaks", async () => {
  h.engine.create("nl");
  await h.send("POST", "/topics/nl/values", '{"a":\n\r1}', { "content-type": "application/json" });
  const { text, headers } = await h.send("GET", "/topics/nl/records", undefined, { accept: "application/x-ndjson" });
  expect(headers["content-type"]).toBe("application/x-ndjson");
  expect(text.trimEnd().split("\n")).toHaveLength(1);
  expect(JSON.parse(text)).toMatchObject({ p: 0, o: 0, k: null, v: { a: 1 } });
  expect((await h.send("GET", "/topics/nl/values", undefined, { accept: "application/x-ndjson" })).text).toBe(
    '{"a":  1}\n',
  );
  expect((await h.send("GET", "/topics/nl/values?raw=1")).text).toBe('{"a":\n\r1}');
  expect((await h.send("GET", "/topics/nl/values", undefined, { accept: "application/json" })).json).toMatchObject({
    values: [{ a: 1 }],
    next: `0:1@0${h.engine.mark("nl")}`,
  });
  expect((await h.send("GET", "/topics/nl/records", undefined, { accept: "image/png" })).status).toBe(406);
});

test("a raw value is a sandboxed download with its stored content type", async () => {
  h.engine.create("blobs");
  await h.send("POST", "/topics/blobs/values", "<script>alert(1)</script>", { "content-type": "text/html" });
  const raw = await h.send("GET", "/topics/blobs/partitions/0/records/0/value");
  expect(raw.text).toBe("<script>alert(1)</script>");
  expect(raw.headers).toMatchObject({
    "content-type": "text/html",
    "content-disposition": 'attachment; filename="blobs-0-0"',
    "x-content-type-options": "nosniff",
    "content-security-policy": "default-src 'none'; sandbox",
  });
  await h.send("POST", "/topics/blobs/records", { value: 1, headers: { "content-type": "text/html\r\nx-evil: 1" } });
  expect((await h.send("GET", "/topics/blobs/partitions/0/records/1/value")).headers["content-type"]).toBe(
    "application/json",
  );
  expect((await h.send("GET", "/topics/blobs/partitions/0/records/7/value")).status).toBe(416);
  expect((await h.send("GET", "/topics/blobs/partitions/0/records/1")).json).toMatchObject({ offset: 1, value: 1 });
});

test.each(["/records/0/value", "/records/0", "/records?offset=0&until=1", "/values?offset=0&until=1"])(
  "%s is always revalidated, and changes when the topic is recreated",
  async (path) => {
    const url = `/topics/remade/partitions/0${path}`;
    const send = (tag: string) => h.send("GET", url, undefined, { "if-none-match": tag });
    h.engine.create("remade");
    await h.send("POST", "/topics/remade/values", "old");
    const { headers } = await h.send("GET", url);
    const tag = String(headers["etag"]);
    expect(headers["cache-control"]).toBe("no-cache");
    expect(tag).toContain(h.engine.topic("remade")!.topicId);
    for (const held of [tag, `W/${tag}`, `"another", ${tag}`, `"a,b" , W/${tag}`, "*"])
      expect(await send(held)).toMatchObject({ status: 304, text: "", headers: { etag: tag } });
    for (const other of ['"another"', tag.slice(1, -1), `"${tag.slice(2)}`])
      expect((await send(other)).status).toBe(200);
    await h.send("DELETE", "/topics/remade");
    h.engine.create("remade");
    await h.send("POST", "/topics/remade/values", "new");
    const again = await send(tag);
    expect(again.status).toBe(200);
    expect(again.text).toContain("new");
  },
);
