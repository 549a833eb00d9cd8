/** The tests run on a recent Node, so it is the type checker that rejects APIs that the oldest supported one lacks. */
import { expect, expectTypeOf, test } from "vitest";
import manifest from "../../../../package.json" with { type: "json" };
import { OLDEST_NODES } from "./choose-node.ts";

test("the types describe the oldest Node that runs the cluster", () => {
  expect(manifest.devDependencies["@types/node"].split(".", 2)).toEqual(OLDEST_NODES[0].split(".", 2));
  // These fail in `pnpm check` if a dependency's declarations reference newer libraries.
  expectTypeOf(Promise).not.toHaveProperty("try");
  expectTypeOf(RegExp).not.toHaveProperty("escape");
  expectTypeOf(Error).not.toHaveProperty("isError");
  expectTypeOf(Uint8Array).not.toHaveProperty("fromBase64");
  expectTypeOf(globalThis).not.toHaveProperty("URLPattern");
});
