/** The factories, with a different number for every argument. The rules are those of Java's classes. */
import { expect, test } from "vitest";
import { CalendarWindows, JoinWindows, SessionWindows, SlidingWindows, Suppressed, TimeWindows } from "./windows.ts";

test("each argument becomes its own field, and a later call keeps the others", () => {
  expect([
    TimeWindows.ofSizeAndGrace(9, 4).advanceBy(3),
    TimeWindows.ofSizeWithNoGrace(9),
    SlidingWindows.ofTimeDifferenceAndGrace(9, 4),
    SlidingWindows.ofTimeDifferenceWithNoGrace(9),
    SessionWindows.ofInactivityGapAndGrace(9, 4),
    SessionWindows.ofInactivityGapWithNoGrace(9),
    JoinWindows.ofTimeDifferenceAndGrace(9, 4).before(-2).after(3),
    JoinWindows.ofTimeDifferenceWithNoGrace(9).after(-2).before(3),
    CalendarWindows.ofUnitAndGrace("week", "+02:00", 4),
    Suppressed.untilTimeLimit(9, { maxRecords: 4 }),
    Suppressed.untilWindowCloses({ maxBytes: 4 }),
  ]).toMatchObject([
    { sizeMs: 9, advanceMs: 3, graceMs: 4 },
    { sizeMs: 9, advanceMs: 9, graceMs: 0 },
    { timeDifferenceMs: 9, graceMs: 4 },
    { timeDifferenceMs: 9, graceMs: 0 },
    { gapMs: 9, graceMs: 4 },
    { gapMs: 9, graceMs: 0 },
    { beforeMs: -2, afterMs: 3, graceMs: 4 },
    { beforeMs: 3, afterMs: -2, graceMs: 0 },
    { unit: "week", timeZone: "+02:00", graceMs: 4, sizeMaxMs: 8 * 86_400_000 },
    { until: "timeLimit", waitMs: 9, buffer: { maxRecords: 4 } },
    { until: "windowCloses", buffer: { maxBytes: 4 } },
  ]);
  expect(CalendarWindows.ofUnitWithNoGrace("day", "+02:00").windowOf(5)).toEqual({ startMs: 0, endMs: 22 * 3_600_000 });
});

test.each<[string, () => unknown]>([
  ["the window size must be", () => TimeWindows.ofSizeWithNoGrace(0)],
  ["the grace period must be", () => TimeWindows.ofSizeAndGrace(9, 0.5)],
  [
    "the window advance (10 ms) must not exceed the window size (9 ms)",
    () => TimeWindows.ofSizeWithNoGrace(9).advanceBy(10),
  ],
  ["at least -9; got -10", () => JoinWindows.ofTimeDifferenceWithNoGrace(9).before(-10)],
  ["at least -1; got -2", () => JoinWindows.ofTimeDifferenceWithNoGrace(9).before(-2).after(1)],
  ["unknown time zone 'Mars'", () => CalendarWindows.ofUnitWithNoGrace("day", "Mars")],
])("%s", (message, create) => {
  expect(create).toThrow(message);
});
