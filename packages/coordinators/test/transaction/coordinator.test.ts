import { describe, expect, test } from "vitest";
import { producerOf, TestTransactions, WALL_MS } from "./test-transactions.ts";

const LAST = { id: 1_000, epoch: 32_766 };

function ongoing(t = new TestTransactions()) {
  const producer = t.begin();
  t.add(producer);
  return { t, producer };
}

test("every change of state or epoch is one event", () => {
  const t = new TestTransactions();
  t.begin();
  const { producer } = ongoing(t);
  t.add(producer, { t: [0, 1] });
  t.end(producer, true);
  t.writeAll();
  expect(t.events).toMatchObject(
    [
      [null, "Empty", 0, 0],
      ["Empty", "Empty", 1, 0],
      ["Empty", "Ongoing", 1, 1],
      ["Ongoing", "PrepareCommit", 2, 2],
      ["PrepareCommit", "CompleteCommit", 2, 0],
    ].map(([from, to, producerEpoch, partitionCount]) => ({
      type: "transactionStateChanged",
      from,
      to,
      producerEpoch,
      partitionCount,
      reason: expect.stringMatching(/\w/),
    })),
  );
});

test("an id is hidden until its first record is committed", () => {
  const t = new TestTransactions({ removeExpiredIntervalMs: 10 });
  t.commitsAtOnce = false;
  const token = t.sendInit();
  t.pass(4_999);
  expect([
    t.replyTo(token),
    [...t.coordinator.ids()],
    t.list().transactionStates,
    t.coordinator.liveRecordCount,
  ]).toEqual([null, [], [], 1]);
  expect(t.end({ id: 1_000, epoch: 0 }, false)).toBe("INVALID_PRODUCER_ID_MAPPING");
  expect(t.call<"describeTransactions">({ type: "describeTransactions", transactionalIds: ["pay"] })).toMatchObject([
    { errorCode: 105 },
  ]);
  t.commitAll();
  expect(t.coordinator.describe("pay")!.startedMs).toBeNull();
  expect(t.log[0]!.value!.transactionPartitions).toBeNull();
});

test.each([
  ["", 1_000, "INVALID_REQUEST"],
  ["other", 1_000, "INVALID_PRODUCER_ID_MAPPING"],
  ["pay", 7, "INVALID_PRODUCER_ID_MAPPING"],
])("requests for the id %j of producer %i get %s", (transactionalId, id, error) => {
  const { t } = ongoing();
  Object.assign(t, { transactionalId });
  const by = { ...LAST, id };
  expect([t.add(by), t.verify(by), t.end(by, true)]).toEqual([error, error, error]);
});

test("a fenced producer gets PRODUCER_FENCED from the first version that knows it (TC5)", () => {
  const t = new TestTransactions();
  const old = t.begin();
  t.begin();
  expect([
    t.add(old, { t: [0] }, 2),
    t.end(old, false, 2),
    t.end(old, false),
    t.init({ producerId: old.id, producerEpoch: old.epoch }, 4),
  ]).toEqual(Array(4).fill("PRODUCER_FENCED"));
  ongoing(t);
  expect(t.end(old, true)).toBe("PRODUCER_FENCED");
});

test.each([
  ["UNKNOWN_TOPIC_OR_PARTITION", "COORDINATOR_NOT_AVAILABLE"],
  ["NOT_ENOUGH_REPLICAS_AFTER_APPEND", "COORDINATOR_NOT_AVAILABLE"],
  ["KAFKA_STORAGE_ERROR", "NOT_COORDINATOR"],
  ["MESSAGE_TOO_LARGE", "UNKNOWN_SERVER_ERROR"],
  ["RECORD_LIST_TOO_LARGE", "UNKNOWN_SERVER_ERROR"],
] as const)("the write error %s is returned as %s, and postpones a timeout", (writeError, error) => {
  const { t, producer } = ongoing();
  t.writeError = writeError;
  expect([t.add(producer, { u: [0] }, 0), t.end(producer, true, 0), t.init({}, 0)]).toEqual([error, error, error]);
  t.pass(70_000);
  expect(t.line).toBe("Ongoing 1000@0 t-0");
});

