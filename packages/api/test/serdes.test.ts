import { expect, test } from "vitest";
import { numberJson, splitWindow } from "../src/index.ts";

const bytes = (hex: string) => Buffer.from(hex, "hex");

test.each([
  ["short", "fffe", "-2"],
  ["int", "80000000", "-2147483648"],
  ["long", "7fffffffffffffff", "9223372036854775807"],
  ["long", "8000000000000000", "-9223372036854775808"],
  ["long", "0020000000000001", "9007199254740993"],
  ["float", "3dcccccd", "0.1"],
  ["float", "80000000", "-0.0"],
  ["float", "ff800000", '"-Infinity"'],
  ["double", "4045000000000000", "42.0"],
  ["double", "0000000000000001", "5.0e-324"],
  ["double", "7ff8000000000000", '"NaN"'],
  ["long", "0000002a", null],
  ["int", "", null],
  ["auto", "0000002a", null],
] as const)("RS1 the %s %s is %s", (serde, hex, json) => {
  expect(numberJson(bytes(hex), serde)).toBe(json);
});

test("RS2 a window is split from its key only if it has valid times", () => {
  const [five, nine] = ["0000000000000005", "0000000000000009"];
  expect(splitWindow(bytes(`61${five}`), "time")).toEqual({ key: bytes("61"), window: { start: 5 } });
  expect(splitWindow(bytes(nine + five), "session")).toEqual({ key: bytes(""), window: { start: 5, end: 9 } });
  expect(splitWindow(bytes(five + nine), "session")).toBeNull();
  expect(splitWindow(bytes(five), "session")).toBeNull();
  expect(splitWindow(bytes(five), "none")).toBeNull();
  expect(splitWindow(Buffer.from("an ordinary key"), "time")).toBeNull();
});
