import { expect, test } from "vitest";
import { producerOf, TestTransactions, type Producer } from "./test-transactions.ts";

const had = ({ id, epoch }: Producer) => ({ producerId: id, producerEpoch: epoch });

test("TC10 invalid requests are rejected", () => {
  const t = new TestTransactions({ maxTimeoutMs: 100_000 });
  expect(t.init({ transactionalId: "" })).toBe("INVALID_REQUEST");
  expect(t.init({ transactionalId: null })).toBe("INVALID_REQUEST");
  expect(t.init({ producerId: 5 })).toBe("INVALID_REQUEST");
  expect(t.init({ producerEpoch: 5 })).toBe("INVALID_REQUEST");
  expect(t.init({ transactionTimeoutMs: 0 })).toBe("INVALID_TRANSACTION_TIMEOUT");
  expect(t.init({ transactionTimeoutMs: 100_001 })).toBe("INVALID_TRANSACTION_TIMEOUT");
  expect(t.init({ enable2Pc: true })).toBe("TRANSACTIONAL_ID_AUTHORIZATION_FAILED");
  expect(t.init({ keepPreparedTxn: true })).toBe("UNSUPPORTED_VERSION");
  expect(t.log).toEqual([]);
  expect(t.init({ transactionTimeoutMs: 100_000 })).toBe("1000@0");
});

test("TC5 TC11 a new producer fences the previous one", () => {
  const t = new TestTransactions();
  const old = t.begin();
  expect(t.init()).toBe("1000@1");
  expect(t.add(old)).toBe("PRODUCER_FENCED");
  expect(t.add(old, { t: [0] }, 1)).toBe("INVALID_PRODUCER_EPOCH");
  expect(t.addOffsets(old, 0)).toBe("PRODUCER_FENCED");
  expect(t.addOffsets(old, 0, 1)).toBe("INVALID_PRODUCER_EPOCH");
  expect(t.end(old, true, 4)).toBe("PRODUCER_FENCED");
  expect(t.end(old, true, 1)).toBe("INVALID_PRODUCER_EPOCH");
  expect(t.init(had(old))).toBe("PRODUCER_FENCED");
  expect(t.init(had(old), 3)).toBe("INVALID_PRODUCER_EPOCH");
  expect(t.init({ transactionalId: "other" })).toBe("1001@0");
});

test("TC2 TC3 an id has one change at a time, which is acknowledged when it is committed", () => {
  const t = new TestTransactions();
  t.commitsAtOnce = false;
  const first = t.sendInit();
  expect(t.responseTo(first)).toBeNull();
  expect(t.line).toBe("none");
  expect(t.init()).toBe("CONCURRENT_TRANSACTIONS");
  t.commitAll();
  expect(t.responseTo(first)).toMatchObject({ producerId: 1_000, producerEpoch: 0 });
});

test("TC3 a timed-out write may still take effect, and a rejected one changes nothing", () => {
  const t = new TestTransactions();
  t.commitsAtOnce = false;
  const first = t.sendInit();
  t.pass(t.settings.commitTimeoutMs);
  expect(t.responseTo(first)).toMatchObject({ errorCode: 15 });
  t.commitAll();
  expect(t.line).toBe("Empty 1000@0");
  t.writeError = "NOT_ENOUGH_REPLICAS";
  expect(t.init()).toBe("COORDINATOR_NOT_AVAILABLE");
  t.writeError = "NOT_LEADER_OR_FOLLOWER";
  expect(t.init({ transactionalId: "other" })).toBe("NOT_COORDINATOR");
  expect([...t.coordinator.ids()]).toEqual(["pay"]);
  expect(t.line).toBe("Empty 1000@0");
});

test("TC3 pending requests fail when leadership moves", () => {
  const t = new TestTransactions();
  t.commitsAtOnce = false;
  t.givesIds = false;
  const wantsId = t.sendInit();
  t.givesIds = true;
  const unwritten = t.sendInit({ transactionalId: "other" });
  t.failOver();
  expect(t.responseTo(wantsId)).toMatchObject({ errorCode: 16 });
  expect(t.responseTo(unwritten)).toMatchObject({ errorCode: 16 });
  expect([...t.open]).toEqual([]);
});

