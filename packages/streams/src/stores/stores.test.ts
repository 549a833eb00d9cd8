import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { Serde } from "../api/serde.ts";
import type { CacheBudget, StoreDefinition, StoreHost } from "../core/state.ts";
import { fromBinaryString, int64String, toBinaryString } from "../serdes/binary-string.ts";
import { serdes } from "../serdes/serdes.ts";
import {
  defineKeyValueStore,
  defineSessionStore,
  defineTimestampedKeyValueStore,
  defineTimestampedWindowStore,
  defineVersionedStore,
  defineWindowStore,
} from "./definitions.ts";
import { MemoryStorage } from "./memory-storage.ts";

const BINARY: Serde<string> = { serialize: fromBinaryString, deserialize: (bytes) => toBinaryString(bytes) };
const SERDES = { key: BINARY, value: BINARY };
const RETENTION_MS = 120_000;
const SEGMENT_MS = 60_000;

const budgetOf = (maxBytes: number): CacheBudget => ({ maxBytes, usedBytes: 0, cacheCount: 0 });

/** A store with its changelog. `restart` keeps the tables; `restored` builds another store from the changelog. */
function setUp<S>(definition: StoreDefinition<S>, cacheBudget = budgetOf(1 << 20)) {
  const changelog: Parameters<StoreHost["log"]>[] = [];
  const storage = new MemoryStorage();
  const host: StoreHost = {
    topic: "changelog",
    cursor: { source: null, timestampMs: 7, headers: [] },
    cacheBudget,
    table: (part) => storage.table("store", part),
    log: (...record) => void changelog.push(record),
  };
  const subject = {
    host,
    changelog,
    store: definition.create(host),
    get api() {
      return subject.store.api;
    },
    restart() {
      subject.store.flush();
      subject.store.close();
      subject.store = definition.create(host);
    },
    restored(): S {
      const empty = new MemoryStorage();
      const store = definition.create({ ...host, table: (part) => empty.table("store", part) });
      for (const [key, value, timestampMs] of changelog) store.restore(key, value, timestampMs);
      return store.api;
    },
  };
  return subject;
}

type Tuple = readonly (string | number)[];

function sortedBy<T>(items: readonly T[], order: (item: T) => Tuple): T[] {
  return items.toSorted((a, b) => {
    const [left, right] = [order(a), order(b)];
    const at = left.findIndex((part, index) => part !== right[index]);
    return at < 0 ? 0 : left[at]! < right[at]! ? -1 : 1;
  });
}

const anyKey = fc.string({ unit: fc.constantFrom("\0", "\x01", "\xff"), maxLength: 2 });
const anyStep = fc.record({
  key: anyKey,
  other: anyKey,
  value: fc.option(fc.constantFrom("", "a", "b", "\0\xff"), { freq: 4 }),
  /** Steps of 20 s around a rising time hit the edges of segments and of the retention. */
  shift: fc.integer({ min: -8, max: 2 }),
  span: fc.integer({ min: 0, max: 8 }),
  next: fc.constantFrom("", "", "", "", "", "", "flush", "restart"),
});

interface Step {
  readonly key: string;
  readonly other: string;
  readonly value: string | null;
  readonly timeMs: number;
  readonly spanMs: number;
  readonly next: string;
}

async function check(run: (steps: Step[]) => void): Promise<void> {
  const property = fc.property(fc.array(anyStep, { minLength: 80, maxLength: 80 }), (steps) =>
    run(
      steps.map((step, index) => ({
        ...step,
        timeMs: Math.max(0, Math.floor(index / 3) + step.shift) * 20_000,
        spanMs: step.span * 20_000,
      })),
    ),
  );
  await fc.assert(property, { numRuns: 6 });
}

function finish(subject: { store: { flush(): boolean }; restart(): void }, { next }: Step): void {
  if (next === "flush") subject.store.flush();
  if (next === "restart") subject.restart();
}

