import { expect, test } from "vitest";
import { MemoryRegistry } from "../test/memory-registry.ts";
import { RegistryError } from "./registry-error.ts";
import { SchemaValues } from "./schema-values.ts";

const record = (name: string, type: string) => ({ type: "record", name, fields: [{ name: name.toLowerCase(), type }] });
const [SALARY, WEATHER, NOTE] = [record("Salary", "long"), record("Weather", "long"), record("Note", "string")];
/** Schema 1, then the long 21, which is not a valid string. */
const VALUE = Buffer.from("00000000012a", "hex");

/** Every context gives its first schema the id 1. */
async function opened(subjects: Readonly<Record<string, object>>) {
  const registry = new MemoryRegistry();
  for (const [subject, schema] of Object.entries(subjects))
    await registry.call("POST", `/subjects/${subject}/versions`, { schema: JSON.stringify(schema) });
  const values = new SchemaValues(registry);
  const read = async (bytes: Uint8Array = VALUE) => (await values.decode("t", [bytes]))[0];
  const write = async (selector: string, json: string) => {
    const writer = await values.writerFor("t", selector);
    if (writer instanceof RegistryError) throw new Error(writer.message);
    return ((await writer.encode([json]))[0] as { readonly bytes: Uint8Array }).bytes;
  };
  return { registry, values, read, write };
}

test.each([
  ["the topic's subject in a context", { other: SALARY, ":.a:t-value": WEATHER }],
  ["the topic's subject in the default context", { "t-value": WEATHER, ":.a:other": SALARY }],
  ["the only schema with the id", { ":.a:other": WEATHER }],
  ["the same schema in two contexts", { "t-value": WEATHER, ":.a:t-value": WEATHER }],
  ["the only schema that accepts the bytes", { "t-value": NOTE, ":.a:t-value": WEATHER }],
])("SR28 an id means %s", async (_what, subjects) => {
  expect(await (await opened(subjects)).read()).toMatchObject({ json: '{"weather":21}' });
});

test("SR28 an ambiguous id is not decoded until an alias selects a context", async () => {
  const { registry, read } = await opened({ "t-value": SALARY, ":.a:t-value": WEATHER });
  expect(await read()).toEqual({ fault: expect.stringContaining("t-value and :.a:t-value") as string });
  await registry.call("PUT", "/config/t-value", { alias: ":.a:t-value" });
  expect(await read()).toMatchObject({ json: '{"weather":21}', schema: { subject: ":.a:t-value" } });
  await registry.call("PUT", "/config/t-value", { alias: ":.:t-value" });
  expect(await read()).toMatchObject({ json: '{"salary":21}' });
});

test("SR28 a schema whose id means another one in the topic is written with its GUID", async () => {
  const { read, write } = await opened({ "t-value": SALARY, ":.a:other": WEATHER });
  expect(await read(await write(":.a:other:1", '{"weather":21}'))).toMatchObject({ json: '{"weather":21}' });
  expect(await write("1", '{"salary":21}')).toEqual(VALUE);
});

test.each([
  [{ "t-key": SALARY }, '{"salary":1}', true],
  [{ "t-key": SALARY }, '{"id":1}', false],
  [{ "t-key": SALARY }, "ann", false],
  [{ ":.a:t-key": { type: "string" } }, "ann", true],
  [{ "t-key": { type: "string" } }, '{"id":1}', true],
  [{ "source-key": { type: "string" } }, '{"id":1}', false],
  [{ "source-key": SALARY }, '{"salary":1}', true],
  [{ Salary: SALARY }, '{"salary":1}', true],
  [{ "t-value": SALARY, "source-key": WEATHER }, '{"salary":1}', false],
])("SR28a with %j, a key may decode to %s: %s", async (subjects, text, expected) => {
  expect(await (await opened(subjects)).values.mayDecodeToKey("t", text)).toBe(expected);
});

test("SR24 binary data that only looks like a prefix is left alone", async () => {
  const { values } = await opened({ "t-value": { type: "fixed", name: "Three", size: 3 } });
  const long = Buffer.from("0000000001020304", "hex");
  expect(await values.decode("t", [long, Buffer.alloc(20, 1)], { part: "key" })).toEqual([null, null]);
});
