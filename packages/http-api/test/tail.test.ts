import { once } from "node:events";
import { connect } from "node:net";
import { BATCH_AT } from "@vitrine/protocol";
import { createParser, type EventSourceMessage } from "eventsource-parser";
import { beforeAll, expect, test } from "vitest";
import { serve } from "./harness.ts";
import type { Harness } from "./harness.ts";
import { noRecords } from "./memory-engine.ts";

let h: Harness;
let base: string;
beforeAll(async () => {
  h = await serve();
  base = await h.app.listen({ port: 0, host: "127.0.0.1" });
});

/** Reads a stream until its text satisfies the predicate, and disconnects. */
async function until(
  path: string,
  headers: Record<string, string>,
  done: (text: string) => boolean,
  action?: () => Promise<unknown>,
): Promise<string> {
  const stop = new AbortController();
  const response = await fetch(base + path, { headers, signal: stop.signal });
  await action?.();
  let text = "";
  for await (const chunk of response.body!.pipeThrough(new TextDecoderStream())) {
    text += chunk;
    if (done(text)) break;
  }
  stop.abort();
  return text;
}

const sse = { accept: "text/event-stream" };

test("SSE starts at the latest offset, confirms immediately, and resumes from Last-Event-ID without a gap", async () => {
  h.engine.create("s", 2);
  await h.send("POST", "/topics/s/partitions/0/values", "before");
  const first = await until(
    "/topics/s/records",
    sse,
    (text) => text.includes("one"),
    () => h.send("POST", "/topics/s/partitions/0/values", "one"),
  );
  expect(first.startsWith(": connected\nretry: 2000\n\n")).toBe(true);
  expect(first).not.toContain("before");
  expect(first).toContain('event: records\ndata: {"p":0,"r":[{"o":1,');
  const id = /id: (\S+)\nevent: records/.exec(first)![1]!;
  expect(id).toBe(`0:2@0,1:0${h.engine.mark("s")}`);
  await h.send("POST", "/topics/s/partitions/1/values", "two");
  await h.send("POST", "/topics/s/partitions/0/values", "three");
  const again = await until(
    "/topics/s/records",
    { ...sse, "last-event-id": id },
    (text) => text.includes("two") && text.includes("three"),
  );
  expect(again).not.toContain('"one"');
});

test.each([2, 12])("an unnamed event has one record, and its id resumes after it (%d partitions)", async (count) => {
  const path = `/topics/unnamed-${count}/records`;
  h.engine.create(`unnamed-${count}`, count);
  // Large enough that the server waits for the socket within a batch.
  const key = "k".repeat(20_000);
  const all = [0, 1, 2, 3, 4, 5];
  await h.send(
    "POST",
    path,
    all.map((value) => ({ key, value, partition: value % 2 })),
  );
  const messages = async (id: string) => {
    const headers = { ...sse, "last-event-id": id };
    const text = await until(`${path}?offset=earliest&events=unnamed`, headers, (seen) => seen.includes("caught_up"));
    const events: EventSourceMessage[] = [];
    createParser({ onEvent: (event) => event.event === undefined && events.push(event) }).feed(text);
    return events.map((event) => ({ id: event.id!, value: (JSON.parse(event.data) as { value: number }).value }));
  };
  const first = await messages("");
  expect(first).toHaveLength(all.length);
  for (const [index, { id }] of first.entries()) {
    const seen = [...first.slice(0, index + 1), ...(await messages(id))];
    expect(seen.map(({ value }) => value).toSorted((a, b) => a - b)).toEqual(all);
  }
});

test.each(["records?accept=text/event-stream", "records?follow=1", "values?follow=1", "search"])(
  "the stream of %s is not compressed, and forbids proxies to compress it",
  async (route) => {
    h.engine.create("plain");
    const { headers, body } = await fetch(`${base}/topics/plain/${route}`, { headers: { "accept-encoding": "gzip" } });
    await body!.cancel();
    expect(headers.get("cache-control")).toBe("no-store, no-transform");
    expect(headers.get("content-encoding")).toBeNull();
  },
);

