import { expect, test } from "vitest";
import { MemoryRegistry } from "../../test/memory-registry.ts";
import { guidOf } from "../state/guid.ts";

const avro = (schema: unknown, more: object = {}) => ({ schema: JSON.stringify(schema), ...more });
const order = (...names: readonly string[]) =>
  avro({ type: "record", name: "Order", fields: names.map((name) => ({ name, type: "int", default: 0 })) });

test("SR3 equal schemas have one id, in whatever subject and spelling, and no second version", async () => {
  const registry = new MemoryRegistry();
  expect(await registry.call("POST", "/subjects/a/versions", avro("string"))).toEqual([200, { id: 1 }]);
  expect(await registry.call("POST", "/subjects/a/versions", avro({ type: "string" }))).toEqual([200, { id: 1 }]);
  expect(await registry.call("POST", "/subjects/b/versions", avro("string"))).toEqual([200, { id: 1 }]);
  expect(await registry.call("POST", "/subjects/c/versions", avro("int"))).toEqual([200, { id: 2 }]);
  expect(await registry.call("GET", "/subjects/a/versions")).toEqual([200, [1]]);
  expect(await registry.call("GET", "/schemas/ids/1/subjects")).toEqual([200, ["a", "b"]]);
  expect(await registry.call("POST", "/subjects/b", avro("string"))).toEqual([
    200,
    { subject: "b", version: 1, id: 1, schema: '"string"' },
  ]);
});

test("SR2 records match Confluent's, with byte-identical keys", async () => {
  const registry = new MemoryRegistry();
  await registry.call("POST", "/subjects/a/versions", avro("string"));
  await registry.call("PUT", "/config", { compatibility: "FULL" });
  await registry.call("PUT", "/mode/a", { mode: "READONLY" });
  await registry.call("PUT", "/mode/a", { mode: "READWRITE" });
  await registry.call("DELETE", "/subjects/a");
  expect(registry.written.map(({ key, value }) => [key, value])).toEqual([
    [
      '{"keytype":"SCHEMA","subject":"a","version":1,"magic":1}',
      '{"subject":"a","version":1,"id":1,"schema":"\\"string\\"","deleted":false}',
    ],
    ['{"keytype":"CONFIG","subject":null,"magic":0}', '{"compatibilityLevel":"FULL"}'],
    ['{"keytype":"MODE","subject":"a","magic":0}', '{"subject":"a","mode":"READONLY"}'],
    ['{"keytype":"MODE","subject":"a","magic":0}', '{"subject":"a","mode":"READWRITE"}'],
    ['{"keytype":"DELETE_SUBJECT","subject":"a","magic":0}', '{"subject":"a","version":1}'],
    ['{"keytype":"MODE","subject":"a","magic":0}', null],
  ]);
});

test("SR5 a soft-deleted version is hidden, but retains its number and id until deleted permanently", async () => {
  const registry = new MemoryRegistry();
  await registry.call("POST", "/subjects/a/versions", order("x"));
  await registry.call("POST", "/subjects/a/versions", order("x", "y"));
  expect(await registry.call("DELETE", "/subjects/a/versions/1?permanent=true")).toMatchObject([
    404,
    { error_code: 40407 },
  ]);
  expect(await registry.call("DELETE", "/subjects/a/versions/1")).toEqual([200, 1]);
  expect(await registry.call("DELETE", "/subjects/a/versions/1")).toMatchObject([404, { error_code: 40406 }]);
  expect(await registry.call("GET", "/subjects/a/versions/1")).toMatchObject([404, { error_code: 40402 }]);
  expect(await registry.call("GET", "/subjects/a/versions/1?deleted=true")).toMatchObject([200, { id: 1 }]);
  expect(await registry.call("GET", "/schemas/ids/1")).toMatchObject([200, {}]);
  expect(await registry.call("GET", "/subjects/a/versions?deleted=true&deletedAsNegative=true")).toEqual([
    200,
    [-1, 2],
  ]);
  expect(await registry.call("DELETE", "/subjects/a?permanent=true")).toMatchObject([404, { error_code: 40405 }]);
  expect(await registry.call("DELETE", "/subjects/a")).toEqual([200, [2]]);
  expect(await registry.call("DELETE", "/subjects/a")).toMatchObject([404, { error_code: 40404 }]);
  expect(await registry.call("GET", "/subjects")).toEqual([200, []]);
  expect(await registry.call("GET", "/subjects?deleted=true")).toEqual([200, ["a"]]);
  expect(await registry.call("POST", "/subjects/a/versions", order("x"))).toEqual([200, { id: 1 }]);
  expect(await registry.call("GET", "/subjects/a/versions")).toEqual([200, [3]]);
  await registry.call("DELETE", "/subjects/a");
  expect(await registry.call("DELETE", "/subjects/a?permanent=true")).toEqual([200, [1, 2, 3]]);
  expect(await registry.call("GET", "/schemas/ids/1")).toMatchObject([404, { error_code: 40403 }]);
  expect(await registry.call("DELETE", "/subjects/a")).toMatchObject([404, { error_code: 40401 }]);
});

