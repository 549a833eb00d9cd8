/** How a partition leader loads, writes and discards share partition state. */
import { ApiKey, newDeleteTopicsRequest } from "@vitrine/protocol/types";
import { expect, test, vi } from "vitest";
import { errorName } from "./group-client.ts";
import { ACCEPT, GROUP_ID, RELEASE, SHARE_PROPERTIES, summaryOf, TestConsumer, TestQueue } from "./share-client.ts";
import { SmallCluster } from "./small-cluster.ts";

function start(options: ConstructorParameters<typeof TestQueue>[1] = {}, properties = {}) {
  const cluster = new SmallCluster({ ...SHARE_PROPERTIES, ...properties });
  const queue = new TestQueue(cluster, options);
  return { cluster, queue, a: new TestConsumer(queue, "a") };
}

/** Closes the connection of every such request to the broker, until the returned function is called. */
function disconnect(cluster: SmallCluster, nodeId: number, apiKey: number, when: "before" | "after" = "before") {
  const broker = cluster.broker(nodeId);
  const submit = broker.submit.bind(broker);
  const spy = vi.spyOn(broker, "submit").mockImplementation((request, from, reply) => {
    if (request.apiKey !== apiKey) submit(request, from, reply);
    else if (when === "before") reply("close");
    else submit(request, from, () => reply("close"));
  });
  return () => spy.mockRestore();
}

test("SH12 SH44 latest is fixed by the first fetch, not by a description, and survives a leader change", () => {
  const { cluster, queue, a } = start({ isSubscribed: true });
  queue.write([2]);
  expect(queue.describe()).toMatchObject({ startOffset: -1, waiting: 0 });
  cluster.pass(1_600);
  expect(queue.describe()).toMatchObject({ startOffset: -1 });
  queue.write([1]);
  expect(queue.storedStartOffset()).toBe(-1);
  expect(a.fetch()).toEqual([]);
  queue.write([2]);
  expect(a.fetch()).toEqual(["3-4 x1"]);
  queue.failOver();
  expect(new TestConsumer(queue, "a").fetch()).toEqual(["3-4 x1"]);
});

test.for([
  ["earliest", 3, ["0-2 x1"]],
  ["by_duration:PT1H", 0, ["1-2 x1"]],
  ["by_duration:PT1M", 0, []],
] as const)("SH12 share.auto.offset.reset=%s", ([reset, waiting, fetched]) => {
  const { queue, a } = start({ isSubscribed: true, configs: { "share.auto.offset.reset": reset } });
  for (const minutes of [90, 30, 10]) queue.write([1], { ageMs: minutes * 60_000 });
  expect(queue.describe()).toMatchObject({ waiting });
  expect(a.fetch()).toEqual(fetched);
});

test("SH10 a new leader has the acknowledgements, in ranges that cut through batches (KAFKA-19632)", () => {
  const { queue, a } = start();
  queue.write([5, 5]);
  a.fetch();
  expect(
    a.ack([
      [0, 1, ACCEPT],
      [3, 6, RELEASE],
      [7, 7, ACCEPT],
    ]),
  ).toBe("NONE");
  queue.failOver();
  expect(new TestConsumer(queue, "b").fetch()).toEqual(["2-2 x1", "3-6 x2", "8-9 x1"]);
});

test("SH13 a group's partitions share their reads, and changes queue behind the write in flight", () => {
  const { cluster, queue, a } = start({ partitions: 4 });
  queue.write([20]);
  a.fetch();
  expect(queue.requestCount(ApiKey.ReadShareGroupState)).toBe(1);
  const pending = Array.from({ length: 20 }, (_, offset) => {
    cluster.pass(0.02);
    return a.sendAcks([[offset, offset, ACCEPT]]);
  });
  for (const each of pending) expect(queue.result(each).responses[0]!.partitions[0]!.errorCode).toBe(0);
  expect(queue.requestCount(ApiKey.WriteShareGroupState)).toBe(2);
  expect(queue.storedStartOffset()).toBe(20);
});

test.for(["before", "after"] as const)(
  "while writes fail %s they apply, acquisition stops, and expiry undoes no accept (KAFKA-19436, SH14 SH15 SH31)",
  (when) => {
    const configs = { "share.record.lock.duration.ms": "1000" };
    const { cluster, queue, a } = start({ configs }, { "share.coordinator.write.timeout.ms": "1600" });
    queue.write([2]);
    a.fetch();
    const restore = disconnect(cluster, queue.group.coordinator(), ApiKey.WriteShareGroupState, when);
    expect(a.ack([[0, 0, ACCEPT]])).toBe("REQUEST_TIMED_OUT");
    expect(queue.requestCount(ApiKey.WriteShareGroupState)).toBeLessThan(12);
    const waiting = a.poll();
    restore();
    expect(summaryOf(queue.result(waiting))).toEqual(["1-1 x2"]);
    expect(queue.storedStartOffset()).toBe(1);
    expect(queue.describe()).toMatchObject({ totals: { accepted: 1 } });
  },
);

