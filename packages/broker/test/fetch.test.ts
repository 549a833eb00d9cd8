import { errorFromCode, ZERO_UUID, type NodeId } from "@vitrine/core";
import { buildBatch, encodeResponse } from "@vitrine/protocol";
import { splitBatches } from "@vitrine/protocol/batch";
import {
  ApiKey,
  newFetchRequest,
  newFetchRequestFetchPartition,
  newListOffsetsRequest,
  type FetchRequest,
  type ResponseOf,
} from "@vitrine/protocol/types";
import { describe, expect, test } from "vitest";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

const MIB = 1 << 20;
const ALONE = { "default.replication.factor": "1", "min.insync.replicas": "1" };

const batchOf = (bytes: number) =>
  buildBatch([{ key: null, value: new Uint8Array(bytes), timestampMs: 1_700_000_000_000 }]);
const baseOffsets = (records: Uint8Array | null) =>
  splitBatches(records ?? new Uint8Array()).batches.map(({ meta }) => meta.baseOffset as number);

/** One cluster and a topic of several partitions that one broker leads. */
function oneLeader(partitions: number, properties: Record<string, string> = ALONE) {
  const cluster = new SmallCluster(properties);
  const client = new TestClient(cluster);
  client.createTopic("t", { partitions });
  const here = client.leaderOf("t");
  return { cluster, client, here };
}

describe("B50 sizes and waiting", () => {
  test("B50 a fetch of an idle topic with min.bytes of 1 MB returns empty after max.wait.ms", () => {
    const { cluster, client, here } = oneLeader(1);
    const topics = [
      {
        topic: "t",
        topicId: ZERO_UUID,
        partitions: [newFetchRequestFetchPartition({ partition: 0, partitionMaxBytes: MIB })],
      },
    ];
    const beforeMs = cluster.nowMs;
    const response = cluster.send<ResponseOf<typeof ApiKey.Fetch>>(
      here,
      ApiKey.Fetch,
      newFetchRequest({ maxWaitMs: 500, minBytes: MIB, topics }),
      12,
    );
    cluster.pass(400);
    // Some bytes are not enough.
    client.produce("t", batchOf(1_000));
    expect(response.done).toBe(false);
    cluster.until(() => response.done, "the response");
    expect(cluster.nowMs - beforeMs).toBeGreaterThanOrEqual(500);
    expect(cluster.nowMs - beforeMs).toBeLessThan(520);
  });

  test.each([
    ["memory", {}],
    ["disk", { tailBytesMax: 1 }],
  ])("B50 a fetch from %s waits for min.bytes only while no size limit is reached", (_source, options) => {
    const cluster = new SmallCluster(ALONE, options);
    const client = new TestClient(cluster);
    for (const name of ["a", "b", "idle"]) client.createTopic(name, { replicas: [1] });
    for (let i = 0; i < 5; i++) client.produce("a", batchOf(1_000));
    client.produce("b", batchOf(1_000));
    for (const isolationLevel of [0, 1]) {
      const waits = (names: string[], partitionMaxBytes: number, maxBytes: number, minBytes: number) => {
        const partitions = [newFetchRequestFetchPartition({ partition: 0, partitionMaxBytes })];
        const topics = names.map((topic) => ({ topic, topicId: ZERO_UUID, partitions }));
        const request = newFetchRequest({ maxWaitMs: 500, minBytes, maxBytes, isolationLevel, topics });
        const beforeMs = cluster.nowMs;
        client.call(1, ApiKey.Fetch, 12, request);
        return cluster.nowMs - beforeMs > 400;
      };
      expect(waits(["a"], 2_500, MIB, 2_500)).toBe(false);
      expect(waits(["a"], MIB, 2_500, 2_500)).toBe(false);
      expect(waits(["idle", "a"], 2_500, MIB, MIB)).toBe(false);
      expect(waits(["a", "b"], MIB, 6_000, 6_000)).toBe(false);
      expect(waits(["b"], 500, MIB, MIB)).toBe(false);
      expect(waits(["a", "b"], MIB, MIB, MIB)).toBe(true);
    }
  });

  test("B50 a batch larger than every limit is returned when it is the first", () => {
    const { client } = oneLeader(1);
    client.createTopic("large", { configs: { "max.message.bytes": String(4 * MIB) } });
    expect(client.produce("large", batchOf(2 * MIB)).error).toBe("NONE");
    client.produce("large", batchOf(100));
    const { records } = client.fetch("large", { partitionMaxBytes: MIB }, { maxBytes: 1 });
    expect(baseOffsets(records)).toEqual([0]);
  });

  test("B50 only the first batch of a response may exceed fetch.max.bytes and max.partition.fetch.bytes", () => {
    const cluster = new SmallCluster(ALONE);
    const client = new TestClient(cluster);
    for (const name of ["a", "b"]) {
      client.createTopic(name, { replicas: [1] });
      for (let i = 0; i < 4; i++) client.produce(name, batchOf(10_000));
    }
    const send = (partitionMaxBytes: number, more: Partial<FetchRequest>) => {
      const topics = ["a", "b"].map((topic) => ({
        topic,
        topicId: ZERO_UUID,
        partitions: [newFetchRequestFetchPartition({ partition: 0, partitionMaxBytes })],
      }));
      const { responses } = client.call(1, ApiKey.Fetch, 12, newFetchRequest({ maxWaitMs: 0, topics, ...more }));
      return Object.fromEntries(responses.map(({ topic, partitions }) => [topic, baseOffsets(partitions[0]!.records)]));
    };
    expect(send(MIB, {})).toEqual({ a: [0, 1, 2, 3], b: [0, 1, 2, 3] });
    expect(send(25_000, {})).toEqual({ a: [0, 1], b: [0, 1] });
    expect(send(5_000, {})).toEqual({ a: [0], b: [] });
    expect(send(MIB, { maxBytes: 35_000 })).toEqual({ a: [0, 1, 2], b: [] });
    expect(send(MIB, { maxBytes: 55_000 })).toEqual({ a: [0, 1, 2, 3], b: [0] });
    expect(send(MIB, { maxBytes: 1 })).toEqual({ a: [0], b: [] });
  });

  test("B50 the broker's fetch.max.bytes caps the client's limit", () => {
    const { client } = oneLeader(1, { ...ALONE, "fetch.max.bytes": "25000" });
    for (let i = 0; i < 4; i++) client.produce("t", batchOf(10_000));
    expect(baseOffsets(client.fetch("t", { partitionMaxBytes: MIB }).records)).toEqual([0, 1]);
  });
});

