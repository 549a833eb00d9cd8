import { expect, test } from "vitest";
import { confirmLocks } from "../src/native/confirm-locks.ts";
import { settleProblem } from "../src/problems.ts";

test("SH41 a job with an unconfirmed lock is delivered unless the new leader has redelivered it", async () => {
  const statuses = ["redelivered", "ok", "completed", "stale", "renewal_disabled"] as const;
  const ranges = await confirmLocks([{ firstOffset: 0, lastOffset: 4, deliveryCount: 1 }], async (offset) => {
    const status = statuses[offset]!;
    return status === "ok" ? { lockMs: 1_000 } : { problem: settleProblem(status, null) };
  });
  expect(ranges.map(({ firstOffset }) => firstOffset)).toEqual([1, 4]);
});
