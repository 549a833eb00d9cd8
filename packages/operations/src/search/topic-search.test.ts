/** Seeded searches on a real broker, compared with filtering and sorting a list of the records. */
import { type FilteredRecord, parseRecordFilter } from "@vitrine/api";
import { Admin, Producer } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";
import { hashOfKey } from "@vitrine/protocol";
import { ApiKey, type FetchRequest } from "@vitrine/protocol/types";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { startBroker } from "../../../connect/test/one-broker.ts";
import { createUnevenLogs, type ModelRecord, seededDraws } from "../../../connect/test/uneven-logs.ts";
import { type SearchPlan, UNFILTERED } from "./search-plan.ts";
import { TopicSearch } from "./topic-search.ts";

const node = await startBroker();
afterAll(() => node.stop());
const logs = await createUnevenLogs(node.engine, seededDraws(1), { orders: 4 });
const all = logs.flatMap(({ records }) => records).toSorted((a, b) => a.timestampMs - b.timestampMs);

async function search(plan: SearchPlan) {
  const running = new TopicSearch(node.engine, plan);
  const found: string[] = [];
  while (!running.isDone && !running.isFull) {
    const step = await running.step(new AbortController().signal);
    if (step.kind === "failed") throw new Error(`partition ${step.partition}: ${step.error}`);
    found.push(...step.records.map(({ partition, record }) => `${partition}@${record.offset}`));
  }
  return { found, progress: running.progress, positions: running.positions() };
}

function filterOf(text: string): (record: FilteredRecord) => boolean {
  const parsed = parseRecordFilter(text);
  if (!parsed.ok) throw new Error(parsed.detail);
  return parsed.matches;
}

test("a search finds the model's records in order, and a limited one resumes without a gap or a repeat", async () => {
  const draws = seededDraws(2);
  for (let round = 0; round < 40; round++) {
    const ranges = new Map(
      draws.some(logs).map(({ partition, start, end }) => {
        return [partition, { from: start + draws.between(0, 3), until: end - draws.between(0, 3) }];
      }),
    );
    const { key, header, offset, partition } = draws.pick(all);
    const [filter, matches] = draws.pick<[string, (record: ModelRecord) => boolean]>([
      ["", () => true],
      [`key != "${key}"`, (record) => record.key !== key],
      [`headers.trace != "${header}"`, (record) => record.header !== header],
      ["value.turn > 30", (record) => (JSON.parse(record.value) as { turn: number }).turn > 30],
      [`offset > ${offset} or partition = ${partition}`, (one) => one.offset > offset || one.partition === partition],
    ]);
    const order = round % 2 === 0 ? "oldest" : "newest";
    const isLatestByKey = round % 6 === 1;
    const [fromMs, untilMs] = [all[draws.between(0, 12)]!.timestampMs, all.at(-draws.between(1, 12))!.timestampMs];
    const inRange = all.filter((record) => {
      const { from = 0, until = 0 } = ranges.get(record.partition) ?? {};
      const isInTime = record.timestampMs >= fromMs && record.timestampMs < untilMs;
      return isInTime && record.offset >= from && record.offset < until;
    });
    const expected = (order === "oldest" ? inRange : inRange.toReversed())
      .filter((record) => !isLatestByKey || record === inRange.findLast((other) => other.key === record.key))
      .filter(matches)
      .map((record) => `${record.partition}@${record.offset}`);
    const topic = node.engine.topic("orders")!;
    const terms = { topic, ranges, order, isLatestByKey, fromMs, untilMs, matches: filterOf(filter) } as const;
    const plan = { ...UNFILTERED, ...terms, isolation: "committed", limit: Infinity } as const;

    const whole = await search(plan);
    expect(whole.found, `round ${round}`).toEqual(expected);
    const total = [...ranges.values()].reduce((sum, { from, until }) => sum + until - from, 0);
    expect(whole.progress).toEqual({ looked: total, total, found: expected.length, skipped: 0, indexed: 0 });
    if (isLatestByKey) continue;
    const limit = draws.between(1, 7);
    const first = await search({ ...plan, limit });
    const left = Array.from(ranges, ([at, range]) => {
      const position = first.positions.get(at)!.offset;
      return [at, order === "oldest" ? { ...range, from: position } : { ...range, until: position }] as const;
    });
    const rest = await search({ ...plan, ranges: new Map(left), isResumed: true });
    expect([first.found, rest.found], `round ${round}`).toEqual([expected.slice(0, limit), expected.slice(limit)]);
  }
});

