/** Mirrors uneven logs between two real brokers, with a restart, and then moves two groups to the copy. */
import { parseSettings } from "@vitrine/connect";
import type { Position, SourceContext, SourceRecord, SourceTask } from "@vitrine/connect/plugin";
import { startSource, type TestedSource } from "@vitrine/connect/testing";
import { Admin, Consumer, Producer } from "@vitrine/kafka-client";
import { expect, onTestFinished, test, vi } from "vitest";
import { FEW_COORDINATORS, startListeningBroker } from "../../../connect/test/one-broker.ts";
import { skipWaits } from "../../../connect/test/skipped-waits.ts";
import { commitInside, createUnevenLogs, seededDraws } from "../../../connect/test/uneven-logs.ts";
import { mirrorCheckpoint } from "./mirror-checkpoint.ts";
import { mirrorHeartbeat } from "./mirror-heartbeat.ts";
import { writeCheckpoint } from "./mirror-records.ts";
import { mirrorSource } from "./mirror-source.ts";

skipWaits();

const SYNCS_TOPIC = "mm2-offset-syncs.east.internal";
const text = (bytes: unknown) => Buffer.from(bytes as Uint8Array).toString();
const keyOf = ({ topic, partition }: Position) => JSON.stringify([topic, partition]);

test("IO90 IO91 each record is copied once to its partition, and groups continue at the same record", async () => {
  const [east, west] = [await startListeningBroker(FEW_COORDINATORS), await startListeningBroker(FEW_COORDINATORS)];
  for (const node of [east, west]) onTestFinished(() => node.stop());
  const draws = seededDraws(1);
  const all = await createUnevenLogs(east.engine, draws, { orders: 3, payments: 2, ignored: 1 });
  const logs = all.filter(({ topic }) => topic !== "ignored");
  const [source, target] = [new Admin(east.engine), new Admin(west.engine)];
  await source.alterTopicConfigs("orders", [["unclean.leader.election.enable", "true"]]);
  for (const name of ["east.payments", SYNCS_TOPIC])
    await target.ensureTopic({ name, partitions: 1, replicationFactor: 1, configs: { "retention.ms": "-1" } });
  const settings = {
    "source.cluster.alias": "east",
    "target.cluster.alias": "west",
    "source.cluster.bootstrap.servers": `127.0.0.1:${east.listener.port}`,
    "target.cluster.bootstrap.servers": `127.0.0.1:${west.listener.port}`,
    "topics.exclude": "ignored",
  };
  const parsed = parseSettings(mirrorSource.config, new Map(Object.entries({ ...settings, "offset.lag.max": "0" })));
  const config = parsed.config as Parameters<typeof mirrorSource.task>[0];
  const stored = new Map<string, Position>();
  const context = {
    connector: "mirror",
    signal: new AbortController().signal,
    offsets: async (partitions: readonly Position[]) => partitions.map((at) => stored.get(keyOf(at)) ?? null),
    planAgainAfter: () => {},
    reportConnection: () => {},
    log: () => {},
  };
  const plan = await mirrorSource.plan!(config, 2, context as never);
  expect(plan).toEqual([{ partitions: "orders:0,orders:2,payments:1" }, { partitions: "orders:1,payments:0" }]);
  expect(Object.fromEntries(west.engine.topic("east.orders")!.config)).toEqual({ "retention.ms": "-1" });

  const producer = new Producer(west.engine);
  /** Writes records as the worker would, and stores their source offsets. */
  const write = async (task: SourceTask, records: readonly SourceRecord[]) => {
    const { partitions, offsets, failures } = await producer.produceAll(
      records.map(({ topic, partition, key, value, headers = [], timestampMs }) => ({
        topic,
        partition: partition!,
        key: key!.value as Uint8Array,
        value: value!.value as Uint8Array,
        headers: headers.map((header) => ({ key: header.key, value: header.value as Uint8Array })),
        timestampMs: timestampMs ?? Date.now(),
      })),
    );
    expect(failures).toEqual(new Map());
    for (const { sourcePartition, sourceOffset } of records) stored.set(keyOf(sourcePartition), sourceOffset);
    await task.written!(
      records.map((record, at) => ({ record, topic: record.topic, partition: partitions[at]!, offset: offsets[at]! })),
    );
  };
  const nextRecords = async (task: SourceTask) => {
    for (;;) {
      const records = (await task.poll(context.signal))!;
      if (records.length > 0) return records;
      const { sourcePartition, sourceOffset } = task.checkpoint!()!;
      stored.set(keyOf(sourcePartition), sourceOffset);
    }
  };
  for (const own of plan) {
    const share = logs.filter(({ topic, partition }) => own["partitions"]!.includes(`${topic}:${partition}`));
    // The first run ends after it has written a part of its first poll.
    const interrupted = mirrorSource.task(config, own);
    await interrupted.start!(context as unknown as SourceContext);
    await write(interrupted, (await nextRecords(interrupted)).slice(0, 1));
    await interrupted.stop!();
    const task = mirrorSource.task(config, own);
    await task.start!(context as unknown as SourceContext);
    // With `offset.lag.max=0`, each copy is followed by an offset sync.
    for (let left = 2 * (share.flatMap(({ records }) => records).length - 1); left > 0;) {
      const records = await nextRecords(task);
      await write(task, records);
      left -= records.length;
    }
    await task.stop!();
  }

  const consumer = new Consumer(west.engine, { fetchMaxWaitMs: 5 });
  onTestFinished(() => consumer.close());
  for (const { topic, partition, start, records } of logs) {
    consumer.assign([{ topic: `east.${topic}`, partition }]);
    const copies = [];
    while (!consumer.isCaughtUp()) copies.push(...(await consumer.poll({ timeoutMs: 30_000 })));
    expect(
      copies
        .flatMap((batch) => batch.records)
        .map(({ offset, timestampMs, key, value, headers }) => {
          const content = { key: text(key), value: text(value), header: text(headers[0]!.value) };
          return { topic, partition, offset: offset + start, timestampMs, ...content };
        }),
    ).toEqual(records);
  }

  const groups = new Map<string, Awaited<ReturnType<typeof commitInside>>>();
  for (const group of ["audit", "billing", "excluded"])
    groups.set(group, await commitInside(source, draws, group, all));
  groups.delete("excluded");
  // This group has already read one partition of the copy to its end, and must not be moved back.
  const ahead = { topic: "east.orders", partition: 1, offset: logs[1]!.records.length };
  await target.alterOffsets("billing", [{ ...ahead, leaderEpoch: -1, metadata: "" }]);
  const checkpoints = await startSource(mirrorCheckpoint, {
    ...settings,
    "groups.exclude": "excluded",
    "sync.group.offsets.enabled": "true",
  });
  onTestFinished(() => checkpoints.stop());
  const emitted = await checkpoints.next(1);
  const expected = [...groups].flatMap(([group, committed]) =>
    logs.map((log) => {
      const [topic, upstream] = [`east.${log.topic}`, committed.get(log)!];
      return { group, topic, partition: log.partition, upstream, downstream: upstream - log.start, metadata: "" };
    }),
  );
  expect(new Set(emitted.map(({ key, value }) => ({ key: key!.value, value: value!.value })))).toEqual(
    new Set(expected.map(writeCheckpoint)),
  );
  for (const group of groups.keys()) {
    const rows = expected
      .filter((row) => row.group === group)
      .map(({ topic, partition, downstream }) => ({ topic, partition, offset: downstream }));
    expect(await target.fetchOffsets(group)).toMatchObject(group === "billing" ? rows.with(1, ahead) : rows);
  }
});

