import { expect, test } from "vitest";
import { producerOf, TestTransactions } from "./test-transactions.ts";

test("a transaction from its beginning to its end (TC1 TC20 TC31 TC33)", () => {
  const t = new TestTransactions();
  const producer = t.begin();
  expect(t.add(producer, { t: [0, 1] })).toBe("NONE");
  expect(t.addOffsets(producer, 7)).toBe("NONE");
  expect(t.line).toBe("Ongoing 1000@0 t-0 t-1 __consumer_offsets-7");
  const next = producerOf(t.end(producer, true));
  expect(next).toEqual({ id: 1_000, epoch: 1 });
  expect(t.deliveries).toMatchObject([
    { commits: true, producerId: 1_000, producerEpoch: 1, coordinatorEpoch: 3, transactionVersion: 2 },
  ]);
  expect(t.deliveries[0]!.partitions).toHaveLength(3);
  t.writeAll();
  expect(t.line).toBe("CompleteCommit 1000@1");
  expect(t.add(next)).toBe("NONE");
});

test.each([
  ["clients", 3],
  ["brokers", 5],
])(
  "TC20 %s wait for the previous transaction to complete, and one producer's requests share a record",
  (_, apiVersion) => {
    const t = new TestTransactions();
    const producer = t.begin();
    t.add(producer, { t: [0] });
    const next = producerOf(t.end(producer, true));
    const waiting = [t.sendAdd(next, { t: [0] }, apiVersion), t.sendAdd(next, { t: [1], u: [0] }, apiVersion)];
    const fenced = t.sendAdd(producer, { t: [0] }, apiVersion);
    expect([...waiting, fenced].map((token) => t.added(token))).toEqual([null, null, null]);
    const length = t.log.length;
    t.writeAll();
    expect([...waiting, fenced].map((token) => t.added(token))).toEqual(["NONE", "NONE", "PRODUCER_FENCED"]);
    expect(t.line).toBe("Ongoing 1000@1 t-0 t-1 u-0");
    // The previous transaction's completion, and the start of this one.
    expect(t.log).toHaveLength(length + 2);
  },
);

test.each([
  ["clients", 3, 1_000],
  ["brokers", 5, 50],
])("TC20 %s get an error if they wait too long or the coordinator stops", (_, apiVersion, waitMs) => {
  const t = new TestTransactions();
  const producer = t.begin();
  t.add(producer, { t: [0] });
  const next = producerOf(t.end(producer, true));
  const first = t.sendAdd(next, { t: [0] }, apiVersion);
  t.pass(waitMs - 1);
  expect(t.added(first)).toBeNull();
  t.pass(1);
  expect(t.added(first)).toBe("CONCURRENT_TRANSACTIONS");
  const second = t.sendAdd(next, { t: [0] }, apiVersion);
  t.failOver();
  expect(t.added(second)).toBe("NOT_COORDINATOR");
});

test("TC30 an abort does not overtake a partition that waits for the previous commit's markers", () => {
  const t = new TestTransactions();
  const producer = t.begin();
  t.add(producer, { t: [0] });
  t.end(producer, true, 1);
  const waiting = t.sendAdd(producer, { t: [1] }, 0);
  expect(t.end(producer, false, 1)).toBe("CONCURRENT_TRANSACTIONS");
  t.writeAll();
  expect(t.added(waiting)).toBe("NONE");
  t.end(producer, false, 1);
  expect(t.line).toBe("PrepareAbort 1000@0 t-1");
});

test("TC20 a broker's request times out before an earlier one from a client", () => {
  const t = new TestTransactions();
  const producer = t.begin();
  t.add(producer, { t: [0] });
  const next = producerOf(t.end(producer, true));
  const client = t.sendAdd(next, { t: [0] });
  const broker = t.sendAdd(next, { t: [0] }, 5);
  expect(t.coordinator.nextDeadlineMs()).toBe(t.nowMs + 50);
  t.pass(50);
  expect([client, broker].map((token) => t.added(token))).toEqual([null, "CONCURRENT_TRANSACTIONS"]);
  t.writeAll();
  expect(t.added(client)).toBe("NONE");
});