describe("P12 B5 positions", () => {
  test("P12 offsets outside the log get OFFSET_OUT_OF_RANGE with the log start; the log end returns no records", () => {
    const { client, here, cluster } = oneLeader(1);
    for (let i = 0; i < 3; i++) client.produce("t", batchOf(10));
    const topics = [{ name: "t", partitions: [{ partitionIndex: 0, offset: 2 }] }];
    cluster.call(here, ApiKey.DeleteRecords, { topics, timeoutMs: 1_000 }, 2);
    expect(client.fetch("t", { fetchOffset: 1 })).toMatchObject({ error: "OFFSET_OUT_OF_RANGE", logStartOffset: 2 });
    expect(client.fetch("t", { fetchOffset: 4 })).toMatchObject({ error: "OFFSET_OUT_OF_RANGE", highWatermark: 3 });
    for (const fetchOffset of [-1, Number.MAX_SAFE_INTEGER, Number.MIN_SAFE_INTEGER])
      expect(client.fetch("t", { fetchOffset }).error).toBe("OFFSET_OUT_OF_RANGE");
    const atEnd = client.fetch("t", { fetchOffset: 3 });
    expect(atEnd).toMatchObject({ error: "NONE", highWatermark: 3, logStartOffset: 2 });
    expect(atEnd.records).toHaveLength(0);
  });

  test("B5 without transactions, read_committed reads to the high watermark and lists no aborted transactions", () => {
    const { client } = oneLeader(1);
    client.produce("t", batchOf(10));
    const committed = client.fetch("t", {}, { isolationLevel: 1 });
    expect(committed).toMatchObject({ error: "NONE", highWatermark: 1, lastStableOffset: 1 });
    expect(committed.abortedTransactions ?? []).toEqual([]);
    expect(baseOffsets(committed.records)).toEqual([0]);
  });
});

