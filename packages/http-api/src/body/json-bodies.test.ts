import type { Problem } from "@vitrine/api";
import { bodyMemory } from "@vitrine/http-server";
import type { preHandlerHookHandler } from "fastify";
import Type from "typebox";
import { expect, test } from "vitest";
import { serveRoutes } from "../../test/harness.ts";
import { optionalBody } from "../routes/schemas.ts";

const CLOSED = { additionalProperties: false };
const SCHEMA = Type.Object(
  {
    count: Type.Optional(Type.Number()),
    inner: Type.Optional(Type.Object({ size: Type.Optional(Type.Number()) }, CLOSED)),
  },
  CLOSED,
);
const app = await serveRoutes(async (scope) => {
  const config = { permission: "public", audit: "none" } as const;
  scope.post("/required", { schema: { body: SCHEMA }, config }, ({ body }) => body);
  scope.post("/optional", { schema: optionalBody(SCHEMA), config }, ({ body }) => body);
  const preHandler: preHandlerHookHandler = (_request, reply) => void reply.send({});
  scope.post("/intercepted", { schema: { body: SCHEMA }, config, preHandler }, () => "unreachable");
});

async function json(payload: string | Buffer, type?: string, url = "/required"): Promise<Partial<Problem>> {
  return (await app.inject({ method: "POST", url, payload, headers: type ? { "content-type": type } : {} })).json();
}

test.each(["application/merge-patch+json", "application/x-www-form-urlencoded", "text/json", "text/plain"])(
  "a body of type %s is read as JSON",
  async (type) => {
    const read = (body: string) => json(body, type, "/optional");
    expect([await read('{"count":1}'), await read("")]).toEqual([{ count: 1 }, {}]);
  },
);

test("a request with neither a body nor a type has an empty body, which null is not", async () => {
  expect(await json("", undefined, "/optional")).toEqual({});
  expect(await json("null", undefined, "/optional")).toMatchObject({ type: "/problems/invalid-body" });
});

test("a JSON body needs a JSON type and has at most 1 MiB", async () => {
  expect(await json("{}", "text/csv")).toMatchObject({ type: "/problems/unsupported-media-type" });
  expect(await json("{}".padEnd(2 ** 20))).toEqual({});
  expect(await json("{}".padEnd(2 ** 20 + 1))).toMatchObject({ status: 413, type: "/problems/body-too-large" });
});

test.each([
  ["/required", "{}"],
  ["/required", "{]"],
  ["/required", "[]"],
  ["/required?unknown=1", "{}"],
  ["/intercepted", "{}"],
])("%s releases the memory of the body %s, whether or not its handler runs", async (url, body) => {
  const before = bodyMemory.usedBytes;
  await json(body.padEnd(2 ** 19), undefined, url);
  expect(bodyMemory.usedBytes).toBe(before);
});

const INVALID_JSON = { status: 400, type: "/problems/invalid-json" };
const at = (pointer: string) => ({ status: 422, type: "/problems/invalid-body", errors: [{ pointer }] });

test.each([
  ["", INVALID_JSON, /^$/],
  ["retention.ms=1", INVALID_JSON, /"retention.ms"/],
  ["{\n a=1}", { ...INVALID_JSON, byte: 3, line: 2, column: 2 }, /^$/],
  ["{} {}", { byte: 3 }, /x-ndjson/],
  ["{} []", { byte: 3 }, /x-ndjson/],
  ["{} 1", { byte: 3 }, /^$/],
  [Buffer.from("{Zoë}", "latin1"), { byte: 3, detail: expect.stringMatching(/not UTF-8/) as string }, /charset=/],
  ["[]", at(""), /^$/],
  ['{"count":"1"}', at("/count"), /^$/],
  ['{"cuont":1}', at("/cuont"), /count\?/],
  ['{"a/b~":1}', at("/a~1b~0"), /count, inner/],
  ['{"inner":{"cuont":1}}', at("/inner/cuont"), /^valid fields are size$/],
  ['{"inner":{"szie":1}}', at("/inner/szie"), /size\?/],
  ['{"constructor":1}', { status: 400, type: "/problems/forbidden-member" }, /^$/],
])("the JSON body %s is rejected with its position, and a hint if one applies", async (body, fields, hint) => {
  const problem = await json(body);
  expect(problem).toMatchObject(fields);
  expect(problem.hint ?? "").toMatch(hint);
});
