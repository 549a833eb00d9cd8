/** Final results equal those of a batch computation, whatever the partitions, commits, caches, storage and restarts. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { randomBelow, seededRandom } from "@vitrine/core";
import { afterAll, expect, test } from "vitest";
import { type Conditions, SimulatedRun } from "../../test/simulated-run.ts";
import type { KTable } from "../api/dsl.ts";
import type { Windowed } from "../api/record.ts";
import { EmitStrategy, SessionWindows, SlidingWindows, Suppressed, TimeWindows } from "../api/windows.ts";
import { fromBinaryString } from "../serdes/binary-string.ts";
import { StreamsBuilder } from "./streams-builder.ts";

type Below = (end: number) => number;
type Rows = Map<string, number>;
type Table = KTable<string, number>;

interface Input {
  readonly topic: string;
  readonly key: string;
  readonly value: number | null;
  readonly timestampMs: number;
}

const KEYS = ["k0", "k1", "k2", "k3"];
const directory = mkdtempSync(join(tmpdir(), "streams-"));
afterAll(() => rmSync(directory, { recursive: true }));

function conditionsOf(seed: number, sqliteEvery: number): Conditions {
  return {
    seed,
    partitionCount: 1 + (seed % 2),
    cacheBytes: [0, 250, 1 << 20][seed % 3]!,
    commitRecords: [1, 3, 8, 20, 50][seed % 5]!,
    directory: seed % sqliteEvery === 0 ? directory : null,
  };
}

function diceOf(seed: number): Below {
  const random = seededRandom(seed);
  return (end) => randomBelow(random, end);
}

/** Returns a function that gives a topic's records, in order for each key. */
function run(builder: StreamsBuilder, inputs: readonly Input[], conditions: Conditions) {
  const simulation = new SimulatedRun(builder.build(), conditions);
  for (const { topic, key, value, timestampMs } of inputs) {
    const record = { key: Buffer.from(key), value: value === null ? null : Buffer.from(`${value}`), timestampMs };
    simulation.append(topic, simulation.partitionOf(record.key), { ...record, headers: [] });
  }
  simulation.run();
  const text = (bytes: Uint8Array | string) => Buffer.from(fromBinaryString(bytes)).toString();
  const read = (topic: string) =>
    [0, 1]
      .flatMap((partition) => simulation.log(topic, partition))
      .map(({ key, value }) => [text(key!), value === null ? null : Number(text(value))] as const);
  return { read, partitionOf: (key: string) => simulation.partitionOf(Buffer.from(key)) };
}

function latest(updates: Iterable<readonly [string, number | null]>): Rows {
  return new Map([...new Map(updates)].filter((row): row is [string, number] => row[1] !== null));
}

function sums(terms: Iterable<readonly [string, number]>): Rows {
  const rows: Rows = new Map();
  for (const [key, value] of terms) rows.set(key, (rows.get(key) ?? 0) + value);
  return rows;
}

const add = (_key: unknown, value: number, sum: number) => sum + value;
const subtract = (_key: unknown, value: number, sum: number) => sum - value;
const joiner = (left: number | null, right: number | null) => (((left ?? 3) + 1) * ((right ?? 5) + 2)) % 1_009;
const keyOf = (value: number) => KEYS[value % KEYS.length]!;

/** A table and the rows that it must end with. */
type Modelled = readonly [Table, Rows];