test("SR4 a deleted schema's id is never reused, even after compaction", async () => {
  const registry = new MemoryRegistry();
  await registry.call("POST", "/subjects/a/versions", avro("int"));
  await registry.call("POST", "/subjects/b/versions", avro("string"));
  await registry.call("DELETE", "/subjects/b");
  await registry.call("DELETE", "/subjects/b?permanent=true");
  registry.reload(true);
  expect(await registry.call("POST", "/subjects/c/versions", avro("long"))).toEqual([200, { id: 3 }]);
});

test("SR1 reloading reproduces the state", async () => {
  const registry = new MemoryRegistry();
  await registry.call("POST", "/subjects/a/versions", order("x"));
  await registry.call("POST", "/subjects/a/versions", order("x", "y"));
  await registry.call("POST", "/subjects/:.test:a/versions", order("x"));
  await registry.call("DELETE", "/subjects/a/versions/1");
  await registry.call("PUT", "/config/a", { compatibility: "NONE" });
  const paths = ["/schemas?deleted=true", "/subjects", "/config/a", "/contexts", "/schemas/ids/2/versions"];
  const before = await Promise.all(paths.map((path) => registry.call("GET", path)));
  for (const compacted of [false, true]) {
    registry.reload(compacted);
    expect(await Promise.all(paths.map((path) => registry.call("GET", path)))).toEqual(before);
  }
});

test("SR6 references are resolved, pinned to a version, and prevent its deletion", async () => {
  const registry = new MemoryRegistry();
  await registry.call("POST", "/subjects/item/versions", avro({ type: "record", name: "Item", fields: [] }));
  const user = avro(
    { type: "record", name: "Cart", fields: [{ name: "item", type: "Item" }] },
    { references: [{ name: "Item", subject: "item", version: -1 }] },
  );
  expect(await registry.call("POST", "/subjects/cart/versions", user)).toEqual([200, { id: 2 }]);
  expect(await registry.call("GET", "/subjects/cart/versions/latest")).toMatchObject([
    200,
    { references: [{ name: "Item", subject: "item", version: 1 }] },
  ]);
  expect(await registry.call("GET", "/subjects/item/versions/1/referencedby")).toEqual([200, [2]]);
  expect(await registry.call("DELETE", "/subjects/item")).toMatchObject([422, { error_code: 42206 }]);
  await registry.call("DELETE", "/subjects/cart");
  expect(await registry.call("GET", "/subjects/item/versions/1/referencedby")).toEqual([200, []]);
  expect(await registry.call("GET", "/subjects/item/versions/1/referencedby?deleted=true")).toEqual([200, [2]]);
  expect(await registry.call("DELETE", "/subjects/item")).toEqual([200, [1]]);
});

test("SR6 a referenced soft-deleted version cannot be deleted permanently", async () => {
  const registry = new MemoryRegistry();
  await registry.call("POST", "/subjects/item/versions", avro({ type: "record", name: "Item", fields: [] }));
  await registry.call("DELETE", "/subjects/item");
  const user = avro(
    { type: "record", name: "Cart", fields: [{ name: "item", type: "Item" }] },
    { references: [{ name: "Item", subject: "item", version: 1 }] },
  );
  expect(await registry.call("POST", "/subjects/cart/versions", user)).toEqual([200, { id: 2 }]);
  for (const path of ["/subjects/item", "/subjects/item/versions/1"])
    expect(await registry.call("DELETE", `${path}?permanent=true`)).toMatchObject([422, { error_code: 42206 }]);
});