test("TC20 invalid additions are rejected, and repeated ones write nothing", () => {
  const t = new TestTransactions();
  expect(t.add({ id: 1_000, epoch: 0 })).toBe("INVALID_PRODUCER_ID_MAPPING");
  const producer = t.begin();
  expect(t.add({ id: 7, epoch: 0 })).toBe("INVALID_PRODUCER_ID_MAPPING");
  expect(t.add({ id: 1_000, epoch: 1 })).toBe("PRODUCER_FENCED");
  expect(t.add(producer, { t: [0, 1] })).toBe("NONE");
  const length = t.log.length;
  expect(t.add(producer, { t: [1] })).toBe("NONE");
  expect(t.log).toHaveLength(length);
  expect(t.add(producer, { t: [2], u: [0] })).toBe("NONE");
  expect(t.line).toBe("Ongoing 1000@0 t-0 t-1 t-2 u-0");
});

test("TC21 a broker can verify that partitions are in the transaction", () => {
  const t = new TestTransactions();
  expect(t.verify({ id: 1_000, epoch: 0 })).toBe("INVALID_PRODUCER_ID_MAPPING");
  const producer = t.begin();
  expect(t.verify(producer)).toBe("TRANSACTION_ABORTABLE");
  t.add(producer);
  expect(t.verify(producer)).toBe("NONE");
  expect(t.verify(producer, { t: [0, 1] })).toBe("NONE TRANSACTION_ABORTABLE");
  expect(t.verify({ id: 1_000, epoch: 9 })).toBe("PRODUCER_FENCED");
  t.end(producer, false, 4);
  expect(t.verify(producer)).toBe("CONCURRENT_TRANSACTIONS");
  t.writeAll();
  expect(t.verify(producer)).toBe("TRANSACTION_ABORTABLE");
});

test.each([true, false])("TC30 before v2, the state identifies a retried EndTxn; commits: %s", (commits) => {
  const t = new TestTransactions();
  const producer = t.begin();
  expect(t.end({ id: 7, epoch: 0 }, commits, 4)).toBe("INVALID_PRODUCER_ID_MAPPING");
  expect(t.end({ id: 1_000, epoch: 1 }, commits, 4)).toBe("PRODUCER_FENCED");
  expect(t.end(producer, commits, 4)).toBe("INVALID_TXN_STATE");
  t.add(producer);
  expect(t.end(producer, commits, 4)).toBe("-1@-1");
  expect(t.line).toBe(`${commits ? "PrepareCommit" : "PrepareAbort"} 1000@0 t-0`);
  expect(t.end(producer, commits, 4)).toBe("-1@-1");
  expect(t.end(producer, !commits, 4)).toBe("INVALID_TXN_STATE");
  t.writeAll();
  expect(t.end(producer, commits, 4)).toBe("-1@-1");
  expect(t.end(producer, !commits, 4)).toBe("INVALID_TXN_STATE");
  expect(t.add(producer)).toBe("NONE");
});

test.each([true, false])("TC31 in v2, the previous epoch identifies a retried EndTxn; commits: %s", (commits) => {
  const t = new TestTransactions();
  const producer = t.begin();
  t.add(producer, { t: [0] }, 5);
  expect(t.end(producer, commits)).toBe("1000@1");
  expect(t.end(producer, commits)).toBe("1000@1");
  expect(t.end(producer, !commits)).toBe("CONCURRENT_TRANSACTIONS");
  // Aborting the next transaction while the markers are pending does not fence the producer.
  expect(t.end({ id: 1_000, epoch: 1 }, false)).toBe("CONCURRENT_TRANSACTIONS");
  t.writeAll();
  expect(t.end(producer, commits)).toBe("1000@1");
  expect(t.end(producer, !commits)).toBe("INVALID_TXN_STATE");
  // This epoch belongs to the next transaction, which has not started.
  expect(t.end({ id: 1_000, epoch: 1 }, true)).toBe("INVALID_TXN_STATE");
  expect(t.end({ id: 1_000, epoch: 1 }, false)).toBe("1000@2");
  expect(t.line).toBe("CompleteAbort 1000@2");
  expect(t.end({ id: 1_000, epoch: 0 }, false)).toBe("PRODUCER_FENCED");
});

test("TC31 in v2, a producer without a transaction may abort, but not commit", () => {
  const t = new TestTransactions();
  const producer = t.begin();
  expect(t.end(producer, true)).toBe("INVALID_TXN_STATE");
  expect(t.end(producer, false)).toBe("1000@1");
  expect(t.deliveries).toEqual([]);
  expect(t.line).toBe("CompleteAbort 1000@1");
});

