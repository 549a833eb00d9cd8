import type { FastifyInstance } from "fastify";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startWorker, type TestWorker, until } from "../../test/harness.ts";
import { type OneBroker, startBroker } from "../../test/one-broker.ts";
import { LogLevels } from "./log-levels.ts";
import { createConnectServer } from "./server.ts";

let broker: OneBroker;
let running: TestWorker;
let app: FastifyInstance;
const errors: unknown[] = [];

beforeAll(async () => {
  broker = await startBroker();
  running = await startWorker(broker.engine);
  const onError = (error: unknown) => void errors.push(error);
  app = createConnectServer({ worker: running.worker, levels: new LogLevels(), access: {}, onError });
  app.put("/echo", { config: { skipsBodyGuard: true } }, ({ body, principal }) => ({
    body,
    principal: principal.name,
  }));
  app.get("/unserializable", () => ({
    get member(): never {
      throw new Error("the member cannot be read");
    },
  }));
  await app.ready();
  await until(() => running.worker.isMember);
});
afterAll(async () => {
  await running.worker.close();
  await broker.stop();
});

test("integers of any length keep their digits, as source offsets require", async () => {
  const body = '{"offset":{"id":1234567890123456789}}';
  const response = await app.inject({ method: "PUT", url: "/echo", body });
  expect(response.body).toBe(`{"body":${body},"principal":"ANONYMOUS"}\n`);
});

test("a response that cannot be serialized fails only its own request", async () => {
  expect((await app.inject("/unserializable")).json()).toMatchObject({ error_code: 500 });
  expect(errors).toHaveLength(1);
  expect((await app.inject("/nothing")).statusCode).toBe(404);
});

test.each(["/connectors", "/connectors/", "/connectors//", "/connectors?expand"])("GET %s is found", async (url) => {
  expect((await app.inject(url)).statusCode).toBe(200);
});

const TOO_LARGE = " ".repeat(4 * 1024 * 1024 + 1);

test.each([
  ["GET", "/connectors//a%2Fb%25//status", "", 404, "a/b%"],
  ["GET", `/connectors/${"x".repeat(3_000)}`, "", 404, "connector x"],
  ["GET", "/connectors/100%", "", 400, "the path segment 100% is not valid percent-encoded UTF-8"],
  ["GET", "/nothing/%ff", "", 404, "path /nothing/%ff not found"],
  ["POST", "/nothing", "{", 404, "path /nothing not found"],
  ["POST", "/nothing", TOO_LARGE, 404, "path /nothing not found"],
  ["POST", "/connectors", TOO_LARGE, 413, "the body is larger than 4194304 bytes"],
  ["POST", "/connectors", " ", 400, "expected a JSON object"],
  ["PUT", "/connectors/a/pause", "{", 400, "the body is not valid JSON"],
  ["POST", "/connectors/a/tasks/x/restart", "", 404, "x is not a valid task number"],
  ["PUT", "/admin/loggers/root", '{"level":"LOUD"}', 404, '"LOUD" is not a valid log level'],
] as const)("invalid request %# gets an error in Connect's format", async (method, url, body, status, message) => {
  const response = await app.inject({ method, url, body });
  expect([response.statusCode, response.headers["content-type"]]).toEqual([status, "application/json"]);
  expect(response.json()).toEqual({ error_code: status, message: expect.stringContaining(message) });
});

test("an unsupported method gets 405 with the supported ones", async () => {
  const { statusCode, headers, body } = await app.inject({ method: "POST", url: "/connectors/a/config/" });
  expect([statusCode, headers.allow]).toEqual([405, "GET, PUT, PATCH"]);
  expect(body).toBe('{"error_code":405,"message":"/connectors/a/config/ supports GET, PUT, PATCH, not POST"}\n');
});

test("HEAD has the headers of GET, and a response without a body has no type", async () => {
  const head = await app.inject({ method: "HEAD", url: "/connectors" });
  expect([head.statusCode, head.headers["content-length"], head.body]).toEqual([200, "3", ""]);
  const empty = await app.inject({ method: "PUT", url: "/admin/loggers/a?scope=cluster", body: '{"level":"info"}' });
  expect([empty.statusCode, empty.headers["content-type"]]).toEqual([204, undefined]);
});