test("an undecodable batch causes an error event", async () => {
  h.engine.create("odd");
  await h.send("POST", "/topics/odd/values", "before");
  h.engine.store("odd", noRecords());
  const text = await until("/topics/odd/records?offset=0", sse, (seen) => /event: error\ndata: .*\n/.test(seen));
  expect(text).toContain('"before"');
  expect(text).toMatch(/event: error\ndata: .*the batch at offset 1 of odd-0 contains no valid records/);
});

test.each([
  ["of the format before Kafka 0.11", (batch: DataView) => batch.setInt8(BATCH_AT.magic, 1)],
  [
    "with a time in nanoseconds",
    (batch: DataView) => batch.setBigInt64(BATCH_AT.maxTimestamp, 1_700_000_000n * 10n ** 9n),
  ],
])("a batch %s causes an error event, and can be skipped", async (kind, change) => {
  const topic = `old${kind.length}`;
  h.engine.create(topic);
  for (const value of ["before", "odd", "after"]) await h.send("POST", `/topics/${topic}/values`, value);
  const { buffer, byteOffset } = h.engine.batches(topic)[1]!;
  change(new DataView(buffer, byteOffset));
  const text = await until(`/topics/${topic}/records?offset=0`, sse, (seen) => /event: error\ndata: .*\n/.test(seen));
  expect(text).toContain('"before"');
  expect(text).toMatch(/event: error\ndata: .*the batch at offset 1 of/);
  expect((await h.send("GET", `/topics/${topic}/records?offset=1`)).json).toMatchObject({ status: 500 });
  expect((await h.send("GET", `/topics/${topic}/records?offset=2`)).text).toContain("after");
});

test("event ids for many partitions use the compact form, and can be resumed", async () => {
  h.engine.create("wide", 12);
  const text = await until(
    "/topics/wide/records",
    sse,
    (seen) => seen.includes('"x"'),
    () => h.send("POST", "/topics/wide/partitions/11/values", "x"),
  );
  const id = /id: (b:\S+)\nevent: records/.exec(text)![1]!;
  await h.send("POST", "/topics/wide/partitions/11/values", "y");
  const again = await until("/topics/wide/records", { ...sse, "last-event-id": id }, (seen) => seen.includes('"y"'));
  expect(again).not.toContain('"x"');
});

test("NDJSON tails can start at earliest, values are streamed as lines, and ?accept= selects the type", async () => {
  h.engine.create("n");
  await h.send("POST", "/topics/n/values", "a\r");
  const text = await until(
    "/topics/n/records?follow=1&offset=earliest",
    {},
    (seen) => seen.split("\n").length > 2,
    () => h.send("POST", "/topics/n/values", "b"),
  );
  expect(
    text
      .trimEnd()
      .split("\n")
      .map((line) => (JSON.parse(line) as { v: string }).v),
  ).toEqual(["a\r", "b"]);
  expect(await until("/topics/n/values?follow=1&offset=earliest", {}, (seen) => seen.length > 4)).toBe("a\r\nb\n");
  expect(
    await until("/topics/n/records?offset=earliest&accept=text/event-stream", {}, (seen) => seen.includes("records")),
  ).toContain('"v":"b"');
});

test("retention that overtakes the reader causes a gap, and a deleted topic ends the tail with an error", async () => {
  h.engine.create("g");
  for (let i = 0; i < 4; i++)
    await h.send("POST", "/topics/g/values", String(i), { "content-type": "application/json" });
  await h.send("DELETE", "/topics/g/partitions/0/records?before=3");
  const text = await until(
    "/topics/g/records?cursor=0:1@0",
    sse,
    (seen) => seen.includes("event: error"),
    async () => {
      await h.send("POST", "/topics/g/values", "4", { "content-type": "application/json" });
      await expect.poll(async () => (await h.send("DELETE", "/topics/g?missing_ok=1")).status).toBe(204);
    },
  );
  expect(text).toContain('event: gap\ndata: {"p":0,"from":1,"to":3,"reason":"retention","next":"0:3"}');
  expect(text).toContain("/problems/unknown-topic-or-partition");
});

test("a tail follows a leader change and includes new partitions", async () => {
  h.engine.create("m");
  const text = await until(
    "/topics/m/records",
    sse,
    (seen) => seen.includes('"b"') && seen.includes('"c"'),
    async () => {
      await h.send("POST", "/topics/m/values", "a");
      h.engine.setLeader("m", 0, 3);
      await h.send("POST", "/topics/m/values", "b");
      await h.send("PATCH", "/topics/m", { partitions: 2 });
      await h.send("POST", "/topics/m/partitions/1/values", "c");
    },
  );
  expect(text).toContain('"a"');
});

