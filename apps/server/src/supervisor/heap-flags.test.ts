import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { heapFlags } from "./heap-flags.ts";

test("the heap is bounded, and NODE_OPTIONS overrides the young generation size", () => {
  const [young, growth] = ["--max-semi-space-size=16", "--heap-growing-percent=50"];
  expect(heapFlags({}, "24.1.0")).toEqual([young, growth]);
  expect(heapFlags({ NODE_OPTIONS: "--max_semi_space_size=64" }, "24.1.0")).toEqual([growth]);
  expect(heapFlags({}, "99.0.0")).toEqual([young]);
});

test("the current Node accepts the flags", () => {
  const { status, stderr } = spawnSync(process.execPath, [...heapFlags({}), "--eval", "0"], { encoding: "utf8" });
  expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
});
