/** The contract of `Consumer` with manual assignment. kafkajs writes the records and checks the commits. */
import { zstdCompressSync } from "node:zlib";
import { Admin, Consumer, type ConsumerBatch, type ConsumerOptions } from "@vitrine/kafka-client";
import { ApiKey, type FetchRequest } from "@vitrine/protocol/types";
import kafkajs, { type Message, type ProducerConfig } from "kafkajs";
import { compressFrameSync } from "lz4-napi";
import { compressSync } from "snappy";
import { expect, test, vi } from "vitest";
import { waitFor } from "../../../fixtures/cluster/cluster.ts";
import type { FailoverCases } from "./failover.ts";
import type { Target, TopicOptions } from "./target.ts";

const { CompressionCodecs, CompressionTypes, Partitioners } = kafkajs;
for (const [type, compress] of [
  [CompressionTypes.Snappy, (bytes: Buffer) => compressSync(bytes)],
  [CompressionTypes.LZ4, compressFrameSync],
  [CompressionTypes.ZSTD, zstdCompressSync],
] as const)
  CompressionCodecs[type] = () => ({ compress: async ({ buffer }: { buffer: Buffer }) => compress(buffer) });

function range(from: number, to: number): string[] {
  return Array.from({ length: to - from }, (_, index) => String(from + index));
}

function textOf(bytes: Uint8Array | null): string | null {
  return bytes === null ? null : Buffer.from(bytes).toString();
}

function valuesOf(batches: readonly ConsumerBatch[], partition = 0): (string | null)[] {
  return batches.flatMap((batch) => (batch.partition === partition ? batch.records.map((at) => textOf(at.value)) : []));
}

/** Polls until at least `count` records have arrived. */
async function read(consumer: Consumer, count: number, maxRecords = Infinity): Promise<ConsumerBatch[]> {
  const batches: ConsumerBatch[] = [];
  const deadline = performance.now() + 30_000;
  for (let received = 0; received < count;) {
    if (performance.now() > deadline) throw new Error(`received ${received} of ${count} records`);
    for (const batch of await consumer.poll({ timeoutMs: 1_000, maxRecords })) {
      batches.push(batch);
      received += batch.records.length;
    }
  }
  return batches;
}

function firstBatch(consumer: Consumer): Promise<ConsumerBatch> {
  return waitFor(async () => (await consumer.poll({ timeoutMs: 1_000 }))[0], { what: "a batch" });
}

