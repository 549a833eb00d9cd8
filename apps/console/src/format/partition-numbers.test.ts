import { expect, test } from "vitest";
import { formatPartitions, parsePartitions } from "./partition-numbers.ts";

test("partition ranges are formatted and parsed", () => {
  const many = [...Array.from({ length: 100 }, (_, at) => 99 - at), 103, 105, 106];
  expect(formatPartitions(many)).toBe("0\u201399, 103, 105, 106");
  expect(parsePartitions(formatPartitions(many))).toEqual(many.toSorted((a, b) => a - b));
  expect(parsePartitions("7, 2 - 4,3")).toEqual([7, 2, 3, 4]);
});

test.each(["", "a", "1,", "4-2", "-1", "0-20000"])("%j is not a valid partition list", (text) =>
  expect(parsePartitions(text)).toBeNull(),
);