test("a stalled client does not make the server fetch the whole log", async () => {
  h.engine.create("stall");
  for (let i = 0; i < 40; i++) await h.send("POST", "/topics/stall/values", Buffer.alloc(1_000_000, 97));
  const socket = connect(Number(new URL(base).port), "127.0.0.1");
  socket.pause();
  const fetches = () =>
    h.engine.calls.filter(
      (call) => call.apiKey === 1 && (call.body as { topics: { topic: string }[] }).topics[0]!.topic === "stall",
    ).length;
  const before = fetches();
  socket.write("GET /topics/stall/records?follow=1&offset=earliest HTTP/1.1\r\nHost: localhost\r\n\r\n");
  await expect.poll(fetches).toBeGreaterThan(before);
  let last = -1;
  await expect.poll(() => last === (last = fetches()), { interval: 100 }).toBe(true);
  // Only enough to fill the kernel's buffers, plus one fetch. The log has 40 MB.
  expect(fetches() - before).toBeLessThan(25);
  socket.destroy();
});

/** Sends bytes, closes the connection as specified, and returns everything received. */
function raw(bytes: string, end: "half" | "destroy"): Promise<string> {
  const socket = connect({ port: Number(new URL(base).port), host: "127.0.0.1", allowHalfOpen: true });
  let text = "";
  const { promise, resolve } = Promise.withResolvers<string>();
  socket.on("data", (chunk: Buffer) => {
    text += chunk.toString();
    // The client disconnects after the first receipt.
    if (text.includes('"offset"')) {
      if (end === "half") socket.end();
      else socket.destroy();
    }
  });
  socket.on("close", () => resolve(text));
  socket.on("end", () => socket.end());
  socket.write(bytes);
  return promise;
}

test.each(["half", "destroy"] as const)("a truncated stream (%s) produces its complete records", async (end) => {
  const topic = `cut-${end}`;
  h.engine.create(topic);
  const text = await raw(
    `POST /topics/${topic}/values HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-ndjson\r\nTransfer-Encoding: chunked\r\n\r\nc\r\n{"a":1}\n{"b"\r\n`,
    end,
  );
  expect((await h.send("GET", `/topics/${topic}/values`)).text).toBe('{"a":1}\n');
  if (end === "half") expect(text).toContain('"type":"/problems/body-cut"');
});

test.each([
  ["NONSENSE\r\n\r\n", "400 Bad Request"],
  [`GET / HTTP/1.1\r\nHost: localhost\r\nX: ${"a".repeat(20_000)}\r\n\r\n`, "431 "],
  [
    "POST /topics/t/values HTTP/1.1\r\nHost: localhost\r\nContent-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
    "400 Bad Request",
  ],
])("malformed HTTP gets a problem document, and the connection is closed", async (bytes, status) => {
  const text = await raw(bytes, "half");
  expect(text.startsWith(`HTTP/1.1 ${status}`)).toBe(true);
  expect(text).toContain("application/problem+json");
});

test("unencoded characters in a URL get a specific error", async () => {
  const text = await raw("GET /topics/t/records?key=Zoë HTTP/1.1\r\nHost: localhost\r\n\r\n", "half");
  expect(text).toContain("must be percent-encoded: ë, for example, is %C3%AB");
  // Unlike -G, this option keeps the method and the body of a write.
  expect(text).toContain("curl --url-query 'key=Zoë' URL");
});

test("an EventSource gets a retriable error as an event, and other clients get its status", async () => {
  const full = await serve({ limits: { tailsMax: 0 } });
  full.engine.create("t");
  for (const header of [{ "cache-control": "no-cache" }, { "last-event-id": "0:0" }]) {
    const reported = await full.send("GET", "/topics/t/records", undefined, { ...sse, ...header });
    expect(reported).toMatchObject({ status: 200, headers: { "content-type": "text/event-stream" } });
    expect(reported.text).toMatch(/^retry: 2000\nevent: error\ndata: \{"type":"\/problems\/too-many-tails".*\}\n\n$/);
  }
  expect((await full.send("GET", "/topics/t/records", undefined, sse)).status).toBe(503);
  const wrong = { ...sse, "last-event-id": "nonsense" };
  expect((await full.send("GET", "/topics/t/records", undefined, wrong)).status).toBe(422);
});

