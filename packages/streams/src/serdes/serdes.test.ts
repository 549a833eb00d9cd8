import { expect, test } from "vitest";
import type { Serde } from "../api/serde.ts";
import { codecOf, toBinaryString } from "./binary-string.ts";
import { changeSerde } from "./change.ts";
import { serdes } from "./serdes.ts";

const CONTEXT = { topic: "topic", isKey: false, headers: [] };
const windowed = { key: "k", window: { startMs: 2, endMs: 7 } };

test.each<[name: string, serde: Serde<unknown>, value: NonNullable<unknown>, hex: string]>([
  ["string", serdes.string(), "é😀", "c3a9f09f9880"],
  ["empty string", serdes.string(), "", ""],
  ["boolean", serdes.boolean(), true, "01"],
  ["short", serdes.short(), -2, "fffe"],
  ["integer", serdes.integer(), -(2 ** 31), "80000000"],
  ["long", serdes.long(), -(2 ** 53) + 1, "ffe0000000000001"],
  ["bigint", serdes.bigint(), 2n ** 63n - 1n, "7fffffffffffffff"],
  ["float", serdes.float(), 1.5, "3fc00000"],
  ["double", serdes.double(), -0.1, "bfb999999999999a"],
  ["bytes", serdes.bytes(), Buffer.of(0, 255), "00ff"],
  ["json", serdes.json(), ["é", 9007199254740993n], Buffer.from('["é",9007199254740993]').toString("hex")],
  ["timeWindowed", serdes.timeWindowed(serdes.string(), 5), windowed, "6b0000000000000002"],
  ["sessionWindowed", serdes.sessionWindowed(serdes.string()), windowed, "6b00000000000000070000000000000002"],
  ["change", changeSerde(serdes.string()), { newValue: "", oldValue: "a", isLatest: true }, "006102"],
])("%s has Java's bytes, in topics and in stores", (_name, serde, value, hex) => {
  const bytes = serde.serialize(value, CONTEXT)!;
  expect(Buffer.from(bytes).toString("hex")).toBe(hex);
  expect(serde.deserialize(bytes, CONTEXT)).toEqual(value);
  const codec = codecOf(serde, "topic", false);
  expect(codec.encode(value)).toBe(toBinaryString(bytes));
  expect(codec.decode(toBinaryString(bytes))).toEqual(value);
});

test.each<[name: string, serde: Serde<unknown>, value: NonNullable<unknown>]>([
  ["string", serdes.string(), 1],
  ["string", serdes.string(), "\ud800"],
  ["short", serdes.short(), 2 ** 15],
  ["integer", serdes.integer(), 0.5],
  ["long", serdes.long(), 2 ** 53],
  ["bigint", serdes.bigint(), 2n ** 63n],
  ["bytes", serdes.bytes(), "text"],
  ["json", serdes.json(), { nested: new Map() }],
  ["json", serdes.json(), [NaN]],
])("%s rejects a value that it would change (%#)", (name, serde, value) => {
  expect(() => serde.serialize(value, CONTEXT)).toThrow(`serdes.${name}() cannot serialize`);
  expect(() => codecOf(serde, "topic", false).encode(value)).toThrow(`serdes.${name}() cannot serialize`);
});

test.each<[name: string, serde: Serde<unknown>, hex: string]>([
  ["string", serdes.string(), "ff"],
  ["integer", serdes.integer(), "0001"],
  ["long", serdes.long(), "7fffffffffffffff"],
  ["json", serdes.json(), "7b"],
  ["timeWindowed", serdes.timeWindowed(serdes.string(), 5), "00"],
  ["change", changeSerde(serdes.string()), ""],
  ["change", changeSerde(serdes.string()), "106102"],
])("%s rejects unreadable bytes (%#)", (_name, serde, hex) => {
  expect(() => serde.deserialize(Buffer.from(hex, "hex"), CONTEXT)).toThrow(Error);
});

test("json rejects a circular value", () => {
  const order = { items: [] as unknown[] };
  order.items.push(order);
  expect(() => serdes.json().toBinaryString!(order)).toThrow(/^serdes.json\(\) cannot serialize .* it is circular/);
});
