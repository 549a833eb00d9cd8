/**
 * Two share consumers on two partitions of a real cluster. The model is each record's holder and delivery count, by the
 * rules of KIP-932: only available records are delivered, and a record is archived at the delivery limit.
 */
import { randomBelow, seededRandom } from "@vitrine/core";
import { DEAD_LETTER_COPY, DEAD_LETTER_TOPIC } from "@vitrine/metadata";
import { DELAY_HEADER, readRecords, splitBatches } from "@vitrine/protocol";
import { ApiKey, jsonTag, QUEUE_TAG, type SharePartitionStatus, tagJson } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import * as share from "../../test/share-client.ts";
import { SmallCluster } from "../../test/small-cluster.ts";

const { ACCEPT, GROUP_ID, RELEASE, TestConsumer, TestQueue } = share;
const REJECT = 3;
const DELIVERY_LIMIT = 3;
const QUEUE_CONFIGS = { "share.auto.offset.reset": "earliest", "share.isolation.level": "read_committed" };

interface Job {
  readonly partition: number;
  readonly offset: number;
  holder: string | null;
  deliveries: number;
  outcome: "accepted" | "failed" | null;
}

const start = (options: ConstructorParameters<typeof TestQueue>[1]) =>
  new TestQueue(new SmallCluster(share.SHARE_PROPERTIES), options);

function inFlightStatuses(queue: share.TestQueue): SharePartitionStatus[] {
  const unknownTags = [jsonTag(QUEUE_TAG, { type: "describe", list: "in_flight", listMax: 100 })];
  const groups = [{ groupId: GROUP_ID, topics: [{ topicName: "jobs", partitions: queue.partitions }] }];
  const [group] = queue.client.call(queue.leader, ApiKey.DescribeShareGroupOffsets, 1, { groups, unknownTags }).groups;
  return group!.topics[0]!.partitions.map((row) => tagJson(row, QUEUE_TAG) as SharePartitionStatus);
}

