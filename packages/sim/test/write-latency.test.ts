import { expect, test } from "vitest";
import { measureWrites } from "./write-latency.ts";

// One of the three disks has usually just begun a commit, so a write waits for that commit and then its own. The number
// of fetches measures the overhead.
test.each([
  { writesPerSecond: 100, commitMs: 0.5, commitsMax: 2, fetchesMax: 2.2 },
  { writesPerSecond: 1_000, commitMs: 0.5, commitsMax: 2, fetchesMax: 2.1 },
  { writesPerSecond: 1_000, commitMs: 2, commitsMax: 2, fetchesMax: 4.1 },
  { writesPerSecond: 1_000, commitMs: 10, commitsMax: 2, fetchesMax: 3 },
])(
  "F12 $writesPerSecond writes a second, commits of $commitMs ms: half are acknowledged after $commitsMax commits, with $fetchesMax fetches each",
  ({ writesPerSecond, commitMs, commitsMax, fetchesMax }) => {
    const { p50Ms, writes, fetchesPerWrite } = measureWrites({ writesPerSecond, commitMs });
    expect(writes).toBeGreaterThanOrEqual(writesPerSecond);
    expect(p50Ms / commitMs).toBeLessThanOrEqual(commitsMax);
    expect(fetchesPerWrite).toBeLessThanOrEqual(fetchesMax);
  },
);

// The leader has a turn for the request, its commit and each follower's fetch; a follower for the response and its
// commit. Heartbeats and the quorum add the rest.
test.each([
  { writesPerSecond: 200, partitions: 6 },
  { writesPerSecond: 1_000, partitions: 200 },
])("F20 $writesPerSecond writes a second to $partitions partitions cost 2 fetches and at most 8 turns each", (load) => {
  const { fetchesPerWrite, turnsPerWrite } = measureWrites({ ...load, commitMs: 0.5 });
  expect(fetchesPerWrite).toBeLessThanOrEqual(2.1);
  expect(turnsPerWrite).toBeLessThanOrEqual(8);
});

test("W1 each latency stage has its expected duration, and the stages add up to the total", () => {
  const commitMs = 2;
  const netMs = 0.1;
  const { stageMs } = measureWrites({ writesPerSecond: 100, commitMs });
  const of = (stage: string) => stageMs.get(stage)!;
  expect(of("leader_commit")).toBeCloseTo(commitMs, 6);
  expect(of("follower_commit")).toBeCloseTo(commitMs, 6);
  const copy = of("follower_commit_wait") + of("follower_commit") + of("follower_commit_told") + of("follower_report");
  expect(of("replication")).toBeGreaterThanOrEqual(copy + 2 * netMs - 1e-6);
  expect(of("total")).toBeCloseTo(of("queue") + of("fetch_wait") + of("replication") + of("answer"), 1);
});
