import { expect, test } from "vitest";
import { sharedNodes } from "./shared-lists.ts";

test("equal lists share one array, regardless of lookup order, and it is never the caller's", () => {
  const lists = Array.from({ length: 40 }, (_, i) => [i, i + 1, i + 2]);
  const first = lists.map((list) => sharedNodes(list));
  expect(first).toEqual(lists);
  for (let i = 0; i < 40; i++) {
    const again = sharedNodes([i, i + 1, i + 2]);
    expect(again).toBe(first[i]);
    expect(again).not.toBe(lists[i]);
  }
  expect(sharedNodes([])).toBe(sharedNodes([]));
});
