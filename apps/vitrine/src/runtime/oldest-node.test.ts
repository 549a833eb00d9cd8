/** The tests run on a recent Node, so it is the type checker that rejects APIs that the oldest supported one lacks. */
import { expect, expectTypeOf, test } from "vitest";
import manifest from "../../../../package.json" with { type: "json" };
import { OLDEST_NODES } from "./choose-node.ts";

test("the types match the oldest supported Node", () => {
  const described = manifest.devDependencies["@types/node"].replace(/\d+$/, "0");
  expect(described.localeCompare(OLDEST_NODES[0], "en", { numeric: true })).toBeLessThanOrEqual(0);
  // These fail in `pnpm check` if a dependency's declarations reference newer libraries.
  expectTypeOf(Promise).not.toHaveProperty("try");
  expectTypeOf(RegExp).not.toHaveProperty("escape");
  expectTypeOf(Error).not.toHaveProperty("isError");
  expectTypeOf(Uint8Array).not.toHaveProperty("fromBase64");
  expectTypeOf(globalThis).not.toHaveProperty("URLPattern");
});
