import { expect, test } from "vitest";
import { TestTransactions, WALL_MS } from "./test-transactions.ts";

test("TC50 a transaction is described", () => {
  const t = new TestTransactions();
  const producer = t.begin();
  t.pass(5);
  t.add(producer, { t: [0, 1], u: [3] });
  const describe = (...transactionalIds: string[]) =>
    t.call<"describeTransactions">({ type: "describeTransactions", transactionalIds });
  expect(describe("pay")).toEqual([
    {
      errorCode: 0,
      transactionalId: "pay",
      transactionState: "Ongoing",
      transactionTimeoutMs: 60_000,
      transactionStartTimeMs: WALL_MS + 5,
      producerId: 1_000,
      producerEpoch: 0,
      topics: [
        { topic: "t", partitions: [0, 1] },
        { topic: "u", partitions: [3] },
      ],
    },
  ]);
  t.end(producer, true);
  t.written(t.deliveries[0]!, [{ topic: "t", partition: 1 }]);
  expect(describe("pay")).toMatchObject([{ topics: [{ partitions: [0] }, { partitions: [3] }] }]);
  expect(describe("other", "")).toMatchObject([{ errorCode: 105 }, { errorCode: 42 }]);
});

test("TC51 transactions are listed by state, producer, duration and name", () => {
  const t = new TestTransactions();
  const producer = t.begin();
  t.add(producer);
  t.begin({ transactionalId: "idle" });
  t.pass(1_000);
  const ids = (...args: Parameters<TestTransactions["list"]>) =>
    t
      .list(...args)
      .transactionStates.map(({ transactionalId }) => transactionalId)
      .join(" ");
  expect(ids()).toBe("pay idle");
  expect(ids({ stateFilters: ["Ongoing"] })).toBe("pay");
  expect(ids({ stateFilters: ["Dead"] })).toBe("");
  expect(ids({ producerIdFilters: [1_001] })).toBe("idle");
  expect(ids({ durationFilter: 999, stateFilters: ["Ongoing"] })).toBe("pay");
  expect(ids({ durationFilter: 1_000, stateFilters: ["Ongoing"] })).toBe("");
  expect(ids({}, (id) => id.startsWith("i"))).toBe("idle");
  const unknown = t.list({ stateFilters: ["ongoing", "Empty", "PrepareEpochFence"] });
  expect(unknown.unknownStateFilters).toEqual(["ongoing"]);
  expect(unknown.transactionStates).toEqual([
    { transactionalId: "idle", producerId: 1_001, transactionState: "Empty" },
  ]);
});

test("TC50 takeChanged reports each changed id once", () => {
  const t = new TestTransactions();
  t.coordinator.takeChanged();
  const producer = t.begin();
  t.add(producer);
  expect([...t.coordinator.takeChanged()]).toEqual(["pay"]);
  expect([...t.coordinator.takeChanged()]).toEqual([]);
  expect(t.coordinator.describe("pay")).toEqual({
    transactionalId: "pay",
    state: "Ongoing",
    producerId: 1_000,
    producerEpoch: 0,
    timeoutMs: 60_000,
    startedMs: WALL_MS,
    updatedMs: WALL_MS,
    partitions: [{ topic: "t", partition: 0 }],
  });
  t.failOver();
  expect([...t.coordinator.takeChanged()]).toEqual(["pay"]);
});

test.each([
  [0, 4, 0],
  [0, 5, 1],
  [1, 4, 1],
  [2, 5, 1],
])("TC60 level %i of transaction.version, EndTxn %i: records have version %i", (level, apiVersion, version) => {
  const t = new TestTransactions();
  t.transactionVersion = level;
  const producer = t.begin();
  expect(t.log.at(-1)!.version).toBe(level >= 1 ? 1 : 0);
  t.add(producer);
  t.end(producer, true, apiVersion);
  expect(t.log.at(-1)!.version).toBe(version);
});
