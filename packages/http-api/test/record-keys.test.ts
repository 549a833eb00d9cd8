/** `key_field` takes each record's key from its value, and a `key` that was probably meant as one is rejected. */
import { expect, test } from "vitest";
import { type Harness, serve } from "./harness.ts";

/** The JSON of a field, and the key that it gives. */
const FIELDS = [
  ['"ann"', "ann"],
  [String.raw`"Zo\u00eb \"Z\""`, 'Zoë "Z"'],
  ["9007199254740993", "9007199254740993"],
  ["1.50", "1.50"],
  ["null", null],
  ['"null"', "null"],
  ['""', ""],
  ['{"id":[1]}', '{"id":[1]}'],
] as const;
const VALUES = FIELDS.map(([json], n) => `{"n":${n},"inner":{"id":"other"},"id": ${json},"ids":0}`);
const ENVELOPES = VALUES.map((value) => `{"value":${value}}`);

const STREAMS: Record<string, (values: readonly string[]) => readonly [query: string, type: string, body: string]> = {
  NDJSON: (values) => ["", "application/x-ndjson", values.join("\n")],
  "a JSON sequence": (values) => ["", "application/json-seq", values.map((value) => `\u001e${value}\n`).join("")],
  lines: (values) => ["&split=lines", "text/plain", values.join("\r\n")],
  "an array": (values) => ["&split=array", "application/json", `[${values.join()}]`],
};

async function stored({ send }: Harness): Promise<unknown[][]> {
  const { json } = await send("GET", "/topics/t/records?value_format=text");
  const { records = [] } = json as { records?: { key: string | null; value: string }[] };
  return records.map(({ key, value }) => [key, value]);
}

async function write(url: string, type: string, body: string) {
  const harness = await serve();
  const { status, json } = await harness.send("POST", `/topics/t/${url}`, body, { "content-type": type });
  return { status, json, records: await stored(harness) };
}

const EXPECTED = FIELDS.map(([, key], at) => [key, VALUES[at]]);

test.each(Object.entries(STREAMS))("key_field gives each value of %s its own key", async (_, bodyOf) => {
  const [query, type, body] = bodyOf(VALUES);
  expect(await write(`values?key_field=id${query}`, type, body)).toMatchObject({ status: 200, records: EXPECTED });
});

test.each([
  ["application/x-ndjson", (envelopes: string[]) => envelopes.join("\n")],
  ["application/json", (envelopes: string[]) => `[${envelopes.join()}]`],
])("key_field gives a key to the envelopes in %s that have none", async (type, bodyOf) => {
  const { records } = await write("records?key_field=id", type, bodyOf([...ENVELOPES, '{"key":"own","value":1}']));
  expect(records).toEqual([...EXPECTED, ["own", "1"]]);
});

test("key_field applies to one value, and names a column of a CSV file", async () => {
  expect((await write("values?key_field=id", "application/json", VALUES[1]!)).records).toEqual([EXPECTED[1]]);
  expect((await write("values?key_field=id", "text/csv", "n,id\n1,a\n")).records).toEqual([["a", '{"n":1,"id":"a"}']]);
});

test.each(['{"ID":1}', '{"a":{"id":1}}', '["id"]', '{"id":1', "id", String.raw`{"id":"\ud800"}`])(
  "key_field rejects the value %s",
  async (value) => {
    const { status, records } = await write("values?key_field=id", "text/plain", value);
    expect([400, 422]).toContain(status);
    expect(records).toEqual([]);
  },
);

test("a batch of CloudEvents takes its keys from an attribute", async () => {
  const events = ["a", "b"].map((subject) => ({ specversion: "1.0", id: subject, source: "s", type: "t", subject }));
  const post = (query: string) =>
    write(`values?${query}`, "application/cloudevents-batch+json", JSON.stringify(events));
  expect(await post("key=subject")).toMatchObject({ status: 422, records: [] });
  expect((await post("key_field=subject")).records.map(([key]) => key)).toEqual(["a", "b"]);
});

test("key and key_field cannot be combined", async () => {
  const response = await write("values?key=a&key_field=id", "application/json", VALUES[0]!);
  expect(response).toMatchObject({ status: 422, records: [] });
});

test.each(Object.entries(STREAMS))("a key that names a field of %s writes nothing", async (_, bodyOf) => {
  const [query, type, body] = bodyOf([...VALUES, '{"other":1}']);
  const { status, json, records } = await write(`values?key=id${query}`, type, body);
  expect({ isRejected: status >= 400, records }).toEqual({ isRejected: true, records: [] });
  expect(JSON.stringify(json)).toContain("key_field");
  const constant = await write(`values?key=ann${query}`, type, body);
  expect(constant.records.map(([key]) => key)).toEqual(Array(VALUES.length + 1).fill("ann"));
});
