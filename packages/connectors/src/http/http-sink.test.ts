import { once } from "node:events";
import { createServer, type IncomingHttpHeaders } from "node:http";
import type { AddressInfo } from "node:net";
import { type ConnectValue, DECIMAL } from "@vitrine/connect/plugin";
import { startSink, type TestedSink } from "@vitrine/connect/testing";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { LONG_FRACTION, PRICE, RATE, TYPED_JSON, TYPED_ROW } from "../../test/typed-row.ts";
import { httpSink } from "./http-sink.ts";

interface Request {
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

let requests: Request[] = [];
let respond: (request: Request) => { status?: number; headers?: Record<string, string>; body?: string };
const server = createServer(async (incoming, response) => {
  requests.push({ url: incoming.url!, headers: incoming.headers, body: Buffer.concat(await incoming.toArray()) });
  const { status = 200, headers = {}, body = "" } = respond(requests.at(-1)!);
  response.writeHead(status, headers).end(body);
});
beforeAll(() => once(server.listen(0, "127.0.0.1"), "listening"));
afterAll(() => void server.close());
beforeEach(() => {
  requests = [];
  respond = () => ({});
});

const origin = () => `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
const bodies = () => requests.map(({ body }) => body.toString());
const values = (...all: ConnectValue[]) => all.map((value) => ({ value: { value } }));
const BATCHES = { "batching.enabled": "true" };

/** One run of a task; returns why records were rejected. */
async function run(settings: Record<string, string>, records: Parameters<TestedSink["put"]>[0], path = "") {
  const sink = await startSink(httpSink, { "http.url": origin() + path, ...settings });
  try {
    await sink.put(records);
  } finally {
    await sink.stop();
  }
  return sink.reported.map(({ error }) => error.message);
}

test("IO31 a key is repeated only for the same request from the same topic", async () => {
  const of = (topicId: string, ...all: ConnectValue[]) => values(...all).map((record) => ({ ...record, topicId }));
  for (const records of [of("a", 1), of("a", 1), of("a", 1, 2), of("a", 3), of("b", 1)]) await run(BATCHES, records);
  for (const timestampMs of [1, 2]) await run(BATCHES, [{ value: { value: 1 }, timestampMs }]);
  const keys = requests.map(({ headers }) => headers["idempotency-key"]);
  expect(keys.map((key) => keys.indexOf(key))).toEqual([0, 0, 2, 3, 4, 5, 6]);
});

test("binary keys and values and white-space separators arrive byte for byte", async () => {
  const binary = { key: { value: Uint8Array.of(0, 0x2f, 0xc8, 0x41) }, value: { value: Uint8Array.of(0xff) } };
  await run({}, [binary], "/${key}");
  await run({ ...BATCHES, "batch.prefix": " ", "batch.separator": "\t", "batch.suffix": "\r\n" }, [binary, binary]);
  expect(requests.map(({ url, body }) => [url, body.toString("hex")])).toEqual([
    ["/%00%2F%C8A", "ff"],
    ["/", "20ff09ff0d0a"],
  ]);
});

test("IO33 a batch ends where the routed topic changes its URL, and a null value can be an error", async () => {
  const records = values(1, 2, 3, null, 4).map((record, at) => ({ ...record, routedTo: at < 2 ? "a" : "b" }));
  const errors = await run({ ...BATCHES, "behavior.on.null.values": "fail" }, records, "/${topic}");
  expect(requests.map(({ url, body }) => `${url} ${body.toString()}`)).toEqual(["/a 1\n2\n", "/b 3\n", "/b 4\n"]);
  expect(errors).toEqual([expect.stringContaining("has no value")]);
});

test.each([
  [503, { "retry-after": "120" }, 120_000],
  [429, { "retry-after": "Tue, 01 Jan 2030 00:00:30 GMT", date: "Tue, 01 Jan 2030 00:00:00 GMT" }, 30_000],
  [429, { "retry-after": "Sun, 06 Nov 1994 08:49:37 GMT" }, 0],
  [409, { "retry-after": "1" }, 1_000],
  [500, { "retry-after": "soon" }, 0],
])("IO32 %d with %j is retried after %d ms", async (status, headers, retryAfterMs) => {
  respond = () => ({ status, headers });
  await expect(run({}, values(1))).rejects.toMatchObject({ retriable: true, retryAfterMs });
});

test("IO32 wrong credentials, a large batch, a long response and a repeated DELETE are not record errors", async () => {
  respond = () => ({ status: 401 });
  await expect(run({}, values(1))).rejects.toThrow("check the sink's credentials");
  respond = () => ({ body: "x".repeat(2_000_000) });
  expect(await run({}, values(1))).toEqual([]);
  respond = () => ({ status: 404 });
  expect(await run({ "behavior.on.null.values": "delete" }, values(null))).toEqual([]);
  requests = [];
  respond = ({ body }) => ({ status: body.length > 4 ? 413 : 200 });
  expect(await run(BATCHES, values(1, 2, 3, "too long"))).toEqual([expect.stringContaining("413")]);
  expect(bodies().filter((body) => body.length <= 4)).toEqual(["1\n2\n", "3\n"]);
});

test("an OAuth 2.0 token is reused until the server rejects it", async () => {
  let tokens = 0;
  respond = ({ url, headers, body }) => {
    if (url === "/token") return { body: JSON.stringify({ access_token: `t${++tokens}` }) };
    return { status: headers.authorization === "Bearer t1" && String(body) === "3" ? 401 : 200 };
  };
  const client = { "oauth2.client.id": "id", "oauth2.client.secret": "s", "oauth2.client.scope": "a b" };
  const oauth = { "http.authorization.type": "oauth2", "oauth2.access.token.url": `${origin()}/token`, ...client };
  expect(await run(oauth, values(1, 2, 3))).toEqual([]);
  const token = "Basic aWQ6cw== grant_type=client_credentials&scope=a+b";
  expect(requests.map(({ headers, body }) => `${headers.authorization} ${body.toString()}`)).toEqual([
    token,
    "Bearer t1 1",
    "Bearer t1 2",
    "Bearer t1 3",
    token,
    "Bearer t2 3",
  ]);
});

test("decimal.format and the content type are honoured, and a proxy is rejected", async () => {
  const price = { type: "bytes", name: DECIMAL, parameters: { scale: "2" } } as const;
  const schema = { type: "struct", fields: [{ field: "price", schema: price }] } as const;
  const settings = { "decimal.format": "NUMERIC", "http.headers.additional": "content-type: text/plain" };
  await run(settings, [{ value: { schema, value: { price: Uint8Array.of(4, 0xe2) } } }]);
  expect([requests[0]!.headers["content-type"], ...bodies()]).toEqual(["text/plain", '{"price":12.50}']);
  await expect(run({ "http.proxy.host": "proxy" }, [])).rejects.toThrow("http.proxy.host: not supported");
});

test("IO8 bodies and keys in the URL keep every digit", async () => {
  await run(
    {},
    [
      { key: PRICE, value: TYPED_ROW },
      { key: RATE, value: RATE },
    ],
    "/${key}",
  );
  expect(requests.map(({ url, body }) => `${url} ${body.toString()}`)).toEqual([
    `/12.50 ${TYPED_JSON.READABLE}`,
    `/${LONG_FRACTION} ${LONG_FRACTION}`,
  ]);
});

test.each([301, 307, 308, 405])("IO32 %d fails the task, unless the key is part of the URL", async (status) => {
  respond = () => ({ status, headers: { location: "/moved" } });
  const records = [{ key: { value: "k" }, value: { value: 1 } }];
  await expect(run({}, records)).rejects.toThrow("check http.url and http.method");
  expect(await run({}, records, "/${key}")).toEqual([expect.stringContaining(String(status))]);
});
