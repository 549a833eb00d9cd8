/** What retention and compaction keep for a queue, on every replica and across failures. */
import { randomBelow, seededRandom } from "@vitrine/core";
import { DEAD_LETTER_COPY, DEAD_LETTER_TOPIC } from "@vitrine/metadata";
import { ApiKey, COMPACTION_TAG, jsonTag, newDeleteRecordsRequest, redriveGroup } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { GroupClient } from "./group-client.ts";
import { GROUP_ID, SHARE_PROPERTIES, TestQueue } from "./share-client.ts";
import { SmallCluster } from "./small-cluster.ts";

const QUEUE = { "share.auto.offset.reset": "earliest", "share.isolation.level": "read_committed" };
const CHECKS = { "log.retention.check.interval.ms": "500", "log.cleaner.backoff.ms": "500" };
const EAGER = { "retention.ms": "500", "segment.ms": "100", "min.cleanable.dirty.ratio": "0.01" };
const REMOVAL_MS = 3_000;
const BROKERS = [1, 2, 3];

function start(policy: string, configs = {}): TestQueue {
  const cluster = new SmallCluster({ ...SHARE_PROPERTIES, ...CHECKS }, { tailBytesMax: 1 });
  const topicConfigs = { ...EAGER, "cleanup.policy": policy };
  return new TestQueue(cluster, { configs: { ...QUEUE, ...configs }, topicConfigs });
}

function replaceLeader(queue: TestQueue): void {
  const { leader, cluster } = queue;
  queue.failOver();
  cluster.restart(leader);
  cluster.pass(REMOVAL_MS);
}

test.for(["delete", "compact", "compact,delete"])("SH52 cleanup.policy=%s removes only finished jobs", (policy) => {
  const queue = start(policy);
  const { cluster, client } = queue;
  const random = seededRandom(policy.length);
  let [written, accepted] = [0, 0];
  const work = (count: number) => {
    for (const end = Math.min(written, accepted + count); accepted < end; accepted++) {
      const [receipt] = queue.receive();
      expect(receipt).toMatchObject({ offset: accepted });
      expect(queue.settle(receipt, { type: "accept" })).toBe("ok");
    }
  };
  for (let round = 0; round < 4; round++) {
    for (let batch = 0; batch < 3; batch++) {
      const count = 1 + randomBelow(random, 3);
      queue.write([count], { key: `k${randomBelow(random, 2)}` });
      written += count;
      cluster.pass(150);
    }
    work(randomBelow(random, 5));
    if (round % 2 === 0) cluster.pass(REMOVAL_MS);
    else replaceLeader(queue);
    for (const id of BROKERS) {
      const { logStartOffset, cleanedTo } = client.logOf("jobs", id);
      expect(Math.max(logStartOffset, cleanedTo)).toBeLessThanOrEqual(accepted);
    }
  }
  work(written);
  expect(queue.describe()).toMatchObject({ totals: { accepted: written, lost: 0 } });
  cluster.pass(150);
  queue.write([1], { key: "next segment" });
  const isRemoved = (id: number) => {
    const { logStartOffset, cleanedTo } = client.logOf("jobs", id);
    return Math.max(logStartOffset, cleanedTo) === written;
  };
  cluster.until(() => BROKERS.every(isRemoved), "the removal of the finished jobs");
});

test("SH52 a backlog does not stop the compaction of other topics", () => {
  const queue = start("compact");
  const { cluster, client } = queue;
  client.createTopic("other", { replicas: BROKERS, configs: { ...EAGER, "cleanup.policy": "compact" } });
  for (let count = 0; count < 3; count++) {
    queue.write([2], { key: "k" });
    const timestampMs = 1_700_000_000_000 + Math.floor(cluster.nowMs);
    client.produce("other", [{ key: Buffer.from("k"), value: Buffer.from("v"), timestampMs }]);
    cluster.pass(150);
  }
  cluster.until(() => client.logOf("other").cleanedTo === 2, "a compaction");
  expect(client.logOf("jobs").cleanedTo).toBe(0);
});

test("SH57 a follower's compaction stops at a job that was reopened just before it", () => {
  const topicConfigs = { "cleanup.policy": "compact" };
  const queue = new TestQueue(new SmallCluster(SHARE_PROPERTIES), { configs: QUEUE, topicConfigs });
  const { cluster, client } = queue;
  const follower = BROKERS.find((id) => id !== queue.leader)!;
  const compact = (name: string) => {
    const unknownTags = [jsonTag(COMPACTION_TAG, { id: name, start: { metadataOffset: 0, goals: [[0, null]] } })];
    const request = newDeleteRecordsRequest({ topics: [{ name, partitions: [] }], timeoutMs: 0, unknownTags });
    client.call(follower, ApiKey.DeleteRecords, 2, request);
    cluster.pass(200);
  };
  client.createTopic("other", { replicas: BROKERS, configs: topicConfigs });
  client.produce("other", [{ key: Buffer.from("k"), value: Buffer.from("v"), timestampMs: 1_700_000_000_000 }]);
  queue.write([2], { key: "k" });
  const receipts = queue.receive(2);
  for (const receipt of receipts) queue.settle(receipt, { type: "accept" });
  cluster.until(() => client.logOf("jobs", follower).highWatermark === 2, "the follower's high watermark");
  // This caches the queue's offsets at the follower.
  compact("other");
  expect(client.logOf("other", follower).cleanedTo).toBe(1);
  expect(queue.settle(receipts[0], { type: "reopen" })).toBe("ok");
  compact("jobs");
  expect(client.logOf("jobs", follower).cleanedTo).toBe(0);
});

test("SH52 a dead letter stays until it is handled, and the other records of its topic expire", () => {
  const queue = start("delete", { [DEAD_LETTER_TOPIC]: "dead", [DEAD_LETTER_COPY]: "true" });
  const { cluster, client } = queue;
  client.createTopic("dead", { replicas: BROKERS, configs: EAGER });
  const failInAnotherQueue = () => {
    const headers = [{ key: "__dlq.errors.group", value: Buffer.from("another") }];
    client.produce("dead", [{ key: null, value: null, headers, timestampMs: 1_700_000_000_000 }]);
  };
  queue.write([2]);
  for (const receipt of queue.receive(2)) {
    failInAnotherQueue();
    queue.settle(receipt, { type: "reject", reason: null });
    cluster.pass(500);
  }
  failInAnotherQueue();
  replaceLeader(queue);
  const starts = [client.logOf("dead").logStartOffset];
  for (const handledTo of [2, 4]) {
    expect(new GroupClient(cluster, redriveGroup(GROUP_ID)).commit("dead", handledTo)).toBe("NONE");
    cluster.pass(REMOVAL_MS);
    starts.push(client.logOf("dead").logStartOffset);
  }
  expect(starts).toEqual([1, 3, 5]);
});
