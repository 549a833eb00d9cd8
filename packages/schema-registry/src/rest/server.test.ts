import { expect, test } from "vitest";
import { MemoryRegistry } from "../../test/memory-registry.ts";
import { createRegistryServer } from "./server.ts";

const SCHEMA = JSON.stringify({ schema: '"int"' });
const serve = (isReadOnly = false) =>
  createRegistryServer({ registry: new MemoryRegistry(), clusterId: "cluster", access: {}, isReadOnly });
const app = serve();

test.each([
  ["/subjects/100%/versions", "100%"],
  ["/subjects/%C3%BC%/versions", "%C3%BC%"],
  ["/subjects/a%252Fb/versions/", "a%2Fb"],
  ["/%73ubjects/a+b;c/versions", "a+b;c"],
  [`/subjects/${"x".repeat(3_000)}/versions`, "x".repeat(3_000)],
  ["/contexts/test/subjects/a/versions", ":.test:a"],
  ["/contexts/:.test:/subjects/b/versions", ":.test:b"],
])("path %# names its subject", async (url, subject) => {
  expect((await app.inject({ method: "POST", url, body: SCHEMA })).statusCode).toBe(200);
  expect((await app.inject("/subjects")).json()).toContain(subject);
});

test.each([
  ["POST", "/subjects//versions", SCHEMA, 422, 42208, "must not be empty"],
  ["POST", "/subjects/a/versions", "", 400, 400, "the body is not JSON"],
  ["POST", "/subjects/a/versions", "[]", 400, 400, "must be a JSON object"],
  ["POST", "/subjects/a/versions", " ".repeat(8 * 1024 * 1024 + 1), 413, 42209, "larger than 8388608 bytes"],
  ["GET", "/nothing/%ff", "", 404, 404, "path /nothing/%ff not found"],
  ["PUT", "/contexts/.a/subjects/a/", "", 405, 405, "/contexts/.a/subjects/a/ supports only POST, DELETE"],
] as const)("invalid request %# gets an error in Confluent's format", async (method, url, body, status, code, text) => {
  const response = await app.inject({ method, url, body });
  expect(response.headers["content-type"]).toBe("application/vnd.schemaregistry.v1+json");
  expect(response.statusCode).toBe(status);
  expect(response.json()).toEqual({ error_code: code, message: expect.stringContaining(text) });
});

test("a schema's text is sent as plain text", async () => {
  await app.inject({ method: "POST", url: "/subjects/plain/versions", body: SCHEMA });
  const { headers, body } = await app.inject("/subjects/plain/versions/1/schema");
  expect([headers["content-type"], body]).toEqual(["text/plain; charset=utf-8", '"int"']);
});

test("every route is behind the guard, and a read-only registry serves only those that do not write", async () => {
  const readOnly = serve(true);
  await readOnly.ready();
  const served = new Set<string>();
  for (const { method, url } of readOnly.routes.filter((route) => route.method !== "HEAD")) {
    const request = { method: method as "GET", url };
    expect((await readOnly.inject({ ...request, headers: { host: "other.test" } })).statusCode).toBe(421);
    const { body } = await readOnly.inject(request);
    if (!body.includes('"error_code":40301')) served.add(method === "GET" ? method : `${method} ${url}`);
  }
  expect([...served]).toEqual([
    "GET",
    "POST /",
    "POST /subjects/:subject",
    "POST /compatibility/subjects/:subject/versions",
    "POST /compatibility/subjects/:subject/versions/:version",
  ]);
});

test("every DELETE rejects a body or parameter that asks for less, in Confluent's format (HS15, HS17)", async () => {
  await app.ready();
  const deletes = app.routes.filter(({ method }) => method === "DELETE");
  expect(deletes.length).toBeGreaterThan(0);
  for (const { url } of deletes)
    for (const [query, body] of [
      ["", '{"dry_run":true}'],
      ["", "key=A1"],
      ["?dryRun=true", ""],
      ["?version=2", ""],
    ] as const) {
      const response = await app.inject({ method: "DELETE", url: url.replaceAll(/:\w+/g, "1") + query, body });
      expect([response.statusCode, response.json()], url).toEqual([
        422,
        { error_code: 422, message: expect.any(String) },
      ]);
    }
});

test("the advice for a version deletes only that, in the request's context (HS16)", async () => {
  const paths = ["/subjects/a%20b", "/contexts/.staging/subjects/a%20b"];
  for (const path of paths)
    for (const schema of ['"int"', '"long"'])
      await app.inject({ method: "POST", url: `${path}/versions`, body: JSON.stringify({ schema }) });
  const { message } = (await app.inject({ method: "DELETE", url: paths[1]!, body: '{"version":1}' })).json<Error>();
  await app.inject({ method: "DELETE", url: /Send: DELETE (\S+)$/.exec(message)![1]! });
  const versions = () => Promise.all(paths.map(async (path) => (await app.inject(`${path}/versions`)).json<unknown>()));
  expect(await versions()).toEqual([[1, 2], [2]]);
  const url = `${paths[0]!}?permanent=false&forward=true`;
  expect((await app.inject({ method: "DELETE", url, body: '{"subject":"a b"}' })).json()).toEqual([1, 2]);
});

test("a change with a condition is rejected once the subject's versions or settings have changed", async () => {
  const send = async (request: string, headers: Record<string, string> = {}, body?: object) => {
    const [method, url] = request.split(" ") as ["PUT", string];
    return (await app.inject({ method, url, headers, ...(body && { body }) })).statusCode;
  };
  const read = async () => ({ "if-match": String((await app.inject("/subjects/held/versions")).headers["etag"]) });
  const register = (type: string, headers = {}) =>
    send("POST /subjects/held/versions", headers, { schema: `"${type}"` });
  expect([await register("int", { "if-none-match": "*" }), await register("long", { "if-none-match": "*" })]).toEqual([
    200, 412,
  ]);
  for (const change of [() => register("long"), () => send("PUT /config/held", {}, { compatibility: "NONE" })]) {
    const stale = await read();
    expect(await change()).toBe(200);
    const current = await read();
    for (const path of ["/subjects/held", "/subjects/held/versions/1", "/config/held"])
      expect(await send(`DELETE ${path}`, stale)).toBe(412);
    expect(await send("PUT /config/held", stale, { compatibility: "FULL" })).toBe(412);
    expect(await register("double", stale)).toBe(412);
    expect(await read()).toEqual(current);
  }
  expect(await send("DELETE /subjects/held", await read())).toBe(200);
});
