import { expect, test } from "vitest";
import { isTransient } from "./connection.ts";

test("a table that is dropped during a catalog query is transient, unlike other internal errors", () => {
  const messages = ["could not open relation with OID 16384", "invalid memory alloc request size 1073741824"];
  const errors = messages.map((message) => Object.assign(new Error(message), { code: "XX000" }));
  expect(errors.map(isTransient)).toEqual([true, false]);
});