describe("consumer fetch sessions (KIP-227)", () => {
  test("F15 F17 a session returns only changed partitions, and drops forgotten ones", () => {
    const cluster = new SmallCluster(ALONE);
    const client = new TestClient(cluster);
    for (const name of ["a", "b"]) client.createTopic(name, { replicas: [1] });
    const partition = (fetchOffset: number) =>
      newFetchRequestFetchPartition({ partition: 0, fetchOffset, partitionMaxBytes: MIB });
    const topic = (name: string, at: number) => ({ topic: name, topicId: ZERO_UUID, partitions: [partition(at)] });
    const send = (more: Partial<FetchRequest>) =>
      client.call(1, ApiKey.Fetch, 12, newFetchRequest({ maxWaitMs: 0, ...more }));
    const opened = send({ sessionEpoch: 0, topics: [topic("a", 0), topic("b", 0)] });
    expect(opened.sessionId).toBeGreaterThan(0);
    expect(opened.responses).toHaveLength(2);
    const { sessionId } = opened;
    expect(send({ sessionId, sessionEpoch: 1 }).responses).toEqual([]);
    client.produce("b", batchOf(10));
    const news = send({ sessionId, sessionEpoch: 2 });
    expect(news.responses.map(({ topic: name }) => name)).toEqual(["b"]);
    const moved = send({ sessionId, sessionEpoch: 3, topics: [topic("b", 1)] });
    expect(moved.responses).toEqual([]);
    client.produce("a", batchOf(10));
    const forgottenTopicsData = [{ topic: "a", topicId: ZERO_UUID, partitions: [0] }];
    expect(send({ sessionId, sessionEpoch: 4, forgottenTopicsData }).responses).toEqual([]);
    expect(errorFromCode(send({ sessionId, sessionEpoch: 9 }).errorCode).name).toBe("INVALID_FETCH_SESSION_EPOCH");
    const strange = sessionId === 5 ? 6 : 5;
    expect(errorFromCode(send({ sessionId: strange, sessionEpoch: 1 }).errorCode).name).toBe(
      "FETCH_SESSION_ID_NOT_FOUND",
    );
  });
});