test("a search by keys, or within selected offsets, finds only those records", async () => {
  const draws = seededDraws(3);
  const ranges = new Map(logs.map(({ partition, start, end }) => [partition, { from: start + 1, until: end - 1 }]));
  const inRange = all.filter(
    ({ partition, offset }) => offset > logs[partition]!.start && offset < logs[partition]!.end - 1,
  );
  for (let round = 0; round < 12; round++) {
    const keys = draws.shuffle(new Set(all.map(({ key }) => key))).slice(0, 1 + (round % 3));
    const byKeys = {
      keyHashes: keys.map((key) => hashOfKey(Buffer.from(key))),
      matches: filterOf(keys.map((key) => `key = "${key}"`).join(" or ")),
    };
    const selectedOffsets = new Map(
      logs.map(({ partition, start, end }) => {
        const gap = draws.between(start + 2, end - 4);
        return [
          partition,
          [
            { from: start, upTo: gap },
            { from: gap + 2, upTo: end - 1 },
          ],
        ];
      }),
    );
    const isSelected = ({ partition, offset }: ModelRecord) =>
      selectedOffsets.get(partition)!.some(({ from, upTo }) => offset >= from && offset < upTo);
    const order = round % 2 === 0 ? "oldest" : "newest";
    const terms = { topic: node.engine.topic("orders")!, ranges, order, isolation: "committed", limit: 1_000 } as const;
    for (const [restriction, isMatch] of [
      [byKeys, ({ key }: ModelRecord) => keys.includes(key)],
      [{ selectedOffsets }, isSelected],
      // With room for one match at a time, each batch is read again for every window.
      [{ heldBytesMax: 1 }, () => true],
    ] as const) {
      const expected = inRange.filter(isMatch).map(({ partition, offset }) => `${partition}@${offset}`);
      const { found } = await search({ ...UNFILTERED, ...terms, ...restriction });
      expect(found, `round ${round}`).toEqual(order === "oldest" ? expected : expected.toReversed());
    }
  }
});

test("offsets below the log start are counted as deleted", async () => {
  const ranges = new Map(logs.map(({ partition, end }) => [partition, { from: 1, until: end }]));
  const terms = { topic: node.engine.topic("orders")!, ranges, isolation: "committed", limit: Infinity } as const;
  const deleted = logs.reduce((sum, { start }) => sum + start - 1, 0);
  for (const order of ["oldest", "newest"] as const)
    expect((await search({ ...UNFILTERED, ...terms, order })).progress).toMatchObject({ found: all.length, deleted });
});

test("the latest record of a key is its newest in any partition, also if timestamps go backwards (LV1)", async () => {
  const draws = seededDraws(4);
  await new Admin(node.engine).createTopic({ name: "moved", partitions: 3, replicationFactor: 1, configs: {} });
  const producer = new Producer(node.engine, {});
  const ends = [0, 0, 0];
  const lastRecords = new Map<string, { key: string; partition: number; offset: number; timestampMs: number }>();
  const nowMs = Date.now();
  for (let count = 0; count < 90; count++) {
    const [key, partition, timestampMs] = [
      `k${draws.between(1, 20)}`,
      draws.between(0, 2),
      nowMs + draws.between(0, 5),
    ];
    await producer.produce({ topic: "moved", partition, key, value: String(count), timestampMs });
    lastRecords.set(`${partition} ${key}`, { key, partition, offset: ends[partition]!++, timestampMs });
  }
  const expected = Array.from(Map.groupBy(lastRecords.values(), ({ key }) => key).values(), (rivals) => {
    const [{ partition, offset }] = rivals.toSorted(
      (a, b) => b.timestampMs - a.timestampMs || a.partition - b.partition,
    ) as [(typeof rivals)[number]];
    return `${partition}@${offset}`;
  });
  const ranges = new Map(ends.map((until, partition) => [partition, { from: 0, until }]));
  const terms = { topic: node.engine.topic("moved")!, ranges, order: "newest", isLatestByKey: true } as const;
  const { found } = await search({ ...UNFILTERED, ...terms, isolation: "committed", limit: Infinity });
  expect(found.toSorted()).toEqual(expected.toSorted());
});

