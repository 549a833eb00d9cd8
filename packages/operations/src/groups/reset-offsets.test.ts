/** Seeded resets, record deletions and offset deletions on a real broker. After each, the lag must match a model. */
import { Admin, byTopic } from "@vitrine/kafka-client";
import { expect, onTestFinished, test } from "vitest";
import { FEW_COORDINATORS, startBroker } from "../../../connect/test/one-broker.ts";
import {
  commitInside,
  createUnevenLogs,
  type ModelLog,
  offsetAtTime,
  offsetRows,
  seededDraws,
  withinLog,
} from "../../../connect/test/uneven-logs.ts";
import { deleteRecords } from "../topics/delete-records.ts";
import { wouldDelete } from "../topics/topic-config.ts";
import { groupLag } from "./group-lag.ts";
import { GroupTimes } from "./group-times.ts";
import { LAG_SURVEY_LIMITS, surveyLag } from "./lag-survey.ts";
import { deleteOffsets, resetOffsets, type ResetTarget } from "./reset-offsets.ts";
import { skipRecord } from "./skip-record.ts";

const NOW_MS = Date.UTC(2022, 0, 1);
const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);

async function start(seed: number) {
  const node = await startBroker(FEW_COORDINATORS);
  onTestFinished(() => node.stop());
  const draws = seededDraws(seed);
  const admin = new Admin(node.engine);
  const logs = await createUnevenLogs(node.engine, draws);
  return { admin, draws, logs, committed: await commitInside(admin, draws, "billing", logs) };
}

function lagRows(logs: readonly ModelLog[], committed: ReadonlyMap<ModelLog, number>) {
  return logs
    .filter((log) => committed.has(log))
    .map((log) => {
      const offset = committed.get(log)!;
      const unread = log.records.filter((record) => record.offset >= offset);
      const lag_seconds = unread.length === 0 ? 0 : (NOW_MS - unread[0]!.timestampMs) / 1_000;
      const { topic, partition, end } = log;
      const lost = Math.max(0, log.start - offset);
      return { topic, partition, committed: offset, end, lag: unread.length, lag_seconds, lost };
    });
}

