/** /topics/T/keys/K on a real broker. */
import { Producer } from "@vitrine/kafka-client";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { mergePatch } from "../src/writing/keys/merge-patch.ts";
import { hashed, interceptNext } from "./conditional-site.ts";
import { startSite } from "./page-site.ts";
import { range } from "./write-fixtures.ts";

const site = await startSite();

async function send(method: string, path: string, body?: string, headers: object = site.headers) {
  const response = await fetch(`${site.url}/topics/${path}`, {
    method,
    headers: { ...headers },
    ...(body && { body }),
  });
  return { status: response.status, etag: response.headers.get("etag")!, text: await response.text() };
}
const matching = (etag: string) => ({ ...site.headers, "if-match": etag });

test("a key is created, read, replaced and deleted, in a new compacted topic", async () => {
  const path = `seats/keys/${encodeURIComponent("a/é 1")}`;
  expect(await send("GET", path)).toMatchObject({ status: 404, etag: '"absent"' });
  expect(await send("PUT", path, "1", matching("0.0.0.abcdef"))).toMatchObject({ status: 412 });
  expect(await send("DELETE", path)).toMatchObject({ status: 404 });
  const created = await send("PUT", path, '{"owner": "ada"}', matching('"absent"'));
  expect(site.engine.topic("seats")!.config.get("cleanup.policy")).toBe("compact");
  expect(await send("GET", path)).toEqual({ status: 200, etag: created.etag, text: '{"owner": "ada"}' });
  expect(await send("GET", path, "", { ...site.headers, "if-none-match": created.etag })).toMatchObject({
    status: 304,
  });
  const replaced = await send("PUT", path, "text", matching(created.etag));
  for (const method of ["PUT", "PATCH", "DELETE"]) {
    const stale = await send(method, path, method === "DELETE" ? "" : "{}", matching(created.etag));
    expect(stale, method).toMatchObject({ status: 412, etag: replaced.etag });
  }
  expect(await send("PATCH", path, "{}")).toMatchObject({ status: 409, text: expect.stringContaining("not JSON") });
  expect(await send("DELETE", path, "", matching(replaced.etag))).toMatchObject({ status: 204, etag: '"absent"' });
  expect(await send("GET", path)).toMatchObject({ status: 404, etag: '"absent"' });
});

test("null and a topic whose records expire are rejected", async () => {
  await site.admin("PUT", "/topics/expiring", {});
  for (const method of ["PUT", "PATCH"]) {
    expect(await send(method, "new/keys/k", "null")).toMatchObject({
      status: 422,
      text: expect.stringContaining("DELETE"),
    });
    expect(await send(method, "expiring/keys/k", "{}")).toMatchObject({
      status: 409,
      text: expect.stringContaining("compact"),
    });
  }
  expect(site.engine.topic("new")).toBeUndefined();
});

test("concurrent patches lose no update, also against a Kafka producer in another partition", async () => {
  const topic = await site.newTopic(3);
  const producer = new Producer(site.engine, {});
  const write = (value: string) => producer.produce({ topic, partition: (hashed("k") + 1) % 3, key: "k", value });
  await write('{"lost":true}');
  interceptNext(site, "Produce", (forward) => write('{"id":9007199254740993}').then(forward));
  const results = await Promise.all(range(20).map((n) => send("PATCH", `${topic}/keys/k`, `{"by":{"${n}":${n}}}`)));
  expect(new Set(results.map(({ status }) => status))).toEqual(new Set([200]));
  const { text, etag } = await send("GET", `${topic}/keys/k`);
  expect(results).toContainEqual({ status: 200, text, etag });
  expect(text).toMatch(/^\{"id":9007199254740993,"by":/);
  expect((JSON.parse(text) as { by: object }).by).toEqual(Object.fromEntries(range(20).map((n) => [n, n])));
});

test.each(["GET", "PUT", "PATCH", "DELETE"])("HA19 %s serves only a page token's own keys", async (method) => {
  const topic = await site.newTopic(2);
  await site.write(
    topic,
    ["ann", "bob"].map((key) => ({ key, value: { secret: key } })),
  );
  const grant = { topics: [topic], operations: ["READ", "WRITE"], keys: ["ann"] };
  const { token } = await site.admin<{ token: string }>("POST", "/page-tokens", grant);
  const as = (key: string) =>
    send(method, `${topic}/keys/${key}`, method.startsWith("P") ? "{}" : "", { authorization: `Bearer ${token}` });
  expect((await as("ann")).status).toBeLessThan(300);
  expect(await as("bob")).toMatchObject({ status: 403, etag: null, text: expect.not.stringContaining("secret") });
  expect((await send("GET", `${topic}/keys/bob`)).text).toBe('{"secret":"bob"}');
});

/** RFC 7396's pseudocode. */
function reference(target: unknown, patch: unknown): unknown {
  const entriesOf = (value: unknown) =>
    typeof value === "object" && value !== null && !Array.isArray(value) ? Object.entries(value) : null;
  const changes = entriesOf(patch);
  if (changes === null) return patch;
  const result = new Map(entriesOf(target));
  for (const [name, value] of changes)
    if (value === null) result.delete(name);
    else result.set(name, reference(result.get(name), value));
  return Object.fromEntries(result);
}

test("a merge patch agrees with the RFC's algorithm", async () => {
  const { json } = fc.letrec((tie) => ({
    json: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom(null, 1, "null", [null], [{ a: null }]),
      fc.dictionary(fc.constantFrom("a", "1", 'é"', "__proto__"), tie("json"), { maxKeys: 3 }),
    ),
  }));
  await fc.assert(
    fc.property(json, json, (target, patch) => {
      const result = mergePatch(Buffer.from(JSON.stringify(target, null, 1)), Buffer.from(JSON.stringify(patch)));
      expect(JSON.parse(result.toString())).toEqual(reference(target, patch));
    }),
  );
});

test.each(["PUT", "PATCH", "DELETE"])("%s with If-Match: * changes only a key that has a value", async (method) => {
  const [topic, body] = [`any-${method}`, method === "DELETE" ? "" : '{"b":2}'];
  const change = (key: string) => send(method, `${topic}/keys/${key}`, body, matching("*"));
  expect((await change("a")).status).toBe(method === "DELETE" ? 404 : 412);
  expect(site.engine.topic(topic)).toBeFalsy();
  await send("PUT", `${topic}/keys/a`, '{"a":1}');
  expect(await change("other")).toMatchObject({ status: 412, etag: '"absent"' });
  expect((await send("GET", `${topic}/keys/other`)).status).toBe(404);
  expect((await change("a")).status).toBe(method === "DELETE" ? 204 : 200);
  const expected = { PUT: { text: '{"b":2}' }, PATCH: { text: '{"a":1,"b":2}' }, DELETE: { status: 404 } }[method]!;
  expect(await send("GET", `${topic}/keys/a`)).toMatchObject(expected);
});

test("If-None-Match: * creates a key only once, and a missing key is not the empty key", async () => {
  const create = (value: string) => send("PUT", "once/keys/a", value, { ...site.headers, "if-none-match": "*" });
  expect([await create("1"), await create("2")]).toMatchObject([{ status: 200 }, { status: 412 }]);
  expect(await send("GET", "once/keys/a")).toMatchObject({ text: "1" });
  for (const method of ["GET", "PUT", "PATCH", "DELETE"])
    expect(await send(method, "once/keys/", method.startsWith("P") ? "{}" : ""), method).toMatchObject({
      status: 422,
      text: expect.stringContaining("key is empty"),
    });
});
