import { expect, test } from "vitest";
import { longestStage, writeTimeline } from "./write-timeline.ts";

test("leader and follower stages run concurrently, and the response follows the slower of them", () => {
  // queue, three leader stages, two follower stages, response, total
  const timeline = writeTimeline([0.5, 1, 2, 0.5, 0.25, 5, 0.25, 6])!;
  expect(timeline.leader.map(({ fromMs }) => fromMs)).toEqual([0, 0.5, 1.5, 3.5, 5.75]);
  expect(timeline.follower.map(({ fromMs }) => fromMs)).toEqual([0.5, 0.75]);
  expect(timeline.endMs).toBe(6);
  expect(longestStage(timeline).part).toBe("replication");
});

test("there are no follower stages without followers, and no timeline without writes", () => {
  const alone = writeTimeline([0, 1, 2, 0, -1, -1, 0, 3])!;
  expect(alone.follower).toEqual([]);
  expect(longestStage(alone).part).toBe("leader_commit");
  expect(writeTimeline(null)).toBeNull();
});