test("fetching ahead loses and repeats nothing when fetches fail, steps are aborted or matches are cut", async () => {
  const draws = seededDraws(5);
  const { engine } = node;
  await new Admin(engine).createTopic({ name: "long", partitions: 2, replicationFactor: 1, configs: {} });
  const producer = new Producer(engine, {});
  const ends = [0, 0];
  let batchCount = 0;
  for (; Math.min(...ends) < 5_000; batchCount++) {
    const [partition, length] = [batchCount % 2, draws.between(100, 700)];
    await Promise.all(Array.from({ length }, () => producer.produce({ topic: "long", partition, value: "1" })));
    ends[partition]! += length;
  }
  const call = engine.call.bind(engine);
  onTestFinished(() => void Object.assign(engine, { call }));
  let [fetches, failAt, abortAt] = [0, -1, -1];
  let aborting = new AbortController();
  const oneBatchAtATime: (...args: Parameters<Engine["call"]>) => unknown = (apiKey, body, options) => {
    if (apiKey !== ApiKey.Fetch) return call(apiKey, body, options);
    if (++fetches === abortAt) aborting.abort();
    if (fetches === failAt) return Promise.resolve({ ok: false, reason: "timeout" });
    return call(ApiKey.Fetch, { ...(body as FetchRequest), maxBytes: 1 }, options);
  };
  Object.assign(engine, { call: oneBatchAtATime });
  // Both the log start and the start of each range are inside a batch.
  await new Admin(engine).deleteRecords({ topic: "long", partition: 0 }, 50);
  for (let round = 0; round < 14; round++) {
    const from = round < 4 ? 30 : 50;
    const ranges = new Map(ends.map((until, partition) => [partition, { from, until }]));
    const starts = [50, from];
    const [order, isCut] = [round % 2 === 1 ? "newest" : "oldest", round % 4 >= 2] as const;
    const every = isCut ? 1 : draws.pick([1, 2, 50]);
    [fetches, failAt, abortAt] = round < 2 ? [0, -1, -1] : [0, draws.between(1, 20), draws.between(1, 20)];
    const running = new TopicSearch(engine, {
      ...UNFILTERED,
      topic: engine.topic("long")!,
      ranges,
      order,
      isolation: "committed",
      limit: Infinity,
      allows: ({ offset }) => offset % every === 0,
      ...(isCut && { heldBytesMax: draws.between(1, 200_000) }),
    });
    const found: number[][] = [[], []];
    while (!running.isDone) {
      aborting = new AbortController();
      const step = await running.step(aborting.signal);
      if (step.kind === "failed") throw new Error(step.error);
      for (const { partition, record } of step.records) found[partition]!.push(record.offset);
    }
    const expected = ends.map((end, partition) =>
      Array.from({ length: Math.ceil(end / every) }, (_, at) => at * every).filter(
        (offset) => offset >= starts[partition]!,
      ),
    );
    expect(found, `round ${round}`).toEqual(order === "oldest" ? expected : expected.map((one) => one.toReversed()));
    expect(running.progress.deleted ?? 0).toBe(50 - from);
    // Only the first window of each partition ends inside a batch, and one fetch finds the log start.
    if (round < 2) expect(fetches).toBeLessThanOrEqual(batchCount + ends.length + 1);
  }
});
