import { type NodeId, Offset, ZERO_UUID } from "@vitrine/core";
import { buildBatch, buildControlBatch } from "@vitrine/protocol";
import { isBatchError, readBatchMetadata, splitBatches } from "@vitrine/protocol/batch";
import {
  ApiKey,
  newFetchRequest,
  newFetchRequestFetchPartition,
  newListOffsetsRequest,
  newListOffsetsRequestListOffsetsPartition,
  type ResponseOf,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

const PRODUCER = { producerId: 7, producerEpoch: 0, isTransactional: true };
const TIME_MS = 1_700_000_000_000;
const plain = () => buildBatch([{ key: null, value: Buffer.from("plain"), timestampMs: TIME_MS }]);

type Fetched = ResponseOf<typeof ApiKey.Fetch>;

/** A topic on three brokers, with a function that writes transactional batches directly to its log. */
function begin(tailBytesMax: number) {
  const cluster = new SmallCluster({}, { tailBytesMax });
  const client = new TestClient(cluster);
  client.createTopic("t", { partitions: 1 });
  const leader = client.leaderOf("t");
  const log = [...cluster.nodes.get(leader)!.store.logs.values()].find(({ descriptor: it }) => it.topicName === "t")!;
  const write = (bytes: Uint8Array) => {
    const meta = readBatchMetadata(bytes);
    if (isBatchError(meta)) throw new Error(meta.message);
    const at = { baseOffset: log.logEndOffset, lastOffset: log.logEndOffset, leaderEpoch: log.epochs.latestEpoch };
    new DataView(bytes.buffer, bytes.byteOffset).setBigInt64(0, BigInt(at.baseOffset));
    new DataView(bytes.buffer, bytes.byteOffset).setInt32(12, at.leaderEpoch);
    log.append({ meta: { ...meta, ...at }, bytes });
  };
  const fetch = (to: NodeId, fetchOffset: number, isolationLevel: number, maxWaitMs = 0) => {
    const partitions = [newFetchRequestFetchPartition({ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 })];
    const topics = [{ topic: "t", topicId: ZERO_UUID, partitions }];
    return cluster.send<Fetched>(
      to,
      ApiKey.Fetch,
      newFetchRequest({ isolationLevel, maxWaitMs, minBytes: 1, topics }),
      12,
    );
  };
  const summaryOf = (response: ReturnType<typeof fetch>) => {
    cluster.until(() => response.done, "an answer");
    const { errorCode, records, highWatermark, lastStableOffset, abortedTransactions } = (response.body as Fetched)
      .responses[0]!.partitions[0]!;
    expect(errorCode).toBe(0);
    const offsets = splitBatches(records ?? new Uint8Array()).batches.map(({ meta }) => meta.baseOffset as number);
    return { offsets, highWatermark, lastStableOffset, aborted: abortedTransactions };
  };
  return { cluster, client, leader, log, write, fetch, summaryOf };
}

test.each([0, 1 << 20])(
  "B49 aborted transactions are ordered by their first batch in the response (%i bytes in memory)",
  (tailBytesMax) => {
    const { client, leader, write, fetch, summaryOf } = begin(tailBytesMax);
    const records = [{ key: null, value: Buffer.from("x"), timestampMs: TIME_MS }];
    const send = (producerId: number, baseSequence: number) =>
      write(buildBatch(records, { ...PRODUCER, producerId, baseSequence }));
    const abort = (producerId: number) =>
      write(buildControlBatch([{ type: "ABORT", coordinatorEpoch: 0 }], TIME_MS, { ...PRODUCER, producerId }));
    send(7, 0);
    send(8, 0);
    send(9, 0);
    send(8, 1);
    abort(9);
    abort(7);
    send(7, 1);
    abort(8);
    abort(7);
    client.produce("t", plain());
    const listedFrom = (offset: number) =>
      summaryOf(fetch(leader, offset, 1)).aborted!.map(({ producerId, firstOffset }) => `${producerId}@${firstOffset}`);
    expect(listedFrom(0)).toEqual(["7@0", "8@1", "9@2", "7@6"]);
    expect(listedFrom(1)).toEqual(["8@1", "9@2", "7@0", "7@6"]);
    expect(listedFrom(2)).toEqual(["9@2", "8@1", "7@0", "7@6"]);
    expect(listedFrom(5)).toEqual(["7@0", "7@6", "8@1"]);
  },
);

test.each([0, 1 << 20])(
  "B49 read_committed stops at the oldest open transaction, and lists aborted ones (%i bytes in memory)",
  (tailBytesMax) => {
    const { cluster, client, leader, log, write, fetch, summaryOf } = begin(tailBytesMax);
    client.produce("t", plain());
    write(buildBatch([{ key: null, value: Buffer.from("x"), timestampMs: TIME_MS }], { ...PRODUCER, baseSequence: 0 }));
    client.produce("t", plain());
    const open = { highWatermark: 3, lastStableOffset: 1, aborted: [] };
    expect(summaryOf(fetch(leader, 0, 1))).toEqual({ offsets: [0], ...open });
    expect(summaryOf(fetch(leader, 0, 0))).toEqual({ offsets: [0, 1, 2], ...open, aborted: null });
    const shown = [...cluster.broker(leader).observer.partitions()].find(({ topic }) => topic === "t");
    expect(shown).toMatchObject({ highWatermark: 3, lastStableOffset: 1 });

    const latest = (isolationLevel: number, timestamp = -1) => {
      const partitions = [newListOffsetsRequestListOffsetsPartition({ partitionIndex: 0, timestamp })];
      const body = newListOffsetsRequest({ replicaId: -1, isolationLevel, topics: [{ name: "t", partitions }] });
      return client.call(leader, ApiKey.ListOffsets, 7, body).topics[0]!.partitions[0]!.offset;
    };
    expect([latest(0), latest(1), latest(0, TIME_MS), latest(1, TIME_MS + 1)]).toEqual([3, 1, 0, -1]);
    const topics = [{ name: "t", partitionIndexes: [0] }];
    const [described] = client.call(leader, ApiKey.DescribeProducers, 0, { topics }).topics[0]!.partitions;
    expect(described!.activeProducers).toMatchObject([
      { producerId: 7, currentTxnStartOffset: 1, coordinatorEpoch: -1 },
    ]);

    const sleeping = fetch(leader, 1, 1, 5_000);
    cluster.pass(100);
    expect(sleeping.done).toBe(false);
    write(buildControlBatch([{ type: "ABORT", coordinatorEpoch: 4 }], TIME_MS, { ...PRODUCER, producerEpoch: 1 }));
    client.produce("t", plain());
    const aborted = [{ producerId: 7, firstOffset: Offset(1) }];
    const decided = { highWatermark: 5, lastStableOffset: 5, aborted };
    expect(summaryOf(sleeping)).toEqual({ offsets: [1, 2, 3, 4], ...decided });
    expect(summaryOf(fetch(leader, 4, 1))).toEqual({ offsets: [4], ...decided, aborted: [] });

    const follower = leader === 1 ? 2 : 1;
    const copy = cluster.nodes.get(follower)!.store.logs.get(log.descriptor.key)!;
    cluster.until(() => copy.highWatermark === 5, "the follower to catch up");
    expect(summaryOf(fetch(follower, 0, 1))).toEqual({ offsets: [0, 1, 2, 3, 4], ...decided });
  },
);
