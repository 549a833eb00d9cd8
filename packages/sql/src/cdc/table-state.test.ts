/** Generated histories of a source table, sent as a connector would, and applied in any order of their partitions. */
import { type Random, randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import type { ChangeEvent } from "./change-event.ts";
import type { SourceRow } from "./large-values.ts";
import { type Entries, type Entry, REMEMBERED_MS, TableState } from "./table-state.ts";
import { readTotals, totalsOf } from "./totals.ts";

const SEEDS = 1_000;
const KEYS = 5;
const UNKNOWN = "unknown";

type Value = { readonly small: number; readonly large: number };
/** An event before the connector has given it a partition and a time. */
type Change = { op: "row" | "delete" | "truncate"; lsn: number } & Partial<
  Record<"isMove" | "isSnapshot" | "lacksLarge", boolean> & { key: string; value: Value }
>;

interface Trouble {
  readonly addsPartitions?: boolean;
  /** Each truncate goes to every partition. */
  readonly copies?: boolean;
  /** The connector sends its last changes again, as after a crash, and may take a snapshot first. */
  readonly repeats?: boolean;
}

function history(random: Random, { addsPartitions, repeats, copies }: Trouble) {
  const pick = (end: number) => randomBelow(random, end);
  const source = new Map<string, Value>();
  const partitions: ChangeEvent[][] = [[], [], [], []];
  let [lsn, sentMs, partitionCount] = [0, 0, addsPartitions ? 1 : 3];
  let log: Change[][] = [];
  const committedMs = new Map<number, number>();
  const send = ({ op, key = "", value, isMove = false, isSnapshot, lacksLarge, lsn: own }: Change) => {
    const partition = op === "truncate" ? pick(partitionCount) : Number(key) % partitionCount;
    const order = { partition, sentMs: (sentMs += pick(2)), lsn: own, ...(isSnapshot && { snapshot: String(own) }) };
    const fields = { ...value, ...(lacksLarge && { large: null }) };
    const row = { key, isMove, fields, isTyped: true, unsent: lacksLarge ? ["large"] : [] };
    if (!isSnapshot && !committedMs.has(own)) committedMs.set(own, sentMs);
    const timestampMs = isSnapshot ? sentMs : committedMs.get(own)!;
    if (op !== "truncate" || !copies) partitions[partition]!.push({ op, order, timestampMs, ...row });
    else
      for (const [at, events] of partitions.slice(0, partitionCount).entries())
        events.push({ op, order: { ...order, partition: at }, timestampMs, isCopy: true });
    if (op === "delete" && pick(2) === 0)
      partitions[partition]!.push({
        op: "tombstone",
        key,
        isMove,
        order: { ...order, lsn: null },
        timestampMs: sentMs,
      });
  };
  const change = (): Change[] => {
    const [key, other, kind] = [String(pick(KEYS)), String(pick(KEYS)), pick(20)];
    const old = source.get(key);
    lsn++;
    if (kind === 0) return (source.clear(), [{ op: "truncate", lsn }]);
    if (old !== undefined && kind < 4) return (source.delete(key), [{ op: "delete", key, lsn }]);
    const lacksLarge = old !== undefined && pick(4) > 0;
    const value = { small: lsn, large: lacksLarge ? old.large : lsn };
    if (old === undefined || kind > 10 || source.has(other))
      return (source.set(key, value), [{ op: "row", key, value, lacksLarge, lsn }]);
    source.delete(key);
    source.set(other, value);
    return [
      { op: "delete", key, isMove: true, lsn },
      { op: "row", key: other, value, lacksLarge, isMove: true, lsn },
    ];
  };
  const snapshot = (at: number) => {
    sentMs++;
    for (const [key, value] of source) send({ op: "row", key, value, isSnapshot: true, lsn: at });
    sentMs++;
  };
  for (let step = 0; step < 40; step++) {
    const kind = pick(20);
    if (kind === 0) {
      // Changes are lost, and the snapshot of an empty table would have no event.
      do change();
      while (source.size === 0 || pick(3) > 0);
      snapshot(lsn);
      log = [];
    } else if (kind === 1 && repeats && log.length > 0) {
      const repeated = log.slice(pick(log.length)).flat();
      if (pick(2) === 0) snapshot(repeated[0]!.lsn - 0.5);
      sentMs++;
      repeated.forEach(send);
    } else if (kind === 2 && addsPartitions) [partitionCount, sentMs] = [Math.min(4, partitionCount + 1), sentMs + 1];
    else log[log.push(change()) - 1]!.forEach(send);
  }
  return { source, partitions };
}

/** A table whose state is stored as JSON, and that can be restarted. */
function openTable() {
  const stored = new Map<string, string>();
  const entries: Entries = {
    get: (name) => JSON.parse(stored.get(name) ?? "null") as Entry | null,
    put: (name, entry) => (entry === null ? stored.delete(name) : stored.set(name, JSON.stringify(entry))),
    range: (from) =>
      [...stored.keys()].sort().flatMap((name) => (name >= (from ?? "") ? [[name, entries.get(name)!]] : [])),
  };
  const rows = new Map<string, unknown>();
  const read = ({ fields, unsent: { large } }: SourceRow) =>
    large === undefined || (large.isKnown && large.awaits === undefined)
      ? { values: fields, flaws: [] }
      : { values: { ...fields, large: UNKNOWN }, flaws: ["unknown" as const] };
  const write = (key: string, values: unknown) => (values === null ? rows.delete(key) : rows.set(key, values));
  return { stored, rows, start: () => new TableState(entries, { layout: "1", read, write }, 1) };
}

function applyAll(partitions: ChangeEvent[][], random: Random) {
  const table = openTable();
  let state = table.start();
  for (let left; (left = partitions.filter(({ length }) => length > 0)).length > 0;) {
    for (const event of left[randomBelow(random, left.length)]!.splice(0, 1 + randomBelow(random, 12)))
      state.apply(event, 1_000);
    if (state.summary.isSweepDue && randomBelow(random, 2) === 0) state.sweep(3, 1_000);
    if (randomBelow(random, 10) === 0) state = table.start();
  }
  while (state.summary.isSweepDue) state.sweep(3, 1_000);
  return { ...table, state };
}

test("XD6 XD7 XD8 XD9 the rows equal the source's, however the partitions are interleaved", () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = seededRandom(seed);
    const { source, partitions } = history(random, { copies: seed % 2 === 0 });
    const { rows, state } = applyAll(partitions, random);
    expect(rows, `seed ${seed}`).toEqual(source);
    const [had, ended] = state.summary.flawed.unknown ?? [0, 0];
    expect([had - ended, state.summary.uncertainMs], `seed ${seed}`).toEqual([0, 0]);
  }
});

