import { expect, test } from "vitest";
import { RECENT_FAILURES_MAX } from "../../src/share-partition/limits.ts";
import { Harness } from "./harness.ts";

const REJECT = { type: "reject", reason: null } as const;
const reopen = (h: Harness, offset: number) =>
  h.settle({ offset, leaseId: "none", deliveryCount: 1, stateEpoch: 0 }, { type: "reopen" }).status;

test.each([
  ["lease", false],
  ["lease", true],
  ["session", false],
  ["session", true],
])("SP80 a %s gets only the reopened records (leader change: %s)", (type, changesLeader) => {
  const h = new Harness([300], { recordLocksMax: 100 });
  for (let round = 0; round < 3; round++) for (const receipt of h.receive(100)) h.settle(receipt, REJECT);
  h.write();
  expect([7, 3, 250, 3].map((offset) => reopen(h, offset))).toEqual(["ok", "ok", "ok", "ok"]);
  h.write();
  if (changesLeader) h.changeLeader();
  expect(h.status()).toMatchObject({ startOffset: 3, waiting: 3 });
  expect(h.partition.retainedOffset(300)).toBe(3);
  const leased = () => h.receive(100).map(({ offset, deliveryCount }) => [offset, offset, deliveryCount]);
  expect(type === "lease" ? leased() : h.fetch("a")).toEqual([3, 7, 250].map((offset) => [offset, offset, 1]));
});

test("SP80 a record can fail and be reopened any number of times, and earlier receipts do not apply", () => {
  const h = new Harness([1]);
  for (let round = 0; round <= RECENT_FAILURES_MAX; round++) {
    const [receipt] = h.receive(1);
    h.settle(receipt, REJECT);
    reopen(h, 0);
    expect(h.settle(receipt, REJECT).status).toBe("redelivered");
  }
  const [receipt] = h.receive(1);
  expect([1, 2].map(() => h.settle(receipt, { type: "accept" }).status)).toEqual(["ok", "ok"]);
});

test("SP81 a record that is archiving or outside the log is not reopened", () => {
  const h = new Harness([2], { hasDeadLetterTopic: true });
  for (const receipt of h.receive(2)) h.settle(receipt, REJECT);
  expect(reopen(h, 1)).toBe("redelivered");
  h.partition.markDeadLettered([0, 1]);
  h.partition.advanceLogStart(1);
  expect([0, 1, 2].map((offset) => reopen(h, offset))).toEqual(["stale", "ok", "stale"]);
});
