import { expect, test } from "vitest";
import { TestTransactions } from "./test-transactions.ts";

test.each([0, 2])("TC40 a transaction that is open for too long is aborted, level %i", (transactionVersion) => {
  const t = new TestTransactions();
  t.transactionVersion = transactionVersion;
  const producer = t.begin({ transactionTimeoutMs: 30_000 });
  t.add(producer);
  t.pass(30_000);
  expect(t.line).toBe("Ongoing 1000@0 t-0");
  t.pass(10_000);
  expect(t.line).toBe("PrepareAbort 1000@1 t-0");
  expect(t.end(producer, true, 4)).toBe("PRODUCER_FENCED");
  t.writeAll();
  expect(t.line).toBe("CompleteAbort 1000@1");
});

test("TC40 the timeout starts with the first partition, and continues across a coordinator change", () => {
  const t = new TestTransactions();
  const producer = t.begin({ transactionTimeoutMs: 30_000 });
  t.add(producer);
  t.pass(25_000);
  t.add(producer, { t: [1] });
  t.failOver();
  t.pass(10_000);
  expect(t.line).toBe("PrepareAbort 1000@1 t-0 t-1");
});

test("TC32 TC40 an abort that needs a new producer id waits for one, and is retried", () => {
  const t = TestTransactions.atEpoch(32_766);
  t.add({ id: 1_000, epoch: 32_766 });
  t.givesIds = false;
  t.pass(100_000);
  expect(t.wanted).toHaveLength(1);
  t.failIdRequests();
  t.pass(10_000);
  expect(t.line).toBe("Ongoing 1000@32766 t-0");
  t.giveIds();
  t.writeAll();
  expect(t.line).toBe("CompleteAbort 1001@0");
});

test("TC40 no timeout check is scheduled without an open transaction", () => {
  const t = new TestTransactions({ removeExpiredIntervalMs: 1_000_000 });
  const producer = t.begin();
  expect(t.coordinator.nextDeadlineMs()).toBe(1_000_000);
  t.add(producer);
  expect(t.coordinator.nextDeadlineMs()).toBe(10_000);
});

test("TC41 an unused id expires, unless a transaction is open", () => {
  const t = new TestTransactions({ idExpirationMs: 50_000, removeExpiredIntervalMs: 10_000 });
  const producer = t.begin({ transactionTimeoutMs: 900_000 });
  t.add(producer);
  t.begin({ transactionalId: "idle" });
  t.pass(40_000);
  expect([...t.coordinator.ids()]).toEqual(["pay", "idle"]);
  t.coordinator.takeChanged();
  t.pass(60_000);
  expect([...t.coordinator.ids()]).toEqual(["pay"]);
  expect([...t.coordinator.takeChanged()]).toEqual(["idle"]);
  expect(t.events.at(-1)).toEqual({ type: "transactionalIdExpired", transactionalId: "idle" });
  t.failOver();
  expect([...t.coordinator.ids()]).toEqual(["pay"]);
  expect(t.init({ transactionalId: "idle" })).toBe("1002@0");
});