function randomTables(builder: StreamsBuilder, inputs: readonly Input[], below: Below): Modelled[] {
  const rowsOf = (topic: string) =>
    inputs.filter((one) => one.topic === topic).map((one) => [one.key, one.value] as const);
  const store = () => (below(3) > 0 ? {} : { store: `store${tables.length}`, caching: below(2) === 0 });
  const tables: Modelled[] = [];
  for (const topic of ["a", "b"]) tables.push([builder.table<string, number>(topic, store()), latest(rowsOf(topic))]);
  const grouped = builder.stream<string, number>("c").groupByKey();
  const moves: ((left: Modelled, right: Modelled) => Modelled)[] = [
    () => {
      const terms = rowsOf("c").filter((row): row is [string, number] => row[1] !== null);
      return [
        grouped.aggregate(() => 1, add, store()),
        sums([...terms, ...[...sums(terms).keys()].map((key) => [key, 1] as const)]),
      ];
    },
    ([table, rows]) => [
      table.filter((_key, value) => value % 3 > 0, store()),
      latest([...rows].filter((row) => row[1] % 3 > 0)),
    ],
    ([table, rows]) => [
      table.mapValues((value) => value + 1, store()),
      latest([...rows].map(([key, value]) => [key, value + 1])),
    ],
    ([table, rows]) => [
      table
        .groupBy((_key, value) => [keyOf(value), value + 1])
        .aggregate(() => 0, add, subtract, store())
        .filter((_key, sum) => sum !== 0),
      sums([...rows.values()].map((value) => [keyOf(value), value + 1])),
    ],
    ...(["join", "leftJoin", "outerJoin"] as const).map(
      (method) =>
        ([table, rows]: Modelled, [other, otherRows]: Modelled): Modelled => {
          const keys = KEYS.filter((key) =>
            rows.has(key) ? otherRows.has(key) || method !== "join" : otherRows.has(key) && method === "outerJoin",
          );
          const joined = keys.map((key) => [key, joiner(rows.get(key) ?? null, otherRows.get(key) ?? null)] as const);
          return [table[method as "outerJoin"](other, joiner, store()), latest(joined)];
        },
    ),
    ...(["join", "leftJoin"] as const).map(
      (method) =>
        ([table, rows]: Modelled, [other, otherRows]: Modelled): Modelled => {
          const matched = [...rows].filter((row) => method === "leftJoin" || otherRows.has(keyOf(row[1])));
          const joined = matched.map(
            ([key, value]) => [key, joiner(value, otherRows.get(keyOf(value)) ?? null)] as const,
          );
          return [table[method as "leftJoin"](other, keyOf, joiner, store()), latest(joined)];
        },
    ),
  ];
  const pick = () => tables[below(tables.length)]!;
  for (let count = 0; count < 5; count++) tables.push(moves[below(moves.length)]!(pick(), pick()));
  return tables;
}

test("SD14, SJ18: random compositions of tables end with the batch result", () => {
  for (let seed = 1; seed <= 120; seed++) {
    const below = diceOf(seed);
    const inputs = Array.from({ length: 40 }, (_, timestampMs) => {
      return { topic: "abc"[below(3)]!, key: KEYS[below(4)]!, value: below(3) === 0 ? null : below(12), timestampMs };
    });
    const builder = new StreamsBuilder();
    const tables = randomTables(builder, inputs, below);
    for (const [at, [table]] of tables.entries()) table.toStream().to(`out${at}`);
    const { read } = run(builder, inputs, conditionsOf(seed, 31));
    for (const [at, [, rows]] of tables.entries())
      expect(latest(read(`out${at}`)), `seed ${seed}, table ${at}`).toEqual(rows);
  }
});

const SIZE_MS = 6;
const ADVANCE_MS = 2;
const END_MS = 10_000;

/** Each takes one partition's records, and returns the sum of each window by "KEY START END". */
const WINDOW_MODELS = {
  hopping(inputs: readonly Input[], graceMs: number): Rows {
    const terms: [string, number][] = [];
    let timeMs = 0;
    for (const { key, value, timestampMs } of inputs) {
      timeMs = Math.max(timeMs, timestampMs);
      for (let startMs = timestampMs - SIZE_MS + 1; startMs <= timestampMs; startMs++)
        if (startMs % ADVANCE_MS === 0 && startMs + SIZE_MS + graceMs > timeMs)
          terms.push([`${key} ${startMs} ${startMs + SIZE_MS}`, value!]);
    }
    return sums(terms);
  },
  /** For records within the grace period. */
  sliding(inputs: readonly Input[]): Rows {
    const windows = inputs.flatMap(({ key, timestampMs }) =>
      [timestampMs - SIZE_MS, timestampMs + 1].map((startMs) => {
        const within = inputs.filter(
          (one) => one.key === key && one.timestampMs >= startMs && one.timestampMs <= startMs + SIZE_MS,
        );
        const sum = within.length === 0 ? null : within.reduce((total, { value }) => total + value!, 0);
        return [`${key} ${startMs} ${startMs + SIZE_MS}`, sum] as const;
      }),
    );
    return latest(windows);
  },
  session(inputs: readonly Input[], graceMs: number): Rows {
    let sessions: { key: string; startMs: number; endMs: number; sum: number }[] = [];
    let timeMs = 0;
    const isOpen = (endMs: number) => endMs + SIZE_MS + graceMs >= timeMs;
    for (const { key, value, timestampMs } of inputs) {
      timeMs = Math.max(timeMs, timestampMs);
      const near = sessions.filter(
        (one) =>
          one.key === key &&
          isOpen(one.endMs) &&
          one.startMs - SIZE_MS <= timestampMs &&
          timestampMs <= one.endMs + SIZE_MS,
      );
      const startMs = Math.min(timestampMs, ...near.map((one) => one.startMs));
      const endMs = Math.max(timestampMs, ...near.map((one) => one.endMs));
      const sum = near.reduce((total, one) => total + one.sum, value!);
      if (isOpen(endMs)) sessions = [...sessions.filter((one) => !near.includes(one)), { key, startMs, endMs, sum }];
    }
    return latest(sessions.map(({ key, startMs, endMs, sum }) => [`${key} ${startMs} ${endMs}`, sum]));
  },
};

