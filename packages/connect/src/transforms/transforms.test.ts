import { expect, test } from "vitest";
import type { ConnectRecord, SchemaAndValue } from "../plugin/index.ts";
import { javaDateFormat } from "../java/date-format.ts";
import { openTransforms } from "./open-transforms.ts";

const record = (value: SchemaAndValue, more: Partial<ConnectRecord> = {}): ConnectRecord => ({
  topic: "orders",
  partition: 1,
  key: { value: null },
  value,
  headers: [],
  timestampMs: Date.UTC(2024, 1, 29, 13, 5, 9, 7),
  ...more,
});

async function apply(name: string, settings: Record<string, string>, to: ConnectRecord): Promise<ConnectRecord | null> {
  const plugin = { name, module: null };
  const use = { plugin, settings: new Map(Object.entries(settings)), within: "transforms.a", predicate: null };
  const [transform] = await openTransforms([use]);
  return transform!.apply(to);
}

const person = { id: "7", name: "Ada", address: { city: "London", zip: null } };

test.each([
  ["Cast$Value", { spec: "id:int32,name:string" }, { ...person, id: 7 }],
  ["ExtractField$Value", { field: "name" }, "Ada"],
  ["ExtractField$Value", { field: "address.city", "field.syntax.version": "V2" }, "London"],
  ["ExtractField$Value", { field: "constructor" }, null],
  ["Flatten$Value", { delimiter: "_" }, { id: "7", name: "Ada", address_city: "London", address_zip: null }],
  ["HoistField$Value", { field: "person" }, { person }],
  ["MaskField$Value", { fields: "name,id", replacement: "x" }, { ...person, id: "x", name: "x" }],
  ["ReplaceField$Value", { exclude: "address", renames: "id:number" }, { number: "7", name: "Ada" }],
  ["ReplaceField$Value", { include: "id" }, { id: "7" }],
  [
    "InsertField$Value",
    { "topic.field": "from!", "static.field": "source", "static.value": "crm" },
    { ...person, from: "orders", source: "crm" },
  ],
] as const)("%s %j", async (name, settings, expected) => {
  const changed = await apply(name, settings, record({ value: person }));
  expect(JSON.parse(JSON.stringify(changed?.value.value))).toEqual(expected);
});

test("transforms update the schema together with the value", async () => {
  const schema = {
    type: "struct",
    fields: [
      { field: "id", schema: { type: "string" } },
      { field: "at", schema: { type: "struct", optional: true, fields: [{ field: "x", schema: { type: "int32" } }] } },
    ],
  } as const;
  const given = record({ schema, value: { id: "7", at: { x: 1 } } });
  const flat = await apply("Flatten$Value", {}, given);
  expect(flat?.value.schema?.fields).toEqual([
    { field: "id", schema: { type: "string" } },
    { field: "at.x", schema: { type: "int32", optional: true } },
  ]);
  const cast = await apply("Cast$Value", { spec: "id:int64" }, given);
  expect(cast?.value).toMatchObject({ schema: { fields: [{ schema: { type: "int64" } }, {}] }, value: { id: 7 } });
  expect((await apply("ExtractField$Value", { field: "at" }, given))?.value).toEqual({
    schema: schema.fields[1].schema,
    value: { x: 1 },
  });
  expect((await apply("SetSchemaMetadata$Value", { "schema.name": "Order" }, given))?.value.schema?.name).toBe("Order");
});

test("keys, headers and topics", async () => {
  const given = record({ value: person }, { headers: [{ key: "a", value: 1 }] });
  expect((await apply("ValueToKey", { fields: "id,name" }, given))?.key.value).toEqual({ id: "7", name: "Ada" });
  expect((await apply("DropHeaders", { headers: "a" }, given))?.headers).toEqual([]);
  expect((await apply("InsertHeader", { header: "b", "value.literal": "2" }, given))?.headers[1]).toMatchObject({
    value: 2,
  });
  const moved = await apply("HeaderFrom$Value", { fields: "id", headers: "number", operation: "move" }, given);
  expect(moved).toMatchObject({ headers: [{ key: "a" }, { key: "number", value: "7" }] });
  expect(Object.keys(moved!.value.value as object)).toEqual(["name", "address"]);
  expect((await apply("RegexRouter", { regex: "(.*)rs", replacement: "new-$1" }, given))?.topic).toBe("new-orde");
  expect((await apply("RegexRouter", { regex: "order", replacement: "x" }, given))?.topic).toBe("orders");
  expect((await apply("TimestampRouter", {}, given))?.topic).toBe("orders-20240229");
  expect(await apply("Filter", {}, given)).toBeNull();
});

test("timestamps convert to every target type", async () => {
  const at = record({ value: { at: "2024-02-29 13:05:09" } });
  const settings = { field: "at", format: "yyyy-MM-dd HH:mm:ss" };
  const as = async (target: string, more = {}) =>
    (
      (await apply("TimestampConverter$Value", { ...settings, "target.type": target, ...more }, at))!.value.value as {
        at: unknown;
      }
    ).at;
  expect(await as("unix", { "unix.precision": "seconds" })).toBe(Date.UTC(2024, 1, 29, 13, 5, 9) / 1_000);
  expect([await as("Date"), await as("Time"), await as("string")]).toEqual([19_782, 47_109_000, "2024-02-29 13:05:09"]);
  const micros = record({ value: { at: 1_767_225_600_123_456 } });
  const precise = { field: "at", "target.type": "Timestamp", "unix.precision": "microseconds" };
  expect((await apply("TimestampConverter$Value", precise, micros))!.value.value).toEqual({ at: 1_767_225_600_123 });
  const format = javaDateFormat("EEE, dd MMM yyyy 'at' HH:mm:ss.SSS XXX");
  const timeMs = Date.UTC(2024, 1, 29, 13, 5, 9, 7);
  expect(format.format(timeMs)).toBe("Thu, 29 Feb 2024 at 13:05:09.007 Z");
  expect(format.parse("Thu, 29 Feb 2024 at 14:05:09.007 +01:00")).toBe(timeMs);
  expect(() => format.parse("yesterday")).toThrow("is not a valid date");
});

test("a predicate decides which records a transform sees", async () => {
  const settings = new Map([["name", "a"]]);
  const use = (negate: boolean) => ({
    plugin: { name: "org.apache.kafka.connect.transforms.Filter", module: null },
    settings: new Map<string, string>(),
    within: "transforms.a",
    predicate: { plugin: { name: "HasHeaderKey", module: null }, settings, within: "predicates.b", negate },
  });
  const [onlyWith, onlyWithout] = [await openTransforms([use(true)]), await openTransforms([use(false)])];
  const marked = record({ value: 1 }, { headers: [{ key: "a", value: 1 }] });
  const plain = record({ value: 1 });
  expect([onlyWith[0]!.apply(marked), onlyWith[0]!.apply(plain)]).toEqual([marked, null]);
  expect([onlyWithout[0]!.apply(marked), onlyWithout[0]!.apply(plain)]).toEqual([null, plain]);
});

test("invalid settings are rejected before the first record", async () => {
  await expect(apply("Cast$Value", { spec: "id:uuid" }, record({ value: 1 }))).rejects.toThrow(
    "id:uuid does not end in one of the types",
  );
  await expect(apply("Nothing", {}, record({ value: 1 }))).rejects.toThrow("transformation Nothing not found");
});