test("an EventSource waits for a missing or deleted topic, and gets its first records", async () => {
  const path = "/topics/awaited/records";
  let lastId = "";
  const reconnect = async (query = "") => {
    const headers = { ...sse, "cache-control": "no-cache", "last-event-id": lastId };
    const text = await until(path + query, headers, (seen) => seen.includes("caught_up"));
    createParser({ onId: (id) => (lastId = id) }).feed(text);
    return text;
  };
  expect(await reconnect("?offset=5")).toMatch(/^retry: 2000\nevent: error/);
  for (const value of ["created", "recreated"]) {
    expect(await reconnect()).toMatch(/^retry: 2000\n.*topic awaited does not exist/s);
    h.engine.create("awaited", 2);
    await h.send(
      "POST",
      path,
      [0, 1].map((partition) => ({ partition, value })),
    );
    const text = await reconnect();
    expect(text.match(/"v":"\w+"/g)).toEqual([`"v":"${value}"`, `"v":"${value}"`]);
    expect(text.includes("topic_recreated")).toBe(value === "recreated");
    expect(JSON.parse(await reconnect("?partitions=9"))).toMatchObject({ status: 404 });
    await h.send("DELETE", "/topics/awaited");
  }
  expect((await h.send("GET", path, undefined, sse)).status).toBe(404);
  lastId = "";
  await reconnect("?ids=0");
  await h.send("POST", path, { value: "once" });
  expect(await reconnect("?ids=0")).toContain("once");
  expect(await reconnect("?ids=0")).not.toContain("once");
});

test("a tail whose client disconnected before it started releases its slot", async () => {
  const own = await serve({ limits: { tailsMax: 1 } });
  own.engine.create("slow");
  const call = own.engine.call.bind(own.engine);
  const [requested, response] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  own.engine.call = async (apiKey, body, options) => {
    requested.resolve();
    await response.promise;
    return call(apiKey, body, options);
  };
  const url = `${await own.app.listen({ port: 0, host: "127.0.0.1" })}/topics/slow/records`;
  const stop = new AbortController();
  const closed = Promise.withResolvers<void>();
  own.app.server.on("connection", (socket) => socket.once("close", () => closed.resolve()));
  const first = fetch(url, { headers: sse, signal: stop.signal }).catch(() => null);
  await requested.promise;
  stop.abort();
  await Promise.all([first, closed.promise]);
  response.resolve();
  await expect
    .poll(async () => {
      const again = new AbortController();
      const { status } = await fetch(url, { headers: sse, signal: again.signal });
      again.abort();
      return status;
    })
    .toBe(200);
});

test("a stopping server closes the connection of a finished tail, although the client would keep it", async () => {
  const { app, engine } = await serve();
  engine.create("t");
  const { port } = new URL(await app.listen({ port: 0, host: "127.0.0.1" }));
  const socket = connect(Number(port), "127.0.0.1");
  let text = "";
  socket.on("data", (chunk) => (text += chunk.toString()));
  socket.write("GET /topics/t/records HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n");
  await expect.poll(() => text).toContain("subbed");
  await Promise.all([app.close(), once(socket, "close")]);
  expect(text).toMatch(/\r\n0\r\n\r\n$/);
});

test("an EventSource past the end continues after a gap, and other clients get an error", async () => {
  const path = "/topics/restored/records?cursor=0:999";
  await h.send("POST", "/topics/restored/values", "kept");
  const read = (headers: Record<string, string>) => until(path, headers, (seen) => seen.includes("caught_up"));
  expect(await read({ ...sse, "cache-control": "no-cache" })).toMatch(
    /"from":999,"to":1,"reason":"truncated".*caught_up/s,
  );
  expect(await read(sse)).toContain("OFFSET_OUT_OF_RANGE");
});

test("an EventSource on /values is rejected without waiting for the topic", async () => {
  const { json } = await h.send("GET", "/topics/absent/values", undefined, { ...sse, "cache-control": "no-cache" });
  expect(json).toMatchObject({ status: 406, detail: expect.stringContaining("/records?events=unnamed") });
});
