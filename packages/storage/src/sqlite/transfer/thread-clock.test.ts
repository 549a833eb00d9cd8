import { expect, test } from "vitest";
import { fromSharedMs, sharedNowMs } from "./thread-clock.ts";

test("the shared clock matches the system's monotonic clock within 0.1 ms, and converts back to thread time", () => {
  const offsets = Array.from({ length: 50 }, () => {
    const before = Number(process.hrtime.bigint()) / 1e6;
    const shared = sharedNowMs();
    const after = Number(process.hrtime.bigint()) / 1e6;
    return { took: after - before, off: Math.abs(shared - (before + after) / 2) };
  });
  // The fastest sample is the least affected by preemption.
  const quickest = offsets.toSorted((a, b) => a.took - b.took)[0]!;
  expect(quickest.off).toBeLessThan(0.1 + quickest.took);
  const [beforeMs, convertedMs, afterMs] = [performance.now(), fromSharedMs(sharedNowMs()), performance.now()];
  expect(convertedMs).toBeGreaterThan(beforeMs - 0.1);
  expect(convertedMs).toBeLessThan(afterMs + 0.1);
});