test.each([1, 2])("the offsets and the lag of a group follow the model, with seed %i", async (seed) => {
  const { admin, draws, logs, committed } = await start(seed);
  const bystander = await commitInside(admin, draws, "audit", logs);
  const times = logs.flatMap(({ records }) => records.map(({ timestampMs }) => timestampMs));

  const reset = async (step: number) => {
    const [offset, by, timestampMs] = [draws.between(2, 20), draws.between(-6, 6), draws.pick(times)];
    const targets: [ResetTarget, (log: ModelLog) => number][] = [
      [{ to: "shift", by }, (log) => (committed.get(log) ?? log.start) + by],
      [{ to: "latest" }, (log) => log.end],
      [{ to: "time", timestampMs }, (log) => offsetAtTime(log, timestampMs)],
      [{ to: "earliest" }, (log) => log.start],
      [{ to: "offset", offset }, () => offset],
    ];
    const [target, requested] = targets[step % targets.length]!;
    const some = draws.some(logs);
    const [body, isChosen] = draws.pick<[object, (log: ModelLog) => boolean]>([
      [{}, (log) => committed.keys().some(({ topic }) => topic === log.topic)],
      [{ topics: [some[0]!.topic] }, (log) => log.topic === some[0]!.topic],
      [{ partitions: byTopic(some) }, (log) => some.includes(log)],
    ]);
    const dryRun = step % 4 === 3;
    const { partitions } = await resetOffsets(admin, "billing", body, { target, dryRun, precondition: null });
    const chosen = logs.filter(isChosen);
    expect(partitions).toEqual(
      chosen.map((log) => {
        const [before, after] = [committed.get(log) ?? null, withinLog(log, requested(log))];
        const { topic, partition, start: log_start, end } = log;
        return { topic, partition, before, after, log_start, end, clamped: after !== requested(log) };
      }),
    );
    if (!dryRun) for (const log of chosen) committed.set(log, withinLog(log, requested(log)));
  };
  const deleteSomeRecords = async () => {
    const { topic } = draws.pick(logs);
    const chosen = draws.some(logs.filter((log) => log.topic === topic));
    const offset = draws.between(4, 10);
    const partitions = chosen.map(({ partition }) => partition);
    const starts = await deleteRecords(admin, admin.engine.topic(topic)!, partitions, offset);
    for (const log of chosen) {
      const records = log.records.filter((record) => record.offset >= offset);
      Object.assign(log, { start: Math.max(log.start, offset), records });
    }
    expect(starts).toEqual(new Map(chosen.map((log) => [log.partition, log.start])));
  };
  const deleteOneOffset = async () => {
    const log = draws.pick([...committed.keys()]);
    expect(await deleteOffsets(admin, "billing", byTopic([log]))).toEqual({ [log.topic]: [log.partition] });
    committed.delete(log);
  };

  for (let step = 0; step < 10; step++) {
    await reset(step);
    if (step % 3 === 0) await deleteSomeRecords();
    if (step % 4 === 1) await deleteOneOffset();
    const partitions = lagRows(logs, committed);
    const lag = await groupLag(admin, await admin.describeGroup("billing"), new GroupTimes(admin.engine), () => NOW_MS);
    expect(lag).toMatchObject({
      partitions,
      lag: sum(partitions.map((row) => row.lag)),
      lost: sum(partitions.map((row) => row.lost)),
      lag_seconds: Math.max(...partitions.map((row) => row.lag_seconds)),
    });
    expect(lag.worst?.lag ?? 0).toBe(Math.max(...partitions.map((row) => row.lag)));
  }

  const survey = (limits: object) =>
    surveyLag(admin.engine, new GroupTimes(admin.engine), { ...LAG_SURVEY_LIMITS, coordinator: null, ...limits });
  const rowsOf = (group: string, offsets: typeof committed) =>
    lagRows(logs, offsets).map(({ topic, partition, lag }) => ({ group, topic, partition, lag }));
  const { partitions, isComplete } = await survey({});
  expect(isComplete).toBe(true);
  expect(partitions.toSorted((a, b) => a.group.localeCompare(b.group))).toMatchObject([
    ...rowsOf("audit", bystander),
    ...rowsOf("billing", committed),
  ]);
  const limited = await survey({ partitionsMax: partitions.length - 1 });
  expect(limited).toMatchObject({ isComplete: false, omitted: { limit: 1, timeout: 0, error: 0 } });
  expect(limited.partitions).toHaveLength(partitions.length - 1);
});

test("a skip counts the records that it would pass, and rejects any other starting point", async () => {
  const { admin, logs, committed } = await start(3);
  for (const log of logs) {
    const { topic, partition, end } = log;
    const from = committed.get(log)!;
    const skip = (terms: object, isDryRun: boolean) =>
      skipRecord(admin, "billing", { topic, partition, ...terms }, isDryRun);
    expect(await skip({}, true)).toEqual({ offset: from, before: from, resumed: false });
    expect(await skip({ from, offset: end - 1 }, true)).toMatchObject({ offset: end - 1, others: end - 1 - from });
    for (const terms of [{ offset: from + 1 }, { from: from - 1, offset: from }, { from, offset: end }])
      await expect(skip(terms, false)).rejects.toMatchObject({ problem: { status: 409 } });
  }
  expect(await admin.fetchOffsets("billing")).toMatchObject(offsetRows(logs, committed));
});

test("a retention preview has the range that each partition would lose", async () => {
  const { admin, logs } = await start(4);
  const orders = logs.filter(({ topic }) => topic === "orders");
  const topic = admin.engine.topic("orders")!;
  expect(await wouldDelete(admin, topic, [["segment.ms", "1000"]])).toBeNull();
  // The records have old timestamps, but have only just arrived.
  expect(await wouldDelete(admin, topic, [["retention.ms", "3600000"]])).toMatchObject({
    loss: { records: 0, partitions: [] },
  });
  await expect
    .poll(async () => (await wouldDelete(admin, topic, [["retention.ms", "1"]]))?.loss)
    .toMatchObject({
      records: sum(orders.map(({ records }) => records.length)),
      partitions: orders.map((log) => ({ partition: log.partition, log_start: log.start, would_start: log.end })),
      unavailable: [],
    });
});
