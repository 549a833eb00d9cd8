import { expect, test } from "vitest";
import { shortName } from "./short-name.ts";

test.each([
  "PART.commerce.production.order-events.compacted.v1",
  "com.example.production.PART.order-events.compacted.v1",
  "com.example.production.order-events.compacted.PART",
  "ExampleCommerceProductionPARTOrderEventsCompactedTopic",
])("%s keeps the part that differs", (pattern) => {
  const parts = ["Billing", "Shipping", "Returns"];
  const names = parts.map((part) => pattern.replace("PART", part));
  for (const [index, name] of names.entries()) expect(shortName(name, names, 24)).toContain(parts[index]);
});

test("names that differ in several common words stay distinct", () => {
  const names = ["eu", "us"].flatMap((region) =>
    ["order-line-items", "customer-postal-addresses"].flatMap((entity) =>
      ["v1", "v2"].map((version) => `production.${region}.commerce.${entity}.${version}`),
    ),
  );
  const short = names.map((name) => shortName(name, names, 24));
  expect(new Set(short).size).toBe(names.length);
  expect(short.filter(({ length }) => length > 24)).toEqual([]);
});

test("the text around the differing word stays in one piece", () => {
  const names = ["billing", "returns"].map((part) => `com.acme.prod.eu.${part}.order-created.events.v1`);
  expect(shortName(names[0]!, names, 28)).toBe("\u2026billing.order-created\u2026");
});

test("a short name stays whole, and a single long word loses its middle", () => {
  expect(shortName("a.orders", ["a.orders", "a.payments"], 9)).toBe("a.orders");
  expect(shortName("abcdefghijklmnop", [], 9)).toBe("abcd\u2026mnop");
});