test.each(["hopping", "sliding", "session"] as const)("SW1 to SW7: %s windows end with the batch result", (kind) => {
  for (let seed = 1; seed <= 15; seed++) {
    const below = diceOf(seed);
    const graceMs = 3 * below(2);
    let timeMs = 100;
    const inputs = Array.from({ length: 50 }, (): Input => {
      timeMs += [0, 0, 0, 1, 1, 3, 6][below(7)]!;
      const delayMs = below(3) > 0 ? 0 : below(kind === "sliding" ? graceMs + 1 : 20);
      return { topic: "in", key: KEYS[below(4)]!, value: 1 + below(1_000), timestampMs: timeMs - delayMs };
    });
    const closing = KEYS.map((key) => ({ topic: "in", key, value: 0, timestampMs: END_MS }));

    const builder = new StreamsBuilder();
    const stream = builder.stream<string, number>("in");
    const hopping = TimeWindows.ofSizeAndGrace(SIZE_MS, graceMs).advanceBy(ADVANCE_MS);
    const sliding = SlidingWindows.ofTimeDifferenceAndGrace(SIZE_MS, graceMs);
    const session = SessionWindows.ofInactivityGapAndGrace(SIZE_MS, graceMs);
    const windows = { hopping, sliding, session }[kind] as TimeWindows;
    const windowed = () => stream.groupByKey().windowedBy(windows);
    const plus = (a: number, b: number) => a + b;
    const retention = below(2) === 0 ? {} : { retentionMs: 100 };
    const write = (table: KTable<Windowed<string>, number>, topic: string) =>
      table.toStream(({ key, window }) => `${key} ${window.startMs} ${window.endMs}`).to(topic);
    const updates = windowed().reduce(plus, retention);
    write(updates, "updates");
    write(updates.suppress(Suppressed.untilWindowCloses()), "suppressed");
    write(windowed().emitStrategy(EmitStrategy.onWindowClose()).reduce(plus, retention), "final");
    const [odd, even] = [1, 0].map((rest) => stream.filter((_key, value) => value % 2 === rest).groupByKey());
    const cogroup = odd!.cogroup(add).cogroup(even!, add);
    write(
      kind === "session"
        ? cogroup.windowedBy(session).aggregate(() => 0, add)
        : cogroup.windowedBy(windows).aggregate(() => 0),
      "cogrouped",
    );
    const regrouped = updates.groupBy(({ key }, value) => [key, value]);
    regrouped
      .aggregate(() => 0, add, subtract)
      .toStream()
      .to("totals");

    const { read, partitionOf } = run(builder, [...inputs, ...closing], conditionsOf(seed, 13));
    const partitions = Map.groupBy(inputs, ({ key }) => partitionOf(key)).values();
    const rows = new Map(partitions.flatMap((records) => WINDOW_MODELS[kind](records, graceMs)));
    const results = (topic: string) => read(topic).filter(([, sum]) => sum !== 0);
    for (const topic of ["updates", "suppressed", "final", "cogrouped"])
      expect(latest(results(topic)), `seed ${seed}, ${topic}`).toEqual(rows);
    for (const topic of ["suppressed", "final"])
      expect(results(topic), `seed ${seed}, ${topic}`).toHaveLength(rows.size);
    const totals = sums([...rows].map(([window, sum]) => [window.split(" ")[0]!, sum]));
    expect(latest(read("totals")), `seed ${seed}, totals`).toEqual(totals);
  }
});