test.for<Trouble>([{ addsPartitions: true }, { repeats: true }])(
  "XD10 XD11 with %o, only a large value can differ, and then the table is in doubt",
  (trouble) => {
    let exact = 0;
    for (let seed = 1; seed <= SEEDS; seed++) {
      const random = seededRandom(seed);
      const { source, partitions } = history(random, { ...trouble, copies: seed % 2 === 0 });
      const { rows, state } = applyAll(partitions, random);
      const unknown = [...rows].filter(([, row]) => (row as Value).large === (UNKNOWN as unknown)).map(([key]) => key);
      const [had, ended] = state.summary.flawed.unknown ?? [0, 0];
      const isUncertain = state.summary.uncertainMs > 0;
      const expected = Array.from(source, ([key, { small, large }]) => {
        const allowed: unknown = isUncertain ? expect.anything() : unknown.includes(key) ? UNKNOWN : large;
        return [key, { small, large: allowed }] as const;
      });
      expect([Object.fromEntries(rows), had - ended], `seed ${seed}`).toEqual([
        Object.fromEntries(expected),
        unknown.length,
      ]);
      if (!isUncertain && unknown.length === 0) exact++;
    }
    expect(exact).toBeGreaterThan(SEEDS / 2);
  },
);

/** Several tables with their own keys in one topic, from a connector that sends each truncate to all partitions. */
function sharedHistory(random: Random) {
  const pick = (end: number) => randomBelow(random, end);
  const source = new Map<string, Value>();
  const partitions: ChangeEvent[][] = [[], [], []];
  let [lsn, sentMs] = [0, 1];
  const keysOf = (table: string) => [...source.keys()].filter((key) => key.startsWith(table));
  const located = (partition: number, table: string, more = {}) => {
    // Transactions overlap, so positions do not ascend.
    const order = { partition, sentMs: (sentMs += pick(4) === 0 ? 1 : 0), lsn: ++lsn - pick(9), table, ...more };
    return { order, timestampMs: sentMs };
  };
  const send = (key: string, more = {}) => {
    const [partition, fields] = [Number(key[1]) % 3, source.get(key)];
    const event = { ...located(partition, key[0]!, more), key, isMove: false };
    partitions[partition]!.push(
      fields ? { ...event, op: "row", fields, isTyped: true, unsent: [] } : { ...event, op: "delete" },
    );
  };
  for (let step = 0; step < 60; step++) {
    const [table, kind] = ["abc"[pick(3)]!, pick(12)];
    const key = table + String(pick(KEYS));
    if (kind < 3) {
      for (const lost of keysOf(table)) if (kind === 0 || pick(2) === 0) source.delete(lost);
      const { order, timestampMs } = located(0, table);
      for (const [partition, events] of partitions.entries())
        events.push({ op: "truncate", isCopy: true, order: { ...order, partition }, timestampMs });
      const snapshot = kind === 1 ? { snapshot: String(step) } : {};
      for (const kept of keysOf(table)) send(kept, snapshot);
    } else {
      if (kind === 3) source.delete(key);
      else source.set(key, { small: step, large: step });
      send(key);
    }
  }
  return { source, partitions };
}

