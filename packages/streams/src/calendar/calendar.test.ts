import { expect, test } from "vitest";
import {
  type CalendarUnit,
  CalendarWindows,
  serdes,
  StreamsBuilder,
  Suppressed,
  TopologyTestDriver,
} from "../index.ts";

test.each<[CalendarUnit, string, string, string]>([
  ["day", "America/New_York", "2024-11-03T00:00-04:00", "2024-11-04T00:00-05:00"],
  ["day", "America/Sao_Paulo", "2018-11-04T01:00-02:00", "2018-11-05T00:00-02:00"],
  ["day", "America/Havana", "2024-11-03T00:00-04:00", "2024-11-04T00:00-05:00"],
  ["day", "Pacific/Apia", "2011-12-29T00:00-10:00", "2011-12-31T00:00+14:00"],
  ["day", "+05:30", "2024-01-01T00:00+05:30", "2024-01-02T00:00+05:30"],
  ["week", "UTC", "1970-01-01T00:00Z", "1970-01-05T00:00Z"],
  ["month", "Asia/Kathmandu", "2024-02-01T00:00+05:45", "2024-03-01T00:00+05:45"],
  ["quarter", "Europe/Paris", "2024-10-01T00:00+02:00", "2025-01-01T00:00+01:00"],
])("a %s in %s from %s (SK1 SK2 SK3)", (unit, zone, start, end) => {
  const windows = CalendarWindows.ofUnitWithNoGrace(unit, zone);
  const window = { startMs: Date.parse(start), endMs: Date.parse(end) };
  expect([windows.windowOf(window.startMs), windows.windowOf(window.endMs - 1)]).toEqual([window, window]);
  expect(windows.windowOf(window.endMs).startMs).toBe(window.endMs);
  expect(windows.windowOf(9e15).endMs).toBeGreaterThan(9e15);
});

test.each(["onWindowClose", "onWindowUpdate"] as const)(
  "SK3 SK4: the final result of a 25-hour day, %s",
  (strategy) => {
    const windows = CalendarWindows.ofUnitAndGrace("day", "Europe/Paris", 500);
    const window = { startMs: Date.parse("2024-10-27T00:00+02:00"), endMs: Date.parse("2024-10-28T00:00+01:00") };
    const builder = new StreamsBuilder();
    const counts = builder.stream("in").groupByKey().windowedBy(windows).emitStrategy(strategy).count({ name: "days" });
    (strategy === "onWindowClose" ? counts : counts.suppress(Suppressed.untilWindowCloses()))
      .toStream()
      .to("out", { value: serdes.long() });
    const driver = new TopologyTestDriver(builder.build());
    const output = driver.createOutputTopic("out", {
      key: serdes.timeWindowed(serdes.string(), windows),
      value: serdes.long(),
    });
    const pipe = (...times: number[]) => {
      for (const timeMs of times) driver.createInputTopic("in").pipeInput("a", 1, timeMs);
      return output.readKeyValues();
    };
    expect(pipe(window.startMs, window.endMs + 499, window.endMs - 1)).toEqual([]);
    driver.restart();
    expect(pipe(window.endMs + 500)).toEqual([[{ key: "a", window }, 2]]);
    expect(pipe(window.endMs - 1)).toEqual([]);
    expect(driver.metrics().get("days")!.dropped).toEqual({ late: 1 });
  },
);

test("an unknown unit or a missing zone is rejected", () => {
  expect(() => CalendarWindows.ofUnitWithNoGrace("hour" as never, "UTC")).toThrow("must be one of day, week");
  expect(() => CalendarWindows.ofUnitWithNoGrace("day", undefined as never)).toThrow("unknown time zone");
});
