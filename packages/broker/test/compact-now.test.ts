/** Requested compactions with absent, slow and failing replicas, and the bounds on requests. */
import { ZERO_UUID } from "@vitrine/core";
import { buildBatch } from "@vitrine/protocol";
import {
  ApiKey,
  COMPACTION_TAG,
  type CompactionState,
  type DeleteRecordsResponse,
  jsonTag,
  newDeleteRecordsRequest,
  newProduceRequest,
  tagJson,
} from "@vitrine/protocol/types";
import { expect, test, vi } from "vitest";
import { bytesOf, CompactingCluster, NODES } from "./compacting-cluster.ts";
import { ALICE, SecuredCluster } from "./secured-cluster.ts";
import { TransactionalClient } from "./transactional-client.ts";

const START = { metadataOffset: 0, goals: [[0, null]] };

/** Sends a query to broker 1 as any Kafka client can. The broker responds without waiting for the result. */
function query({ client }: CompactingCluster, content: unknown, name = "t", timeoutMs = 0): CompactionState {
  const unknownTags = [jsonTag(COMPACTION_TAG, content)];
  const request = newDeleteRecordsRequest({ topics: [{ name, partitions: [] }], timeoutMs, unknownTags });
  const response: DeleteRecordsResponse = client.call(1, ApiKey.DeleteRecords, 2, request);
  return tagJson(response, COMPACTION_TAG) as CompactionState;
}

function writeTwiceToEachPartition({ client, wallMs }: CompactingCluster, partitions: number): void {
  for (let index = 0; index < partitions; index++) {
    const records = buildBatch(
      ["1", "2"].map((it) => ({ key: bytesOf("a"), value: bytesOf(it), timestampMs: wallMs })),
    );
    const topicData = [{ name: "t", topicId: ZERO_UUID, partitionData: [{ index, records }] }];
    const request = newProduceRequest({ acks: -1, timeoutMs: 2_000, topicData });
    client.call(client.leaderOf("t", index), ApiKey.Produce, 9, request);
  }
}

test("CQ2 a write with acks=1 and a commit count, although the request follows them at once", async () => {
  const site = new CompactingCluster();
  const producer = new TransactionalClient(site.cluster, "till");
  producer.keyOf = () => bytesOf("a");
  producer.init();
  site.write("a=1");
  site.write("a=2", { acks: 1 });
  expect(site.client.logOf("t").highWatermark).toBe(1);
  expect(await site.compact()).toMatchObject({ complete: true, records_removed: 1, notes: [] });
  producer.write("t", "3");
  producer.end(true);
  expect(site.client.logOf("t").lastStableOffset).toBe(2);
  expect(await site.compact()).toMatchObject({ complete: true, records_removed: 1, notes: [] });
  expect(NODES.map((id) => site.stored(id))).toEqual([["a=3@2"], ["a=3@2"], ["a=3@2"]]);
  expect(site.audited.map(({ after }) => after)).toEqual(["1 record removed", "1 record removed"]);
});

test("CQ10 a note explains bytes that were freed without a record", async () => {
  const site = new CompactingCluster({ configs: { "delete.retention.ms": "0" } });
  const producer = new TransactionalClient(site.cluster, "till");
  producer.keyOf = () => bytesOf("a");
  producer.init();
  producer.write("t", "1");
  producer.end(true);
  site.write("a=2");
  const replies = [];
  for (let round = 0; round < 4; round++) replies.push(await site.compact());
  const freeing = replies.filter(({ bytes_removed }) => bytes_removed > 0);
  const explained = freeing.map(({ records_removed, bytes_removed, notes }) => [
    records_removed,
    notes.some((note) => note.startsWith(`The ${bytes_removed} bytes freed in partition 0 held no readable records`)),
  ]);
  expect(explained.slice(0, 2)).toEqual([
    [1, false],
    [0, true],
  ]);
  expect(replies.at(-1)).toMatchObject({ bytes_removed: 0, notes: [] });
});

test("CQ2 a broker waits for the sender's metadata, which may have a new lag", () => {
  const site = new CompactingCluster();
  site.write("a=1 a=2");
  query(site, { id: "x", start: { ...START, metadataOffset: site.cluster.broker(1).image.offset + 1 } });
  site.configure("min.compaction.lag.ms", 60_000);
  const replicas = [{ recordsRemoved: 0, holds: { recentAt: 0 } }];
  expect(query(site, { id: "x", start: null }, "t", 1_000)).toMatchObject({ type: "done", replicas });
});

test("CQ2 records above the high watermark neither are removed nor remove others", async () => {
  const site = new CompactingCluster();
  site.write("a=1 a=2");
  site.cluster.freeze(3);
  site.write("a=3", { acks: 1 });
  const reply = await site.compact();
  expect(reply.partitions[0]).toMatchObject({ records_removed: 1, held_back: ["high-watermark"] });
  expect(reply.notes).toEqual([expect.stringContaining("(from offset 2)"), expect.stringMatching(/^Broker 3 /)]);
  expect([site.stored(1), site.stored(2)]).toEqual([1, 2].map(() => ["a=2@1", "a=3@2"]));
});

