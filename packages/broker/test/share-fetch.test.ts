/** What a share fetch reads, acquires and waits for. */
import { aclCodes, randomUuid, seededRandom } from "@vitrine/core";
import { ApiKey, newAlterClientQuotasRequest, newDeleteRecordsRequest } from "@vitrine/protocol/types";
import { expect, test, vi } from "vitest";
import { AdminClient } from "./admin-client.ts";
import { acl, ALICE, SecuredCluster } from "./secured-cluster.ts";
import {
  ACCEPT,
  RELEASE,
  rowsOf,
  sentOffsets,
  SHARE_PROPERTIES,
  summaryOf,
  TestConsumer,
  TestQueue,
} from "./share-client.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TransactionalClient } from "./transactional-client.ts";

const RECORD_LIMIT = { shareAcquireMode: 1 };
const COLD = { tailBytesMax: 1 };

function start(options: ConstructorParameters<typeof TestQueue>[1] = {}, store = {}) {
  const cluster = new SmallCluster({ ...SHARE_PROPERTIES, "log.cleaner.backoff.ms": "200" }, store);
  const queue = new TestQueue(cluster, options);
  return { cluster, queue, a: new TestConsumer(queue, "a"), b: new TestConsumer(queue, "b") };
}

test("SH20 a short read acquires only what it sends, also with a full window (KAFKA-19808)", () => {
  const { queue, a } = start({ configs: { "share.partition.max.record.locks": "100" } });
  queue.write([25, 25, 25, 25, 25]);
  expect(a.fetch()).toEqual(["0-99 x1"]);
  const response = queue.result(a.send({ maxBytes: 1 }, [[0, 99, RELEASE]]));
  expect(summaryOf(response)).toEqual(["0-24 x2"]);
  expect(sentOffsets(response)).toEqual(Array.from({ length: 25 }, (_, offset) => offset));
});

test("SH20 a response has only the batches of its records, and none beyond MaxBytes but the first (KAFKA-19823)", () => {
  const { queue, a } = start({ partitions: 3 });
  for (const partition of queue.partitions) queue.write([1, 1, 1], { partition, valueBytes: 1_000 });
  expect(a.fetch({ maxBytes: 2 })).toEqual(["0-0 x1"]);
  expect(a.fetch({ maxBytes: 4_500 })).toEqual(["p1 0-2 x1", "p2 0-0 x1"]);
  expect(a.fetch({ maxRecords: 0, maxWaitMs: 60_000 })).toEqual([]);
  expect(a.fetch()).toEqual(["1-2 x1", "p2 1-2 x1"]);
  expect(
    sentOffsets(
      queue.result(
        a.send({}, [
          [0, 0, RELEASE],
          [2, 2, RELEASE],
        ]),
      ),
    ),
  ).toEqual([0, 2]);
});

test("SH21 SH26 a long poll is woken by everything that makes a record available", () => {
  const configs = { "share.record.lock.duration.ms": "1000", "share.partition.max.record.locks": "100" };
  const { queue, a, b } = start({ configs });
  const woken = (consumer: TestConsumer, cause: () => unknown, fields = {}) => {
    const waiting = consumer.poll(fields);
    cause();
    return summaryOf(queue.result(waiting));
  };
  expect(woken(a, () => queue.write([1]))).toEqual(["0-0 x1"]);
  expect(woken(b, () => a.ack([[0, 0, RELEASE]]))).toEqual(["0-0 x2"]);
  expect(woken(a, () => "the lock expires")).toEqual(["0-0 x3"]);
  queue.configure({ "vitrine.share.backoff.ms": "100" });
  a.ack([[0, 0, RELEASE]]);
  expect(woken(a, () => "the delay ends")).toEqual(["0-0 x4"]);
  queue.write([99, 1]);
  expect(a.fetch()).toEqual(["1-99 x1"]);
  expect(woken(b, () => a.ack([[0, 99, ACCEPT]]))).toEqual(["100-100 x1"]);
  queue.configure({ "vitrine.share.paused": "true" });
  queue.write([1]);
  expect(b.ack([[100, 100, ACCEPT]])).toBe("NONE");
  expect(woken(a, () => queue.configure({ "vitrine.share.paused": "false" }))).toEqual(["101-101 x1"]);
  expect(woken(b, () => queue.reset(101))).toEqual(["101-101 x1"]);
  queue.write([1]);
  expect(woken(a, () => queue.write([1], { valueBytes: 500_000 }), { minBytes: 5_000 })).toEqual(["102-103 x1"]);
});

