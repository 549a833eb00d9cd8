import { expect, test } from "vitest";
import { ReplayPacer } from "./replay-pacer.ts";

test.each([
  ["work for 3 ms, and then pause together", [10, 12, 13, 14, 16, 18], [0, 0, 3, 2, 0, 0]],
  ["pause for as long as they worked, up to 20 ms", [10, 25, 40, 140], [0, 15, 0, 20]],
  ["stop pausing a second after the last live record", [990, 1009, 1010, 1050], [0, 19, 0, 0]],
])("replays %s (TL20)", (_name, timesMs, pausesMs) => {
  const pacer = new ReplayPacer();
  pacer.onLiveRecord(10);
  expect(timesMs.map((nowMs) => pacer.pauseMs(nowMs))).toEqual(pausesMs);
});
