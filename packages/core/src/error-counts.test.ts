import { expect, test } from "vitest";
import { ERROR_COUNTS_MAX, ErrorCounts, OTHER_ERRORS, type ReturnedError } from "./error-counts.ts";

const ERROR: ReturnedError = {
  client_id: "till",
  principal: "",
  host: "10.0.0.1",
  request: "Produce",
  error: "INVALID_RECORD",
  category: "failure",
  resource_type: "topic",
  resource: "orders",
  message: "",
};

test("PB60: a series counts seconds and ends after a minute, and the total stays for 15 minutes", () => {
  const counts = new ErrorCounts();
  for (const ms of [0, 1, 2, 5_000]) counts.add(ERROR, ms);
  expect(counts.report(6_000)).toMatchObject([{ count: 4, repeats: 2, series_ts: 0, last_ts: 5_000 }]);
  expect(counts.report(65_000)).toMatchObject([{ count: 4, repeats: 0 }]);
  counts.add(ERROR, 70_000);
  expect(counts.report(70_000)).toMatchObject([{ count: 5, repeats: 1, series_ts: 70_000 }]);
  expect(counts.report(970_000)).toEqual([]);
});

test("PB60: errors beyond the limit are summed, and displace only ended series of their category", () => {
  const counts = new ErrorCounts();
  for (let n = 0; n < ERROR_COUNTS_MAX + 50; n++) counts.add({ ...ERROR, category: "normal", resource: `t${n}` }, 0);
  counts.add(ERROR, 0);
  counts.add({ ...ERROR, category: "normal", resource: "x".repeat(9_000) }, 60_000);
  expect(counts.report(60_000).slice(ERROR_COUNTS_MAX - 1)).toMatchObject([
    { error: OTHER_ERRORS, count: 50 },
    { resource: "x".repeat(256) },
    ERROR,
  ]);
});

test.each([
  [[0, 1, 2], "failure", 3],
  [[0, 60, 120, 180], "failure", 4],
  [[0, 2, 9], "failure", 1],
  [[0, 5, 10], "transient", 1],
] as const)("PB60: errors in the minutes %j (%s) are a series of %d", (minutes, category, repeats) => {
  const counts = new ErrorCounts();
  for (const minute of minutes) {
    counts.report(minute * 60_000);
    counts.add({ ...ERROR, category }, minute * 60_000);
  }
  const [lastMs, gapMs] = [minutes.at(-1)! * 60_000, minutes[1] * 60_000];
  expect(counts.report(lastMs)).toMatchObject([{ repeats, series_ts: repeats > 1 ? 0 : lastMs }]);
  const isRunning = (gaps: number) => counts.report(lastMs + gaps * gapMs).some((one) => one.repeats > 0);
  expect([isRunning(1.4), isRunning(1.5)]).toEqual([repeats > 1, false]);
});

test.each([0, 1])("PB112: a series ends when the clock is set back, with %d errors afterwards", (repeats) => {
  const counts = new ErrorCounts();
  for (const ms of [9e9, 9e9 + 5_000]) counts.add(ERROR, ms);
  if (repeats > 0) counts.add(ERROR, 1e6);
  expect(counts.report(1e6)).toMatchObject([{ count: 2 + repeats, repeats, ...(repeats > 0 && { series_ts: 1e6 }) }]);
  expect(counts.report(2e6)).toEqual([]);
});
