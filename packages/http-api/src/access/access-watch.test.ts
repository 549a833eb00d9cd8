import { setImmediate } from "node:timers/promises";
import { UNSECURED } from "@vitrine/http-server";
import { expect, onTestFinished, test, vi } from "vitest";
import { watchAccess } from "./access-watch.ts";

test("HA23 a check of many streams yields, and skips those that close meanwhile", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  let ended = 0;
  const listener = {
    onInvalid: () => {
      ended++;
    },
    onPermissionsChanged() {},
  };
  const stops = Array.from({ length: 10_000 }, () => watchAccess({ ...UNSECURED, isValid: () => false }, listener));
  vi.advanceTimersByTime(2_000);
  expect(ended).toBe(500);
  stops.at(-1)!();
  for (let turn = 0; turn < 20; turn++) await setImmediate();
  expect(ended).toBe(9_999);
  // This check finds nothing to watch, and stops the timer.
  vi.advanceTimersByTime(1_000);
});
