import { expect, test } from "vitest";
import { reportQueryOf } from "./report-query.ts";

const END = Number.MAX_SAFE_INTEGER;

test("each partition gets the range of its own item, and by default its last 40 records", () => {
  expect([...reportQueryOf([0, 1, 2, 3], { outline: "2:88..,0,1:..120", limit: 7 }).outlines]).toEqual([
    [2, { from: 88, to: END, limit: 7, order: "oldest" }],
    [0, { from: 0, to: END, limit: 7, order: "newest" }],
    [1, { from: 0, to: 120, limit: 7, order: "newest" }],
  ]);
  const last = { from: 0, to: END, limit: 40, order: "newest" };
  expect(reportQueryOf([5, 3], {})).toEqual({ partitions: [5, 3], outlines: new Map([5, 3].map((at) => [at, last])) });
  expect(reportQueryOf([5, 3], { outline: "none" }).outlines.size).toBe(0);
});

test("an outline names each partition once, and only requested ones", () => {
  expect(() => reportQueryOf([5, 3], { outline: "3,1" })).toThrow("partition 1, which is not requested");
  expect(() => reportQueryOf([5, 3], { outline: "3,5,3:2.." })).toThrow("partition 3 more than once");
});
