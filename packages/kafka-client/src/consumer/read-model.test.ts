/** Tails, consumers and transactions on a real broker, compared with a model of its logs. */
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { FEW_COORDINATORS, startBroker } from "../../../connect/test/one-broker.ts";
import {
  commitInside,
  createUnevenLogs,
  type ModelLog,
  offsetAtTime,
  offsetRows,
  seededDraws,
} from "../../../connect/test/uneven-logs.ts";
import { Admin } from "../admin/admin.ts";
import { Producer } from "../produce/producer.ts";
import { KeyStates } from "../read/key-states.ts";
import type { LogRecord } from "../read/log-record.ts";
import { startPositions, type TailStart } from "../read/start-position.ts";
import { Consumer } from "./consumer.ts";
import type { ConsumerOptions } from "./options.ts";
import { openRecordTail } from "./record-tail.ts";

const UNTIL = { timeout: 30_000, interval: 2 };
const node = await startBroker(FEW_COORDINATORS);
afterAll(() => node.stop());
const { engine } = node;
const admin = new Admin(engine);
const logs = await createUnevenLogs(engine, seededDraws(1));
const orders = logs.filter(({ topic }) => topic === "orders");

const text = (bytes: Uint8Array | null) => Buffer.from(bytes!).toString();
const logOf = (at: { topic: string; partition: number }) =>
  logs.find(({ topic, partition }) => topic === at.topic && partition === at.partition)!;

function modelOf({ topic, partition }: ModelLog, { offset, timestampMs, key, value, headers }: LogRecord) {
  return { topic, partition, offset, timestampMs, key: text(key), value: text(value), header: text(headers[0]!.value) };
}

function openConsumer(options: ConsumerOptions): Consumer {
  const consumer = new Consumer(engine, { fetchMaxWaitMs: 5, ...options });
  onTestFinished(() => consumer.close());
  return consumer;
}

/** Requires each polled record to be the model's next one, and advances `positions`. Returns the record count. */
async function pollNext(consumer: Consumer, positions: Map<ModelLog, number>, maxRecords: number): Promise<number> {
  const batches = await consumer.poll({ timeoutMs: 30_000, maxRecords });
  for (const { records, next, ...at } of batches) {
    const log = logOf(at);
    const from = positions.get(log)! - log.start;
    expect(records.map((record) => modelOf(log, record))).toEqual(log.records.slice(from, from + records.length));
    positions.set(log, positions.get(log)! + records.length);
    expect(next.offset).toBe(positions.get(log));
  }
  const count = batches.reduce((sum, { records }) => sum + records.length, 0);
  expect(count).toBeLessThanOrEqual(maxRecords);
  return count;
}

const { timestampMs } = orders[1]!.records[5]!;
const cursor = new Map([[2, { offset: orders[2]!.start + 2, epoch: -1 }]]);

test.each<[TailStart, (log: ModelLog) => number]>([
  [{ from: "earliest" }, ({ start }) => start],
  [{ from: "latest" }, ({ end }) => end],
  [{ from: "last", count: 11 }, ({ start, end }) => Math.max(start, end - 11)],
  [{ from: "timestamp", timestampMs }, (log) => offsetAtTime(log, timestampMs)],
  [{ from: "cursor", positions: cursor, otherwise: "latest" }, (log) => cursor.get(log.partition)?.offset ?? log.end],
])("a tail %j has each partition's own records and bounds", async (start, firstOf) => {
  const chosen = [orders[2]!, orders[1]!];
  const query = { partitions: chosen.map(({ partition }) => partition), start, isolation: "committed" } as const;
  const topic = engine.topic("orders")!;
  const positions = await startPositions(engine, { ...query, topic, deadline: performance.now() + 30_000 });
  expect(Array.from(positions.values(), ({ offset }) => offset)).toEqual(chosen.map(firstOf));

  const closing = new AbortController();
  onTestFinished(() => closing.abort());
  const tail = await openRecordTail({ engine, closing: closing.signal }, { ...query, topic: "orders", fetchBytes: 1 });
  const left = new Map(chosen.map((log) => [log, log.records.filter(({ offset }) => offset >= firstOf(log))]));
  while ([...left.values()].some((records) => records.length > 0)) {
    const event = await tail.next();
    if (event?.type !== "records") continue;
    const log = orders[event.partition]!;
    const expected = left.get(log)!.splice(0, event.records.length);
    expect(event.records.map((record) => modelOf(log, record))).toEqual(expected);
    const next = { offset: expected.at(-1)!.offset + 1 };
    expect(event).toMatchObject({ next, highWatermark: log.end, logStart: log.start });
  }
  expect(chosen.map(({ partition }) => tail.positions().get(partition)!.offset)).toEqual(chosen.map(({ end }) => end));
});