describe.each([
  ["no cache", false, 0],
  ["a cache of zero bytes", true, 0],
  ["a small cache", true, 400],
  ["a large cache", true, 1 << 20],
])("with %s", (_name, caching, maxBytes) => {
  // A cache also returns expired rows, so with one the model has no expiry.
  const retentionMs = maxBytes > 0 ? 100 * RETENTION_MS : RETENTION_MS;
  const segmentOf = (timeMs: number) => Math.floor(timeMs / (retentionMs / 2));

  test("a key-value store matches its model (SS1 SS3 SS7)", async () => {
    await check((steps) => {
      const subject = setUp(defineKeyValueStore("store", { ...SERDES, caching }), budgetOf(maxBytes));
      const model = new Map<string, string>();
      const entries = () => sortedBy([...model], ([key]) => [key]);
      for (const step of steps) {
        const { key, other, value } = step;
        const { api } = subject;
        if (value === null) expect(api.delete(key)).toBe(model.get(key) ?? null);
        else api.put(key, value);
        if (value === null) model.delete(key);
        else model.set(key, value);
        const range = entries().filter(([one]) => one >= key && one <= other);
        expect([api.get(other), [...api.range(key, other)], [...api.reverseAll()], [...api.prefixScan(key)]]).toEqual([
          model.get(other) ?? null,
          range,
          entries().toReversed(),
          entries().filter(([one]) => one.startsWith(key)),
        ]);
        expect(subject.host.cacheBudget.usedBytes).toBeLessThanOrEqual(maxBytes);
        finish(subject, step);
      }
      subject.store.flush();
      expect([...subject.restored().all()]).toEqual(entries());
    });
  });

  test.each([false, true])(
    "a window store matches its model (duplicates: %s) (SS1 SS7 SS8 SS10)",
    async (retainDuplicates) => {
      await check((steps) => {
        const spec = { ...SERDES, caching, retentionMs, windowSizeMs: 10, retainDuplicates, isTimeOrdered: true };
        const subject = setUp(defineWindowStore("store", spec), budgetOf(maxBytes));
        let model: { key: string; startMs: number; value: string }[] = [];
        let observedMs = -1;
        const entries = (rows: typeof model) =>
          rows.map(({ key, startMs, value }) => [{ key, window: { startMs, endMs: startMs + 10 } }, value]);
        const inStoreOrder = () => sortedBy(model, ({ key, startMs }) => [segmentOf(startMs), key, startMs]);
        for (const step of steps) {
          const { key, other, value, timeMs, spanMs } = step;
          const { api } = subject;
          api.put(key, value, timeMs);
          if (!retainDuplicates) model = model.filter((row) => row.key !== key || row.startMs !== timeMs);
          if (value !== null) model.push({ key, startMs: timeMs, value });
          if (value !== null || !retainDuplicates) observedMs = Math.max(observedMs, timeMs);
          model = model.filter(({ startMs }) => startMs >= observedMs - retentionMs);
          const inTime = inStoreOrder().filter(({ startMs }) => startMs >= timeMs - spanMs && startMs <= timeMs);
          const ofKey = inTime.filter((row) => row.key === other).map((row) => [row.startMs, row.value] as const);
          expect([
            api.get(other, timeMs),
            [...api.fetch(other, timeMs - spanMs, timeMs)],
            [...api.backwardFetch(other, timeMs - spanMs, timeMs)],
            [...api.fetchRange(key, other, timeMs - spanMs, timeMs)],
          ]).toEqual([
            ofKey.findLast(([startMs]) => startMs === timeMs)?.[1] ?? null,
            ofKey,
            ofKey.toReversed(),
            entries(inTime.filter((row) => row.key >= key && row.key <= other)),
          ]);
          finish(subject, step);
        }
        if (!retainDuplicates)
          expect([...subject.api.fetchByTime(0, Infinity)]).toEqual(
            entries(sortedBy(model, ({ key, startMs }) => [startMs, `${key}\0\0\0\0`])),
          );
        subject.store.flush();
        expect([...subject.api.all()]).toEqual(entries(inStoreOrder()));
        expect([...subject.restored().all()]).toEqual(entries(inStoreOrder()));
      });
    },
  );

  test("a session store matches its model (SS1 SS7 SS8)", async () => {
    await check((steps) => {
      const definition = defineSessionStore("store", { ...SERDES, caching, retentionMs, isTimeOrdered: true });
      const subject = setUp(definition, budgetOf(maxBytes));
      let model: [{ key: string; window: { startMs: number; endMs: number } }, string][] = [];
      let observedMs = -1;
      const visible = () =>
        sortedBy(
          model.filter(([{ window }]) => window.endMs > observedMs - retentionMs),
          ([{ key, window }]) => [segmentOf(window.endMs), key, window.endMs, window.startMs],
        );
      for (const step of steps) {
        const { key, other, value, timeMs, spanMs } = step;
        const session = { key, window: { startMs: Math.max(0, timeMs - (spanMs % 60_000)), endMs: timeMs } };
        subject.api.put(session, value);
        observedMs = Math.max(observedMs, timeMs);
        model = model.filter(([one]) => JSON.stringify(one) !== JSON.stringify(session));
        if (value !== null) model.push([session, value]);
        expect([...subject.api.findSessions(other, timeMs - spanMs, timeMs)]).toEqual(
          visible().filter(
            ([one]) => one.key === other && one.window.endMs >= timeMs - spanMs && one.window.startMs <= timeMs,
          ),
        );
        finish(subject, step);
      }
      subject.store.flush();
      const restored = subject.restored();
      expect([...restored.fetchRange(null, null)]).toEqual(visible());
      expect([...restored.fetchByTime(observedMs - retentionMs + 1, Infinity)]).toEqual(
        sortedBy(visible(), ([{ key, window }]) => [window.endMs, window.startMs, key]),
      );
    });
  });
});

