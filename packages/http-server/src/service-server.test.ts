import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { bodyMemory } from "./body-memory.ts";
import { allowedMethods, createServiceServer, isBodyTooLarge, requestPath } from "./service-server.ts";

const app = createServiceServer({
  access: {},
  bodyBytesMax: 100,
  contentType: "application/example+json",
  serialize: (body) => JSON.stringify(body),
  routedPath: (path) => path,
});
app.all<{ Querystring: URLSearchParams }>("/*", ({ url, query, body }) => ({
  path: url.split("?")[0],
  deleted: query.getAll("deleted"),
  body,
}));
let port = 0;
beforeAll(async () => {
  port = Number(new URL(await app.listen({ port: 0, host: "127.0.0.1" })).port);
});
afterAll(() => app.close());

function send(bytes: string): Promise<string> {
  const socket = connect(port, "127.0.0.1");
  socket.write(bytes);
  return text(socket);
}

const request = (line: string, headers = "connection: close", body = "") =>
  `${line} HTTP/1.1\r\nhost: localhost\r\ncontent-length: ${body.length}\r\n${headers}\r\n\r\n${body}`;
const bodyOf = (response: string): unknown => JSON.parse(response.split("\r\n\r\n")[1]!);

test.each([
  ["/subjects/a%2Fb?deleted=true", "/subjects/a%2Fb", ["true"]],
  ["//subjects", "/subjects", []],
  ["//subjects/a/versions?deleted=true", "/subjects/a/versions", ["true"]],
  ["http://registry:8081/subjects", "/subjects", []],
  ["/a/../subjects?deleted=1&deleted=%zz", "/subjects", ["1", "%zz"]],
  ["/\\", "///", []],
])("the target %s has the path %s", async (target, path, deleted) => {
  expect(bodyOf(await send(request(`GET ${target}`)))).toEqual({ path, deleted });
});

test.each([
  ["PUT", "content-type: application/x-www-form-urlencoded"],
  ["PUT", "content-type: not a type"],
  ["GET", "accept: text/html"],
  ["POST", "connection: upgrade\r\nupgrade: h2c"],
])("the body of a %s request with %j is read as text", async (method, header) => {
  const response = await send(request(`${method} /a`, `${header}\r\nconnection: close`, "{}"));
  expect(response).toContain("content-type: application/example+json\r\n");
  expect(bodyOf(response)).toMatchObject({ body: "{}" });
});

test("a body that is too large gets 413, and its connection serves the next request", async () => {
  const responses = await send(request("PUT /a", "accept: */*", " ".repeat(300_000)) + request("GET /b"));
  expect(responses.match(/HTTP\/1\.1 \d+/g)).toEqual(["HTTP/1.1 413", "HTTP/1.1 200"]);
});

test("input that is not HTTP gets an empty 400", async () => {
  expect(await send("nonsense\r\n\r\n")).toBe("HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n");
});

test("a 413 closes the connection if the client has requested that", async () => {
  expect(await send(request("PUT /a", "connection: close", " ".repeat(101)))).toMatch(
    /^HTTP\/1.1 413.*connection: close/is,
  );
  expect(isBodyTooLarge(new Error("other"))).toBe(false);
});

test("a service routes its own form of a path, and has its own error codes", async () => {
  const service = createServiceServer({
    access: {},
    errorCodes: new Map([[421, 42_101]]),
    bodyBytesMax: 100,
    contentType: "application/json",
    serialize: JSON.stringify,
    routedPath: (path) => path.toLowerCase(),
  });
  const methods = ["GET", "POST", "PUT", "PATCH", "DELETE"];
  service.route({ method: methods, url: "/all/:name", handler: () => "" }).put("/one", () => "");
  service.setNotFoundHandler((unrouted) => [requestPath(unrouted), allowedMethods(unrouted)]);
  for (const [path, allowed] of [
    [`/ALL/${"x".repeat(10_000)}`, methods],
    ["/One", ["PUT"]],
    ["/all//a", []],
  ] as const)
    expect((await service.inject({ method: "OPTIONS", url: `${path}?q` })).json()).toEqual([path, allowed]);
  for (const [headers, code, ending] of [
    [{ host: "other.test" }, 42_101, /hosts\)$/],
    [{ "if-match": "*" }, 412, /if-match.*: remove/],
  ] as const) {
    const response = await service.inject({ url: "/all/a", headers });
    expect([response.headers["content-type"], response.json()]).toEqual([
      "application/json",
      { error_code: code, message: expect.stringMatching(ending) },
    ]);
  }
});

test("a body is charged until its request ends, however it ends, or is rejected in the service's format (BM8)", async () => {
  const { usedBytes } = bodyMemory;
  const charges: number[] = [];
  await using service = createServiceServer({
    access: {},
    bodyBytesMax: 100,
    contentType: "application/json",
    serialize: (body) => JSON.stringify(body),
    routedPath: (path) => path,
    expansionOf(body) {
      const heapBytes = body === "huge" ? Infinity : 1_000;
      const measure = () => ({ heapBytes, contents: "a list" });
      return { sizeBytes: body.length, heapBytesMax: heapBytes, measure, advice: "split it" };
    },
    parseRequest({ body }) {
      charges.push(bodyMemory.usedBytes - usedBytes);
      if (body === "invalid") throw new Error("invalid");
    },
  });
  service.post("/", { config: { skipsBodyGuard: true } }, async ({ body }, reply) => {
    if (body === "streamed") return void reply.hijack().raw.end();
    return {};
  });
  const post = (payload: string) => service.inject({ method: "POST", url: "/", payload });
  for (const payload of ["valid", "invalid", "streamed", "valid"]) await post(payload);
  expect([charges, bodyMemory.usedBytes]).toEqual([[1_000, 1_000, 1_000, 1_000], usedBytes]);
  expect((await post("huge")).json()).toEqual({ error_code: 413, message: expect.stringContaining("split it") });
});
