import { expect, test } from "vitest";
import { LastResult } from "./last-result.ts";

test("a result is reused for the same key and variant, until the end of the turn", async () => {
  const last = new LastResult<string, number>();
  let count = 0;
  const of = (key: string, variant: string) => last.of(key, variant, () => ++count);
  expect([of("a", "x"), of("a", "x"), of("a", "y"), of("b", "y"), of("b", "y")]).toEqual([1, 1, 2, 3, 3]);
  for (const next of [4, 5]) {
    await Promise.resolve();
    expect(of("b", "y")).toBe(next);
  }
});
