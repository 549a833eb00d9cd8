import { expect, test } from "vitest";
import { QuotaLedger } from "./quota-ledger.ts";

const quota = (value: number, entity: { user?: string | null; "client-id"?: string | null }) => ({
  entity: Object.entries(entity).map(([entityType, entityName]) => ({ entityType, entityName })),
  values: [{ key: "consumer_byte_rate", value }],
});

test("XC21 the most specific quota of a user applies", () => {
  const quotas = [
    quota(1, { user: "ann", "client-id": "vitrine-sql" }),
    quota(2, { user: "ann", "client-id": null }),
    quota(3, { user: "ann" }),
    quota(4, { user: null, "client-id": "vitrine-sql" }),
    quota(5, { user: null, "client-id": null }),
    quota(6, { user: null }),
    quota(7, { "client-id": "vitrine-sql" }),
    quota(8, { user: "ann", "client-id": "other" }),
    quota(9, { user: "bob" }),
  ];
  const ledger = new QuotaLedger();
  const rates = quotas.map((_, from) => {
    ledger.update(quotas.slice(from), 0);
    return ledger.bytesPerSecond("ann", "fetch");
  });
  expect(rates).toEqual([1, 2, 3, 4, 5, 6, null, null, null]);
});

test("XC21 each user gets a burst of ten seconds and then the rate, until the quota changes", () => {
  const ledger = new QuotaLedger();
  ledger.update([quota(1_000, { user: null })], 0);
  let nowMs = 0;
  for (let sentBytes = 0; sentBytes < 70_000; sentBytes += 500) {
    ledger.charge("ann", "fetch", () => 500, nowMs);
    nowMs = Math.max(nowMs, ledger.coveredAtMs("ann", "fetch"));
  }
  expect(nowMs).toBe(60_000);
  expect([ledger.coveredAtMs("bob", "fetch"), ledger.coveredAtMs("ann", "results")]).toEqual([-Infinity, -Infinity]);
  ledger.update([quota(2_000, { user: null })], nowMs);
  expect(ledger.coveredAtMs("ann", "fetch")).toBe(-Infinity);
});