test("TC12 after the last epoch there is a new producer id", () => {
  const t = TestTransactions.atEpoch(32_765);
  expect(t.init()).toBe("1000@32766");
  expect(t.init()).toBe("1001@0");
  expect(t.init()).toBe("1001@1");
});

test.each([0, 2])(
  "TC13 an open transaction is aborted first, level %i of transaction.version",
  (transactionVersion) => {
    const t = new TestTransactions();
    t.transactionVersion = transactionVersion;
    const old = t.begin();
    t.add(old, { t: [0, 1] });
    expect(t.init()).toBe("CONCURRENT_TRANSACTIONS");
    expect(t.line).toBe("PrepareAbort 1000@1 t-0 t-1");
    expect(t.deliveries).toMatchObject([{ commits: false, producerId: 1_000, producerEpoch: 1, transactionVersion }]);
    expect(t.end(old, true, 4)).toBe("PRODUCER_FENCED");
    const late = t.sendAdd(old, { t: [0] });
    expect(t.init()).toBe("CONCURRENT_TRANSACTIONS");
    t.writeAll();
    expect(t.added(late)).toBe("PRODUCER_FENCED");
    expect(t.init()).toBe("1000@2");
  },
);

test.each([0, 2])("TC12 TC13 fencing the last epoch, level %i of transaction.version", (transactionVersion) => {
  const t = TestTransactions.atEpoch(32_766);
  t.transactionVersion = transactionVersion;
  t.add({ id: 1_000, epoch: 32_766 });
  expect(t.init()).toBe("CONCURRENT_TRANSACTIONS");
  expect(t.deliveries).toMatchObject([{ producerId: 1_000, producerEpoch: 32_767 }]);
  t.writeAll();
  expect(t.init()).toBe(transactionVersion === 2 ? "1001@1" : "1001@0");
});

test("TC14 a producer with the current epoch gets the next one, and a retry gets the same response", () => {
  const t = new TestTransactions();
  const first = t.begin();
  const second = producerOf(t.init(had(first)));
  expect(second).toEqual({ id: 1_000, epoch: 1 });
  expect(t.init(had(first))).toBe("1000@1");
  expect(t.init(had({ id: 7, epoch: 0 }))).toBe("PRODUCER_FENCED");
  // After another producer has initialized, the first one's last epoch is no longer accepted.
  expect(t.init()).toBe("1000@2");
  expect(t.init(had(second))).toBe("PRODUCER_FENCED");
});

test("TC14 epoch bumps and retries also work across a change of producer id", () => {
  const t = TestTransactions.atEpoch(32_766);
  const last = { id: 1_000, epoch: 32_766 };
  expect(t.init(had(last))).toBe("1001@0");
  expect(t.init(had(last))).toBe("1001@0");
  expect(t.init(had({ id: 1_000, epoch: 5 }))).toBe("PRODUCER_FENCED");
});

test("TC4 TC14 a retry after a coordinator change is fenced, because the last epoch is not persisted", () => {
  const t = new TestTransactions();
  const first = t.begin();
  t.init(had(first));
  t.failOver();
  expect(t.init(had(first))).toBe("PRODUCER_FENCED");
  expect(t.init()).toBe("1000@2");
});

test("TC15 the request waits for a producer id, and gets a retriable error without one", () => {
  const t = new TestTransactions();
  t.givesIds = false;
  const rejected = t.sendInit();
  expect(t.responseTo(rejected)).toBeNull();
  t.failIdRequests();
  expect(t.responseTo(rejected)).toMatchObject({ errorCode: 14, producerId: -1, producerEpoch: -1 });
  const [first, second] = [t.sendInit(), t.sendInit()];
  t.giveIds();
  expect(t.responseTo(first)).toMatchObject({ producerId: 1_000, producerEpoch: 0 });
  expect(t.responseTo(second)).toMatchObject({ producerId: 1_000, producerEpoch: 1 });
});
