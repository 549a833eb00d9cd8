import { expect, test } from "vitest";
import { commitsPastEnd, startOffsets } from "./group-offsets.ts";

test("only a commit past a known end is moved to that end", () => {
  const commits = new Map([500, 15, 9].entries());
  const pastEnd = commitsPastEnd(commits, new Map([15, 15, -1].entries()));
  expect(pastEnd).toEqual([{ partition: 0, committed: 500, end: 15 }]);
  expect(startOffsets(4, commits, pastEnd)).toEqual([15, 15, 9, 0]);
});
