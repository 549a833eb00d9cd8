import { expect, test } from "vitest";
import { alignedDeadlineMs, alignedDelayMs, TIMER_EARLY_MS } from "./aligned-deadline.ts";

test("processes that started at different times wake at the same instants", () => {
  const wallMs = 1_800_000_000_000;
  for (const originMs of [wallMs - 7_123.456, wallMs - 0.1]) {
    const firstMs = alignedDeadlineMs(wallMs + 120 - originMs, 500, originMs);
    expect(originMs + firstMs).toBe(wallMs + 500);
    expect(originMs + alignedDeadlineMs(firstMs, 500, originMs)).toBe(wallMs + 1_000);
  }
});

test("a wait of zero ends at once", () => {
  expect(alignedDeadlineMs(120, 0, 30)).toBe(120);
});

test("a periodic task keeps its phase when its timer fires early or late", () => {
  for (const nowMs of [969, 970, 1_200]) expect(nowMs + alignedDelayMs(nowMs, 1_000, 30)).toBe(1_970 + TIMER_EARLY_MS);
});
