import { errorFromCode, ZERO_UUID } from "@vitrine/core";
import { buildBatch, readRecords } from "@vitrine/protocol";
import { splitBatches } from "@vitrine/protocol/batch";
import {
  ApiKey,
  newAddOffsetsToTxnRequest,
  newProduceRequest,
  newWriteTxnMarkersRequest,
} from "@vitrine/protocol/types";
import { beforeAll, describe, expect, test } from "vitest";
import { GroupClient } from "./group-client.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";
import { TransactionalClient } from "./transactional-client.ts";

let cluster: SmallCluster;
let client: TestClient;
let topicCount = 0;
beforeAll(() => {
  cluster = new SmallCluster();
  client = new TestClient(cluster);
});

function newTopic(): string {
  const name = `t${++topicCount}`;
  client.createTopic(name);
  return name;
}

/** What a consumer with `read_committed` delivers. */
function committed(topic: string): string[] {
  const values: string[] = [];
  const { records, abortedTransactions, lastStableOffset } = client.fetch(topic, {}, { isolationLevel: 1 });
  const { batches } = splitBatches(records ?? new Uint8Array());
  const aborted = [...(abortedTransactions ?? [])];
  const skipped = new Set<number>();
  for (const { bytes, meta } of batches) {
    expect(meta.lastOffset).toBeLessThan(lastStableOffset);
    while (aborted[0] && aborted[0].firstOffset <= meta.lastOffset) skipped.add(aborted.shift()!.producerId);
    if (meta.isControl) skipped.delete(meta.producerId);
    else if (!(meta.isTransactional && skipped.has(meta.producerId)))
      for (const { value } of readRecords(bytes)) values.push(new TextDecoder().decode(value!));
  }
  return values;
}

const settled = (producer: TransactionalClient) =>
  cluster.until(() => producer.state().startsWith("Complete"), "all markers to be written");

describe.each([
  ["transactions v2", 2],
  ["the older flow", 1],
] as const)("%s", (_name, version) => {
  test("committed records become visible in all partitions, and aborted ones never do (B80 B81 B84)", () => {
    const [a, b] = [newTopic(), newTopic()];
    const producer = new TransactionalClient(cluster, `both-${version}`, version);
    expect(producer.init()).toBe("NONE");
    expect([producer.write(a, "1", "2"), producer.write(b, "3")]).toEqual(["NONE", "NONE"]);
    expect([committed(a), committed(b)]).toEqual([[], []]);
    expect(producer.end(true)).toBe("NONE");
    settled(producer);
    expect([committed(a), committed(b)]).toEqual([["1", "2"], ["3"]]);
    expect([producer.write(a, "4"), producer.end(false), producer.write(a, "5"), producer.end(true)]).toEqual(
      Array.from({ length: 4 }, () => "NONE"),
    );
    settled(producer);
    expect(committed(a)).toEqual(["1", "2", "5"]);
    expect(client.values(a)).toContain("4");
  });

  test("B85 offsets take effect with the transaction", () => {
    const topic = newTopic();
    const group = new GroupClient(cluster, `g-${version}`);
    const producer = new TransactionalClient(cluster, `offsets-${version}`, version);
    producer.init();
    group.coordinator();
    expect(producer.commitOffset(group.groupId, topic, 7)).toBe("NONE");
    expect(group.fetch(topic).offset).toBe(-1);
    expect(group.fetch(topic, true).error).toBe("UNSTABLE_OFFSET_COMMIT");
    expect(producer.end(true)).toBe("NONE");
    settled(producer);
    expect(group.fetch(topic, true)).toMatchObject({ error: "NONE", offset: 7 });
    expect([producer.commitOffset(group.groupId, topic, 9), producer.end(false)]).toEqual(["NONE", "NONE"]);
    settled(producer);
    expect(group.fetch(topic, true)).toMatchObject({ error: "NONE", offset: 7 });
  });

  test("a second producer with the same transactional id fences the first and aborts its transaction", () => {
    const topic = newTopic();
    const [first, second] = [1, 2].map(() => new TransactionalClient(cluster, `fenced-${version}`, version));
    first!.init();
    expect(first!.write(topic, "lost")).toBe("NONE");
    expect(second!.init()).toBe("NONE");
    expect(first!.write(topic, "late")).toBe("INVALID_PRODUCER_EPOCH");
    expect(first!.end(true)).toMatch(/PRODUCER_FENCED|INVALID_PRODUCER_EPOCH/);
    expect([second!.write(topic, "kept"), second!.end(true)]).toEqual(["NONE", "NONE"]);
    settled(second!);
    expect(committed(topic)).toEqual(["kept"]);
  });
});