test("SH21 SH28 a long poll ends when leadership moves, and names the new leader (KAFKA-19567)", () => {
  const { cluster, queue, a } = start();
  const { leader } = queue;
  const waiting = a.poll();
  new AdminClient(cluster).reassign(
    "jobs",
    [1, 2, 3].filter((id) => id !== leader),
  );
  const response = queue.result(waiting);
  cluster.pass(50);
  expect(summaryOf(response)).toEqual(["NOT_LEADER_OR_FOLLOWER"]);
  expect(rowsOf(response)[0]!.currentLeader.leaderId).toBe(queue.leader);
  expect(response.nodeEndpoints).toMatchObject([{ nodeId: queue.leader, port: 9090 + queue.leader }]);
});

test("SH11 unknown topics, partitions and groups get errors that clients retry", () => {
  const { queue, a, b } = start();
  const row = (partitionIndex: number) => ({ partitionIndex, partitionMaxBytes: 0, acknowledgementBatches: [] });
  const topics = [
    { topicId: randomUuid(seededRandom(1)), partitions: [row(0)] },
    { topicId: queue.topicId, partitions: [row(-1), row(1)] },
  ];
  expect(a.fetch({ topics, maxWaitMs: 60_000 })).toEqual([
    "UNKNOWN_TOPIC_ID",
    "p-1 UNKNOWN_TOPIC_OR_PARTITION",
    "p1 UNKNOWN_TOPIC_OR_PARTITION",
  ]);
  expect(b.fetch({ groupId: "other", maxWaitMs: 60_000 })).toEqual(["UNKNOWN_TOPIC_OR_PARTITION"]);
});

test("a backlog on disk is read once, in small pieces, and is not starved (SH22 SH23 SH24)", () => {
  const { queue, a, b } = start({ partitions: 2 }, COLD);
  queue.write(
    Array.from({ length: 40 }, () => 2),
    { valueBytes: 10_000 },
  );
  const readCold = vi.spyOn(queue.client.logOf("jobs"), "readCold");
  const fetched = [a.send({ maxRecords: 1, ...RECORD_LIMIT }), b.send({ maxRecords: 1, ...RECORD_LIMIT })];
  expect(fetched.flatMap((pending) => summaryOf(queue.result(pending)))).toEqual(["0-0 x1", "1-1 x1"]);
  expect(readCold.mock.calls.map(([, { maxBytes }]) => maxBytes)).toEqual([128 * 1024]);
  const offsets: number[] = [];
  for (let round = 0; round < 39; round++) {
    queue.write([2], { partition: 1 });
    expect(a.fetch({ maxRecords: 2 })).toEqual([`p1 ${2 * round}-${2 * round + 1} x1`]);
    offsets.push(...sentOffsets(queue.result(a.send({ maxRecords: 2 }))));
  }
  expect(offsets).toEqual(Array.from({ length: 78 }, (_, index) => index + 2));
  expect(readCold.mock.calls.length).toBeLessThanOrEqual(7);
});

test.for([{}, COLD])("SH25 read_committed waits for the transaction and skips aborted records: %o", (store) => {
  const { cluster, queue, a } = start({ configs: { "share.isolation.level": "read_committed" } }, store);
  const producer = new TransactionalClient(cluster, "producer");
  producer.init();
  for (let batch = 0; batch < 40; batch++) producer.write("jobs", "aborted");
  producer.end(false);
  producer.write("jobs", "committed");
  expect(queue.receive()).toEqual([]);
  const waiting = a.poll();
  producer.end(true);
  expect(summaryOf(queue.result(waiting))).toEqual(["41-42 x1"]);
  queue.reset(0);
  expect(queue.receive(5)).toMatchObject([{ offset: 41 }]);
});

