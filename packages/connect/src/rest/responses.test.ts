import { expect, test } from "vitest";
import { taskBody } from "./responses.ts";

test("CN44 a running task's trace is its connection error, and only until it recovers", () => {
  const counts = { sinceMs: 0, read: 0, written: 0, filtered: 0, skipped: 0, retries: 1, lag: null, lastError: "down" };
  const bodyWith = (connectionError: string | null) =>
    taskBody(
      { state: "RUNNING", workerId: "w", trace: null, version: null, progress: { ...counts, connectionError } },
      0,
    );
  expect([bodyWith("down"), bodyWith(null)]).toEqual([
    { id: 0, state: "RUNNING", worker_id: "w", trace: "down" },
    { id: 0, state: "RUNNING", worker_id: "w" },
  ]);
});
