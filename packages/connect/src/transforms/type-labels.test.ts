/** CN55, CN59: transforms in a sink, on the plain JSON of a database source. */
import { expect, test } from "vitest";
import type { ConnectRecord, ConnectValue, SchemaAndValue } from "../plugin/index.ts";
import { openTransforms } from "./open-transforms.ts";

type Settings = Record<string, string>;

/** The field `a`, and its label. */
async function transformed(name: string, settings: Settings, value: SchemaAndValue, label = "int32") {
  const use = { plugin: { name, module: null }, settings: new Map(Object.entries(settings)), within: "transforms.a" };
  const [transform] = await openTransforms([{ ...use, predicate: null }]);
  const headers = [{ key: "__vitrine.value.types", value: `a=${label}&b%20c=Date[]` }];
  const given: ConnectRecord = { topic: "t", partition: 0, key: { value: null }, value, headers, timestampMs: 0 };
  const record = transform!.apply(given)!;
  const [, newLabel] = /^a=(.*)&b%20c=Date\[\]$/.exec(record.headers[0]!.value as string)!;
  return [(record.value.value as { a: ConnectValue }).a, newLabel];
}

const convert = (settings: Settings, a: ConnectValue, label: string) =>
  transformed("TimestampConverter$Value", { field: "a", ...settings }, { value: { a } }, label);
const cast = (type: string, a: ConnectValue, label: string) =>
  transformed("Cast$Value", { spec: `a:${type}` }, { value: { a } }, label);

test("TimestampConverter reads a labelled time whatever its format, and relabels it", async () => {
  const at = "1969-12-31T23:59:59.999999";
  const toText = { "target.type": "string", format: "dd.MM.yyyy HH:mm" };
  expect(await convert(toText, at, "MicroTimestamp")).toEqual(["31.12.1969 23:59", "string"]);
  expect(await convert({ "target.type": "unix" }, at, "MicroTimestamp")).toEqual([-1, "int64"]);
  expect(await convert({ "target.type": "Timestamp" }, "1970-01-02", "Date")).toEqual([86_400_000, "Timestamp"]);
  expect(await convert({ "target.type": "Time" }, "00:00:01.5", "MicroTime")).toEqual([1_500, "Time"]);
  await expect(convert({ "target.type": "unix" }, "infinity", "Date")).rejects.toThrow("not an ISO 8601 timestamp");
});

test("TimestampConverter takes the unit of a count from its schema", async () => {
  const fields = [{ field: "a", schema: { type: "int64", name: "io.debezium.time.MicroTimestamp" } }] as const;
  const value = { schema: { type: "struct", fields }, value: { a: 5_000_000 } } as const;
  const [a] = await transformed("TimestampConverter$Value", { field: "a", "target.type": "Timestamp" }, value);
  expect(a).toBe(5_000);
});

test("Cast relabels a decimal that is a number, and rejects a date as a number", async () => {
  expect(await cast("string", 1_250, "Decimal:0")).toEqual(["1250", "string"]);
  expect(await cast("string", "BOI=", "Decimal:2")).toEqual(["BOI=", "Decimal:2"]);
  expect(await cast("int32", 12.5, "VariableScaleDecimal")).toEqual([12, "int32"]);
  await expect(cast("int32", "2024-03-15", "Date")).rejects.toThrow("not a valid int32");
});

test.each<[Settings, ConnectValue]>([
  [{}, null],
  [{ "vitrine.defaults": "0.6" }, 5],
])("with %j, a transform gives a null field that has a default the value %s", async (settings, expected) => {
  const fields = [{ field: "a", schema: { type: "int32", optional: true, default: 5 } }] as const;
  const value = { schema: { type: "struct", fields }, value: { a: null } } as const;
  expect((await transformed("ReplaceField$Value", settings, value))[0]).toBe(expected);
});
