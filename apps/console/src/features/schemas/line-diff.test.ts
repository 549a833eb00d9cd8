import * as fc from "fast-check";
import { expect, test } from "vitest";
import { lineDiff } from "./line-diff.ts";

test("removed lines are beside their replacements, and unchanged lines on both sides", () => {
  expect(lineDiff("a\nb\nc\nd", "a\nx\ny\nd\ne")).toEqual([
    { left: "a", right: "a" },
    { left: "b", right: "x" },
    { left: "c", right: "y" },
    { left: "d", right: "d" },
    { left: null, right: "e" },
  ]);
});

test("each side is its whole text, in order", async () => {
  const text = fc.array(fc.constantFrom("a", "b", "c"), { minLength: 1 }).map((lines) => lines.join("\n"));
  await fc.assert(
    fc.property(text, text, (before, after) => {
      const rows = lineDiff(before, after);
      const side = (lines: readonly (string | null)[]) => lines.filter((line) => line !== null).join("\n");
      expect(side(rows.map(({ left }) => left))).toBe(before);
      expect(side(rows.map(({ right }) => right))).toBe(after);
    }),
  );
});

test("texts with too many changes are paired line by line", () => {
  const lines = (prefix: string) => ["{", ...Array.from({ length: 5_000 }, (_, at) => `${prefix}${at}`)];
  const [left, right] = [
    [...lines("old"), "}"],
    [...lines("new"), "extra", "}"],
  ];
  expect(lineDiff(left.join("\n"), right.join("\n")).slice(-2)).toEqual([
    { left: "}", right: "extra" },
    { left: null, right: "}" },
  ]);
});
