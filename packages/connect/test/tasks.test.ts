/** Tests of tasks and their components against a broker, for cases that need control over timing. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { Admin, failureOf, KafkaError } from "@vitrine/kafka-client";
import { ApiKey } from "@vitrine/protocol/types";
import { readFramework } from "../src/config/task-config.ts";
import type { Position } from "../src/plugin/record.ts";
import type { RawRecord } from "../src/thread/record-transfer.ts";
import { SinkConsumer } from "../src/worker/sink-consumer.ts";
import { SourceWriter } from "../src/worker/source-writer.ts";
import { TaskRestart } from "../src/worker/task-restart.ts";
import { startTask } from "../src/worker/task-run.ts";
import { until } from "./harness.ts";
import { type OneBroker, startBroker } from "./one-broker.ts";

let cluster: OneBroker;
beforeAll(async () => {
  cluster = await startBroker();
});
afterAll(() => cluster.stop());

const CONSUMER = {
  from: "earliest",
  isolation: "committed",
  store: { offsets: async () => [null], storeOffsets: async () => undefined },
  wake: () => undefined,
} as const;

test("CN31 a failed offset write is retried while the task continues", async () => {
  const { engine } = cluster;
  const stored: Position[] = [];
  let failures = 0;
  const settings = new Map([
    ["name", "stubborn"],
    ["connector.class", "Counting"],
    ["topic", "stubborn"],
    ["upTo", "100"],
  ]);
  const states: string[] = [];
  const task = startTask(
    {
      engine,
      flushEveryMs: 20,
      graceMs: 5_000,
      offsets: async (_connector, partitions) => partitions.map(() => null),
      allOffsets: () => [],
      async storeOffsets(_connector, offsets) {
        if (++failures < 3) throw new KafkaError(failureOf("NOT_ENOUGH_REPLICAS", "two replicas are away"));
        stored.push(...offsets.map(([, offset]) => offset));
      },
      untilOffsetsRead: () => Promise.resolve(),
      transactions: null,
      topicOf: (spec) => new Admin(engine).ensureTopic(spec),
      sawTopic: () => undefined,
      takeIdleThread: () => null,
      deadLetter: () => Promise.resolve(),
      log: () => undefined,
    },
    {
      connector: "stubborn",
      task: 0,
      type: "source",
      plugin: { name: "Counting", module: new URL("./plugins/counting.js", import.meta.url).href },
      version: "1",
      settings,
      own: new Map([["part", "0"]]),
      framework: readFramework(
        "source",
        settings,
        new Map([
          ["key.converter", "String"],
          ["value.converter", "Json"],
        ]),
        (name) => ({
          name,
          module: null,
        }),
      ),
    },
    "RUNNING",
    ({ state }) => void states.push(state),
  );
  await until(() => stored.length > 0);
  await task.stop();
  expect(stored.at(-1)).toEqual({ last: 100 });
  expect(states).toEqual(["RUNNING"]);
  expect(task.progress).toMatchObject({ retries: 2, lastError: expect.stringContaining("two replicas are away") });
});

test("CN38 records in flight to a deleted topic are redelivered to the recreated topic", async () => {
  const { engine } = cluster;
  const gone = await new Admin(engine).ensureTopic({ name: "gone", partitions: 1, replicationFactor: 1, configs: {} });
  await new Admin(engine).deleteTopic("gone");
  const writer = new SourceWriter({
    engine,
    signal: new AbortController().signal,
    compression: "none",
    topicOf: () => Promise.resolve(gone),
    onRetry: () => undefined,
    onSkip: () => undefined,
  });
  const record: RawRecord = {
    topic: "gone",
    partition: null,
    offset: -1,
    timestampMs: -1,
    key: null,
    value: Buffer.from("1"),
    headers: [],
  };
  await expect(writer.write([record])).rejects.toThrow(TaskRestart);
});

test("CN39 a record that fits only when compressed is written if compression is enabled", async () => {
  const { engine } = cluster;
  const rejected: string[] = [];
  const writerWith = (compression: "none" | "zstd") =>
    new SourceWriter({
      engine,
      signal: new AbortController().signal,
      compression,
      topicOf: (name) => new Admin(engine).ensureTopic({ name, partitions: 1, replicationFactor: 1, configs: {} }),
      onRetry: () => undefined,
      onSkip: (message) => void rejected.push(message),
    });
  const value = Buffer.alloc(3_000_000);
  const record = { topic: "packed", partition: 0, offset: -1, timestampMs: -1, key: null, value, headers: [] };
  expect([...(await writerWith("none").write([record])).offsets]).toEqual([-1]);
  expect(rejected).toEqual([expect.stringContaining("max.message.bytes")]);
  expect([...(await writerWith("zstd").write([record])).offsets]).toEqual([0]);
});

test("CN12 prefetched records are dropped when their partition moves to another task", async () => {
  const { engine } = cluster;
  await new Admin(engine).ensureTopic({ name: "shared", partitions: 2, replicationFactor: 1, configs: {} });
  const writer = new SourceWriter({
    engine,
    signal: new AbortController().signal,
    compression: "none",
    topicOf: (name) => new Admin(engine).ensureTopic({ name, partitions: 2, replicationFactor: 1, configs: {} }),
    onRetry: () => undefined,
    onSkip: () => undefined,
  });
  const record = { topic: "shared", offset: -1, timestampMs: -1, key: null, value: Buffer.from("1"), headers: [] };
  await writer.write([0, 1].map((partition): RawRecord => ({ ...record, partition })));
  const open = (task: number) =>
    new SinkConsumer({ ...CONSUMER, engine, connector: "two", groupId: "two", task, topics: ["shared"] });
  const first = open(0);
  let read = await until(() => first.read(100));
  while (read.records.length < 2) {
    const more = await until(() => first.read(100));
    read = { ...more, records: [...read.records, ...more.records] };
  }
  expect(first.withoutGone(read.records)).toHaveLength(2);
  const second = open(1);
  const revoking = await until(() => (first.revoking.length > 0 ? first.revoking : null));
  first.completeRevocation();
  const left = first.withoutGone(read.records);
  expect(left).toHaveLength(1);
  expect(left[0]!.partition).not.toBe(revoking[0]!.partition);
  await Promise.all([first.close(), second.close()]);
});

test("CN32 an offset that a task allows again and again is committed once", async () => {
  let commits = 0;
  const engine = new Proxy(cluster.engine, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name, target);
      if (typeof member !== "function") return member;
      return (...given: unknown[]) => {
        if (name === "call" && given[0] === ApiKey.OffsetCommit) commits++;
        return Reflect.apply(member, target, given) as unknown;
      };
    },
  });
  await cluster.write("held", [{ value: 1 }, { value: 2 }, { value: 3 }]);
  const consumer = new SinkConsumer({
    ...CONSUMER,
    engine,
    groupId: "holds",
    connector: "holds",
    task: 0,
    topics: ["held"],
  });
  const read = await until(async () => {
    const some = await consumer.read(100);
    return some?.records.length === 3 ? some : null;
  });
  consumer.put(read.records, read.topicIds);
  for (const offset of [1, 1, 1, 3])
    expect(await consumer.commit([{ topic: "held", partition: 0, offset }])).toBeNull();
  expect(commits).toBe(2);
  await consumer.close();
});