describe("partition verification", () => {
  const write = (
    topic: string,
    transactionalId: string | null,
    producerId: number,
    apiVersion: number,
    baseSequence = 0,
  ) => {
    const value = new TextEncoder().encode("x");
    const records = buildBatch([{ key: null, value, timestampMs: 1 }], {
      producerId,
      producerEpoch: 0,
      baseSequence,
      isTransactional: true,
    });
    const topicData = [{ name: topic, topicId: ZERO_UUID, partitionData: [{ index: 0, records }] }];
    const request = newProduceRequest({ transactionalId, acks: -1, timeoutMs: 1_000, topicData });
    const { responses } = client.call(client.leaderOf(topic), ApiKey.Produce, apiVersion, request);
    return errorFromCode(responses[0]!.partitionResponses[0]!.errorCode).name;
  };

  test("B81 B87 a transactional write needs a transaction that the coordinator knows", () => {
    const topic = newTopic();
    const producer = new TransactionalClient(cluster, "known", 1);
    producer.init();
    expect(write(topic, null, producer.producerId, 11)).toBe("TRANSACTIONAL_ID_AUTHORIZATION_FAILED");
    expect(write(topic, "known", producer.producerId, 11)).toBe("TRANSACTION_ABORTABLE");
    expect(write(topic, "known", producer.producerId, 10)).toBe("INVALID_TXN_STATE");
    expect(write(topic, "known", 999_999, 11)).toBe("INVALID_PRODUCER_ID_MAPPING");
    expect(client.values(topic)).toEqual([]);
  });

  test("B89 no batch overtakes a rejected earlier one, and transactions v2 start at sequence 0", () => {
    const topic = newTopic();
    const older = new TransactionalClient(cluster, "older", 1);
    older.init();
    const writeOlder = (sequence: number) => write(topic, "older", older.producerId, 11, sequence);
    expect(writeOlder(3)).toBe("TRANSACTION_ABORTABLE");
    expect(older.addPartition(topic)).toBe("NONE");
    expect([4, 3, 4].map(writeOlder)).toEqual(["OUT_OF_ORDER_SEQUENCE_NUMBER", "NONE", "NONE"]);
    const newer = new TransactionalClient(cluster, "newer");
    newer.init();
    const writeNewer = (sequence: number) => write(topic, "newer", newer.producerId, 12, sequence);
    expect([1, 0, 1].map(writeNewer)).toEqual(["OUT_OF_ORDER_SEQUENCE_NUMBER", "NONE", "NONE"]);
  });

  test("B89 the same holds for a producer that has only a marker in the partition", () => {
    const topic = newTopic();
    const producer = new TransactionalClient(cluster, "marker-only", 1);
    producer.init();
    expect([producer.addPartition(topic), producer.end(false)]).toEqual(["NONE", "NONE"]);
    settled(producer);
    const writeAt = (sequence: number) => write(topic, "marker-only", producer.producerId, 11, sequence);
    expect([writeAt(0), producer.addPartition(topic)]).toEqual(["TRANSACTION_ABORTABLE", "NONE"]);
    expect([1, 0, 1].map(writeAt)).toEqual(["OUT_OF_ORDER_SEQUENCE_NUMBER", "NONE", "NONE"]);
  });

  test("B40 a cluster's first offset commit can be transactional, and needs no retry", () => {
    const fresh = new SmallCluster();
    const producer = new TransactionalClient(fresh, "first", 1);
    producer.init();
    const { transactionalId, producerId, producerEpoch } = producer;
    const request = newAddOffsetsToTxnRequest({ transactionalId, producerId, producerEpoch, groupId: "g" });
    const reply = new TestClient(fresh).call(producer.coordinator(), ApiKey.AddOffsetsToTxn, 3, request);
    expect(errorFromCode(reply.errorCode).name).toBe("NONE");
    expect(producer.state()).toBe("Ongoing");
  });

  test("B86 an operator can end a hanging transaction", () => {
    const topic = newTopic();
    const producer = new TransactionalClient(cluster, "hangs");
    producer.init();
    producer.write(topic, "x");
    const { producerId, producerEpoch } = producer;
    const marker = {
      producerId,
      producerEpoch,
      transactionResult: false,
      coordinatorEpoch: 100,
      transactionVersion: 0,
      topics: [{ name: topic, partitionIndexes: [0, 5] }],
    };
    const request = newWriteTxnMarkersRequest({ markers: [marker] });
    const { markers } = client.call(client.leaderOf(topic), ApiKey.WriteTxnMarkers, 1, request);
    const codes = markers[0]!.topics[0]!.partitions.map(({ errorCode }) => errorFromCode(errorCode).name);
    expect(codes).toEqual(["NONE", "UNKNOWN_TOPIC_OR_PARTITION"]);
    expect(committed(topic)).toEqual([]);
    expect(client.fetch(topic, {}, { isolationLevel: 1 })).toMatchObject({ lastStableOffset: 2, highWatermark: 2 });
  });
});

describe("B84 broker failures", () => {
  test.each(["coordinator", "leader"] as const)("a decided transaction completes when its %s dies", (who) => {
    const own = new SmallCluster();
    const reader = new TestClient(own);
    for (const name of ["a", "b"]) reader.createTopic(name);
    const producer = new TransactionalClient(own, "tx");
    producer.init();
    expect([producer.write("a", "1"), producer.write("b", "2")]).toEqual(["NONE", "NONE"]);
    expect(producer.end(true)).toBe("NONE");
    own.kill(who === "coordinator" ? producer.coordinator() : reader.leaderOf("a"));
    own.until(() => producer.state() === "CompleteCommit", "the transaction to be complete");
    for (const name of ["a", "b"]) {
      const { lastStableOffset, highWatermark } = reader.fetch(name, {}, { isolationLevel: 1 });
      // A retried marker may be in the log twice.
      expect(highWatermark).toBeGreaterThanOrEqual(2);
      expect(lastStableOffset).toBe(highWatermark);
    }
    expect([producer.write("a", "3"), producer.end(true)]).toEqual(["NONE", "NONE"]);
  });
});
