/** Racing tasks, with aborts and restores, give the results of one task that gets each record as it happens. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { randomBelow, seededRandom } from "@vitrine/core";
import { afterAll, expect, test } from "vitest";
import { SimulatedRun } from "../../test/simulated-run.ts";
import type { KStream, KTable } from "../api/dsl.ts";
import type { Windowed } from "../api/record.ts";
import { JoinWindows, SessionWindows, SlidingWindows, Suppressed, TimeWindows } from "../api/windows.ts";
import type { OutputRecord } from "../core/task-host.ts";
import { graphOf } from "../core/topology-registry.ts";
import { StreamsBuilder } from "../dsl/streams-builder.ts";
import { toBinaryString } from "../serdes/binary-string.ts";
import { LocalRun } from "../testing/local-run.ts";

const MINUTE_MS = 60_000;
const KEY_COUNT = 5;
const RECORD_COUNT = 240;
const PARTITIONS = [0, 1, 2, 3];
const END_MS = 1_000 * MINUTE_MS;
const directory = mkdtempSync(join(tmpdir(), "streams-"));
afterAll(() => rmSync(directory, { recursive: true }));

type Stream = KStream<string, number>;
const rekeyed = (builder: StreamsBuilder, topic: string): Stream =>
  builder.stream<string, number>(topic).selectKey((_key, value) => `k${value % KEY_COUNT}`);
const grouped = (builder: StreamsBuilder) => rekeyed(builder, "left").groupByKey();
const flat = (table: KTable<Windowed<string>, number>) =>
  table.toStream().selectKey(({ key, window }) => `${key}@${window.startMs}-${window.endMs}`);
const pair = (left: number | null, right: number | null) => `${left}+${right}`;
const byPair = (pairs: KStream<string, string>) => pairs.selectKey((_key, value) => value);
const minutes = (count: number, graceMs = 0) => TimeWindows.ofSizeAndGrace(count * MINUTE_MS, graceMs);
const sessions = SessionWindows.ofInactivityGapAndGrace(3 * MINUTE_MS, 0);
const within = JoinWindows.ofTimeDifferenceAndGrace(2 * MINUTE_MS, 0);
const finals = (builder: StreamsBuilder) =>
  grouped(builder).windowedBy(minutes(5)).emitStrategy("onWindowClose").count();

const TOPOLOGIES: [string, (builder: StreamsBuilder) => { to(topic: string): void }][] = [
  [
    "hopping windows",
    (b) =>
      flat(
        grouped(b)
          .windowedBy(minutes(6).advanceBy(2 * MINUTE_MS))
          .count(),
      ),
  ],
  ["final windows", (b) => flat(finals(b))],
  [
    "suppressed windows",
    (b) =>
      flat(
        grouped(b)
          .windowedBy(minutes(5))
          .count()
          .suppress(Suppressed.untilWindowCloses({ maxRecords: 2 * KEY_COUNT })),
      ),
  ],
  [
    "sliding windows",
    (b) =>
      flat(
        grouped(b)
          .windowedBy(SlidingWindows.ofTimeDifferenceAndGrace(5 * MINUTE_MS, 1))
          .count(),
      ),
  ],
  ["sessions", (b) => flat(grouped(b).windowedBy(sessions).count())],
  ["final sessions", (b) => flat(grouped(b).windowedBy(sessions).emitStrategy("onWindowClose").count())],
  ["an inner join", (b) => byPair(rekeyed(b, "left").join(rekeyed(b, "right"), pair, within))],
  ["an outer join", (b) => byPair(rekeyed(b, "left").outerJoin(b.stream<string, number>("right"), pair, within))],
  ["a join with a changing table", (b) => byPair(rekeyed(b, "left").leftJoin(b.table<string, number>("rows"), pair))],
  [
    "a join with a versioned table",
    (b) => byPair(rekeyed(b, "left").leftJoin(b.table<string, number>("rows", { historyRetentionMs: 1 }), pair)),
  ],
  [
    "a join with a repartitioned table",
    (b) => byPair(rekeyed(b, "left").leftJoin(b.stream<string, number>("rows").repartition().toTable(), pair)),
  ],
  [
    "a stream that joins its own repartitioned copy",
    (b) => {
      const stream = b.stream<string, number>("right");
      return byPair(
        stream.join(
          stream.selectKey((_key, value) => `k${(value + 1) % KEY_COUNT}`),
          pair,
          within,
        ),
      );
    },
  ],
  [
    "two repartition steps",
    (b) =>
      flat(
        rekeyed(b, "left")
          .repartition()
          .groupBy((_key, value) => `g${value % 3}`)
          .windowedBy(minutes(5))
          .count(),
      ),
  ],
  [
    "windows of final windows",
    (b) =>
      flat(
        finals(b)
          .toStream()
          .groupBy(() => "all")
          .windowedBy(minutes(20))
          .count(),
      ),
  ],
];

/**
 * In time order. Values are unique, `left` has skewed partitions, and every key ends with records that close windows.
 */
