import { expect, test } from "vitest";
import { SharePartition } from "../../src/share-partition/index.ts";
import { Harness } from "./harness.ts";

test.each([
  ["expires", true, 2, 3],
  ["expires", true, 1, 1],
  ["expires", false, 2, 2],
  ["is released", true, 2, 2],
])(
  "SP29 a lock that %s, shared %s, with limit %d gives %d deliveries",
  (end, isShared, deliveryCountLimit, expected) => {
    const h = new Harness([1], { deliveryCountLimit });
    for (let deliveryCount = 1; deliveryCount <= expected; deliveryCount++) {
      const leaseId = `lease-${deliveryCount}`;
      expect(h.acquire({ type: "lease", leaseId, worker: "", lockMs: 1_000, isShared }, 1)).toEqual([
        [0, 0, deliveryCount],
      ]);
      const receipt = { offset: 0, leaseId, deliveryCount, stateEpoch: h.stored.stateEpoch };
      if (end === "expires") h.pass(1_000);
      else h.settle(receipt, { type: "release", delayMs: 0, reason: null });
    }
    expect(h.status().totals.failed).toBe(1);
  },
);

test.each([
  ["nothing", null, 1_000, 0],
  ["a confirmation", { type: "extend", lockMs: null, isConfirmation: true }, 1_000, 1],
  ["an extension", { type: "extend", lockMs: null }, 1_400, 1],
] as const)("SP25 a reserved lock expires after %s, also under the next leader", (_name, action, endMs, failed) => {
  const h = new Harness([2], { deliveryCountLimit: 1, isRenewEnabled: endMs > 1_000 });
  h.acquire({ type: "lease", leaseId: "ahead", worker: "", lockMs: 1_000, isReserved: true }, 2);
  const receipt = { offset: 0, leaseId: "ahead", deliveryCount: 1, stateEpoch: h.stored.stateEpoch };
  h.pass(400);
  if (action !== null) expect(h.settle(receipt, action)).toMatchObject({ status: "ok" });
  h.write();
  h.partition = new SharePartition(h.stored, h.settings, h.now);
  h.pass(endMs - 401);
  expect(h.status("in_flight").records[0]).toMatchObject({ offset: 0 });
  h.pass(1);
  expect(h.status().totals).toMatchObject({ failed, failedAttempts: failed });
  expect(h.receive(2).map(({ offset, deliveryCount }) => [offset, deliveryCount])).toEqual(
    [
      [0, 1],
      [1, 1],
    ].slice(failed),
  );
});

test("SP25 a confirmation changes neither an extended lock nor a returned record", () => {
  const h = new Harness([2]);
  h.acquire({ type: "lease", leaseId: "ahead", worker: "", lockMs: 1_000, isReserved: true }, 2);
  const receipt = (offset: number) => ({ offset, leaseId: "ahead", deliveryCount: 1, stateEpoch: h.stored.stateEpoch });
  h.settle(receipt(0), { type: "extend", lockMs: 9_000 });
  h.settle(receipt(1), { type: "return" });
  const before = h.status("in_flight");
  for (const offset of [0, 1]) h.settle(receipt(offset), { type: "extend", lockMs: null, isConfirmation: true });
  expect(h.status("in_flight")).toEqual(before);
});

test("SP25 a record whose deliveries are never confirmed still fails, also if each ends its leader", () => {
  const h = new Harness([1], { deliveryCountLimit: 2 });
  const deliveryCounts: number[] = [];
  for (let round = 0; round < 6; round++) {
    const ranges = h.acquire({ type: "lease", leaseId: `l${round}`, worker: "", lockMs: 1_000, isReserved: true }, 1);
    deliveryCounts.push(...ranges.map((range) => range[2]));
    h.write();
    h.partition = new SharePartition(h.stored, h.settings, h.now);
    h.pass(1_000);
  }
  expect(deliveryCounts).toEqual([1, 1, 2, 2]);
});