test.each(["classic", "consumer"] as const)("a %s member follows its seeks, pauses and commits", async (protocol) => {
  const draws = seededDraws(protocol.length);
  const positions = await commitInside(admin, draws, protocol, logs.slice(1));
  positions.set(logs[0]!, logs[0]!.start);
  const consumer = openConsumer({ groupId: protocol, groupProtocol: protocol });
  consumer.subscribe(["orders", "payments"]);
  await pollNext(consumer, positions, 3);
  for (let step = 0; step < 12; step++) {
    const [sought, paused] = draws.shuffle(logs) as [ModelLog, ModelLog];
    const offset = draws.between(sought.start, sought.end - 1);
    consumer.seek(sought, offset);
    positions.set(sought, offset);
    consumer.pause([paused]);
    const pausedAt = positions.get(paused);
    await pollNext(consumer, positions, draws.between(1, 6));
    expect(positions.get(paused)).toBe(pausedAt);
    consumer.resume([paused]);
    if (step % 4 !== 3) continue;
    await consumer.commit();
    expect(await admin.fetchOffsets(protocol)).toMatchObject(offsetRows(logs, positions));
    expect(await consumer.committed([sought])).toMatchObject(offsetRows([sought], positions));
  }
  // A seek forgets the partition's end until the next fetch.
  await vi.waitFor(() => {
    consumer.pollBuffered({ maxRecords: 0 });
    expect(consumer.lag()).toBe(logs.reduce((sum, log) => sum + log.end - positions.get(log)!, 0));
  }, UNTIL);
  const { members } = await admin.describeGroup(protocol);
  expect(members).toMatchObject([
    { memberId: consumer.groupMetadata().memberId, assigned: { orders: [0, 1, 2], payments: [0, 1] } },
  ]);
});

test("a copy in transactions has each record once, although every second transaction aborts", async () => {
  await admin.ensureTopic({ name: "copy", partitions: 4, replicationFactor: 1, configs: { "retention.ms": "-1" } });
  const producer = new Producer(engine, { transactionalId: "copier", compression: "gzip" });
  await producer.initTransactions();
  const source = openConsumer({ groupId: "copier" });
  source.subscribe(["orders"]);
  const committed = new Map(orders.map((log) => [log, log.start]));
  const copied = new Map<string, string>();
  for (let round = 0; round < 6; round++) {
    const positions = new Map(committed);
    await pollNext(source, positions, 7);
    const records = orders.flatMap((log) =>
      log.records.filter(({ offset }) => offset >= committed.get(log)! && offset < positions.get(log)!),
    );
    producer.beginTransaction();
    const { partitions, offsets } = await producer.produceAll(
      records.map(({ key, value }) => ({ topic: "copy", key, value })),
    );
    const rows = offsetRows(orders, positions).map((row) => ({ ...row, leaderEpoch: -1, metadata: "" }));
    await producer.sendOffsets(rows, source.groupMetadata());
    if (round % 2 === 0) {
      await producer.abortTransaction();
      for (const [log, offset] of committed) source.seek(log, offset);
      continue;
    }
    await producer.commitTransaction();
    for (const [log, offset] of positions) committed.set(log, offset);
    for (const [at, { value }] of records.entries()) copied.set(`${partitions[at]}@${offsets[at]}`, value);
  }
  expect(await admin.fetchStableOffsets("copier")).toMatchObject(offsetRows(orders, committed));
  const reader = openConsumer({});
  reader.assign([0, 1, 2, 3].map((partition) => ({ topic: "copy", partition })));
  const read = new Map<string, string>();
  while (read.size < copied.size)
    for (const { partition, records } of await reader.poll({ timeoutMs: 30_000 }))
      for (const { offset, value } of records) read.set(`${partition}@${offset}`, text(value));
  expect(read).toEqual(copied);
});

test("concurrent lookups each get the latest record of their own keys", async () => {
  const configs = { "cleanup.policy": "compact" };
  const topic = await admin.ensureTopic({ name: "state", partitions: 3, replicationFactor: 1, configs });
  const draws = seededDraws(3);
  const keys = ["a", "b", "c", "d"];
  const records = Array.from({ length: 16 }, (_, at) => {
    const value = at % 3 === 0 ? null : "set";
    return { topic: "state", partition: draws.between(0, 2), key: draws.pick(keys), value };
  });
  const { offsets } = await new Producer(engine).produceAll(records);
  const lookups = [null, 0, 2].map((skipped) => ({ skipped, keys: draws.shuffle([...keys, "absent"]).slice(1) }));
  const states = new KeyStates(engine);
  const lookUp = (one: (typeof lookups)[number]) =>
    states.of(
      topic,
      one.keys.map((key) => Buffer.from(key)),
      one.skipped,
    );
  // The leader loads a partition's keys at the first lookup.
  const results = await vi.waitFor(() => Promise.all(lookups.map(lookUp)), UNTIL);
  const latest = (wanted: string, skipped: number | null) =>
    records.flatMap(({ key, partition, value }, at) =>
      key === wanted && partition !== skipped ? [[partition, { offset: offsets[at], isTombstone: !value }]] : [],
    );
  expect(results.map((found) => found.map((one) => Object.fromEntries(one)))).toMatchObject(
    lookups.map((one) => one.keys.map((key) => Object.fromEntries(latest(key, one.skipped)))),
  );
});