test("a versioned store matches its model (SS7 SS11 SS12)", async () => {
  await check((steps) => {
    const subject = setUp(defineVersionedStore("store", { ...SERDES, historyRetentionMs: RETENTION_MS }));
    let model: { key: string; timestampMs: number; value: string | null }[] = [];
    let observedMs = -1;
    const nextMs = (key: string, timeMs: number) =>
      model.find((one) => one.key === key && one.timestampMs > timeMs)?.timestampMs ?? null;
    const asOf = (key: string, timeMs: number) => {
      const found = model.findLast((one) => one.key === key && one.timestampMs <= timeMs);
      const validToMs = nextMs(key, timeMs);
      if (found === undefined || found.value === null) return null;
      if (validToMs !== null && timeMs < observedMs - RETENTION_MS) return null;
      return { value: found.value, timestampMs: found.timestampMs, validToMs };
    };
    for (const step of steps) {
      const { key, other, value, timeMs, spanMs } = step;
      const isExpired = timeMs < observedMs - RETENTION_MS;
      expect(subject.api.put(key, value, timeMs)).toBe(isExpired ? "expired" : (nextMs(key, timeMs) ?? "latest"));
      if (!isExpired) {
        const others = model.filter((one) => one.key !== key || one.timestampMs !== timeMs);
        model = sortedBy([...others, { key, timestampMs: timeMs, value }], (one) => [one.timestampMs]);
        observedMs = Math.max(observedMs, timeMs);
      }
      expect(subject.api.get(other, timeMs - spanMs)).toEqual(asOf(other, timeMs - spanMs));
      expect(subject.api.get(other)).toEqual(asOf(other, Infinity));
      finish(subject, step);
    }
    const restored = subject.restored();
    expect(model.map(({ key, timestampMs }) => restored.get(key, timestampMs))).toEqual(
      model.map(({ key, timestampMs }) => asOf(key, timestampMs)),
    );
  });
});

test("SS9 SS12 expired rows are deleted", () => {
  const spec = { ...SERDES, retentionMs: RETENTION_MS, windowSizeMs: 1, isTimeOrdered: true };
  const windows = setUp(defineWindowStore("store", spec));
  const versions = setUp(defineVersionedStore("store", { ...SERDES, historyRetentionMs: RETENTION_MS }));
  for (let second = 0; second < 3000; second++) {
    windows.api.put(`key${second}`, "", 1.7e12 + second * 1000);
    versions.api.put(`key${second >> 2}`, second % 4 === 3 ? null : "", second * 1000);
  }
  const tables = [
    ...["", "by-time"].map((part) => windows.host.table(part)),
    ...["", "history", "expiry"].map((part) => versions.host.table(part)),
  ];
  for (const table of tables) expect(table.approximateCount()).toBeLessThan((RETENTION_MS + 2 * SEGMENT_MS) / 1000);
});