test("SH21 a fetch with MinBytes 0 waits up to MaxWaitMs for a slow load", () => {
  const { cluster, queue, a } = start();
  queue.write([2]);
  const restore = disconnect(cluster, queue.group.coordinator(), ApiKey.ReadShareGroupState);
  const waiting = a.poll({ minBytes: 0 });
  cluster.pass(6_000);
  restore();
  expect(summaryOf(queue.result(waiting))).toEqual(["0-1 x1"]);
});

test("SH15 a write to a frozen coordinator is sent to its successor without waiting for the timeout", () => {
  const { cluster, queue, a } = start({}, { "share.coordinator.write.timeout.ms": "9000" });
  queue.write([1]);
  a.fetch();
  cluster.freeze(queue.group.coordinator());
  expect(a.ack([[0, 0, ACCEPT]])).toBe("NONE");
  expect(queue.storedStartOffset()).toBe(1);
});

test("a leader that misses a reset is fenced by its next write or confirmation (SH14 SH16 SH32)", () => {
  const { cluster, queue, a } = start();
  queue.write([3]);
  a.fetch();
  disconnect(cluster, queue.leader, ApiKey.DeleteShareGroupState);
  queue.reset(1);
  expect(a.ack([[0, 2, ACCEPT]])).toBe("NOT_LEADER_OR_FOLLOWER");
  expect(a.fetch()).toEqual(["1-2 x1"]);
  expect(a.ack([[1, 2, ACCEPT]])).toBe("NONE");
  queue.reset(2);
  cluster.pass(1_500);
  expect(a.fetch({ maxWaitMs: 500 })).toEqual(["2-2 x1"]);
});

test("SH16 a write from before a discard does not replace a later one", () => {
  const { cluster, queue, a } = start();
  queue.write([4]);
  a.fetch();
  const restore = disconnect(cluster, queue.group.coordinator(), ApiKey.WriteShareGroupState, "after");
  const first = a.sendAcks([[0, 0, ACCEPT]]);
  cluster.pass(5);
  const topics = [{ topicId: queue.topicId, partitions: [{ partition: 0 }] }];
  queue.client.call(queue.leader, ApiKey.DeleteShareGroupState, 0, { groupId: GROUP_ID, topics }, "peer");
  restore();
  expect(errorName(queue.result(first).responses[0]!.partitions[0]!.errorCode)).toBe("NOT_LEADER_OR_FOLLOWER");
  expect(a.fetch()).toEqual(["1-3 x1"]);
  expect(a.ack([[1, 2, ACCEPT]])).toBe("NONE");
  expect(queue.storedStartOffset()).toBe(3);
});

test("SH10 deleting the topic ends a long poll and the retries of a write", () => {
  const { cluster, queue, a } = start();
  queue.write([1]);
  a.fetch();
  disconnect(cluster, queue.group.coordinator(), ApiKey.WriteShareGroupState, "after");
  const pending = a.send({ maxWaitMs: 60_000 }, [[0, 0, ACCEPT]]);
  queue.client.call(1, ApiKey.DeleteTopics, 5, newDeleteTopicsRequest({ topicNames: ["jobs"], timeoutMs: 1_000 }));
  expect(summaryOf(queue.result(pending))).toEqual(["ack NOT_LEADER_OR_FOLLOWER", "UNKNOWN_TOPIC_ID"]);
  cluster.pass(10);
  const writes = queue.requestCount(ApiKey.WriteShareGroupState);
  cluster.pass(1_000);
  expect(queue.requestCount(ApiKey.WriteShareGroupState)).toBe(writes);
});

test("SH17 an idle share partition is evicted, but not one with a lock", () => {
  const { cluster, queue } = start({ partitions: 2 }, { "broker.heartbeat.interval.ms": "1000" });
  queue.write([1]);
  queue.receive(1, 100_000);
  cluster.pass(61_000);
  expect(queue.describe()).toMatchObject({ inFlight: 1 });
  expect(queue.requestCount(ApiKey.ReadShareGroupState)).toBe(1);
  queue.write([1], { partition: 1 });
  expect(queue.receive()).toMatchObject([{ offset: 0, deliveryCount: 1 }]);
  expect(queue.requestCount(ApiKey.ReadShareGroupState)).toBe(2);
});