test("CQ5 CQ11 a dead replica is reported, keeps tombstones on the others, and is compacted when it is back", async () => {
  const site = new CompactingCluster({ configs: { "delete.retention.ms": "0" } });
  site.write("gone=1 a=1");
  site.cluster.kill(3);
  site.cluster.pass(1_000);
  site.write("gone a=2");
  await site.compact();
  const held = await site.compact();
  expect(held).toMatchObject({ complete: false, records_removed: 0, partitions: [{ held_back: ["other-replica"] }] });
  expect(held.partitions[0]!.replicas.map(({ status }) => status)).toEqual(["compacted", "compacted", "unreachable"]);
  expect(site.stored(1)).toEqual(["gone=null@2", "a=2@3"]);
  site.cluster.restart(3);
  site.cluster.until(() => site.client.logOf("t", 3).highWatermark === 4, "the replica to catch up");
  await site.compact();
  expect(await site.compact()).toMatchObject({ complete: true, notes: [] });
  expect(NODES.map((id) => site.stored(id))).toEqual([["a=2@3"], ["a=2@3"], ["a=2@3"]]);
});

test("CQ5 a frozen broker that is not fenced delays a request once, not once per partition", () => {
  const site = new CompactingCluster({ partitions: 12 });
  writeTwiceToEachPartition(site, 12);
  site.cluster.pass(1_000);
  // Without a quorum, nothing fences the frozen brokers.
  for (const id of [2, 3]) site.cluster.freeze(id);
  const goals = Array.from({ length: 12 }, (_, partition) => [partition, null]);
  query(site, { id: "x", start: { metadataOffset: 0, goals } });
  // The purge query times out after the session timeout of 3 s.
  site.cluster.pass(4_000);
  const replicas = goals.map(() => ({ failure: null, recordsRemoved: 1 }));
  expect(query(site, { id: "x", start: null })).toMatchObject({ type: "done", replicas });
});

test("CQ10 CQ11 totals count each record once, also for partitions whose leader returns no result", async () => {
  const site = new CompactingCluster({ partitions: 7 });
  writeTwiceToEachPartition(site, 7);
  site.withoutResult.add(2);
  const reply = await site.compact();
  expect(reply).toMatchObject({ complete: false, records_removed: 7 });
  expect(reply.notes).toEqual([expect.stringMatching(/^Broker 2 .* 0, 1, 2, 3, 4 and 2 more: .*check its log\.$/)]);
  expect(site.stored(2)).toEqual(["a=1@0", "a=2@1"]);
  expect(site.progress.at(-1)).toMatchObject({ replicas_finished: 21, replicas: 21 });
});

test("CQ9 CQ11 a follower that cannot reach its leader's offset is reported", async () => {
  const site = new CompactingCluster();
  site.write("a=1 a=2");
  site.cluster.pass(1_000);
  // A follower that may fetch one byte per second stays behind once it has left the ISR.
  site.cluster.kill(3);
  site.cluster.pass(1_000);
  site.configure("leader.replication.throttled.replicas", "*");
  site.configure("leader.replication.throttled.rate", 1, "brokers");
  for (let count = 0; count < 3; count++) site.write(`a=${"x".repeat(700_000)}`);
  site.cluster.restart(3);
  site.cluster.until(() => site.cluster.broker(3).isReady, "the broker to start");
  const reply = await site.compact();
  expect(reply).toMatchObject({ complete: false, records_removed: 4, partitions: [{ held_back: [] }] });
  expect(reply.partitions[0]!.replicas[2]).toMatchObject({ status: "failed", reason: expect.stringMatching(/behind/) });
});

test("CQ8 a disabled cleaner fails the request, and the advice helps", async () => {
  const site = new CompactingCluster();
  site.write("a=1 a=2");
  site.configure("log.cleaner.threads", 0, "brokers");
  const problem = { status: 503, detail: expect.stringContaining("log.cleaner.threads=0; set that to 1") };
  await expect(site.compact()).rejects.toMatchObject({ problem });
  expect([site.stored(1), site.audited]).toEqual([["a=1@0", "a=2@1"], []]);
  site.configure("log.cleaner.threads", 1, "brokers");
  expect(await site.compact()).toMatchObject({ complete: true, records_removed: 1 });
});

test("CQ1 a long compaction reports progress, and writes continue during it", () => {
  const site = new CompactingCluster();
  site.configure("log.cleaner.io.max.bytes.per.second", 1_000_000, "brokers");
  for (let count = 0; count < 4; count++) site.write(`a=${"x".repeat(700_000)}`);
  const states = [query(site, { id: "x", start: START }, "t", 1_000)];
  while (states.at(-1)!.type === "running") {
    site.write("a=later");
    states.push(query(site, { id: "x", start: null }, "t", 1_000));
  }
  expect(new Set(states.map((state) => "readBytes" in state && state.readBytes)).size).toBeGreaterThan(3);
  expect(states.at(-1)).toMatchObject({ type: "done", replicas: [{ compactedTo: 4, recordsRemoved: 3 }] });
});