test("SR7 each level checks its direction, and reports the incompatibilities", async () => {
  const registry = new MemoryRegistry();
  const needs = (...names: readonly string[]) =>
    avro({ type: "record", name: "Order", fields: names.map((name) => ({ name, type: "int" })) });
  await registry.call("POST", "/subjects/a/versions", needs("x"));
  const check = async (level: string, schema: unknown) => {
    await registry.call("PUT", "/config/a", { compatibility: level });
    return (await registry.call("POST", "/compatibility/subjects/a/versions/latest?verbose=true", schema))[1];
  };
  expect(await check("BACKWARD", needs("x", "y"))).toEqual({
    is_compatible: false,
    messages: [
      "BACKWARD: this schema cannot read all data written with version 1: /fields/y: the reader's field y is missing from the writer and has no default; add a default (READER_FIELD_MISSING_DEFAULT_VALUE)",
    ],
  });
  expect(await check("FORWARD", needs("x", "y"))).toEqual({ is_compatible: true, messages: [] });
  expect(await check("FORWARD", needs("y"))).toMatchObject({ is_compatible: false });
  expect(await check("FULL", needs("x", "y"))).toMatchObject({ is_compatible: false });
  expect(await check("NONE", avro("int"))).toMatchObject({ is_compatible: true });
  await registry.call("PUT", "/config/a", { compatibility: "BACKWARD" });
  expect(await registry.call("POST", "/subjects/a/versions", needs("x", "y"))).toMatchObject([
    409,
    { error_code: 409 },
  ]);
  expect(await registry.call("POST", "/subjects/a/versions", { schemaType: "JSON", schema: "{}" })).toMatchObject([
    409,
    {},
  ]);
});

test("SR7 a first version is compatible, verbose returns reasons, and force skips the check", async () => {
  const registry = new MemoryRegistry();
  const check = (version: string, schema: unknown) =>
    registry.call("POST", `/compatibility/subjects/a/versions${version}`, schema);
  expect(await check("/latest", avro("int"))).toEqual([200, { is_compatible: true }]);
  expect(await check("?verbose=true", avro("int"))).toEqual([200, { is_compatible: true, messages: [] }]);
  expect(await check("/1", avro("int"))).toMatchObject([404, { error_code: 40402 }]);
  expect(await check("/latest", avro("wort"))).toMatchObject([422, { error_code: 42201 }]);
  expect(await check("/latest?verbose=true", avro("wort"))).toEqual([
    200,
    { is_compatible: false, messages: [expect.stringContaining("unknown type wort")] },
  ]);
  await registry.call("POST", "/subjects/a/versions", avro("int"));
  expect(await registry.call("POST", "/subjects/a/versions", avro("string"))).toMatchObject([409, {}]);
  expect(await registry.call("POST", "/subjects/a/versions?force=true", avro("string"))).toEqual([200, { id: 2 }]);
});

test("SR7 transitive levels check every live version", async () => {
  const registry = new MemoryRegistry();
  const typed = (type: string) =>
    avro({
      type: "record",
      name: "Order",
      fields: type === "" ? [] : [{ name: "x", type, default: type === "int" ? 0 : "" }],
    });
  for (const type of ["int", ""]) await registry.call("POST", "/subjects/a/versions", typed(type));
  await registry.call("PUT", "/config", { compatibility: "BACKWARD_TRANSITIVE" });
  expect(await registry.call("POST", "/subjects/a/versions", typed("string"))).toMatchObject([409, {}]);
  await registry.call("PUT", "/config", { compatibility: "BACKWARD" });
  expect(await registry.call("POST", "/subjects/a/versions", typed("string"))).toMatchObject([200, {}]);
});

test("SR8 subject settings override context settings, which override global ones", async () => {
  const registry = new MemoryRegistry();
  expect(await registry.call("GET", "/config")).toEqual([200, { compatibilityLevel: "BACKWARD" }]);
  expect(await registry.call("PUT", "/config", { compatibility: "full" })).toEqual([200, { compatibility: "FULL" }]);
  expect(await registry.call("GET", "/config/a")).toMatchObject([404, { error_code: 40408 }]);
  expect(await registry.call("GET", "/config/a?defaultToGlobal=true")).toMatchObject([
    200,
    { compatibilityLevel: "FULL" },
  ]);
  await registry.call("PUT", "/config/:.test:", { compatibility: "NONE" });
  expect(await registry.call("GET", "/config/:.test:a?defaultToGlobal=true")).toMatchObject([
    200,
    { compatibilityLevel: "NONE" },
  ]);
  expect(await registry.call("PUT", "/config", { compatibility: "SOME" })).toMatchObject([422, { error_code: 42203 }]);
  expect(await registry.call("PUT", "/config", { defaultMetadata: {} })).toMatchObject([422, {}]);
  expect(await registry.call("GET", "/mode/a")).toMatchObject([404, { error_code: 40409 }]);
});