test.each([true, false])("TC32 in v2 the last epoch ends with a new producer id; commits: %s", (commits) => {
  const t = TestTransactions.atEpoch(32_766);
  const last = { id: 1_000, epoch: 32_766 };
  t.add(last, { t: [0] }, 5);
  expect(t.end(last, commits)).toBe("1001@0");
  expect(t.deliveries).toMatchObject([{ producerId: 1_000, producerEpoch: 32_767 }]);
  expect(t.end(last, commits)).toBe("1001@0");
  expect(t.end({ id: 1_001, epoch: 0 }, false)).toBe("CONCURRENT_TRANSACTIONS");
  t.writeAll();
  expect(t.end(last, commits)).toBe("1001@0");
  expect(t.end(last, !commits)).toBe("INVALID_TXN_STATE");
  expect(t.add({ id: 1_001, epoch: 0 })).toBe("NONE");
});

test("TC20 TC32 a partition added with the new producer id is accepted once all markers are written", () => {
  const t = TestTransactions.atEpoch(32_766);
  const last = { id: 1_000, epoch: 32_766 };
  t.add(last, { t: [0] }, 5);
  const next = t.sendAdd(producerOf(t.end(last, true)), { t: [0] });
  t.writeAll();
  expect(t.added(next)).toBe("NONE");
});

test("TC33 a transaction completes after its last marker, and duplicate or late reports are ignored", () => {
  const t = new TestTransactions();
  const producer = t.begin();
  t.add(producer, { t: [0, 1] });
  t.end(producer, true, 4);
  const [delivery] = t.deliveries.splice(0);
  t.written(delivery!, [{ topic: "t", partition: 0 }]);
  t.written(delivery!, [{ topic: "t", partition: 0 }]);
  expect(t.line).toBe("PrepareCommit 1000@0 t-1");
  t.written(delivery!, [{ topic: "t", partition: 1 }]);
  expect(t.line).toBe("CompleteCommit 1000@0");
  // The next transaction has the same producer id and epoch.
  t.add(producer, { t: [0, 1] });
  t.end(producer, false, 4);
  t.written(delivery!);
  expect(t.line).toBe("PrepareAbort 1000@0 t-0 t-1");
  t.writeAll();
  expect(t.line).toBe("CompleteAbort 1000@0");
});

test("TC33 a completion is written as soon as the partition is writable again", () => {
  const t = new TestTransactions();
  const producer = t.begin();
  t.add(producer);
  t.end(producer, true);
  t.writeError = "NOT_ENOUGH_REPLICAS";
  t.writeAll();
  t.pass(2_000);
  expect(t.line).toBe("PrepareCommit 1000@1");
  t.writeError = null;
  t.pass(1_000);
  expect(t.line).toBe("CompleteCommit 1000@1");
});

test("TC34 after a coordinator change before the decision is committed, the transaction is still open", () => {
  const t = new TestTransactions();
  const producer = t.begin();
  t.add(producer);
  t.commitsAtOnce = false;
  const token = t.sendEnd(producer, true);
  expect(t.deliveries).toEqual([]);
  t.failOver();
  expect(t.responseTo(token)).toMatchObject({ errorCode: 16 });
  expect(t.line).toBe("Ongoing 1000@0 t-0");
  t.commitsAtOnce = true;
  expect(t.end(producer, true)).toBe("1000@1");
});

test("TC34 after a coordinator change following the decision, all markers are resent with the new epoch", () => {
  const t = new TestTransactions();
  const producer = t.begin();
  t.add(producer, { t: [0, 1] });
  t.end(producer, false);
  const [old] = t.deliveries;
  t.written(old!, [{ topic: "t", partition: 0 }]);
  t.failOver();
  expect(t.deliveries).toMatchObject([
    { commits: false, producerEpoch: 1, coordinatorEpoch: 4, transactionVersion: 2 },
  ]);
  expect(t.line).toBe("PrepareAbort 1000@1 t-0 t-1");
  t.writeAll();
  expect(t.line).toBe("CompleteAbort 1000@1");
  t.failOver();
  expect(t.deliveries).toEqual([]);
});

test("TC34 the coordinator changes between the last marker and the completion record", () => {
  const t = new TestTransactions();
  const producer = t.begin();
  t.add(producer);
  t.end(producer, true);
  t.commitsAtOnce = false;
  t.writeAll();
  t.failOver();
  expect(t.line).toBe("PrepareCommit 1000@1 t-0");
  t.commitsAtOnce = true;
  t.writeAll();
  expect(t.line).toBe("CompleteCommit 1000@1");
});