test("EndTxn in the last epoch gets a retriable error without a new producer id (TC32)", () => {
  const t = TestTransactions.atEpoch(LAST.epoch);
  t.add(LAST);
  t.givesIds = false;
  const first = t.sendEnd(LAST, true);
  t.failIdRequests();
  const second = t.sendEnd(LAST, true);
  const stopped = t.coordinator;
  stopped.takeChanged();
  t.failOver();
  expect([t.replyTo(first), t.replyTo(second)]).toEqual(["COORDINATOR_LOAD_IN_PROGRESS", "NOT_COORDINATOR"]);
  expect([[...stopped.takeChanged()], [...stopped.ids()], stopped.nextDeadlineMs()]).toEqual([["pay"], [], null]);
});

test("only the last epoch of the previous producer id is a retry (TC32)", () => {
  const t = TestTransactions.atEpoch(LAST.epoch);
  const next = producerOf(t.end(LAST, false));
  expect(t.end({ ...LAST, epoch: 5 }, false)).toBe("INVALID_PRODUCER_ID_MAPPING");
  for (const [producerId, producerEpoch] of [
    [7, LAST.epoch],
    [LAST.id, 0],
  ] as const)
    expect(t.init({ producerId, producerEpoch })).toBe("PRODUCER_FENCED");
  t.end(next, false);
  expect(t.end({ ...LAST, id: next.id }, false)).toBe("PRODUCER_FENCED");
});

test("marker reports for another id, producer or partition complete nothing (TC33)", () => {
  const { t, producer } = ongoing();
  t.end(producer, true);
  t.coordinator.takeChanged();
  for (const other of [
    { transactionalId: "x" },
    { producerId: 7 },
    { producerEpoch: 7 },
    { partitions: [{ topic: "u", partition: 0 }] },
  ])
    t.written({ ...t.deliveries[0]!, ...other });
  expect([t.line, ...t.coordinator.takeChanged()]).toEqual(["PrepareCommit 1000@1 t-0", "pay"]);
});

test.each([
  [3, 0],
  [4, 2],
])(
  "AddPartitionsToTxn %i starts a transaction of version %i, with its own start time",
  (apiVersion, clientTransactionVersion) => {
    const t = new TestTransactions();
    const producer = t.begin();
    t.add(producer, { t: [0] }, apiVersion);
    expect(t.log.at(-1)!.value).toMatchObject({ clientTransactionVersion });
    expect(t.list({ durationFilter: 0 }).transactionStates).toEqual([]);
    t.pass(5);
    const next = producerOf(t.end(producer, true));
    t.writeAll();
    expect(t.coordinator.describe("pay")!.startedMs).toBe(WALL_MS);
    t.end(next, false);
    expect(t.coordinator.describe("pay")!.startedMs).toBe(WALL_MS + 5);
  },
);

describe("over time", () => {
  test.each([true, false])(
    "a completed id (commits: %s) needs no timeout check, and expires on time (TC41)",
    (commits) => {
      const { t, producer } = ongoing(
        new TestTransactions({ idExpirationMs: 50_000, removeExpiredIntervalMs: 25_000 }),
      );
      t.end(producer, commits);
      t.writeAll();
      t.pass(10_000);
      expect(t.coordinator.nextDeadlineMs()).toBe(25_000);
      t.pass(39_999);
      expect(t.coordinator.liveRecordCount).toBe(1);
      t.pass(1);
      expect(t.coordinator.liveRecordCount).toBe(0);
    },
  );

  test("a commit wins over a timeout that waits for a producer id (TC40)", () => {
    const t = TestTransactions.atEpoch(LAST.epoch);
    t.add(LAST);
    t.givesIds = false;
    t.pass(70_000);
    t.end(LAST, true, 4);
    t.giveIds();
    expect(t.line).toBe("PrepareCommit 1000@32766 t-0");
  });

  test.each([
    [{ transactionTimeoutMs: 2 ** 31 - 1, transactionStartTimestampMs: 0 }],
    [{ transactionStartTimestampMs: -1 }],
    [{ transactionStatus: 7 }],
  ])("a loaded record with %j does not end the transaction", (fields) => {
    const { t } = ongoing();
    const last = t.log.at(-1)!;
    t.highWatermark = t.log.push({ ...last, value: { ...last.value!, ...fields } });
    t.failOver();
    t.pass(10_000);
    expect(t.line).toBe("Ongoing 1000@0 t-0");
  });
});
