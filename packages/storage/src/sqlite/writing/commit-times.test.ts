import { expect, test } from "vitest";
import { CommitTimes } from "./commit-times.ts";

test("counters cover all commits, and percentiles the last 2048", () => {
  const times = new CommitTimes();
  expect(times.stats()).toEqual({ commits: 0, writeBatches: 0, bytes: 0, commitMs: { p50: 0, p99: 0, max: 0 } });
  for (let ms = 201; ms > 0; ms--) times.record({ beganMs: 50, endedMs: 50 + ms, bytes: 10 }, 2);
  expect(times.stats()).toEqual({
    commits: 201,
    writeBatches: 402,
    bytes: 2010,
    commitMs: { p50: 101, p99: 199, max: 201 },
  });
  for (let count = 0; count < 2045; count++) times.record({ beganMs: 0, endedMs: 1, bytes: 0 }, 1);
  expect(times.stats().commitMs).toEqual({ p50: 1, p99: 1, max: 3 });
});
