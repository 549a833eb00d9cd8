import { expect, test } from "vitest";
import { asSharesOf } from "./topic-traffic.ts";

test.each([
  ["one writer has the topic's rate, whatever it measured", 151, [81], [151]],
  ["several writers keep their proportions", 150, [10, 20, 0], [50, 100, 0]],
  ["an idle topic has idle writers", 0, [5, null], [0, 0]],
  ["the shares are unknown if no writer has a rate", 151, [0, 0], [null, null]],
  ["the shares are unknown if one writer is not measured", 151, [null, 40], [null, null]],
])("%s", (_name, topicRate, measured, expected) => {
  const writers = [{ topic: "other", rate: 3 }, ...measured.map((rate) => ({ topic: "orders", rate }))];
  const rates = new Map(Object.entries({ orders: topicRate, other: 9 }));
  expect(asSharesOf(rates, writers).map(({ rate }) => rate)).toEqual([9, ...expected]);
});
