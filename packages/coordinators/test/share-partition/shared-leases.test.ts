import { expect, test } from "vitest";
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