test("every record is delivered until it is accepted or fails, and each failed one gets one dead letter", () => {
  const queue = start({
    partitions: 2,
    configs: {
      "share.delivery.count.limit": String(DELIVERY_LIMIT),
      [DEAD_LETTER_TOPIC]: "dead",
      [DEAD_LETTER_COPY]: "true",
    },
  });
  queue.client.createTopic("dead");
  const random = seededRandom(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
  const jobs: Job[] = [];
  for (const [partition, counts] of [
    [2, 3, 4],
    [5, 1, 2, 3],
  ].entries()) {
    queue.write(counts, { partition, key: `of ${partition}` });
    const length = counts.reduce((sum, count) => sum + count);
    for (let offset = 0; offset < length; offset++)
      jobs.push({ partition, offset, holder: null, deliveries: 0, outcome: null });
  }
  const consumers = new Map(["ann", "bob"].map((name) => [name, new TestConsumer(queue, name)]));
  const end = (job: Job, type: number) => {
    job.holder = null;
    if (type === ACCEPT) job.outcome = "accepted";
    else if (type === REJECT || job.deliveries === DELIVERY_LIMIT) job.outcome = "failed";
  };

  for (let round = 0; jobs.some(({ outcome }) => outcome === null); round++) {
    expect(round).toBeLessThan(200);
    const [name, consumer] = [...consumers][randomBelow(random, 2)]!;
    const held = jobs.filter(({ holder }) => holder === name);
    if (round % 7 === 6) {
      // A closed connection releases its records.
      consumer.connection.close();
      consumers.set(name, new TestConsumer(queue, name));
      for (const job of held) end(job, RELEASE);
    } else {
      const acks = held
        .filter(() => randomBelow(random, 3) > 0)
        .map((job) => ({ job, type: [ACCEPT, RELEASE, RELEASE, REJECT][randomBelow(random, 4)]! }));
      const partitions = queue.partitions.map((partitionIndex) => ({
        partitionIndex,
        partitionMaxBytes: 0,
        acknowledgementBatches: acks
          .filter(({ job }) => job.partition === partitionIndex)
          .map(({ job, type }) => ({ firstOffset: job.offset, lastOffset: job.offset, acknowledgeTypes: [type] })),
      }));
      const maxRecords = 1 + randomBelow(random, 4);
      const topics = [{ topicId: queue.topicId, partitions }];
      const response = queue.result(consumer.send({ topics, maxRecords, shareAcquireMode: 1, maxWaitMs: 100 }));
      for (const { job, type } of acks) end(job, type);
      const isAvailable = ({ holder, outcome }: Job) => holder === null && outcome === null;
      const availableCount = jobs.filter(isAvailable).length;
      let count = 0;
      for (const row of share.rowsOf(response)) {
        expect([row.errorCode, row.acknowledgeErrorCode]).toEqual([0, 0]);
        const sent = splitBatches(row.records!).batches.flatMap(({ bytes }) => readRecords(bytes));
        for (const { firstOffset, lastOffset, deliveryCount } of row.acquiredRecords)
          for (let offset = firstOffset; offset <= lastOffset; offset++, count++) {
            const job = jobs.find((one) => one.partition === row.partitionIndex && one.offset === offset)!;
            const key = Buffer.from(sent.find((record) => record.offset === offset)!.key!).toString();
            expect([isAvailable(job), deliveryCount, key]).toEqual([true, ++job.deliveries, `of ${job.partition}`]);
            job.holder = name;
          }
      }
      expect(count).toBeLessThanOrEqual(maxRecords);
      expect(count > 0).toBe(availableCount > 0);
    }
    queue.cluster.pass(20);
    expect(inFlightStatuses(queue)).toMatchObject(
      queue.partitions.map((partition) => {
        const own = jobs.filter((job) => job.partition === partition);
        const locked = own.filter(({ holder }) => holder !== null);
        return {
          waiting: own.filter(({ holder, outcome }) => holder === null && outcome === null).length,
          inFlight: locked.length,
          totals: { accepted: own.filter(({ outcome }) => outcome === "accepted").length },
          records: locked.map(({ offset, holder, deliveries }) => ({ offset, holder, deliveryCount: deliveries })),
        };
      }),
    );
  }

  queue.cluster.pass(1_000);
  const letters = splitBatches(queue.client.fetch("dead").records!)
    .batches.flatMap(({ bytes }) => readRecords(bytes))
    .map(({ key, headers }) => {
      const header = (name: string) => headers.find((one) => one.key === `__dlq.errors.${name}`)!.value!;
      return [key!, header("partition"), header("offset"), header("delivery.count")]
        .map((bytes) => Buffer.from(bytes))
        .join();
    });
  expect(letters.toSorted()).toEqual(
    jobs
      .filter(({ outcome }) => outcome === "failed")
      .map(({ partition, offset, deliveries }) => `of ${partition},${partition},${offset},${deliveries}`)
      .toSorted(),
  );
  expect(queue.storedStartOffset()).toBe(2 + 3 + 4);
});

test.for([
  ["earliest", 1],
  ["by_duration:PT90M", 2],
  ["by_duration:PT30M", 2 + 3],
  ["by_duration:PT1S", 2 + 3 + 4],
  ["latest", 2 + 3 + 4],
] as const)("SH12 with share.auto.offset.reset=%s, a group starts at offset %i", ([reset, first]) => {
  const queue = start({ configs: { "share.auto.offset.reset": reset }, isSubscribed: true });
  for (const [count, minutes] of [
    [2, 120],
    [3, 60],
    [4, 10],
  ] as const)
    queue.write([count], { ageMs: minutes * 60_000 });
  const topics = [{ name: "jobs", partitions: [{ partitionIndex: 0, offset: 1 }] }];
  queue.client.call(queue.leader, ApiKey.DeleteRecords, 2, { topics, timeoutMs: 5_000 });
  const consumer = new TestConsumer(queue, "m");
  expect(consumer.fetch({ maxWaitMs: 100 })).toEqual(first < 9 ? [`${first}-8 x1`] : []);
  expect(queue.storedStartOffset()).toBe(first);
});

test("SH50 each record waits for its own delay, and workers are listed until they have been silent for 30 s", () => {
  const queue = start({ configs: QUEUE_CONFIGS });
  const { cluster } = queue;
  const records = [4_000, 0, 2_000, 0].map((delayMs) => ({
    key: null,
    value: null,
    timestampMs: cluster.wallMs,
    headers: [{ key: DELAY_HEADER, value: Buffer.from(String(delayMs)) }],
  }));
  queue.client.produce("jobs", records.slice(0, 2));
  queue.client.produce("jobs", records.slice(2));
  const receive = (worker: string) =>
    share.summaryOf(queue.result(queue.send({ type: "receive", worker, lockMs: 600_000 }, { maxRecords: 10 })));
  const workers = () => Object.fromEntries(inFlightStatuses(queue)[0]!.workers!);
  expect(receive("ann")).toEqual(["1-1 x1", "3-3 x1"]);
  expect(receive("idle")).toEqual([]);
  cluster.pass(2_100);
  expect(receive("bob")).toEqual(["2-2 x1"]);
  queue.result(queue.send({ type: "wait", workers: ["waiting", "bob"] }, { maxWaitMs: 1 }));
  expect(workers()).toEqual({ ann: 2, bob: 1, idle: 0, waiting: 0 });
  cluster.pass(28_500);
  expect(workers()).toEqual({ ann: 2, bob: 1, waiting: 0 });
  expect(receive("ann")).toEqual(["0-0 x1"]);
});
