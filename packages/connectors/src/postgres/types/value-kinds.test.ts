import * as fc from "fast-check";
import { expect, test } from "vitest";
import { moneyKind, numericKind } from "./decimal-kinds.ts";
import { timestampKind, zonedTimestampKind } from "./time-kinds.ts";
import { UnrepresentableValue } from "./value-kind.ts";

test("IO54 a decimal is its unscaled value in the fewest bytes", async () => {
  const kind = numericKind(-1, "precise");
  await fc.assert(
    fc.property(fc.bigInt(), fc.integer({ min: 1, max: 30 }), (unscaled, scale) => {
      const digits = (unscaled < 0n ? -unscaled : unscaled).toString().padStart(scale + 1, "0");
      const text = `${unscaled < 0n ? "-" : ""}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
      const read = kind.read(text) as { scale: number; value: Buffer };
      const bits = read.value.length * 8;
      expect([read.scale, BigInt.asIntN(bits, BigInt(`0x${read.value.toString("hex")}`))]).toEqual([scale, unscaled]);
      expect(bits === 8 || BigInt.asIntN(bits - 8, unscaled) !== unscaled).toBe(true);
    }),
  );
});

test.each([
  ["-1.234,56 €", 2, "-1234.56"],
  ["($0.05)", 2, "-0.05"],
  ["￥1,234", 0, "1234"],
  ["د.ك. 1.234", 3, "1.234"],
])("IO54 the money value %s is read in its locale", (text, serverScale, decimal) => {
  expect(moneyKind(serverScale, 2, "string").read(text)).toBe(decimal);
});

test("IO55 money is not rounded to money.fraction.digits", () => {
  expect(() => moneyKind(3, 2, "precise").read("1.234")).toThrow(UnrepresentableValue);
});

test("IO54 timestamps agree with Date in every era", async () => {
  await fc.assert(
    fc.property(fc.date({ noInvalidDate: true }), (date) => {
      const year = date.getUTCFullYear();
      const rest = date.toISOString().slice(-20, -1).replace("T", " ");
      const text = `${String(year > 0 ? year : 1 - year).padStart(4, "0")}${rest}+00${year > 0 ? "" : " BC"}`;
      expect(timestampKind(3, "adaptive").read(text)).toBe(date.getTime());
      expect((zonedTimestampKind(3).read(text) as string).slice(-20)).toBe(date.toISOString().slice(-20));
    }),
  );
});