test("SR9 READONLY rejects writes, and IMPORT requires an id", async () => {
  const registry = new MemoryRegistry();
  await registry.call("PUT", "/mode", { mode: "READONLY" });
  expect(await registry.call("POST", "/subjects/a/versions", avro("int"))).toMatchObject([422, { error_code: 42205 }]);
  await registry.call("PUT", "/mode", { mode: "IMPORT" });
  expect(await registry.call("POST", "/subjects/a/versions", avro("int"))).toMatchObject([422, { error_code: 42205 }]);
  expect(await registry.call("POST", "/subjects/a/versions", avro("int", { id: 7, version: 3 }))).toEqual([
    200,
    { id: 7 },
  ]);
  expect(await registry.call("GET", "/subjects/a/versions")).toEqual([200, [3]]);
  expect(await registry.call("POST", "/subjects/b/versions", avro("string", { id: 7 }))).toMatchObject([
    422,
    { error_code: 42207 },
  ]);
  await registry.call("PUT", "/mode", { mode: "READWRITE" });
  expect(await registry.call("PUT", "/mode", { mode: "IMPORT" })).toMatchObject([422, { error_code: 42205 }]);
  expect(await registry.call("PUT", "/mode?force=true", { mode: "IMPORT" })).toEqual([200, { mode: "IMPORT" }]);
  expect(await registry.call("PUT", "/mode", { mode: "SOME" })).toMatchObject([422, { error_code: 42204 }]);
});

test.each([1.5, 2 ** 31, "7"])("SR9 the id %j is invalid", async (id) => {
  const registry = new MemoryRegistry();
  await registry.call("PUT", "/mode", { mode: "IMPORT" });
  expect(await registry.call("POST", "/subjects/a/versions", avro("int", { id }))).toMatchObject([422, {}]);
  expect(await registry.call("POST", "/subjects/a/versions", avro("int", { id: 7, version: -1 }))).toEqual([
    200,
    { id: 7 },
  ]);
});

test("SR8 a misspelled setting is rejected", async () => {
  const registry = new MemoryRegistry();
  const requested = { compatibility: "FULL", compatibilityPolicy: "lenient" };
  expect(await registry.call("PUT", "/config", requested)).toMatchObject([
    422,
    { message: 'compatibilityPolicy must be STRICT or LENIENT, not "lenient"' },
  ]);
  expect(await registry.call("GET", "/config")).toEqual([200, { compatibilityLevel: "BACKWARD" }]);
});

test("SR10 an alias resolves to its subject in all schema operations", async () => {
  const registry = new MemoryRegistry();
  await registry.call("PUT", "/config/old", { alias: ":.test:new" });
  expect(await registry.call("POST", "/subjects/old/versions", order("x"))).toEqual([200, { id: 1 }]);
  await registry.call("POST", "/subjects/:.test:new/versions", order("x", "y"));
  await registry.call("POST", "/subjects/other/versions", avro("int"));
  expect(await registry.call("GET", "/subjects/old/versions")).toEqual([200, [1, 2]]);
  expect(await registry.call("GET", "/schemas/ids/1?subject=old")).toEqual([200, order("x")]);
  expect(await registry.call("GET", "/schemas/ids/1/subjects?subject=old")).toEqual([200, [":.test:new"]]);
  expect(await registry.call("GET", "/config/old")).toEqual([200, { alias: ":.test:new" }]);
  expect(await registry.call("GET", "/schemas?aliases=true&subjectPrefix=ol&latestOnly=true")).toMatchObject([
    200,
    [{ subject: ":.test:new", version: 2, aliases: ["old"] }],
  ]);
  expect(await registry.call("DELETE", "/subjects/old/versions/1")).toEqual([200, 1]);
  expect(await registry.call("DELETE", "/subjects/old/versions/1?permanent=true")).toEqual([200, 1]);
  expect(await registry.call("DELETE", "/subjects/old")).toEqual([200, [2]]);
  expect(await registry.call("GET", "/subjects")).toEqual([200, ["other"]]);
});