function inputsOf(seed: number) {
  const random = seededRandom(seed);
  const below = (end: number) => randomBelow(random, end);
  const inputs: { topic: string; partition: number | null; record: OutputRecord }[] = [];
  const add = (topic: string, key: number, timestampMs: number, isDeleted = false) => {
    const value = isDeleted ? null : String(inputs.length * KEY_COUNT + key);
    const partition = topic === "left" ? [0, 0, 0, 0, 1, 1, 2][below(7)]! : null;
    inputs.push({ topic, partition, record: { key: `k${key}`, value, timestampMs, headers: [] } });
  };
  for (let key = 0; key < KEY_COUNT; key++) add("rows", key, 0);
  for (let index = 0; index < RECORD_COUNT; index++) {
    const topic = ["left", "left", "left", "right", "rows"][below(5)]!;
    add(topic, below(2) * below(KEY_COUNT), 10 * MINUTE_MS + index * 20_000, topic === "rows" && below(4) === 0);
  }
  for (const topic of ["left", "right"]) for (let key = 0; key < KEY_COUNT; key++) add(topic, key, END_MS);
  return inputs;
}

function rowsOf(records: readonly OutputRecord[]): string[] {
  const rows = new Map(records.map(({ key, value }) => [toBinaryString(key!), value && toBinaryString(value)]));
  return [...rows].flatMap(([key, value]) => (value === null ? [] : `${key} ${value}`)).toSorted();
}

test.each(TOPOLOGIES)("replaying equals processing live, for %s (SM1 to SM8, SM12)", (_title, define) => {
  const builder = new StreamsBuilder();
  define(builder).to("out");
  const topology = builder.build();
  for (let seed = 1; seed <= 4; seed++) {
    const live = new LocalRun(graphOf(topology), {
      applicationId: "app",
      nowMs: 0,
      maxFeedbackRecords: 1e4,
      config: {},
    });
    const replay = new SimulatedRun(topology, {
      seed,
      partitionCount: PARTITIONS.length,
      cacheBytes: [0, 500, 1 << 20][seed % 3]!,
      commitRecords: 20,
      raceRecords: seed % 2 === 0 ? 10 : 200,
      directory: seed === 1 ? directory : null,
    });
    for (const { topic, partition, record } of inputsOf(seed)) {
      if (live.sourceTopics.includes(topic)) live.pipe(topic, record);
      replay.append(topic, partition ?? replay.partitionOf(record.key), record);
    }
    replay.run();
    const expected = rowsOf(live.unread("out"));
    expect(expected.length).toBeGreaterThan(3);
    expect(rowsOf(PARTITIONS.flatMap((partition) => replay.log("out", partition))), `seed ${seed}`).toEqual(expected);
  }
});

test("SM2: one record that is far ahead of a backlog makes no other record late", () => {
  const builder = new StreamsBuilder();
  flat(grouped(builder).windowedBy(minutes(5)).count())
    .mapValues((count) => count)
    .to("out");
  const conditions = { seed: 1, partitionCount: 2, cacheBytes: 0, commitRecords: 3, raceRecords: 5, directory: null };
  const replay = new SimulatedRun(builder.build(), conditions);
  for (let index = 0; index < RECORD_COUNT; index++)
    replay.append("left", 0, { key: "k", value: "0", timestampMs: index === 9 ? END_MS : index * 20_000, headers: [] });
  replay.run();
  const counts = rowsOf([0, 1].flatMap((partition) => replay.log("out", partition))).map((row) => row.split(" ")[1]);
  expect(counts.reduce((sum, count) => sum + Number(count), 0)).toBe(RECORD_COUNT);
});
