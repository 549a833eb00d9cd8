import { expect, test } from "vitest";
import { RestartBackoff } from "./restart-backoff.ts";

test("the delay doubles up to 30 s, and starts over after a long run", () => {
  const backoff = new RestartBackoff();
  const delays = [0, 0, 0, 0, 0, 0, 0, 0, 61_000, 0].map((uptimeMs) => backoff.delayMs(uptimeMs));
  expect(delays).toEqual([500, 1_000, 2_000, 4_000, 8_000, 16_000, 30_000, 30_000, 500, 1_000]);
});