describe("B39 reading from the nearest replica (KIP-392)", () => {
  const RACK_AWARE = { "replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector" };
  const RACKS = { 1: "a", 2: "b", 3: "b" };

  function racked(properties: Record<string, string> = RACK_AWARE, racks: Record<NodeId, string> = RACKS) {
    const cluster = new SmallCluster(properties, { racks });
    const client = new TestClient(cluster);
    client.createTopic("t", { replicas: [1, 2, 3] });
    expect(client.leaderOf("t")).toBe(1);
    client.produce("t", batchOf(10));
    return { cluster, client };
  }
  const known = (cluster: SmallCluster, client: TestClient, at: NodeId) =>
    cluster.until(() => client.logOf("t", at).highWatermark === 1, `broker ${at} to know what is committed`);

  test("B39 the leader names the in-sync replica in the consumer's rack and sends no records; that replica serves them", () => {
    const { cluster, client } = racked();
    const redirected = client.fetch("t", {}, { rackId: "b", maxWaitMs: 5_000, minBytes: MIB });
    expect(redirected).toMatchObject({ error: "NONE", highWatermark: 1 });
    expect(redirected.records).toHaveLength(0);
    const nearest = redirected.preferredReadReplica;
    expect([2, 3]).toContain(nearest);
    known(cluster, client, nearest);
    const served = client.fetch("t", {}, { rackId: "b", to: nearest });
    expect(served).toMatchObject({ error: "NONE", highWatermark: 1, preferredReadReplica: -1 });
    expect(baseOffsets(served.records)).toEqual([0]);
  });

  test.each([
    ["the leader is in the consumer's rack", "a", RACK_AWARE, 12],
    ["no replica is in the consumer's rack", "z", RACK_AWARE, 12],
    ["the consumer has no rack", "", RACK_AWARE, 12],
    ["no selector is set", "b", {}, 12],
    ["the client is too old for a redirect", "b", RACK_AWARE, 10],
  ] as const)("B39 the leader serves the fetch if %s", (_why, rackId, properties, apiVersion) => {
    const { client } = racked({ ...properties });
    const response = client.fetch("t", {}, { rackId, apiVersion });
    expect(response.preferredReadReplica).toBe(-1);
    expect(baseOffsets(response.records)).toEqual([0]);
  });

  test("B39 a replica outside the ISR is never preferred, and the leader serves if the rack has no other", () => {
    const { cluster, client } = racked(RACK_AWARE, { 1: "a", 2: "b", 3: "a" });
    const named = () => client.fetch("t", {}, { rackId: "b" }).preferredReadReplica;
    expect(named()).toBe(2);
    cluster.kill(2);
    cluster.until(() => named() === -1, "the leader to serve");
    expect(baseOffsets(client.fetch("t", {}, { rackId: "b" }).records)).toEqual([0]);
    cluster.restart(2);
    cluster.until(() => named() === 2, "the replica to be back");
  });

  test("B39 an offset that a replica does not have yet is read from the leader", () => {
    const { client } = racked();
    expect(client.fetch("t", { fetchOffset: 2 }, { rackId: "b" })).toMatchObject({
      error: "OFFSET_OUT_OF_RANGE",
      preferredReadReplica: -1,
    });
  });

  test("B39 a follower serves up to its high watermark, checks the epoch, and rejects consumers below v11", () => {
    const { cluster, client } = racked({});
    known(cluster, client, 2);
    expect(baseOffsets(client.fetch("t", {}, { to: 2 }).records)).toEqual([0]);
    expect(client.fetch("t", { fetchOffset: 1 }, { to: 2 }).records).toHaveLength(0);
    expect(client.fetch("t", { fetchOffset: 9 }, { to: 2 }).error).toBe("OFFSET_OUT_OF_RANGE");
    expect(client.fetch("t", { currentLeaderEpoch: 7 }, { to: 2 }).error).toBe("UNKNOWN_LEADER_EPOCH");
    expect(client.fetch("t", {}, { to: 2, apiVersion: 10 }).error).toBe("NOT_LEADER_OR_FOLLOWER");
  });

  test("B39 a fetch waits at a follower until the record is committed there", () => {
    const { cluster, client } = racked({});
    known(cluster, client, 2);
    const partitions = [newFetchRequestFetchPartition({ partition: 0, fetchOffset: 1, partitionMaxBytes: MIB })];
    const topics = [{ topic: "t", topicId: ZERO_UUID, partitions }];
    const request = newFetchRequest({ maxWaitMs: 30_000, minBytes: 1, topics });
    const waiting = cluster.send<ResponseOf<typeof ApiKey.Fetch>>(2, ApiKey.Fetch, request, 12);
    cluster.pass(1_000);
    expect(waiting.done).toBe(false);
    client.produce("t", batchOf(10));
    cluster.until(() => waiting.done, "the record");
    const response = waiting.body as ResponseOf<typeof ApiKey.Fetch>;
    expect(baseOffsets(response.responses[0]!.partitions[0]!.records)).toEqual([1]);
  });

  test.each([
    ["at once with a selector", RACK_AWARE, 2],
    ["only with the next response by default", {}, 1],
  ])("B39 F20 followers learn the high watermark %s", (_when, properties, expected) => {
    const { cluster, client } = racked(properties);
    cluster.pass(1_000);
    client.produce("t", batchOf(10));
    cluster.pass(20);
    expect([2, 3].map((id) => client.logOf("t", id).highWatermark)).toEqual([expected, expected]);
  });

  test("B39 the response can be encoded in every version", () => {
    const { client } = racked();
    for (let version = 4; version <= 18; version++) {
      const { id } = client.cluster.broker(1).image.topicsByName.get("t")!;
      const partitions = [newFetchRequestFetchPartition({ partition: 0, partitionMaxBytes: MIB })];
      const topics = [
        version >= 13 ? { topic: "", topicId: id, partitions } : { topic: "t", topicId: ZERO_UUID, partitions },
      ];
      const response = client.call(1, ApiKey.Fetch, version, newFetchRequest({ maxWaitMs: 0, rackId: "b", topics }));
      expect(() => encodeResponse(ApiKey.Fetch, version, 1, response)).not.toThrow();
    }
  });
});

describe("P11 leader epochs", () => {
  test("P11 Fetch and ListOffsets accept epoch -1 and the current one; an older one is FENCED, a newer one UNKNOWN", () => {
    const { cluster, client } = { ...oneLeader(1, {}) };
    const first = client.leaderOf("t");
    cluster.kill(first);
    cluster.until(() => ![first, -1].includes(client.leaderOf("t")), "another leader");
    cluster.until(() => client.produce("t", batchOf(1)).error === "NONE", "a write");
    const fetchWith = (currentLeaderEpoch: number) => client.fetch("t", { currentLeaderEpoch }).error;
    const listWith = (currentLeaderEpoch: number) => {
      const partitions = [{ partitionIndex: 0, currentLeaderEpoch, timestamp: -1 }];
      const request = newListOffsetsRequest({ replicaId: -1, topics: [{ name: "t", partitions }] });
      const { topics } = client.call(client.leaderOf("t"), ApiKey.ListOffsets, 7, request);
      return errorFromCode(topics[0]!.partitions[0]!.errorCode).name;
    };
    for (const send of [fetchWith, listWith])
      expect([-1, 0, 1, 2].map(send)).toEqual(["NONE", "FENCED_LEADER_EPOCH", "NONE", "UNKNOWN_LEADER_EPOCH"]);
  });
});