test("SS7 changelog records and topic configs are Java's", () => {
  const spec = { key: serdes.string(), value: serdes.string(), retentionMs: 1000, windowSizeMs: 10 };
  const definitions = {
    table: defineTimestampedKeyValueStore("store", spec),
    windows: defineTimestampedWindowStore("store", { ...spec, retainDuplicates: true }),
    sessions: defineSessionStore("store", spec),
  };
  const [table, windows, sessions] = [
    setUp(definitions.table),
    setUp(definitions.windows),
    setUp(definitions.sessions),
  ];
  table.api.put("k", { value: "v", timestampMs: 3 });
  table.api.delete("gone");
  windows.api.put("k", { value: "v", timestampMs: 3 }, 20);
  sessions.api.put({ key: "k", window: { startMs: 1, endMs: 2 } }, "v");
  expect([...table.changelog, ...windows.changelog, ...sessions.changelog]).toEqual([
    ["k", "v", 3],
    ["gone", null, 7],
    [`k${int64String(20)}\0\0\0\x01`, "v", 3],
    [`k${int64String(2)}${int64String(1)}`, "v", 7],
  ]);
  expect(table.restored().get("k")).toEqual({ value: "v", timestampMs: 3 });
  expect(definitions.windows.changelogConfigs).toMatchObject({
    "cleanup.policy": "compact,delete",
    "retention.ms": "86401000",
  });
  const logging = { "segment.ms": "1" };
  expect(defineVersionedStore("store", { ...spec, historyRetentionMs: 5, logging }).changelogConfigs).toMatchObject({
    "cleanup.policy": "compact",
    "min.compaction.lag.ms": "86400005",
    ...logging,
  });
  expect(defineKeyValueStore("store", { ...spec, logging: false }).changelogConfigs).toBeNull();
});

describe("the record cache", () => {
  /** The size of an entry with a key and a value of one byte. */
  const ENTRY_BYTES = 47;

  function cached(budget: CacheBudget) {
    const { api, host, changelog } = setUp(defineKeyValueStore("store", { ...SERDES, caching: true }), budget);
    const emitted: string[] = [];
    api.setFlushListener((key, value, old) => emitted.push(`${key}=${value}<${old}@${host.cursor.timestampMs}`), true);
    const put = (key: string, value: string | null, timestampMs = 0) => {
      host.cursor.timestampMs = timestampMs;
      api.put(key, value);
    };
    return { api, host, changelog, emitted, put };
  }

  test("SS3 SS4 emits the last writes in their order, with their context", () => {
    const { api, host, changelog, emitted, put } = cached(budgetOf(1000));
    put("a", "1", 1);
    api.flush();
    put("a", "2", 2);
    put("b", "1", 3);
    put("c", "1", 4);
    put("a", "3", 5);
    put("c", null, 6);
    api.flush();
    expect(emitted).toEqual(["a=1<null@1", "b=1<null@3", "a=3<1@5"]);
    expect([changelog.length, host.cursor.timestampMs, api.flush()]).toEqual([3, 6, false]);
  });

  test("SS5 evicting a dirty entry flushes it first, and then the others", () => {
    const { api, emitted, put } = cached(budgetOf(3 * ENTRY_BYTES));
    for (const key of "abc") put(key, "1");
    api.get("a");
    expect(emitted).toEqual([]);
    put("d", "1");
    expect(emitted.map((change) => change[0]).join("")).toBe("bacd");
  });

  test("SS5 a cache takes its share from another's clean entries, and returns it on closing", () => {
    const budget = budgetOf(4 * ENTRY_BYTES);
    const [idle, busy] = [cached(budget), cached(budget)];
    for (const key of "abcd") idle.put(key, "1");
    idle.api.flush();
    for (const key of "abab") busy.put(key, "1");
    expect([busy.emitted, budget.usedBytes]).toEqual([[], budget.maxBytes]);
    idle.api.close();
    busy.api.close();
    expect(budget).toMatchObject({ usedBytes: 0, cacheCount: 0 });
  });

  test("SS6 without a budget a store has no cache, so its operator emits every write", () => {
    const budget = budgetOf(0);
    const { emitted, put } = cached(budget);
    for (const value of [null, "1", "2", null]) put("a", value);
    expect([emitted, budget.cacheCount]).toEqual([[], 0]);
  });

  test("SS8 finds cached windows that are years apart", () => {
    const spec = { ...SERDES, caching: true, retentionMs: 10, windowSizeMs: 10 };
    const { api } = setUp(defineWindowStore("store", spec));
    for (const startMs of [0, 1e12, 2e12]) api.put("a", "", startMs);
    expect(Array.from(api.backwardFetch("a", 0, Infinity), ([startMs]) => startMs)).toEqual([2e12, 1e12, 0]);
  });
});
