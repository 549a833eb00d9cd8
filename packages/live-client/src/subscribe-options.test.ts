import { afterEach, expect, test, vi } from "vitest";
import type { SubscribeOptions } from "./browser-types.ts";
import { wireFilter, wireFrom } from "./subscribe-options.ts";

afterEach(() => void vi.restoreAllMocks());

const invalid = (text: string): Error =>
  expect.objectContaining({
    problem: expect.objectContaining({
      status: 422,
      type: "/problems/invalid-option",
      detail: expect.stringContaining(text),
    }),
  });
const startsOf = (from: unknown, topics = ["a", "b"]) => [...wireFrom(topics, { from } as SubscribeOptions).values()];

test.each<[object, object | undefined]>([
  [{ monkey: 1 }, undefined],
  [{ filter: null }, undefined],
  [{ filter: {} }, {}],
  [{ filter: { key: "", keyPrefix: undefined } }, { key: "" }],
  [{ filter: { keyPrefix: "p" } }, { key_prefix: "p" }],
])("the options %j have the filter %j", (options, filter) => {
  expect(wireFilter(options)).toStrictEqual(filter);
});

test.each<[object, string]>([
  [{ Keys: "k" }, "Keys"],
  [{ filters: {} }, "filters"],
  [{ filter: () => true }, "function"],
  [{ filter: { keys: "k" } }, "filter.keys"],
  [{ filter: { key_prefix: "p" } }, "filter.key_prefix is unknown; use key or keyPrefix"],
  [{ filter: { monkey: "k" } }, "filter.monkey"],
  [{ filter: { key: undefined } }, "undefined"],
  [{ filter: { key: 7 } }, "7"],
])("the options %j are rejected for %s (PC10)", (options, text) => {
  expect(() => wireFilter(options)).toThrow(invalid(text));
});

test.each([
  [undefined, "latest"],
  [null, "latest"],
  [-0, "latest"],
  [0, "0"],
  [-20, "-20"],
  [1e11, "100000000000"],
  [new Date(5), "5"],
  ["0:4", "0:4"],
  ["x~", "x~"],
])("from %j starts every topic at %s", (from, start) => {
  expect(startsOf(from)).toEqual([start, start]);
});

test("each topic can have its own start, and a cursor with a topic id needs one", () => {
  expect(startsOf({ b: -1, a: "0:4~topic1" })).toEqual(["0:4~topic1", "-1"]);
  expect(startsOf("0:4~topic1", ["a", "a"])).toEqual(["0:4~topic1"]);
  expect(() => startsOf({ a: -1 })).toThrow(invalid("topic b"));
});

test.each([1, 1e11 - 1, -1.5, NaN, "0:4~topic1"])("from %s is rejected", (from) => {
  expect(() => startsOf(from)).toThrow(invalid(` ${from} `));
});

test("digits that are too few for a time cause a warning", () => {
  const warn = vi.spyOn(console, "warn").mockReturnValue();
  for (const from of ["0", "5", "-5", "5s", "99999999999", "100000000000"]) startsOf(from, ["a"]);
  expect(warn.mock.calls.flat()).toEqual(["5s", "99999999999s"].map((age) => expect.stringContaining(age)));
});
