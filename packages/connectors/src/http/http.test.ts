import { createServer } from "node:http";
import type { IncomingHttpHeaders, Server } from "node:http";
import type { AddressInfo } from "node:net";
import { createHmac } from "node:crypto";
import { startSink, startSource } from "@vitrine/connect/testing";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { documented } from "../../test/documented.ts";
import { describeSinkContract, describeSourceContract } from "../connector.contract.ts";
import { httpSink } from "./http-sink.ts";
import { httpSource } from "./http-source.ts";

interface Call {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

interface Reply {
  readonly status?: number;
  readonly headers?: Record<string, string>;
  readonly body?: string;
}

/** A loopback server that can simulate an outage. */
class TestServer {
  calls: Call[] = [];
  respond: (call: Call) => Reply = () => ({});
  #server: Server | null = null;
  #port = 0;

  get url(): string {
    return `http://127.0.0.1:${this.#port}`;
  }

  async begin(): Promise<void> {
    this.#server = createServer(async (request, response) => {
      let body = "";
      for await (const chunk of request) body += String(chunk);
      const call = { method: request.method!, url: request.url!, headers: request.headers, body };
      this.calls.push(call);
      const { status = 200, headers = {}, body: text = "" } = this.respond(call);
      response.writeHead(status, headers).end(text);
    });
    await new Promise<void>((resolve) => this.#server!.listen(this.#port, "127.0.0.1", resolve));
    this.#port = (this.#server.address() as AddressInfo).port;
  }

  async end(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#server!.close(() => resolve());
    this.#server!.closeAllConnections();
    await promise;
  }

  get outage() {
    return { begin: () => this.end(), end: () => this.begin() };
  }
}

const server = new TestServer();
beforeAll(() => server.begin());
afterAll(() => server.end());
beforeEach(() => {
  server.calls = [];
  server.respond = () => ({});
});

describeSourceContract(
  "http",
  httpSource,
  async () => {
    const own = new TestServer();
    await own.begin();
    let items: { id: number; made: string }[] = [];
    // The newest first, two with the same time.
    own.respond = () => ({ body: JSON.stringify({ data: items.toReversed() }) });
    return {
      settings: async () => {
        items = [];
        return documented("HttpSource", {
          "http.request.url": `${own.url}/events`,
          "http.response.list.pointer": "/data",
          "http.response.record.offset.pointer": "/made",
          "http.timer.interval.millis": "1",
        });
      },
      write: async (numbers) =>
        void items.push(...numbers.map((id) => ({ id, made: `2026-01-0${Math.ceil(id / 2)}` }))),
      read: ({ value }) => (value.value as { id: number }).id,
      outage: own.outage,
      [Symbol.asyncDispose]: () => own.end(),
    };
  },
  { hasServer: true },
);

describeSinkContract(
  "http",
  httpSink,
  async () => {
    const own = new TestServer();
    await own.begin();
    return {
      isIdempotent: false,
      settings: async () => {
        own.calls = [];
        return documented("HttpSink", { "http.url": own.url });
      },
      record: (number) => ({ value: { value: { number } } }),
      stored: async () => own.calls.map(({ body }) => (JSON.parse(body) as { number: number }).number),
      outage: own.outage,
      [Symbol.asyncDispose]: () => own.end(),
    };
  },
  { hasServer: true },
);

const quick = () => ({ "http.request.url": `${server.url}/list?since=\${offset}`, "http.timer.interval.millis": "1" });

test("IO30 the URL includes the offset, and an unchanged response is not read again", async () => {
  const lists = new Map([
    ["a&b", '[{"id":"z y"}]'],
    ["z y", '[{"id":"z z"}]'],
  ]);
  // Each list counts its own versions, and all of them have had one.
  server.respond = ({ url, headers }) =>
    headers["if-none-match"] === '"1"'
      ? { status: 304 }
      : { headers: { etag: '"1"' }, body: lists.get(new URL(url, server.url).searchParams.get("since")!) ?? "[]" };
  const source = await startSource(httpSource, {
    ...quick(),
    "kafka.topic": "t",
    "http.offset.initial": "a&b",
    "http.response.record.offset.pointer": "/id",
    "http.response.record.key.pointer": "/id",
  });
  expect(await source.next(2)).toMatchObject([
    { key: { value: "z y" }, value: { value: { id: "z y" } } },
    { key: { value: "z z" }, value: { value: { id: "z z" } } },
  ]);
  await source.stop();
  server.calls = [];
  const again = await startSource(
    httpSource,
    { ...quick(), "kafka.topic": "t", "http.offset.overlap.ms": "0" },
    { offsets: source.offsets },
  );
  const waiting = again.next(1);
  await expect.poll(() => server.calls.length).toBeGreaterThan(2);
  expect(server.calls.map(({ url }) => url)).toContain("/list?since=z%20z");
  expect(server.calls.slice(0, 3).map(({ headers }) => headers["if-none-match"])).toEqual([undefined, '"1"', '"1"']);
  server.respond = () => ({ body: '{"id":"new"}' });
  expect((await waiting)[0]!.value.value).toEqual({ id: "new" });
  await again.stop();
});

