import { expect, test } from "vitest";
import { backoffOf } from "../../src/share-partition/backoff.ts";
import { isSameState, recordState, UNREAD } from "../../src/share-partition/record-state.ts";
import { Runs } from "../../src/share-partition/runs.ts";
import { decodeLease, encodeLease } from "../../src/share-partition/stored-lease.ts";
import { DEFAULTS } from "./harness.ts";

const lease = { type: "lease", leaseId: "l", worker: "w", lockMs: 5, isShared: true } as const;
const span = (firstOffset: number, lastOffset = firstOffset) => ({ firstOffset, lastOffset });

test.each([
  { deliveryCount: 1 },
  { batch: span(0) },
  { holder: lease },
  { isReleased: true },
  { deadlineMs: 1 },
  { availableAtMs: 1 },
  { reason: "r" },
  { sequence: 1 },
])("states that differ in %j are not merged", (fields) => {
  const state = recordState("unread", fields);
  expect([isSameState(state, { ...state }), isSameState(state, UNREAD)]).toEqual([true, false]);
});

test.each([1, 2, 3, null])("merged runs are stored if any part was: %s", (stored) => {
  const runs = new Runs(0);
  for (const offset of [1, 3, 2]) runs.set(span(offset), recordState("available"), offset === stored);
  expect(runs.takeChanged()).toMatchObject(stored === null ? [] : [span(1, 3)]);
  expect([runs.size, runs.nextUnread(0), runs.nextUnread(1), runs.nextUnread(9)]).toEqual([2, 0, 4, 9]);
  for (const across of [span(0, 1), span(-1, 0)]) expect(() => runs.set(across, UNREAD, false)).toThrow("run");
});

test("a stored lease is restored, and no other reason is mistaken for one (SP51)", () => {
  expect([encodeLease(lease), null, "[1]", '["broken'].map(decodeLease)).toEqual([lease, null, null, null]);
});

test("jitter spreads the backoffs of neighbouring records over its range (SP4)", () => {
  const settings = { ...DEFAULTS, backoffMs: 1_000, backoffJitter: 0.2 };
  const backoffs = Array.from({ length: 50 }, (_, offset) => backoffOf(settings, offset, 2, { nowMs: 0, wallMs: 0 }));
  expect(new Set(backoffs.map((ms) => Math.floor(ms / 100)))).toEqual(new Set([20, 21, 22, 23]));
});
