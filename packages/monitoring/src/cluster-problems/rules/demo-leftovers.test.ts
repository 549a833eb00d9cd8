import { expect, test } from "vitest";
import { isDemoLeftover } from "./demo-leftovers.ts";

test.each([
  ["group-stopped", "demo-slow", "demo-orders", 0, true],
  ["group-stopped", "demo-shop-billing", "demo-large-orders", 0, true],
  ["group-stalled", "demo-billing-0a1b2c", "demo-large-0a1b2c", 1, true],
  ["group-falling-behind", "demo-slow", "demo-orders", 0, true],
  ["group-falling-behind", "demo-slow", "demo-orders", 1, false],
  ["group-stopped", "demo-slow", "orders", 0, false],
  ["group-stopped", "billing", "demo-orders", 0, false],
] as const)("PB50: %s of %s on %s with %d members is a leftover: %s", (kind, name, topic, length, expected) => {
  const groups = new Map([[name, { members: Array.from({ length }), commits: new Map([[topic, 0]]) }]]);
  expect(isDemoLeftover({ kind, resource: { type: "group", name } }, groups)).toBe(expected);
});
