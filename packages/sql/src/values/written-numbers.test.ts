import { Big } from "big.js";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { WRITTEN_SUMMATION } from "../functions/aggregate/summation.ts";
import { WRITTEN_OPERATIONS } from "./written-numbers.ts";

const Precise = Big();
Precise.DP = 60;

const decimal = (digits: number) =>
  fc
    .tuple(fc.integer({ min: 1, max: 10 ** digits }), fc.constantFrom("", "-"), fc.integer({ min: 0, max: 6 }))
    .map(([units, sign, scale]) => new Precise(`${sign}${units}e-${scale}`));

test.each([
  ["+", "plus"],
  ["-", "minus"],
  ["*", "times"],
  ["/", "div"],
  ["%", "mod"],
] as const)("XE43 %s gives the double nearest to the decimal result", async (operator, method) => {
  await fc.assert(
    fc.property(decimal(7), decimal(7), (a, b) => {
      expect(WRITTEN_OPERATIONS[operator](Number(a), Number(b)) + 0).toBe(Number(a[method](b)) + 0);
    }),
  );
});

test.each([
  [Math.PI, 0.1],
  [1e300, 1.5],
  [1e-12, 3],
  [Infinity, 2],
  [NaN, 2],
  [0, 0],
  [2.5, 0],
])("XE43 %d and %d have the results of IEEE 754", (a, b) => {
  const results = (["+", "-", "*", "/", "%"] as const).map((operator) => WRITTEN_OPERATIONS[operator](a, b));
  expect(results).toEqual([a + b, a - b, a * b, a / b, a % b]);
});

test("XE43 a sum is the double nearest to the decimal total, in any parts", async () => {
  const sumOf = (values: readonly number[]) =>
    values.reduce((state, value) => WRITTEN_SUMMATION.add(state, value, 1), WRITTEN_SUMMATION.initial());
  await fc.assert(
    fc.property(fc.array(decimal(8)), fc.array(decimal(8)), (first, second) => {
      const merged = WRITTEN_SUMMATION.merge(sumOf([...first.map(Number), Math.PI]), sumOf(second.map(Number)));
      const exact = [...first, ...second].reduce((sum, value) => sum.plus(value), new Precise(0));
      expect(WRITTEN_SUMMATION.total(WRITTEN_SUMMATION.add(merged, Math.PI, -1))).toBe(Number(exact) + 0);
    }),
  );
  expect(WRITTEN_SUMMATION.total(sumOf([0.5, Math.PI, 1e10]))).toBe(0.5 + (Math.PI + 1e10));
});
