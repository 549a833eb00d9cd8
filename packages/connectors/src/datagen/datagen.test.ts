import { startSource } from "@vitrine/connect/testing";
import type { ConnectValue, Schema } from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";
import { expect, test } from "vitest";
import { documented } from "../../test/documented.ts";
import { datagenSource } from "./datagen-source.ts";
import { QUICKSTARTS } from "./record-set.ts";

const fast = { "max.interval": "0" };

test("IO20 a seed reproduces the records, and a restarted task resumes its count", async () => {
  /** Each task ends after so many records in all. */
  const run = async (...ends: number[]) => {
    const values: unknown[] = [];
    let offsets: Awaited<ReturnType<typeof startSource>>["offsets"] = new Map();
    for (const end of ends) {
      const settings = { ...fast, quickstart: "stock_trades", iterations: String(end) };
      const source = await startSource(datagenSource, documented("DatagenConnector", settings), { offsets });
      values.push(...(await source.next(end - values.length)).map(({ value }) => value.value));
      await source.stop();
      offsets = source.offsets;
    }
    return values;
  };
  const whole = await run(2500);
  expect(whole).toHaveLength(2500);
  expect(await run(1000, 2500)).toEqual(whole);
  expect(new Set(whole.map((value) => JSON.stringify(value))).size).toBeGreaterThan(2000);
});

test.each(QUICKSTARTS)("$name: values fit their schema", async ({ name, keyField }) => {
  const source = await startSource(
    datagenSource,
    documented("DatagenConnector", { ...fast, quickstart: name, iterations: "100" }),
  );
  for (const { key, value } of await source.next(100)) {
    fits(value.value, value.schema!);
    expect(key!.value).toBe(ownValue(value.value as Record<string, ConnectValue>, keyField));
  }
  await source.stop();
});

test.each([
  ["shoe_orders", "product_id", "shoes", "id"],
  ["shoe_orders", "customer_id", "shoe_customers", "id"],
  ["shoe_clickstream", "product_id", "shoes", "id"],
  ["shoe_clickstream", "user_id", "shoe_customers", "id"],
  ["transactions", "card_id", "credit_cards", "card_id"],
  ["transactions", "store_id", "stores", "store_id"],
])("every %s.%s can be joined with %s.%s", async (from, reference, to, key) => {
  const count = 300;
  const valuesOf = async (quickstart: string, field: string) => {
    const settings = documented("DatagenConnector", { ...fast, quickstart, iterations: String(count) });
    const source = await startSource(datagenSource, settings);
    const records = await source.next(count);
    await source.stop();
    return new Set(records.map(({ value }) => ownValue(value.value as Record<string, ConnectValue>, field)));
  };
  const references = await valuesOf(from, reference);
  expect(references.size).toBeGreaterThan(1);
  expect([...references.difference(await valuesOf(to, key))]).toEqual([]);
});

function fits(value: unknown, schema: Schema): void {
  if (schema.type === "struct") {
    expect(Object.keys(value as object)).toEqual(schema.fields!.map(({ field }) => field));
    for (const { field, schema: inner } of schema.fields!)
      fits(ownValue(value as Record<string, unknown>, field), inner);
  } else if (schema.type === "string") expect(typeof value).toBe("string");
  else if (schema.type.startsWith("int")) expect(Number.isSafeInteger(value)).toBe(true);
  else if (schema.type === "array") for (const item of value as unknown[]) fits(item, schema.items!);
  else if (schema.type === "map") for (const item of Object.values(value as object)) fits(item, schema.values!);
  else if (schema.type === "bytes") expect(value).toBeInstanceOf(Uint8Array);
  else expect(typeof value).toBe("number");
}
