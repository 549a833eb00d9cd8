import type { ConnectRecord, ConnectValue, Schema } from "@vitrine/connect/plugin";
import { expect, test } from "vitest";
import { record, struct } from "../../test/jdbc.ts";
import { exactHeader, exactValuesOf, withoutStaleExactValues } from "./exact-values.ts";
import { headerText, typeHeader, typesFromList, typesFromSchema } from "./type-headers.ts";

test("the header keeps no exact value of a field that a transform has removed or masked (IO144)", () => {
  const row = { "a&b": 2_629_800_000_000, clock: "08:00:00Z" };
  const exact = [
    ["a&b", "P1M"],
    ["clock", "10:00:00+02"],
  ] as const;
  const headersAfter = (value: ConnectValue) =>
    withoutStaleExactValues({ value: { value }, headers: [exactHeader(row, exact)] } as unknown as ConnectRecord)
      .headers;
  expect(exactValuesOf(headersAfter(row), row)).toEqual(exact);
  expect(exactValuesOf(headersAfter({ ...row, "a&b": 0 }), row)).toEqual([exact[1]]);
  expect(headersAfter({ id: 1 })).toEqual([]);
});

test("an outbox payload has no type header, and a row with the same fields has one (IO44)", () => {
  const fields = [{ field: "prices", schema: { type: "array", items: { type: "float64" } } }] as const;
  const named = (name: string): Schema => ({ type: "struct", optional: true, name, fields });
  expect(typeHeader(named("payload"), "value")).toBeNull();
  expect(typeHeader({ type: "string", name: "io.debezium.data.Json" }, "value")).toBeNull();
  expect(typeHeader(named("shop.public.t.Value"), "value")?.value).toBe("prices=float64[]");
});

const INT: Schema = { type: "int32" };
const DAY: Schema = { type: "int32", name: "io.debezium.time.Date" };
const ENVELOPE = struct({ op: { type: "string" }, after: struct({ id: INT }) }, { name: "t.Envelope" });
const text = (name: string): Schema => ({ type: "string", name: `io.debezium.${name}` });

test("exact values belong to the new row of an envelope, and other headers stay (IO144)", () => {
  const [other, exact] = [{ key: "trace", value: "1" }, exactHeader({ id: 1 }, [["id", "1.0"]])];
  const headersAfter = (value: ConnectValue, schema: Schema, headers = [other, exact]) =>
    withoutStaleExactValues({ ...record(null, value, { schema }), headers }).headers;
  expect(exact.schema).toEqual({ type: "string" });
  expect(headersAfter({ after: { id: 1 } }, ENVELOPE)).toEqual([other, exact]);
  expect(headersAfter({ id: 1, after: 2 }, struct({ id: INT, after: INT }))).toEqual([other, exact]);
  expect(headersAfter({ id: 1, after: null }, ENVELOPE)).toEqual([other]);
  expect(headersAfter(null, ENVELOPE)).toEqual([other]);
  expect(headersAfter({ after: { id: 1 } }, ENVELOPE, [other])).toEqual([other]);
});

test.each<["key" | "value", string | null, Schema]>([
  ["value", "id=int32", ENVELOPE],
  ["value", "id=int32", struct({ id: INT }, { name: "t.Envelope" })],
  ["value", "id=int32", struct({ id: INT }, { name: "t.Value" })],
  ["value", null, struct({ id: INT }, { name: "t.Values" })],
  ["value", "id=int32&a%26b=Date", struct({ id: INT, "a&b": DAY }, { optional: true })],
  ["value", "n=float64", struct({ n: { type: "float64" } })],
  ["value", null, struct({ n: { type: "float64" } }, { optional: true })],
  ["key", null, INT],
  ["key", "=Date", DAY],
  ["key", "=Uuid", text("data.Uuid")],
  ["key", "=ZonedTime", text("time.ZonedTime")],
  ["key", "=ZonedTimestamp", text("time.ZonedTimestamp")],
  ["key", "=Interval", text("time.Interval")],
])("the type header of a %s is %s for %j (IO44)", (part, value, schema) => {
  const header = value && { key: `__vitrine.${part}.types`, schema: { type: "string" }, value };
  expect([typeHeader(schema, part), typeHeader(schema, part)]).toEqual([header, header]);
});

test("the last header of a name counts, as text or as bytes", () => {
  const textOf = (...values: ConnectValue[]) =>
    headerText([...values.map((value) => ({ key: "h", value })), { key: "other", value: "x" }], "h");
  expect([textOf("a", "b"), textOf(Uint8Array.of(97)), textOf(5), textOf()]).toEqual(["b", "a", null, null]);
});

test("types are parsed once per schema, and for at most 1,000 headers", () => {
  expect(typesFromSchema(ENVELOPE)).toBe(typesFromSchema(ENVELOPE));
  const first = typesFromList("day=Date");
  expect(typesFromList("day=Date")).toBe(first);
  for (let index = 0; index < 1_000; index++) typesFromList(`field${index}=Date`);
  expect(typesFromList("day=Date")).not.toBe(first);
});
