/** Share requests that could stop or block a broker: extreme values, and requests that complete each other. */
import { ApiKey } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { ACCEPT, RELEASE, SHARE_PROPERTIES, summaryOf, TestConsumer, TestQueue } from "./share-client.ts";
import { SmallCluster } from "./small-cluster.ts";

function start() {
  const cluster = new SmallCluster(SHARE_PROPERTIES);
  const queue = new TestQueue(cluster);
  queue.write([3]);
  return { cluster, queue };
}

test("GC111 the longest group id and the highest start offset that can be decoded are stored exactly", () => {
  const { queue } = start();
  const [groupId, startOffset] = ["g".repeat(32_767), Number.MAX_SAFE_INTEGER];
  const topics = [{ topicName: "jobs", partitions: [{ partitionIndex: 0, startOffset }] }];
  queue.client.call(queue.group.coordinator(), ApiKey.AlterShareGroupOffsets, 0, { groupId, topics });
  expect(queue.describe({}, groupId)).toMatchObject({ startOffset, waiting: 0 });
});

test("SH30 an acknowledgement up to the highest offset is rejected without visiting its offsets", () => {
  const { queue } = start();
  const consumer = new TestConsumer(queue, "a");
  consumer.fetch({ maxRecords: 2 ** 31 - 1, batchSize: -1 });
  expect(consumer.ack([[0, Number.MAX_SAFE_INTEGER, ACCEPT]])).toBe("INVALID_REQUEST");
});

test("SH21 KAFKA-20505 requests that complete each other's waits all get one response", () => {
  const { queue } = start();
  const [a, b, c] = [new TestConsumer(queue, "a"), new TestConsumer(queue, "b"), new TestConsumer(queue, "c")];
  expect(a.fetch()).toEqual(["0-2 x1"]);
  const one = { maxRecords: 1, shareAcquireMode: 1 };
  const polls = [a.poll(), b.poll(one), c.poll(one)];
  // This ends its own session's poll, wakes the other two, and waits for a state write.
  const releasing = a.send(one, [[0, 2, RELEASE]]);
  const [ended, ...served] = [...polls, releasing].map((pending) => summaryOf(queue.result(pending)));
  expect(ended).toEqual([]);
  expect(served.flat().toSorted()).toEqual(["0-0 x2", "1-1 x2", "2-2 x2"]);
});
