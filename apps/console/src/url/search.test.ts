import { expect, test } from "vitest";
import { cursorOf, parseStart, startText } from "../features/topic/messages/start-choice.ts";
import { oneOf, parseSearch, parseSorting, stringifySearch, stringifySorting, parseInteger } from "./search.ts";

test("view state round-trips through the URL", () => {
  const state = { q: "or ders&=", sort: "-size", internal: "1" };
  expect(parseSearch(stringifySearch(state))).toEqual(state);
});

test("empty values and tickets are dropped from the URL", () => {
  expect(stringifySearch({ q: "", sort: undefined, internal: false })).toBe("");
  expect(parseSearch("?ticket=abc&tab=config")).toEqual({ tab: "config" });
});

test("a sort order is a signed column name, and unknown columns are ignored", () => {
  expect(parseSorting("-size", ["name", "size"])).toEqual({ id: "size", desc: true });
  expect(parseSorting("size", ["name", "size"])).toEqual({ id: "size", desc: false });
  expect(parseSorting("-colour", ["name", "size"])).toBeNull();
  expect(stringifySorting({ id: "size", desc: true })).toBe("-size");
  expect(stringifySorting(null)).toBeUndefined();
});

test("invalid values fall back to defaults", () => {
  expect(oneOf("nonsense", ["partitions", "messages"])).toBe("partitions");
  expect(parseInteger("12", { min: 0, max: 20 })).toBe(12);
  expect([
    parseInteger("-1", { min: 0, max: 20 }),
    parseInteger("1e3", { min: 0, max: 2000 }),
    parseInteger("21", { min: 0, max: 20 }),
  ]).toEqual([null, null, null]);
});

test.each([
  [undefined, "-50", undefined],
  ["latest", "latest", "latest"],
  ["earliest", "earliest", "earliest"],
  ["42", "2:42", "42"],
  ["@2026-11-21T09:00:00.000Z", "2026-11-21T09:00:00.000Z", "@2026-11-21T09:00:00.000Z"],
  ["nonsense", "-50", undefined],
])("?from=%s reads from %s", (text, cursor, back) => {
  const start = parseStart(text);
  expect(cursorOf(start, 2)).toBe(cursor);
  expect(startText(start)).toBe(back);
});

test.each(["@1763631000", "@1763631000000", "@2025-11-20T09:30:00.000Z"])("%s begins at that time", (text) =>
  expect(parseStart(text)).toEqual({ kind: "time", timeMs: 1_763_631_000_000 }),
);
