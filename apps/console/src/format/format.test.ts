import { describe, expect, test } from "vitest";
import { jsonLines, jsonParts } from "./json-lines.ts";
import { formatByteRate, formatBytes, formatCompact, formatInteger, formatRate, plural, shownOf } from "./numbers.ts";
import { prettyJson } from "./pretty-json.ts";
import { describeTime, parseTime } from "./parse-time.ts";
import { durationError, parseDuration, parseSize } from "./quantities.ts";
import { readableSetting } from "./settings.ts";
import { formatAge, formatDateTime, formatDuration, formatRetention, formatTime } from "./time.ts";

describe("numbers", () => {
  test.each([
    [0, "0"],
    [1234567, "1,234,567"],
    [Number.MAX_SAFE_INTEGER, "9,007,199,254,740,991"],
    [null, "\u2013"],
    [undefined, "\u2013"],
  ])("formats the integer %s as %s", (value, text) => expect(formatInteger(value)).toBe(text));

  test.each([
    [0, "0"],
    [0.25, "0.3"],
    [99.9, "99.9"],
    [1204.4, "1,204"],
    [123_456, "123.5k"],
    [12_345_678, "12.3M"],
    [null, "\u2013"],
  ])("formats the rate %s as %s", (value, text) => expect(formatRate(value)).toBe(text));

  test.each([
    [0, "0 B"],
    [999, "999 B"],
    [1_000, "1.0 kB"],
    [999_499, "999 kB"],
    [999_500, "1.0 MB"],
    [48_300_000, "48.3 MB"],
    [2e15, "2.0 PB"],
    [5e18, "5,000 PB"],
  ])("formats %s bytes as %s", (value, text) => expect(formatBytes(value)).toBe(text));

  test("compact numbers are exact below 10,000", () =>
    expect([9_999, 26_300, 999_500, null].map(formatCompact)).toEqual(["9,999", "26k", "1.0M", "\u2013"]));
  test("an unknown value is a dash, not zero", () => expect(formatByteRate(null)).toBe("\u2013"));
  test("counts agree with their nouns", () =>
    expect([plural(1, "topic"), plural(0, "topic"), plural(1200, "topic")]).toEqual([
      "1 topic",
      "0 topics",
      "1,200 topics",
    ]));
  test("a filtered list shows its count and the total", () =>
    expect([shownOf(1, 3, "topic"), shownOf(0, 1, "topic"), shownOf(3, 3, "topic")]).toEqual([
      "1 of 3 topics",
      "0 of 1 topic",
      "3 topics",
    ]));
  test("a loading list does not show a count of zero", () => expect(shownOf(0, null, "topic")).not.toContain("0"));
});

describe("time", () => {
  const timeMs = Date.UTC(2026, 10, 21, 9, 14, 3, 120);
  test("a time is shown in the chosen zone, to the millisecond", () => {
    expect(formatTime(timeMs, "UTC", timeMs + 60_000)).toBe("09:14:03.120");
    expect(formatTime(timeMs, "Asia/Kolkata", timeMs)).toBe("14:44:03.120");
    expect(formatDateTime(timeMs, "UTC")).toBe("2026-11-21 09:14:03.120");
    expect(formatTime(-1, "UTC")).toBe("\u2013");
  });
  test("a time on another day in the chosen zone includes its date", () => {
    const nextDay = Date.UTC(2026, 10, 22, 0, 30);
    expect(formatTime(timeMs, "UTC", nextDay)).toBe("11-21 09:14:03");
    expect(formatTime(timeMs, "UTC", Date.UTC(2027, 0, 1))).toBe("2026-11-21 09:14");
    expect(formatTime(timeMs, "America/New_York", nextDay)).toBe("04:14:03.120");
  });
  test.each([
    [0, "0 s"],
    [41_900, "41 s"],
    [245_000, "4 min 05 s"],
    [11_520_000, "3 h 12 min"],
    [187_200_000, "2 d 4 h"],
  ])("formats %s ms as %s", (value, text) => expect(formatDuration(value)).toBe(text));
  test("an age below ten seconds shows tenths", () =>
    expect([formatAge(240), formatAge(12_000)]).toEqual(["0.2 s", "12 s"]));
  test.each([
    [-1, "forever"],
    [604_800_000, "7 d"],
    [5_400_000, "1.5 h"],
    [500, "500 ms"],
    [null, "\u2013"],
  ])("formats the retention %s as %s", (value, text) => expect(formatRetention(value)).toBe(text));
});