test("contexts have ids of their own, by the name of a subject or by the path", async () => {
  const registry = new MemoryRegistry();
  await registry.call("POST", "/subjects/a/versions", avro("int"));
  expect(await registry.call("POST", "/subjects/:.test:a/versions", avro("string"))).toEqual([200, { id: 1 }]);
  expect(await registry.call("GET", "/contexts/.test/subjects/a/versions/1")).toMatchObject([
    200,
    { subject: ":.test:a" },
  ]);
  expect(await registry.call("GET", "/schemas/ids/1?subject=:.test:a")).toEqual([200, { schema: '"string"' }]);
  expect(await registry.call("GET", "/contexts")).toEqual([200, [".", ".test"]]);
  expect(await registry.call("GET", "/subjects?subjectPrefix=:.test:")).toEqual([200, [":.test:a"]]);
  expect(await registry.call("DELETE", "/contexts/.test")).toMatchObject([422, { error_code: 42211 }]);
  await registry.call("DELETE", "/subjects/:.test:a");
  await registry.call("DELETE", "/subjects/:.test:a?permanent=true");
  expect(await registry.call("DELETE", "/contexts/.test")).toEqual([200, {}]);
  expect(await registry.call("GET", "/contexts")).toEqual([200, ["."]]);
});

test("a schema has one guid in every context, until it is gone", async () => {
  const registry = new MemoryRegistry();
  await registry.call("POST", "/subjects/a/versions", avro("int"));
  await registry.call("POST", "/subjects/b/versions", avro("string"));
  await registry.call("POST", "/subjects/:.test:a/versions", avro("string"));
  const guid = guidOf({ type: "AVRO", text: '"string"', references: [], metadata: null, ruleSet: null });
  expect(await registry.call("GET", `/schemas/guids/${guid}`)).toEqual([200, { schema: '"string"' }]);
  const ids = (...of: readonly (readonly [string, number])[]) => of.map(([context, id]) => ({ context, id }));
  expect(await registry.call("GET", `/schemas/guids/${guid}/ids`)).toEqual([200, ids([".", 2], [".test", 1])]);
  await registry.call("DELETE", "/subjects/b");
  await registry.call("DELETE", "/subjects/b?permanent=true");
  expect(await registry.call("GET", `/schemas/guids/${guid}/ids`)).toEqual([200, ids([".test", 1])]);
});

test.each([
  ["GET", "/subjects/none/versions", undefined, 404, 40401],
  ["GET", "/subjects/a/versions/0", undefined, 422, 42202],
  ["GET", "/schemas/ids/99", undefined, 404, 40403],
  ["POST", "/subjects/a/versions", { schema: "{" }, 422, 42201],
  ["POST", "/subjects/a/versions", { schema: '"int"', schemaType: "XML" }, 422, 42201],
  ["POST", "/subjects/a/versions", { schema: '"int"', ruleSet: { domainRules: [{}] } }, 422, 42210],
  ["POST", "/subjects/a", { schema: '"int"' }, 404, 40401],
  ["POST", "/subjects/__GLOBAL/versions", { schema: '"int"' }, 422, 42208],
  ["GET", "/dek-registry", undefined, 404, 404],
  ["PUT", "/subjects", {}, 405, 405],
])("%s %s %j is %d with code %d", async (method, path, body, status, code) => {
  expect(await new MemoryRegistry().call(method, path, body)).toMatchObject([status, { error_code: code }]);
});

test("a subject may be called anything", async () => {
  const registry = new MemoryRegistry();
  for (const name of ["constructor", "__proto__", "a/b", "ü %"]) {
    const path = `/subjects/${encodeURIComponent(name)}/versions`;
    expect(await registry.call("POST", path, avro("int"))).toEqual([200, { id: 1 }]);
    expect(await registry.call("GET", path)).toEqual([200, [1]]);
  }
  expect(await registry.call("GET", "/subjects")).toEqual([200, ["__proto__", "a/b", "constructor", "ü %"]]);
});
