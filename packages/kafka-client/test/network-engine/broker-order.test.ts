import { expect, test } from "vitest";
import { inPreferredOrder } from "../../src/network-engine/broker-order.ts";

test("the last source of metadata comes first, even if other brokers responded since", () => {
  const lastContactMs = new Map([
    [1, 10],
    [2, 30],
    [3, 20],
  ]);
  expect(inPreferredOrder([1, 2, 3, 4], { lastSourceId: 1, lastContactMs })).toEqual([1, 2, 3, 4]);
  expect(inPreferredOrder([2, 3, 4], { lastSourceId: 1, lastContactMs })).toEqual([2, 3, 4]);
  expect(inPreferredOrder([4, 3, 2], { lastSourceId: null, lastContactMs })).toEqual([2, 3, 4]);
});
