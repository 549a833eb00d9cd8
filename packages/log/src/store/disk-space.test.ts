import { expect, test } from "vitest";
import { spaceOf } from "./disk-space.ts";

test("blocks are counted in their own size, not in that of a good transfer", () => {
  const shared = { blocks: 1_000, bavail: 10, bsize: 1_048_576, frsize: 4_096 };
  expect(spaceOf(shared)).toEqual({ freeBytes: 40_960, totalBytes: 4_096_000 });
  expect(spaceOf({ blocks: 1_000, bavail: 10, bsize: 4_096 }).freeBytes).toBe(40_960);
});
