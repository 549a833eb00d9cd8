import { expect, test } from "vitest";
import { Ledger } from "./ledger.ts";

test("LB7 acknowledged but missing records are lost, and records found twice are doubled", () => {
  const ledger = new Ledger();
  ledger.settle(ledger.send(3), 3, "acknowledged");
  ledger.settle(ledger.send(2), 2, "rejected");
  ledger.settle(ledger.send(1), 1, "unconfirmed");
  const found = new Map([
    [0, 1],
    [1, 2],
    // Written, although its response was lost.
    [5, 1],
  ]);
  expect(ledger.compare(found)).toEqual({
    sent: 6,
    acknowledged: 3,
    refused: 2,
    unanswered: 1,
    found: 3,
    lost: 1,
    doubled: 1,
  });
});

test("LB7 with acks=0, every missing record counts as lost", () => {
  const ledger = new Ledger();
  ledger.settle(ledger.send(4), 4, "fire-and-forget");
  expect(ledger.compare(new Map([[0, 1]]))).toEqual({ sent: 4, found: 1, lost: 3, doubled: 0 });
});