/** A new topic with an engine, and clients that are closed on disposal. */
async function setUp(target: Target, options: TopicOptions = {}) {
  const topic = await target.createTopic("consumed", options);
  const engine = await target.openEngine();
  const stack = new AsyncDisposableStack();
  const connect = async (config: ProducerConfig) => {
    const producer = target.kafkajs.producer({ createPartitioner: Partitioners.DefaultPartitioner, ...config });
    await producer.connect();
    return stack.adopt(producer, () => producer.disconnect());
  };
  const producer = await connect({ retry: { retries: 20, maxRetryTime: 500 } });
  const admin = stack.adopt(target.kafkajs.admin(), (client) => client.disconnect());
  await admin.connect();
  const partitions = Array.from({ length: options.partitions ?? 1 }, (_, partition) => ({ topic, partition }));
  return {
    topic,
    engine,
    admin,
    partitions,
    first: partitions[0]!,
    connect,
    send: (messages: Message[], compression = CompressionTypes.None) => producer.send({ topic, messages, compression }),
    write: (values: readonly string[], partition = 0) =>
      producer.send({ topic, messages: values.map((value) => ({ partition, value })) }),
    assign(consumerOptions: ConsumerOptions = {}) {
      const consumer = stack.adopt(new Consumer(engine, consumerOptions), (opened) => opened.close());
      consumer.assign(partitions);
      return consumer;
    },
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}

export function testConsumer(target: () => Target): void {
  test.concurrent("CO1 small polls return every partition in order, and no offset is fetched twice", async () => {
    await using t = await setUp(target(), { partitions: 6 });
    for (const from of [0, 50])
      await Promise.all(t.partitions.map((at) => t.write(range(from, from + 50), at.partition)));
    const call = vi.spyOn(t.engine, "call");
    const consumer = t.assign();
    const batches = await read(consumer, 600, 7);
    expect(Math.max(...batches.map(({ records }) => records.length))).toBe(7);
    for (const { partition } of t.partitions) expect(valuesOf(batches, partition)).toEqual(range(0, 100));
    expect(consumer.positions().map(({ next }) => next.offset)).toEqual([100, 100, 100, 100, 100, 100]);
    expect(consumer.lag()).toBe(0);
    const offsets = call.mock.calls
      .flatMap(([apiKey, body]) => (apiKey === ApiKey.Fetch ? (body as FetchRequest).topics : []))
      .flatMap(({ partitions }) => partitions.map(({ fetchOffset }) => fetchOffset));
    expect(new Set(offsets).difference(new Set([50]))).toEqual(new Set([0, 100]));
  });

  test.concurrent("CO15 a backlog beside an idle partition does not starve another topic", async () => {
    // Each broker leads two partitions of the archive.
    await using archive = await setUp(target(), { partitions: 6 });
    await using bookings = await setUp(target());
    const { engine } = archive;
    await engine.loadTopics([archive.topic, bookings.topic]);
    const { leader } = engine.topic(bookings.topic)!.partitions[0]!;
    const busy = engine.topic(archive.topic)!.partitions.find((at) => at.leader === leader)!.partition;
    // A response has room for one of these.
    const large = ["x".repeat(40_000)];
    for (let count = 0; count < 12; count++) await archive.write(large, busy);
    for (let count = 0; count < 3; count++) await bookings.write(large);
    for (const prefetchBytes of [0, 1 << 20]) {
      const consumer = archive.assign({ prefetchBytes, fetchMaxBytes: 1 << 16 });
      consumer.assign([...archive.partitions, bookings.first]);
      for (const at of consumer.assignment()) consumer.seek(at, 0);
      const topics = (await read(consumer, 15, 1)).map(({ topic }) => topic);
      expect(topics.lastIndexOf(bookings.topic)).toBeLessThan(8);
      await consumer.close();
    }
  });

  test.concurrent("the coordinator is looked up once, and sees the client id", async () => {
    const [topic, groupId] = [await target().createTopic("named"), target().uniqueName("named")];
    const engine = await target().openEngine({ clientId: "billing" });
    await using stack = new AsyncDisposableStack();
    stack.adopt(new Consumer(engine, { groupId }), (opened) => opened.close()).subscribe([topic]);
    const admin = new Admin(await target().openEngine());
    const member = await waitFor(async () => (await admin.describeGroup(groupId)).members[0], { what: "the member" });
    expect(member.clientId).toBe("billing");
    const call = vi.spyOn(admin.engine, "call");
    for (let count = 0; count < 3; count++) await admin.fetchOffsets(groupId);
    expect(call.mock.calls.filter(([apiKey]) => apiKey === ApiKey.FindCoordinator).length).toBeLessThanOrEqual(1);
  });

  test.concurrent("CO3 seek discards the buffer, and can start inside a compressed batch", async () => {
    await using t = await setUp(target());
    await t.send(
      range(0, 20).map((value) => ({ value })),
      CompressionTypes.GZIP,
    );
    const consumer = t.assign();
    expect(valuesOf(await read(consumer, 2, 2))).toEqual(["0", "1"]);
    consumer.seek(t.first, 17);
    expect(valuesOf(await read(consumer, 3))).toEqual(["17", "18", "19"]);
    consumer.seek(t.first, "earliest");
    expect(valuesOf(await read(consumer, 1, 1))).toEqual(["0"]);
    consumer.seek(t.first, "latest");
    while (consumer.position(t.first) === null) expect(await consumer.poll({ timeoutMs: 50 })).toEqual([]);
    await t.write(["new"]);
    expect(valuesOf(await read(consumer, 1))).toEqual(["new"]);
    expect(() => consumer.seek({ topic: t.topic, partition: 9 }, 0)).toThrow("is not assigned");
  });

  test.concurrent("CO4 a paused partition holds back neither the others nor its own records", async () => {
    await using t = await setUp(target(), { partitions: 4 });
    await t.write(range(0, 5));
    const consumer = t.assign({ prefetchBytes: 1 });
    expect(valuesOf(await read(consumer, 1, 1))).toEqual(["0"]);
    consumer.pause([t.first]);
    await Promise.all([t.write(["5"]), t.write(["a"], 1), t.write(["b"], 2), t.write(["c"], 3)]);
    expect((await read(consumer, 3)).map(({ partition }) => partition).toSorted((a, b) => a - b)).toEqual([1, 2, 3]);
    expect(consumer.position(t.first)?.offset).toBe(1);
    consumer.resume([t.first]);
    expect(valuesOf(await read(consumer, 5))).toEqual(range(1, 6));
  });

  test.concurrent("CO2 read_committed skips aborted transactions and stops before an open one", async () => {
    await using t = await setUp(target());
    const begin = async () => {
      const retry = { retries: 20, maxRetryTime: 500 };
      return (await t.connect({ transactionalId: target().uniqueName("writer"), retry })).transaction();
    };
    const [aborted, committed, open] = await Promise.all([begin(), begin(), begin()]);
    const writes = [
      [aborted, "a1"],
      [committed, "c1"],
      [aborted, "a2"],
      [committed, "c2"],
      [open, "o"],
    ] as const;
    for (const [transaction, value] of writes) await transaction.send({ topic: t.topic, messages: [{ value }] });
    await Promise.all([aborted.abort(), committed.commit()]);
    await t.write(["plain"]);
    const all = await read(t.assign({ isolation: "uncommitted" }), 6);
    expect(valuesOf(all)).toEqual(["a1", "c1", "a2", "c2", "o", "plain"]);
    const consumer = t.assign({ isolation: "committed" });
    expect(valuesOf(await read(consumer, 2))).toEqual(["c1", "c2"]);
    expect(consumer.position(t.first)?.offset).toBe(4);
    await open.abort();
    expect(valuesOf(await read(consumer, 1))).toEqual(["plain"]);
    // Six records and three markers.
    while (consumer.position(t.first)!.offset < 9) expect(await consumer.poll({ timeoutMs: 100 })).toEqual([]);
  });

  test.concurrent("keys, values, headers and timestamps of every codec are preserved", async () => {
    await using t = await setUp(target(), { configs: { "retention.ms": "-1" } });
    const binary = Buffer.from([0, 255, 128, 10]);
    const messages = [
      { key: null, value: binary, timestamp: "1", headers: { twice: ["a", "b"], é: "" } },
      { key: "", value: null, timestamp: "1700000000000" },
      { key: binary, value: "🙂".repeat(50_000), timestamp: "5" },
    ];
    const { None, GZIP, Snappy, LZ4, ZSTD } = CompressionTypes;
    for (const codec of [None, GZIP, Snappy, LZ4, ZSTD]) await t.send(messages, codec);
    // Smaller than any batch, which the leader must return anyway (KIP-74).
    const batches = await read(t.assign({ fetchMaxBytes: 100 }), 15);
    expect(batches.map(({ compression }) => compression)).toEqual(["none", "gzip", "snappy", "lz4", "zstd"]);
    for (const { records } of batches) {
      const hex = (bytes: Uint8Array | string | null) => bytes && Buffer.from(bytes).toString("hex");
      expect(records.map(({ key, value, timestampMs }) => [hex(key), hex(value), String(timestampMs)])).toEqual(
        messages.map(({ key, value, timestamp }) => [hex(key), hex(value), timestamp]),
      );
      expect(records[0]!.headers.map(({ key, value }) => `${key}=${textOf(value)}`)).toEqual([
        "twice=a",
        "twice=b",
        "é=",
      ]);
    }
  });

  test.concurrent("a compacted topic is read across its gaps, also from a removed offset", async () => {
    const configs = { "cleanup.policy": "compact", "segment.ms": "100", "min.cleanable.dirty.ratio": "0" };
    await using t = await setUp(target(), { configs });
    await t.send(
      range(0, 30).map((value) => ({ key: `k${Number(value) % 3}`, value })),
      CompressionTypes.GZIP,
    );
    const consumer = t.assign();
    const readCompacted = async () => {
      // The active segment is never compacted, and only a write rolls it.
      await t.send([{ key: "roll", value: "roll" }]);
      consumer.seek(t.first, 5);
      const records = (await read(consumer, 3)).flatMap((batch) => batch.records).slice(0, 3);
      return records[0]!.offset === 5 ? null : records.map(({ offset, value }) => `${offset}=${textOf(value)}`);
    };
    expect(await waitFor(readCompacted, { what: "compaction" })).toEqual(["27=27", "28=28", "29=29"]);
  });

  test.concurrent("CO6 a position outside the log is reset and reported, or fails without a policy", async () => {
    await using t = await setUp(target());
    await t.write(range(0, 10));
    await new Admin(t.engine).deleteRecords(t.first, 4);
    const resetFrom = async (offset: number, offsetReset: "earliest" | "latest" | "none") => {
      const consumer = t.assign({ offsetReset });
      consumer.seek(t.first, offset);
      const { reset, next } = await firstBatch(consumer);
      return [reset?.reason, next.offset];
    };
    expect(await resetFrom(1, "latest")).toEqual(["retention", 4]);
    expect(await resetFrom(99, "earliest")).toEqual(["beyond_end", 4]);
    expect(await resetFrom(99, "latest")).toEqual(["beyond_end", 10]);
    const strict = t.assign({ offsetReset: "none" });
    strict.seek(t.first, 99);
    await expect(read(strict, 1)).rejects.toMatchObject({ failure: { error: "OFFSET_OUT_OF_RANGE", end: 10 } });
    strict.seek(t.first, 9);
    expect(valuesOf(await read(strict, 1))).toEqual(["9"]);
    const uncommitted = t.assign({ offsetReset: "none", groupId: target().uniqueName("empty") });
    await expect(read(uncommitted, 1)).rejects.toThrow("has no committed offset");
  });

  test.concurrent("CO7 a position beyond the end of its leader epoch is reported and moves back", async () => {
    await using t = await setUp(target());
    await t.write(range(0, 5));
    const consumer = t.assign({ offsetReset: "latest" });
    consumer.seek(t.first, 0);
    const { next } = (await read(consumer, 5)).at(-1)!;
    // As if an earlier leader had returned three more records, which the log has since lost.
    consumer.seek(t.first, { ...next, offset: 8 });
    const batch = await firstBatch(consumer);
    expect(batch).toMatchObject({ reset: { reason: "truncated", from: { offset: 8 } }, next: { offset: 5 } });
    await t.write(["5"]);
    expect(valuesOf(await read(consumer, 1))).toEqual(["5"]);
  });

  test.concurrent("CO8 CO14 a recreated topic is read from its start, and old positions are not committed", async () => {
    await using t = await setUp(target());
    await t.write(range(0, 2));
    const consumer = t.assign({ groupId: target().uniqueName("recreated"), verifyTopicIds: true });
    const before = await read(consumer, 2);
    const admin = new Admin(t.engine);
    await admin.deleteTopic(t.topic);
    await admin.createTopic({ name: t.topic, partitions: 1, replicationFactor: 3, configs: {} });
    await t.write(["a", "b", "c"]);
    const after = await read(consumer, 3);
    expect([after[0]!.reset?.reason, valuesOf(after)]).toEqual(["topic_recreated", ["a", "b", "c"]]);
    expect(await consumer.commit(before)).toEqual([]);
  });

  test.concurrent("commits are shared with other clients, and a new consumer resumes at them", async () => {
    await using t = await setUp(target(), { partitions: 2 });
    await Promise.all([t.write(range(0, 10)), t.write(range(0, 10), 1)]);
    const groupId = target().uniqueName("shared");
    const consumer = t.assign({ groupId });
    expect(await consumer.committed(t.partitions)).toEqual([]);
    await read(consumer, 20);
    await consumer.commit();
    await consumer.commit([{ ...t.first, offset: 7, leaderEpoch: -1, metadata: "naïve" }]);
    const [stored] = await t.admin.fetchOffsets({ groupId, topics: [t.topic] });
    expect(stored!.partitions.toSorted((a, b) => a.partition - b.partition)).toEqual([
      { partition: 0, offset: "7", metadata: "naïve" },
      { partition: 1, offset: "10", metadata: null },
    ]);
    expect(await consumer.committed([t.first])).toMatchObject([{ offset: 7, metadata: "naïve" }]);
    expect(valuesOf(await read(t.assign({ groupId }), 3))).toEqual(["7", "8", "9"]);
  });

  test.concurrent("CO13 without prefetching, one poll without a timeout sees all leaders", async () => {
    await using t = await setUp(target(), { partitions: 3 });
    await Promise.all(t.partitions.map(({ partition }) => t.write(["first"], partition)));
    const consumer = t.assign({ prefetchBytes: 0 });
    await read(consumer, 3);
    await Promise.all(t.partitions.map(({ partition }) => t.write(["a", "b"], partition)));
    expect((await consumer.poll({ timeoutMs: 0, maxRecords: 5 })).flatMap(({ records }) => records)).toHaveLength(5);
    expect([consumer.pollBuffered(), consumer.lag()]).toEqual([[], 1]);
    expect((await consumer.poll({ timeoutMs: 0 })).flatMap((batch) => valuesOf([batch], batch.partition))).toEqual([
      "b",
    ]);
  });

  test.concurrent("CO11 no record is returned until onAssigned has finished, so it can seek", async () => {
    await using t = await setUp(target());
    await t.write(range(0, 5));
    const consumer = new Consumer(t.engine, { groupId: target().uniqueName("restoring") });
    await using _closing = { [Symbol.asyncDispose]: () => consumer.close() };
    const restored = Promise.withResolvers<number>();
    consumer.subscribe([t.topic], { onAssigned: async () => consumer.seek(t.first, await restored.promise) });
    while (consumer.assignment().length === 0) expect(await consumer.poll({ timeoutMs: 50 })).toEqual([]);
    expect(await consumer.poll({ timeoutMs: 200 })).toEqual([]);
    restored.resolve(3);
    expect(valuesOf(await read(consumer, 2))).toEqual(["3", "4"]);
  });

  test.concurrent("a signal and close end a waiting poll, and a closed consumer rejects the next one", async () => {
    await using t = await setUp(target());
    const consumer = t.assign({ prefetchBytes: 0 });
    const stop = new AbortController();
    const aborted = consumer.poll({ timeoutMs: Infinity, signal: stop.signal });
    stop.abort();
    expect(await aborted).toEqual([]);
    const waiting = consumer.poll({ timeoutMs: Infinity });
    await consumer.close();
    expect(await waiting).toEqual([]);
    await expect(consumer.poll({ timeoutMs: 0 })).rejects.toThrow("the consumer is closed");
  });
}

export const CONSUMER_FAILOVER: FailoverCases = {
  async "a consumer reads every record once and in order although a leader dies"(target, killedBroker) {
    const t = await setUp(target, { partitions: 3 });
    const write = (values: string[]) => Promise.all(t.partitions.map(({ partition }) => t.write(values, partition)));
    await write(range(0, 10));
    const consumer = t.assign();
    const before = await read(consumer, 15, 15);
    return async () => {
      await using _clients = t;
      const reading = read(consumer, 60 - before.reduce((sum, { records }) => sum + records.length, 0));
      // kafkajs is not idempotent here, so it writes only once the new leaders are known.
      const hasFailedOver = () =>
        t.engine.topic(t.topic)!.partitions.every(({ leader }) => ![-1, killedBroker].includes(leader));
      await waitFor(hasFailedOver, { what: "new leaders" });
      await write(range(10, 20));
      const batches = [...before, ...(await reading)];
      for (const { partition } of t.partitions) expect(valuesOf(batches, partition)).toEqual(range(0, 20));
      expect(batches.filter(({ reset }) => reset !== null)).toEqual([]);
    };
  },
};