test("XD8 XD24 a truncate in every partition and a snapshot remove only their own table's earlier rows", () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = seededRandom(seed);
    const { source, partitions } = sharedHistory(random);
    const { rows, state } = applyAll(partitions, random);
    expect([rows, state.summary.overwritten], `seed ${seed}`).toEqual([source, undefined]);
  }
});

test("XD25 a row that another table's has replaced is reported until its own table is reset", () => {
  const state = openTable().start();
  let sentMs = 0;
  const isReportedAfter = (op: "row" | "delete" | "truncate", table: string) => {
    const order = { partition: 0, sentMs: ++sentMs, lsn: null, table };
    state.apply({ op, order, timestampMs: sentMs, key: "1", isMove: false, fields: {}, isTyped: true, unsent: [] }, 1);
    return readTotals(new Map(totalsOf(state.summary))).hasOverwrittenRows;
  };
  expect([isReportedAfter("row", "a"), isReportedAfter("delete", "a"), isReportedAfter("row", "b")]).not.toContain(
    true,
  );
  expect([isReportedAfter("row", "a"), isReportedAfter("truncate", "a")]).toEqual([true, true]);
  expect([isReportedAfter("truncate", "b"), isReportedAfter("row", "b")]).toEqual([false, false]);
});

test("XD17 the totals have a time before which no row was sent, and none for an empty table", () => {
  for (let seed = 1; seed <= SEEDS / 4; seed++) {
    const random = seededRandom(seed);
    const { rows, stored, state } = applyAll(history(random, { addsPartitions: true }).partitions, random);
    const sentMs = Array.from(rows.keys(), (key) => (JSON.parse(stored.get(`k${key}`)!) as SourceRow).order.sentMs);
    const { oldestRowMs } = readTotals(new Map(totalsOf(state.summary)));
    const bound = Math.max(Math.min(...sentMs), state.summary.reset?.sentMs ?? 0);
    expect([oldestRowMs <= bound, oldestRowMs === Infinity], `seed ${seed}`).toEqual([true, rows.size === 0]);
  }
});

test("XD17 a row that arrives before a truncate's sweep is the oldest after it", () => {
  const state = openTable().start();
  const at = (sentMs: number) => ({ order: { partition: 0, sentMs, lsn: null, table: "a" }, timestampMs: sentMs });
  const row = { op: "row", isMove: false, fields: {}, isTyped: true, unsent: [] } as const;
  state.apply({ ...row, ...at(1), key: "1" }, 1);
  state.apply({ op: "truncate", isCopy: true, ...at(2) }, 1);
  state.apply({ ...row, ...at(9), key: "2" }, 1);
  state.sweep(9, 1);
  expect(readTotals(new Map(totalsOf(state.summary))).oldestRowMs).toBe(9);
});

test("XD19 if the events pass the check of REBUILD, they give the source's rows in another order too", () => {
  let passed = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = seededRandom(seed);
    const { source, partitions } = history(random, { addsPartitions: true });
    const live = openTable().start();
    for (const event of partitions.flat().toSorted((a, b) => a.order.sentMs - b.order.sentMs)) live.apply(event, 1_000);
    if (readTotals(new Map(totalsOf(live.summary))).dependsOnReadOrder) continue;
    passed++;
    expect(applyAll(partitions, random).rows, `seed ${seed}`).toEqual(source);
  }
  expect(passed).toBeGreaterThan(SEEDS / 2);
});

test("XD7 deleted keys and key changes are forgotten after a day", () => {
  const random = seededRandom(1);
  const { source, partitions } = history(random, {});
  const { state, stored } = applyAll(partitions, random);
  expect(stored.size).toBeGreaterThan(source.size + 1);
  const order = { partition: 0, sentMs: 1e6, lsn: null };
  state.apply({ op: "tombstone", key: "none", isMove: false, order, timestampMs: 0 }, 2 * REMEMBERED_MS);
  while (state.summary.isSweepDue) state.sweep(3, 2 * REMEMBERED_MS);
  expect(stored.size).toBe(source.size + 1);
});
