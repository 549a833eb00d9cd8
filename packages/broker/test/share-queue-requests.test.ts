/** The queue requests: receive, wait, settle and describe. */
import { jsonTag, QUEUE_LIMITS, QUEUE_TAG, tagJson } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { rowsOf, SHARE_PROPERTIES, summaryOf, TestConsumer, TestQueue } from "./share-client.ts";
import { SmallCluster } from "./small-cluster.ts";

const RECEIVE = { type: "receive", worker: "w", lockMs: null };
const ACCEPT = { type: "accept" } as const;
const RELEASE = { type: "release", delayMs: null, reason: null } as const;

function start(options: ConstructorParameters<typeof TestQueue>[1] = {}, store = {}): TestQueue {
  return new TestQueue(new SmallCluster(SHARE_PROPERTIES, store), options);
}

test("SH40 an invalid tag is rejected and changes nothing", () => {
  const queue = start();
  queue.write([2]);
  const changes = [
    { worker: 1 },
    { worker: "w".repeat(201) },
    { lockMs: 999 },
    { lockMs: 1_000.5 },
    { lockMs: "1000" },
  ];
  for (const tag of [null, 7, [], {}, { type: "settle" }, ...changes.map((change) => ({ ...RECEIVE, ...change }))])
    expect(summaryOf(queue.result(queue.send(tag)))).toEqual(["INVALID_REQUEST"]);
  for (const maxRecords of [0, -1, QUEUE_LIMITS.recordsMax + 1])
    expect(summaryOf(queue.result(queue.send(RECEIVE, { maxRecords })))).toEqual(["INVALID_REQUEST"]);

  const valid = { ...queue.receive()[0], action: ACCEPT };
  const actions = [null, { type: "drop" }, { ...RELEASE, delayMs: -1 }, { type: "reject", reason: "r".repeat(1_001) }];
  const wrong = [
    { offset: -1 },
    { offset: 2 ** 53 },
    { leaseId: "" },
    { deliveryCount: 0 },
    { deliveryCount: 2 ** 15 },
  ];
  for (const change of [...wrong, { stateEpoch: null }, ...actions.map((action) => ({ action }))])
    expect(queue.settleAll([valid, { ...valid, ...change }])).toEqual(["INVALID_REQUEST"]);
  for (const settlements of [null, {}, [null], Array.from({ length: QUEUE_LIMITS.recordsMax + 1 }, () => valid)])
    expect(queue.settleAll(settlements)).toEqual(["INVALID_REQUEST"]);
  expect(queue.settleAll([valid], RECEIVE)).toEqual(["INVALID_REQUEST"]);
  for (const change of [{ type: "wait" }, { list: "dead" }, { listMax: -1 }, { listMax: 1_001 }])
    expect(queue.describe(change)).toBe("INVALID_REQUEST");
  expect(queue.describe()).toMatchObject({ waiting: 1, inFlight: 1 });
});

test.for([{}, { tailBytesMax: 1 }])("SH41 a receive takes exactly its maximum over its partitions: %o", (store) => {
  const queue = start({ partitions: 3 }, store);
  for (const partition of queue.partitions) queue.write([3, 1], { partition });
  const receive = (maxRecords: number) => summaryOf(queue.result(queue.send(RECEIVE, { maxRecords })));
  expect(receive(2)).toEqual(["0-1 x1"]);
  expect(receive(7)).toEqual(["2-3 x1", "p1 0-3 x1", "p2 0-0 x1"]);
  expect(new TestConsumer(queue, "a").fetch()).toEqual(["p2 1-3 x1"]);
  expect(receive(7)).toEqual([]);
});

test("SH41 a receive collects scattered records, and takes a last attempt alone", () => {
  const queue = start({ partitions: 2, configs: { "share.delivery.count.limit": "3" } });
  queue.write([2, 2, 2, 2, 2]);
  const receipts = queue.receive(8);
  queue.settleAll([receipts[0], receipts[5]].map((receipt) => ({ ...receipt, action: RELEASE })));
  const again = queue.receive(3);
  expect(again.map(({ offset }) => offset)).toEqual([0, 5, 8]);
  queue.settle(again[0], RELEASE);
  queue.write([1], { partition: 1 });
  expect(queue.receive(9)).toMatchObject([{ offset: 0, deliveryCount: 3 }]);
});

test("SH45 a receive applies the settlements that it carries, or nothing if one is invalid", () => {
  const queue = start();
  queue.write([3]);
  const accept = { ...queue.receive()[0], action: ACCEPT };
  const carry = (...settlements: object[]) => {
    const unknownTags = [jsonTag(QUEUE_TAG, settlements)];
    const partitions = [{ partitionIndex: 0, partitionMaxBytes: 0, acknowledgementBatches: [], unknownTags }];
    return queue.result(queue.send(RECEIVE, { maxRecords: 1, topics: [{ topicId: queue.topicId, partitions }] }));
  };
  expect(summaryOf(carry(accept, {}))).toEqual(["INVALID_REQUEST"]);
  expect(queue.describe()).toMatchObject({ waiting: 2, inFlight: 1 });
  const response = carry(accept, { ...accept, offset: 9 });
  expect(summaryOf(response)).toEqual(["1-1 x1"]);
  expect(tagJson(response, QUEUE_TAG)).toMatchObject([{ results: [{ status: "ok" }, { status: "stale" }] }]);
  expect(queue.describe()).toMatchObject({ waiting: 1, inFlight: 1 });
});

test("SH42 a wait acquires nothing, and ends with a new job, an ended delay or its time", () => {
  const queue = start();
  const wait = (cause: () => unknown, maxWaitMs = 60_000) => {
    const pending = queue.send({ type: "wait" }, { maxWaitMs });
    queue.cluster.pass(50);
    expect(pending.body).toBeNull();
    cause();
    return rowsOf(queue.result(pending)).map((row) => tagJson(row, QUEUE_TAG));
  };
  const ready = [{ stateEpoch: expect.any(Number) as number }];
  expect(wait(() => {}, 100)).toEqual([]);
  expect(wait(() => queue.write([1]))).toEqual(ready);
  const [receipt] = queue.receive();
  expect(wait(() => queue.settle(receipt, { ...RELEASE, delayMs: 200 }))).toEqual(ready);
  expect(queue.receive()).toMatchObject([{ offset: 0, deliveryCount: 2 }]);
});

test("SH43 a new leader settles its predecessor's leases, and a reset makes them stale", () => {
  const queue = start();
  queue.write([3]);
  const [first, second, third] = queue.receive(3);
  expect(queue.settle(first, ACCEPT)).toBe("ok");
  queue.failOver();
  const settlements = [first, third, { ...third, offset: 3 }].map((receipt) => ({ ...receipt, action: ACCEPT }));
  expect(queue.settleAll(settlements)).toEqual(["ok", "ok", "stale"]);
  expect(queue.receive(3)).toEqual([]);
  queue.reset(0);
  expect(queue.settle(second, ACCEPT)).toBe("stale");
});

test("SH44 a description lists the open records, and reports a group without state", () => {
  const queue = start();
  queue.write([4]);
  queue.settle(queue.receive(2)[0], { ...RELEASE, delayMs: 60_000 });
  expect(queue.describe({ list: "in_flight", listMax: 5 })).toMatchObject({
    waiting: 2,
    inFlight: 1,
    delayed: 1,
    records: [{ offset: 1, holder: "w" }],
  });
  expect(queue.describe({}, "other")).toBe("UNKNOWN_TOPIC_OR_PARTITION");
});