test("IO92b deleted records fail the task, unlike deleted markers and what was gone before its first start", async () => {
  const node = await startListeningBroker(FEW_COORDINATORS);
  onTestFinished(() => node.stop());
  const [admin, servers] = [new Admin(node.engine), `127.0.0.1:${node.listener.port}`];
  await admin.ensureTopic({ name: "orders", partitions: 2, replicationFactor: 1, configs: {} });
  const producer = new Producer(node.engine, { transactionalId: "orders" });
  await producer.initTransactions();
  /** Takes two offsets. */
  const write = async (partition: number, value: string, isAborted = false) => {
    producer.beginTransaction();
    await producer.produce({ topic: "orders", partition, value });
    await (isAborted ? producer.abortTransaction() : producer.commitTransaction());
  };
  const deleteBefore = (partition: number, offset: number) =>
    vi.waitFor(() => admin.deleteRecords({ topic: "orders", partition }, offset), 30_000);
  const start = async (earlier: TestedSource | null, more = {}) => {
    await earlier?.stop();
    const clusters = { "source.cluster.bootstrap.servers": servers, "target.cluster.bootstrap.servers": servers };
    const settings = { ...clusters, "source.cluster.alias": "east", "emit.offset-syncs.enabled": "false", ...more };
    const options = { own: { partitions: "orders:0,orders:1" }, offsets: earlier?.offsets ?? new Map() };
    const task = await startSource(mirrorSource, settings, options);
    onTestFinished(() => task.stop());
    return task;
  };
  const values = async (task: TestedSource) => (await task.next(1)).map(({ value }) => text(value.value));

  await write(0, "gone");
  await deleteBefore(0, 2);
  await write(0, "a");
  const first = await start(null);
  expect(await values(first)).toEqual(["a"]);
  await write(0, "aborted", true);
  first.next(1).catch(() => undefined);
  const stored = () => [...first.offsets.values()].map(({ offset }) => offset);
  await expect.poll(() => new Set(stored()), { timeout: 30_000 }).toEqual(new Set([5, -1]));
  await first.stop();
  await deleteBefore(0, 6);
  await write(0, "b");
  const second = await start(first);
  expect(await values(second)).toEqual(["b"]);
  await second.stop();

  // Nothing was ever copied from this partition.
  await write(1, "lost");
  await deleteBefore(1, 2);
  await write(1, "c");
  await expect(values(await start(second))).rejects.toThrow(/orders-1 of east lost offsets 0 to 1.*data.loss=false/);
  for (const more of [{ "fail.on.data.loss": "false" }, { "vitrine.defaults": "0.6" }])
    expect(await values(await start(second, more))).toEqual(["c"]);
});

test("IO91 a heartbeat names the source and then the target, and has its own time", async () => {
  const source = await startSource(mirrorHeartbeat, {
    "source.cluster.alias": "east",
    "target.cluster.alias": "north",
  });
  const [{ topic, key, value, timestampMs, sourcePartition }] = (await source.next(1)) as [SourceRecord];
  await source.stop();
  expect([topic, text(key!.value), sourcePartition]).toEqual([
    "heartbeats",
    "\0\x04east\0\x05north",
    { sourceClusterAlias: "east", targetClusterAlias: "north" },
  ]);
  expect(Number((value!.value as Buffer).readBigInt64BE(2))).toBe(timestampMs);
});
