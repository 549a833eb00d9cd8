import type { ConnectValue, Schema } from "@vitrine/connect/plugin";
import { expect, test } from "vitest";
import { unavailableValue } from "../../unavailable-value.ts";
import { placeholderTest } from "./unavailable.ts";

const isUnavailable = placeholderTest("???");

test.each<Schema>([
  { type: "string" },
  { type: "string", name: "io.debezium.data.Uuid" },
  { type: "bytes" },
  { type: "map" },
  { type: "struct", name: "io.debezium.data.VariableScaleDecimal" },
  { type: "array", items: { type: "int32" } },
  { type: "array", items: { type: "string" } },
])("the source's placeholder for %j is recognized, and no other (IO46)", (schema) => {
  expect(["???", "??!"].map((text) => isUnavailable(unavailableValue(schema, text)))).toEqual([true, false]);
});

test("encoded placeholders are recognized, but not values that only contain one", () => {
  const encoded = ["Pz8/", "Pz8_", "3f3f3f", '{"???":"???"}'];
  const others: ConnectValue[] = [null, 63, true, [], ["???", "a"], { value: "???" }, { "???": "a" }, { scale: 1 }];
  expect([...encoded, ...others].filter(isUnavailable)).toEqual(encoded);
});
