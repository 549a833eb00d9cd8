import { expect, test } from "vitest";
import { figuresOf } from "./processes.ts";
import { reportOf, type Round, textOf } from "./report.ts";

/** Two hours at 100 records per second, sampled every minute. */
function reportWith(memoryAt: (minute: number) => number, filesAt = (_minute: number) => 9) {
  const rounds = Array.from({ length: 121 }, (_, minute): Round => {
    const memory = memoryAt(minute);
    const sample = {
      kept: 0,
      objects: 0,
      native: 0,
      memory,
      resident: memory + 50,
      heap: 9,
      buffers: 9,
      threads: 9,
      cache: 9,
      pooled: 9,
      files: filesAt(minute),
      timers: 9,
    };
    return { atMs: minute * 60_000, written: minute * 6_000, samples: { "broker 1": sample } };
  });
  return reportOf(rounds, figuresOf(false));
}

test("growth in the first half is warm-up, and appears only in the timeline", () => {
  const report = reportWith((minute) => 100 + Math.min(minute, 60));
  expect(report.verdict).toBe("levels off");
  expect(report.timeline.map(({ untilMinute }) => untilMinute)).toEqual([
    10, 20, 30, 40, 50, 60, 70, 80, 90, 100, 110, 120,
  ]);
  expect(report.timeline[0]).toEqual({
    untilMinute: 10,
    recordsPerSecond: 100,
    processes: { "broker 1": { memory: 105, resident: 155 } },
  });
  expect(textOf(report)).toMatch(/^ +120\.0 +100 +160\.0 \(210\)$/m);
  expect(textOf(report)).toMatch(/^broker 1 +memory +160 to +160 MiB +\+0\.0 ± 0\.0 per hour +levels off$/m);
});

test("growth in the second half is reported per hour", () => {
  const report = reportWith((minute) => 100 + minute / 10);
  expect(report.verdict).toBe("grows");
  expect(report.figures[0]).toMatchObject({ min: 106, max: 112, slope: { perHour: expect.closeTo(6) } });
});

test("a count's brief spike is no growth, but a single leaked file is", () => {
  const verdictOf = (filesAt: (minute: number) => number) => reportWith(() => 100, filesAt).verdict;
  expect(verdictOf((minute) => (minute === 110 ? 30 : 9))).toBe("levels off");
  expect(verdictOf((minute) => (minute < 90 ? 9 : 10))).not.toBe("levels off");
  expect(verdictOf((minute) => Math.floor(minute / 20))).toBe("grows");
});

test("a run without samples is inconclusive", () => {
  expect(reportOf([], figuresOf(false))).toEqual({ minutes: 0, verdict: "inconclusive", timeline: [], figures: [] });
});