test.each([
  [{ status: 404, body: "no such list" }, "responded 404: no such list"],
  [{ status: 302, headers: { location: "http://elsewhere/" } }, "redirect to http://elsewhere/"],
  [{ body: "<html>" }, "is not valid JSON"],
  [{ body: `"${"x".repeat(100)}"` }, "more than 100 bytes"],
  [{ body: '{"other":1}' }, "has nothing at /data"],
])("IO5 an unusable response fails the task with a message: %j", async (respond, words) => {
  server.respond = () => respond;
  const pointer = { "http.response.list.pointer": "/data", "http.response.max.bytes": "100" };
  const source = await startSource(httpSource, { ...quick(), ...pointer, "kafka.topic": "t" });
  const error = await source.next(1).catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ message: expect.stringContaining(words) as string });
  expect(error).not.toHaveProperty("retriable");
  await source.stop();
});

test("IO31 a request identifies its record, and can be signed", async () => {
  const secret = `whsec_${Buffer.alloc(32, 7).toString("base64")}`;
  const sink = await startSink(httpSink, { "http.url": `${server.url}/hook`, "webhook.secret": secret });
  await sink.put([{ topic: "orders", partition: 3, offset: 41, value: { value: { total: 12345678901234567890n } } }]);
  const [{ headers, body }] = server.calls as [Call];
  expect(body).toBe('{"total":12345678901234567890}');
  const id = String(headers["webhook-id"]);
  expect(id).toMatch(/^orders-3-41-[\da-f]{16}$/);
  expect(headers["idempotency-key"]).toBe(`"${id}"`);
  const signed = `${id}.${String(headers["webhook-timestamp"])}.${body}`;
  const signature = createHmac("sha256", Buffer.alloc(32, 7)).update(signed).digest("base64");
  expect(headers["webhook-signature"]).toBe(`v1,${signature}`);
  await sink.stop();
});

test("IO6 a key is encoded as one path segment, or rejected", async () => {
  const sink = await startSink(httpSink, { "http.url": `${server.url}/u/\${key}/x?k=\${key}`, "http.method": "PUT" });
  const keyed = (value: string) => ({ key: { value }, value: { value: "v" } });
  await sink.put([keyed("a/../b?c#d"), keyed(".."), keyed("")]);
  expect(server.calls.map(({ url }) => url)).toEqual(["/u/a%2F..%2Fb%3Fc%23d/x?k=a%2F..%2Fb%3Fc%23d"]);
  expect(sink.reported.map(({ error }) => error.message)).toEqual([
    'the key ".." is not a valid URL path segment',
    'the key "" is not a valid URL path segment',
  ]);
  await sink.stop();
});

test("IO32 a rejected record is reported, and a retry omits records that were delivered", async () => {
  let isBusy = true;
  server.respond = ({ body }) => {
    if (body === "bad") return { status: 422, body: "total is missing" };
    return body === "late" && isBusy ? { status: 503 } : {};
  };
  const sink = await startSink(httpSink, { "http.url": server.url });
  const batch = ["one", "bad", "late"].map((value, offset) => ({ offset, value: { value } }));
  await expect(sink.put(batch)).rejects.toMatchObject({ retriable: true });
  expect(sink.reported[0]?.error.message).toMatch(/responded 422: total is missing$/);
  isBusy = false;
  await sink.put(batch);
  expect(server.calls.map(({ body }) => body)).toEqual(["one", "bad", "late", "late"]);
  await sink.stop();
});

test("IO32 server errors are retriable, except for unsupported operations", async () => {
  const sink = await startSink(httpSink, { "http.url": server.url });
  const record = { value: { value: 1 } };
  for (const status of [500, 507, 520]) {
    server.respond = () => ({ status });
    await expect(sink.put([record])).rejects.toMatchObject({ retriable: true });
  }
  server.respond = () => ({ status: 501 });
  await sink.put([record]);
  expect(sink.reported.map(({ error }) => error.message)).toEqual([expect.stringContaining("responded 501")]);
  await sink.stop();
});

test("IO33 records can be batched, and a tombstone can be sent as DELETE", async () => {
  const brackets = { "batch.prefix": "[", "batch.separator": ",", "batch.suffix": "]", "batch.max.size": "2" };
  const batches = { "batching.enabled": "true", "behavior.on.null.values": "ignore", ...brackets };
  const batched = await startSink(httpSink, { "http.url": server.url, ...batches });
  await batched.put([1, null, 2, 3].map((value) => ({ value: { value } })));
  expect(server.calls.map(({ body }) => body)).toEqual(["[1]", "[2,3]"]);
  await batched.stop();
  server.calls = [];
  const deleting = { "http.url": `${server.url}/\${key}`, "behavior.on.null.values": "delete" };
  const sink = await startSink(httpSink, deleting);
  await sink.put([{ key: { value: 7 }, value: { value: null } }]);
  expect(server.calls).toMatchObject([{ method: "DELETE", url: "/7", body: "" }]);
  await sink.stop();
});

test("IO4 an invalid URL, secret or header is reported for its setting", async () => {
  const settings = { "http.url": "ftp://x/${user}", "webhook.secret": "short", "http.headers.additional": "a b" };
  await expect(startSink(httpSink, settings)).rejects.toThrow(
    /http\.url: \$\{user\} is unknown.*additional: a b is not a valid header.*webhook\.secret: must be 24 to 64/,
  );
});