test("CQ11 a cleaner that makes no progress is not waited for, but a slow one is", async () => {
  const compactAt = (bytesPerSecond: number) => {
    const site = new CompactingCluster({ replicas: [1] });
    vi.spyOn(performance, "now").mockImplementation(() => site.cluster.nowMs);
    site.configure("log.cleaner.io.max.bytes.per.second", bytesPerSecond, "brokers");
    for (const key of "aa") site.write(`${key}=${"x".repeat(700_000)}`);
    return site.compact().finally(() => vi.restoreAllMocks());
  };
  // A pause of 100 s after the first step.
  await expect(compactAt(7_000)).rejects.toThrow("no progress");
  // Three pauses of 25 s each.
  expect(await compactAt(28_000)).toMatchObject({ complete: true, records_removed: 1 });
});

test("CQ6 requests take turns with each other and with the cleaner's own work", () => {
  const site = new CompactingCluster({ partitions: 20 });
  writeTwiceToEachPartition(site, 20);
  site.client.createTopic("due", { replicas: [1], configs: { "cleanup.policy": "compact" } });
  // Each run then takes about a second.
  site.configure("log.cleaner.io.max.bytes.per.second", 80, "brokers");
  site.cluster.pass(2_000);
  const goals = Array.from({ length: 20 }, (_, partition) => [partition, null]);
  query(site, { id: "wide", start: { metadataOffset: 0, goals } });
  query(site, { id: "narrow", start: { metadataOffset: 0, goals: [[19, null]] } });
  // The second record closes the segment of the first.
  for (const timestampMs of [1, site.wallMs])
    site.client.produce("due", [{ key: bytesOf("a"), value: null, timestampMs }]);
  site.cluster.pass(8_000);
  expect(site.client.logOf("due").cleanedTo).toBe(1);
  expect(["narrow", "wide"].map((id) => query(site, { id, start: null }).type)).toEqual(["done", "running"]);
});

test("CQ7 a broker holds 64 requests, and drops those that are no longer polled", () => {
  const site = new CompactingCluster();
  site.write("a=1 a=2");
  const types = Array.from({ length: 65 }, (_, id) => query(site, { id: String(id), start: START }).type);
  expect(types.map((type) => type === "rejected").indexOf(true)).toBe(64);
  site.cluster.pass(20_000);
  expect(query(site, { id: "0", start: null })).toMatchObject({ type: "done", replicas: [{ recordsRemoved: 1 }] });
  expect(query(site, { id: "1", start: null })).toMatchObject({ type: "done", replicas: [{ recordsRemoved: 0 }] });
  site.cluster.pass(20_000);
  expect(query(site, { id: "new", start: START }).type).toBe("running");
  expect(query(site, { id: "2", start: null }).type).toBe("rejected");
});

test("CQ1 a malformed query is rejected, and an unknown or uncompacted replica fails", () => {
  const site = new CompactingCluster();
  const starts = [
    undefined,
    7,
    {},
    { ...START, goals: 1 },
    { ...START, goals: [null] },
    { ...START, goals: [[0, -1]] },
  ];
  for (const content of [null, "x", { start: START }, ...starts.map((start) => ({ id: "x", start }))])
    expect(query(site, content).type).toBe("rejected");
  site.client.createTopic("plain", { replicas: [1] });
  const failed = (text: string) => ({ replicas: [{ failure: expect.stringContaining(text) }] });
  expect(query(site, { id: "x", start: START }, "plain", 1_000)).toMatchObject(failed("cleanup.policy"));
  query(site, { id: "x", start: START }, "missing");
  site.cluster.pass(3_000);
  expect(query(site, { id: "x", start: null }, "missing")).toMatchObject(failed("no such replica"));
});

test("CQ1 a Kafka client needs DELETE on the topic, and is audited", () => {
  const cluster = new SecuredCluster();
  const site = new CompactingCluster({}, cluster);
  site.write("a=1 a=2");
  const compact = () => cluster.as(ALICE, () => query(site, { id: "x", start: START }, "t", 1_000).type);
  cluster.setAcls("READ TOPIC t", "WRITE TOPIC t", "ALTER TOPIC t", "DELETE TOPIC other");
  expect([compact(), site.stored(1).length]).toEqual(["rejected", 2]);
  cluster.setAcls("DELETE TOPIC t");
  expect([compact(), site.stored(1).length]).toEqual(["done", 1]);
  cluster.pass(1_000);
  const audited = cluster.broker(1).image.actions.filter(({ type }) => type === "compact-topic");
  expect(audited).toMatchObject([{ by: { principal: "User:alice" }, changes: [{ name: "t" }] }]);
});
