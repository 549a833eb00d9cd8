import { kafkaProblem } from "@vitrine/api";
import { expect, test } from "vitest";
import { TICK_MS, UploadStatus } from "./upload-status.ts";

const SENDER = { records: 1, taken: 1, isInvalid: false, tickBytes: 0, hasLength: false, isWaitingForSender: true };

test.each([
  [{}, 1_000],
  [{ tickBytes: 10_000 }, 10_000],
  [{ hasLength: true }, 30_000],
  [{ taken: 0, isInvalid: true }, 5_000],
  [{ records: 2 }, null],
  [{ records: 0, taken: 0 }, null],
  [{ isWaitingForSender: false }, null],
])("UP5 the status of an open upload with %j is due after %s ms", (change, expectedMs) => {
  const sender = { ...SENDER, ...change };
  const status = new UploadStatus();
  status.taken = sender.taken;
  if (sender.isInvalid) status.rejected(kafkaProblem("INVALID_RECORD", "no key"));
  const ticks = Array.from({ length: 1_000 }, (_, index) => index + 1);
  const due = ticks.find((tick) => status.tick({ ...sender, bytes: 10 + tick * sender.tickBytes }, sender.hasLength));
  expect(due === undefined ? null : due * TICK_MS).toBe(expectedMs);
});

test.each([
  ["nothing", () => 0, 1_000],
  ["only a CSV header", () => 10, TICK_MS + 5_000],
  ["its first record slowly", (tick: number) => Math.ceil(tick / 20), null],
])("UP8 the status for a sender that may await headers and sends %s", (_, bytesAt, expectedMs) => {
  const status = new UploadStatus(true);
  const ticks = Array.from({ length: 1_000 }, (_tick, index) => index + 1);
  const due = ticks.find((tick) => status.tick({ records: 0, bytes: bytesAt(tick), isWaitingForSender: true }, false));
  expect(due === undefined ? null : due * TICK_MS).toBe(expectedMs);
});
