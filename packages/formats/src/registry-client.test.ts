import { expect, test } from "vitest";
import { resolveReferences, runExchangeSync } from "./registry-client.ts";

const reference = (subject: string) => ({ name: subject, subject, version: 1 });

/** Resolves the subject `a`. The edge `ab` means that `a` refers to `b`. */
function resolve(...edges: string[]): string[] {
  return runExchangeSync(resolveReferences([reference("a")]), ({ path }) => ({
    schema: "{}",
    references: edges.filter(([from]) => path.includes(`/${from}/`)).map(([, to]) => reference(to!)),
  })).map(({ name }) => name);
}

test("a schema that two others refer to is listed once, before them", () => {
  expect(resolve("ab", "ac", "bd", "cd")).toEqual(["d", "b", "c", "a"]);
});

test("cyclic references are rejected", () => {
  expect(() => resolve("aa")).toThrow("version 1 of the subject a has a cyclic schema reference");
  expect(() => resolve("ab", "bc", "cb")).toThrow("version 1 of the subject b has a cyclic schema reference");
});
