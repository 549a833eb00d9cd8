import type { ConnectRecord, ConnectValue, Schema } from "@vitrine/connect/plugin";
import { expect, test } from "vitest";
import { exactHeader, exactValuesOf, withoutStaleExactValues } from "./exact-values.ts";
import { typeHeader } from "./type-headers.ts";

test("IO144 the header keeps no exact value of a field that a transform has removed or masked", () => {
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

test("IO44 an outbox payload has no type header, and a row with the same fields has one", () => {
  const fields = [{ field: "prices", schema: { type: "array", items: { type: "float64" } } }] as const;
  const struct = (name: string): Schema => ({ type: "struct", optional: true, name, fields });
  expect(typeHeader(struct("payload"), "value")).toBeNull();
  expect(typeHeader({ type: "string", name: "io.debezium.data.Json" }, "value")).toBeNull();
  expect(typeHeader(struct("shop.public.t.Value"), "value")?.value).toBe("prices=float64[]");
});
