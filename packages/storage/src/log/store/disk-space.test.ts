import { expect, test } from "vitest";
import { spaceOf } from "./disk-space.ts";

test("space is computed from the block size, not the preferred transfer size", () => {
  const shared = { blocks: 1_000, bavail: 10, bsize: 1_048_576, frsize: 4_096 };
  expect(spaceOf(shared)).toEqual({ freeBytes: 40_960, totalBytes: 4_096_000 });
  expect(spaceOf({ blocks: 1_000, bavail: 10, bsize: 4_096 }).freeBytes).toBe(40_960);
});
