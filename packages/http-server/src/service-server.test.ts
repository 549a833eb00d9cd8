import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createServiceServer } from "./service-server.ts";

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
