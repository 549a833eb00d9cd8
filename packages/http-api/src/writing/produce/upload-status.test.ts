import { kafkaProblem } from "@vitrine/api";
import { expect, test } from "vitest";
import { TICK_MS, UploadStatus } from "./upload-status.ts";

const SENDER = { records: 1, taken: 1, isInvalid: false, tickBytes: 0, hasLength: false, isWaitingForSender: true };

test.each([
  [{}, 1_000],
  [{ tickBytes: 10_000 }, 10_000],
  [{ hasLength: true }, 30_000],
  [{ taken: 0, isInvalid: true }, 1_000],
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

const problemWith = (status: number, retriable = false) => ({
  ...kafkaProblem("INVALID_RECORD", "why"),
  status,
  retriable,
});

test.each([
  [0, [problemWith(422), problemWith(413)], null, { status: 422, side_effects: "none" }],
  [1, [], null, null],
  [1, [problemWith(413)], null, { status: 422, side_effects: "applied" }],
  [1, [problemWith(422)], problemWith(400), { status: 400, side_effects: "applied", detail: "why" }],
  [0, [problemWith(500), problemWith(507)], problemWith(400), { status: 500, detail: "why" }],
  [7, [problemWith(404, true)], null, { status: 503, detail: expect.stringMatching(/7.*why/) as string }],
  [
    0,
    [{ ...problemWith(504), side_effects: "possible" as const }, problemWith(422)],
    null,
    { status: 503, side_effects: "possible" },
  ],
])("an outage decides the status, then a broken body, then invalid records (%#)", (taken, failures, cut, expected) => {
  const status = new UploadStatus();
  status.taken = taken;
  for (const failure of failures) status.rejected(failure);
  expect([status.problem(cut)]).toMatchObject([expected]);
});

test("records that arrive after the wait do not postpone the status (UP5)", () => {
  const status = new UploadStatus();
  const tick = (records: number) => status.tick({ records, bytes: 5_000 + records, isWaitingForSender: true }, false);
  for (let ms = 0; ms <= 1_000; ms += TICK_MS) expect(tick(2)).toBe(false);
  status.taken = 2;
  expect(tick(9)).toBe(true);
});