describe("parsing quantities", () => {
  test.each([
    ["7d", 604_800_000],
    ["1.5 h", 5_400_000],
    ["30min", 1_800_000],
    ["90S", 90_000],
    ["1m", 60_000],
    ["1 MIN", 60_000],
    ["1M", null],
    ["1 M 2d", null],
    ["3 days", 259_200_000],
    ["1 d 12 h", 129_600_000],
    ["86400000", null],
    ["forever", -1],
    ["-1", -1],
    ["soon", null],
    ["", null],
    ["7 parsecs", null],
  ])("duration %j is %s ms", (text, value) => expect(parseDuration(text)).toBe(value));
  test.each([
    ["1048588", 1_048_588],
    ["1 MiB", 1_048_576],
    ["512kB", 512_000],
    ["2GB", 2e9],
    ["big", null],
  ])("size %j is %s bytes", (text, value) => expect(parseSize(text)).toBe(value));
  test("numeric settings are shown with units", () => {
    expect(readableSetting("retention.ms", "604800000")).toBe("7 d");
    expect(readableSetting("segment.bytes", "1073741824")).toBe("1.1 GB");
    expect(readableSetting("retention.bytes", "-1")).toBe("no limit");
    expect(readableSetting("flush.messages", "9223372036854775807")).toBe("no limit");
    expect(readableSetting("cleanup.policy", "delete")).toBe("");
  });
});

describe("parsing times", () => {
  const at = { zone: "Europe/Berlin", nowMs: Date.UTC(2026, 10, 21, 9, 14, 3) };
  test.each([
    ["10:00", "2026-11-21T09:00:00.000Z"],
    ["15:27", "2026-11-20T14:27:00.000Z"],
    ["yesterday 9:00", "2026-11-20T08:00:00.000Z"],
    ["yesterday", "2026-11-19T23:00:00.000Z"],
    ["today at 0:30:05.5", "2026-11-20T23:30:05.500Z"],
    ["2 h ago", "2026-11-21T07:14:03.000Z"],
    ["now", "2026-11-21T09:14:03.000Z"],
    ["2026-07-01 09:00", "2026-07-01T07:00:00.000Z"],
    ["2026-07-01", "2026-06-30T22:00:00.000Z"],
    ["2026-07-01T09:00:00Z", "2026-07-01T09:00:00.000Z"],
    ["2026-07-01T09:00:00.120-05:30", "2026-07-01T14:30:00.120Z"],
    ["1763631000", "2025-11-20T09:30:00.000Z"],
    ["1763631000123", "2025-11-20T09:30:00.123Z"],
  ])("%j", (text, iso) => expect(new Date(parseTime(text, at)!).toISOString()).toBe(iso));
  test.each(["", "soon", "123", "25:00", "9:60", "2026-13-40", "2026-02-30 9:00", "7 parsecs ago", "yesterday noon"])(
    "%j is invalid",
    (text) => expect(parseTime(text, at)).toBeNull(),
  );
  test("a parsed time is described with its zone and age", () =>
    expect(describeTime(parseTime("yesterday 9:00", at)!, at)).toBe("2026-11-20 09:00:00 Europe/Berlin, 1 d 1 h ago"));
  test("a duration without a unit is rejected", () =>
    expect(durationError("30")).toBe("Add a unit to 30: ms, s, min, h or d."));
});

describe("prettyJson", () => {
  test("indents and keeps every digit and escape", () => {
    expect(prettyJson('{"id":9223372036854775807,"s":"a\\"{,}","e":[],"n":[1.50,{}]}')).toBe(
      '{\n  "id": 9223372036854775807,\n  "s": "a\\"{,}",\n  "e": [],\n  "n": [\n    1.50,\n    {}\n  ]\n}',
    );
  });
  test("folding and highlighting preserve the text", () => {
    const text = prettyJson('{"a":{"b":[1,"x{"],"c":{}},"d":null}');
    const lines = jsonLines(text);
    expect(lines.map((line) => line.closedBy)).toEqual([9, 7, 5, null, null, null, null, null, null, null]);
    expect(
      lines
        .map((line) =>
          jsonParts(line.text)
            .map(([, part]) => part)
            .join(""),
        )
        .join("\n"),
    ).toBe(text);
    expect(jsonParts('  "a b": -1.50e3,')).toEqual([
      ["other", "  "],
      ["name", '"a b"'],
      ["other", ":"],
      ["other", " "],
      ["number", "-1.50e3"],
      ["other", ","],
    ]);
  });
  test("terminates on invalid JSON", () => expect(prettyJson('{"a": "unfinished')).toContain('"unfinished'));
});