test("SH24 a released batch that was compacted away is passed (KAFKA-17351)", () => {
  const topicConfigs = { "cleanup.policy": "compact", "segment.ms": "1000", "min.cleanable.dirty.ratio": "0.01" };
  const { cluster, queue, a } = start({ topicConfigs }, COLD);
  queue.write([1, 1], { key: "same", ageMs: 10_000 });
  expect(a.fetch({ maxRecords: 1 })).toEqual(["0-0 x1"]);
  a.ack([[0, 0, RELEASE]]);
  queue.write([1], { key: "other" });
  cluster.until(() => queue.client.logOf("jobs").cleanings > 0, "a compaction");
  expect(a.fetch({ maxRecords: 1 })).toEqual(["1-1 x1"]);
  a.ack([[1, 1, ACCEPT]]);
  expect(queue.storedStartOffset()).toBe(2);
  expect(queue.describe()).toMatchObject({ totals: { accepted: 1, lost: 0 } });
});

test("SH21 records below a new log start offset are skipped and counted", () => {
  const { queue, a } = start({}, COLD);
  queue.write([3, 3, 3]);
  expect(a.fetch({ maxRecords: 3 })).toEqual(["0-2 x1"]);
  a.ack([[0, 2, RELEASE]]);
  const topics = [{ name: "jobs", partitions: [{ partitionIndex: 0, offset: 4 }] }];
  queue.client.call(queue.leader, ApiKey.DeleteRecords, 2, newDeleteRecordsRequest({ topics, timeoutMs: 1_000 }));
  expect(queue.describe()).toMatchObject({ startOffset: 4, totals: { lost: 4 } });
  expect(a.fetch()).toEqual(["4-8 x1"]);
});

test("SH27 a throttled fetch acquires nothing, and delivered records count as traffic", () => {
  const { cluster, queue, a } = start();
  const entity = [{ entityType: "client-id", entityName: null }];
  const entries = [{ entity, ops: [{ key: "consumer_byte_rate", value: 100, remove: false }] }];
  queue.client.call(1, ApiKey.AlterClientQuotas, 1, newAlterClientQuotasRequest({ entries }));
  queue.write([1, 1], { valueBytes: 5_000 });
  const responses = [queue.result(a.send()), queue.result(a.send())];
  expect(responses.map(summaryOf)).toEqual([["0-0 x1"], []]);
  expect(responses.map(({ throttleTimeMs }) => throttleTimeMs > 0)).toEqual([true, true]);
  expect(queue.describe()).toMatchObject({ inFlight: 1, waiting: 1 });
  expect(cluster.broker(queue.leader).traffic.total.recordsOut).toBe(1);
});

test("SH28 a session and its long poll lose a topic or a group with the READ permission", () => {
  const cluster = new SecuredCluster(SHARE_PROPERTIES);
  const queue = new TestQueue(cluster);
  const a = new TestConsumer(queue, "a");
  const asAlice = <Result>(run: () => Result) => cluster.as(ALICE, run);
  cluster.setAcls("READ GROUP *", "READ TOPIC jobs");
  queue.write([1]);
  expect(asAlice(() => a.fetch())).toEqual(["0-0 x1"]);
  const waiting = asAlice(() => [a.poll({ topics: [] }), queue.send({ type: "wait" }, { maxWaitMs: 60_000 })]);
  // `setAcls` would briefly remove the permission on the group too.
  const { patternType, ...codes } = aclCodes(acl("DENY READ TOPIC jobs"));
  queue.client.call(1, ApiKey.CreateAcls, 3, { creations: [{ ...codes, resourcePatternType: patternType }] });
  const denied = ["TOPIC_AUTHORIZATION_FAILED"];
  expect(waiting.map((pending) => summaryOf(queue.result(pending)))).toEqual([denied, denied]);
  expect(asAlice(() => [a.fetch({ topics: [] }), [a.ack([[0, 0, ACCEPT]])], queue.settleAll([])])).toEqual([
    denied,
    denied,
    denied,
  ]);

  cluster.setAcls("READ GROUP *", "READ TOPIC jobs");
  const second = asAlice(() => a.poll());
  cluster.setAcls("READ TOPIC jobs");
  queue.write([1]);
  expect(summaryOf(queue.result(second))).toEqual([]);
  expect(asAlice(() => a.fetch())).toEqual(["GROUP_AUTHORIZATION_FAILED"]);
});