test("every route is behind the guard", async () => {
  const routes = app.routes.filter(({ method }) => method !== "HEAD");
  expect(routes).toContainEqual(expect.objectContaining({ method: "PATCH", url: "/connectors/:name/offsets" }));
  for (const { method, url } of routes) {
    const response = await app.inject({ method: method as "GET", url, headers: { host: "other.test" } });
    expect(response.json()).toMatchObject({ error_code: 421 });
  }
});

test("every route that deletes, stops or resets rejects a body that asks for less (HS15)", async () => {
  const changing = app.routes.filter(({ method }) => !/GET|HEAD/.test(method));
  const others = changing.filter(({ config }) => !config.hasBodyGuard).map(({ method, url }) => `${method} ${url}`);
  expect(
    others.filter((name) => !/^POST \/connectors$|^P.*\/(config|offsets|validate|resume|:logger|echo)$/.test(name)),
  ).toEqual([]);
  for (const { method, url } of changing.filter(({ config }) => config.hasBodyGuard)) {
    const send = (body: string, query = "") =>
      app.inject({ method: method as "PUT", url: url.replace(":name", "a%20b").replace(":task", "0") + query, body });
    for (const response of [await send('{"dry_run":true}'), await send('{"partition":1}'), await send("", "?topic=a")])
      expect(response.json(), url).toEqual({ error_code: 422, message: expect.any(String) });
    for (const body of ["", "{}"]) expect((await send(body)).statusCode, url).not.toBe(422);
    const isRejected = (await send('{"timeout":30}')).statusCode === 422;
    expect(isRejected, url).toBe(!/\/(pause|stop|restart)$/.test(url));
    // A name that does not repeat the path would narrow the request.
    expect((await send('{"name":"a b"}')).statusCode === 422, url).toBe(!url.includes(":name"));
  }
});

test.each([
  ['{"task":1}', "/connectors/a%20b/tasks/1/restart"],
  ['{"onlyFailed":true}', "/connectors/a%20b/restart?includeTasks=true&onlyFailed=true"],
])("the advice for a restart with %s is a request that the server understands (HS16)", async (body, url) => {
  const response = await app.inject({ method: "POST", url: "/connectors/a%20b/restart?includeTasks=true", body });
  expect(response.json<Error>().message.split("Send: ")[1]).toBe(`POST ${url}`);
  expect((await app.inject({ method: "POST", url })).json<Error>().message).toMatch(/a b.* not (found|exist)/);
});

test("CN30 a request for a connector that was changed, deleted or recreated since it was read changes nothing", async () => {
  const url = "/connectors/guarded";
  const send = (method: "PUT" | "PATCH" | "POST" | "DELETE", path: string, body?: object, etag?: string) =>
    app.inject({ method, url: url + path, ...(body && { body }), headers: etag ? { "if-match": etag } : {} });
  const config = { "connector.class": "Counting", topic: "guarded", upTo: "1" };
  const read = async () => String((await app.inject(url)).headers["etag"]);
  const changes = (etag: string) => [
    send("PUT", "/config", { ...config, upTo: "9" }, etag),
    send("PATCH", "/config", { upTo: "9" }, etag),
    ...["/pause", "/resume", "/stop"].map((path) => send("PUT", path, undefined, etag)),
    send("POST", "/restart", undefined, etag),
    send("DELETE", "", undefined, etag),
  ];
  await send("PUT", "/config", config);
  const first = await read();
  expect((await send("PATCH", "/config", { upTo: "2" }, first)).statusCode).toBe(200);
  for (const other of [async () => {}, () => send("DELETE", ""), () => send("PUT", "/config", config)]) {
    await other();
    const before = await read();
    expect(new Set((await Promise.all(changes(first))).map(({ statusCode }) => statusCode))).toEqual(new Set([412]));
    expect(await read()).toBe(before);
  }
  expect((await send("DELETE", "", undefined, await read())).statusCode).toBe(204);
});
