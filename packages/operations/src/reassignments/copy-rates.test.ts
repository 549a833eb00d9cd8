import { expect, test } from "vitest";
import { CopyRates } from "./copy-rates.ts";

test("a rate is the ten-second mean, needs an earlier sample, and is dropped when the reassignment ends", () => {
  const rates = new CopyRates();
  const at = (nowMs: number, bytes: number | null) => rates.measure(new Map([["a/0", bytes]]), nowMs).get("a/0");
  expect(at(0, 0)).toBeNull();
  expect(at(50, 10)).toBeNull();
  expect(at(1_000, 5_000)).toBe(5_000);
  expect(at(2_000, null)).toBeNull();
  expect(at(11_000, 45_000)).toBe(4_000);
  // A new target restarts the copy.
  expect(at(12_000, 0)).toBe(0);
  expect(rates.measure(new Map(), 13_000).size).toBe(0);
  expect(at(14_000, 7)).toBeNull();
});
