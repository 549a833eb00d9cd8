/** What the comparison with Java cannot cover: the idle timeout, restarts, counters, errors and costs. */
import { describe, expect, test, vi } from "vitest";
import {
  EmitStrategy,
  type KGroupedStream,
  type KTable,
  type ProcessingConfig,
  type Serde,
  serdes,
  SessionWindows,
  SlidingWindows,
  StreamsBuilder,
  StreamsError,
  Suppressed,
  TimeWindows,
  TopologyError,
  TopologyTestDriver,
  type Windowed,
} from "../../index.ts";
import { TypedWindowStore } from "../../stores/window-store.ts";

type Grouped = KGroupedStream<string, unknown>;
type Key = string | Windowed<string>;

const TUMBLING = TimeWindows.ofSizeAndGrace(1_000, 500);
const SLIDING = SlidingWindows.ofTimeDifferenceAndGrace(1_000, 500);
const SESSIONS = SessionWindows.ofInactivityGapAndGrace(1_000, 500);
const FINAL = EmitStrategy.onWindowClose();
const NAME = { name: "windows" };

function run<K extends Key>(define: (grouped: Grouped) => KTable<K, unknown>, config: ProcessingConfig = {}) {
  const builder = new StreamsBuilder();
  define(builder.stream<string, unknown>("in").groupByKey())
    .toStream((key: Key) => (typeof key === "string" ? key : `${key.key}@${key.window.startMs}-${key.window.endMs}`))
    .to("out", { key: serdes.string(), value: serdes.json() });
  const driver = new TopologyTestDriver(builder.build(), config);
  const input = driver.createInputTopic("in");
  const output = driver.createOutputTopic("out");
  return {
    driver,
    pipe: (key: string | null, timestampMs: number, value: unknown = 1) => input.pipeInput(key, value, timestampMs),
    read: () => output.readKeyValues().map(([key, value]) => `${key}=${JSON.stringify(value)}`),
    dropped: () => driver.metrics().get("windows")!.dropped,
  };
}

describe.each<[string, (grouped: Grouped) => KTable<Windowed<string>, number>, string]>([
  ["tumbling, emit final", (g) => g.windowedBy(TUMBLING).emitStrategy(FINAL).count(NAME), "a@5000-6000=2"],
  ["sliding, emit final", (g) => g.windowedBy(SLIDING).emitStrategy(FINAL).count(NAME), "a@4000-5000=2"],
  ["sessions, emit final", (g) => g.windowedBy(SESSIONS).emitStrategy(FINAL).count(NAME), "a@5000-5000=2"],
  [
    "tumbling, suppress",
    (g) => g.windowedBy(TUMBLING).count(NAME).suppress(Suppressed.untilWindowCloses()),
    "a@5000-6000=2",
  ],
  [
    "sliding, suppress",
    (g) => g.windowedBy(SLIDING).count(NAME).suppress(Suppressed.untilWindowCloses()),
    "a@4000-5000=2",
  ],
  [
    "sessions, suppress",
    (g) => g.windowedBy(SESSIONS).count(NAME).suppress(Suppressed.untilWindowCloses()),
    "a@5000-5000=2",
  ],
])("%s", (_name, define, result) => {
  test("ST8 SW1 the idle timeout closes a window, and later records are late, also after a restart", () => {
    const { driver, pipe, read, dropped } = run(define, { idleTimeoutMs: 200 });
    pipe("a", 5_000);
    pipe("a", 5_000);
    driver.advanceWallClockTime(400);
    expect(read()).toEqual([]);
    driver.advanceWallClockTime(2_000);
    expect(read()).toEqual([result]);
    driver.restart();
    pipe("a", 5_000);
    pipe(null, 5_000);
    driver.advanceWallClockTime(60_000);
    expect([read(), dropped()]).toEqual([[], { late: 1, null_key: 1 }]);
  });

  test.for([0, 1 << 20])(
    "ST9 SW5 a result is emitted once across restarts and a jump in time, with cache %d",
    (bytes) => {
      const { driver, pipe, read } = run(define, { statestoreCacheMaxBytes: bytes });
      for (const [key, timestampMs] of [
        ["a", 5_000],
        ["a", 5_000],
        ["b", 1e9],
        ["a", 5_000],
        ["b", 1e9 + 1],
      ] as const) {
        pipe(key, timestampMs);
        driver.restart();
      }
      expect(read()).toEqual([result]);
    },
  );
});

test("SW2 a record is dropped once for each of its closed windows", () => {
  const { pipe, dropped } = run((g) => g.windowedBy(TimeWindows.ofSizeWithNoGrace(30).advanceBy(10)).count(NAME));
  pipe("a", 120);
  pipe("a", 100);
  expect(dropped()).toEqual({ late: 2 });
});

test("SW5 the store is not scanned while no window is due", () => {
  const { pipe } = run((g) => g.windowedBy(SLIDING).emitStrategy(FINAL).count());
  pipe("a", 5_000);
  using scan = vi.spyOn(TypedWindowStore.prototype, "fetchByTime");
  for (let timeMs = 5_000; timeMs <= 5_500; timeMs += 50) pipe("a", timeMs);
  expect(scan).not.toHaveBeenCalled();
  pipe("a", 5_501);
  expect(scan).toHaveBeenCalledOnce();
});

test("SW6 a session that the idle timeout closed is not extended", () => {
  const { driver, pipe, read } = run((g) => g.windowedBy(SESSIONS).emitStrategy(FINAL).count(), { idleTimeoutMs: 200 });
  pipe("a", 5_000);
  driver.advanceWallClockTime(1_600);
  pipe("a", 5_900);
  driver.advanceWallClockTime(2_000);
  expect(read()).toEqual(["a@5000-5000=1", "a@5900-5900=1"]);
});

test("SW4 an aggregator may change its aggregate in place", () => {
  const push = (_key: string, value: unknown, list: unknown[]) => (list.push(value), list);
  const { pipe, read } = run((g) => g.windowedBy(SLIDING).aggregate((): unknown[] => [], push));
  pipe("a", 5_200, "y");
  pipe("a", 5_000, "x");
  expect(read().slice(1)).toEqual(['a@4200-5200=["y","x"]', 'a@4000-5000=["x"]', 'a@5001-6001=["y"]']);
});

test("ST6 a skipped record leaves the sessions that it would have merged", () => {
  const sum = (total: unknown, value: unknown) => (total as number) + (value as number[]).length;
  const { pipe, read, dropped } = run((g) => g.windowedBy(SESSIONS).reduce(sum, NAME), {
    processingExceptionHandler: "skip",
  });
  pipe("a", 5_000, 1);
  pipe("a", 5_100, null);
  pipe("a", 5_200, [0]);
  expect([read(), dropped()]).toEqual([["a@5000-5000=1", "a@5000-5000=null", "a@5000-5200=2"], { error: 1 }]);
});

describe("suppress", () => {
  test("ST8 the idle timeout ends a time limit", () => {
    const { driver, pipe, read } = run((g) => g.count().suppress(Suppressed.untilTimeLimit(1_000)), {
      idleTimeoutMs: 200,
    });
    pipe("a", 0);
    pipe("a", 1);
    driver.advanceWallClockTime(1_000);
    expect(read()).toEqual(["a=2"]);
  });

  test("SW8 SW10 the size in bytes survives a restart", () => {
    // An entry has 28 fixed bytes, the key, the topic "in", and two counts of 8 bytes after its first update.
    const rule = Suppressed.untilTimeLimit(1_000, { maxBytes: 47 + 39 });
    const { driver, pipe, read } = run((g) => g.count().suppress(rule));
    for (const key of ["a", "a", "b"]) pipe(key, 0);
    driver.restart();
    expect(read()).toEqual([]);
    pipe("b", 0);
    expect(read()).toEqual(["a=2"]);
  });

  test("SW7 a buffer that is larger than its cache emits in order", () => {
    const { pipe, read } = run((g) => g.reduce((a) => a).suppress(Suppressed.untilTimeLimit(1_000)));
    const keys = Array.from({ length: 40 }, (_, at) => `k${at}`);
    for (const [at, key] of keys.entries()) pipe(key, 100 - at, "x".repeat(10_000));
    pipe("end", 2_000);
    expect(read().map((line) => line.split("=")[0])).toEqual(keys.toReversed());
  });

  test("SW8 a full strict buffer is fatal, whatever the handler", () => {
    const rule = Suppressed.untilWindowCloses({ maxRecords: 1 });
    const { pipe } = run((g) => g.windowedBy(TUMBLING).count().suppress(rule), { processingExceptionHandler: "skip" });
    pipe("a", 0);
    expect(() => pipe("b", 0)).toThrow(/KTABLE-SUPPRESS.* is full: it has 2 records, but maxRecords is 1/);
  });
});

test.each<(grouped: Grouped, value: Serde<number>) => KTable<Windowed<string>, number>>([
  (g, value) => g.windowedBy(TUMBLING).emitStrategy(FINAL).count({ value }),
  (g, value) => g.windowedBy(TUMBLING).count({ value, caching: false }).suppress(Suppressed.untilWindowCloses()),
])("SW11 an unreadable result is fatal, whatever the handler (%#)", (define) => {
  const unreadable: Serde<number> = {
    serialize: () => Uint8Array.of(1),
    deserialize: () => {
      throw new Error("corrupt");
    },
  };
  const { pipe } = run((g) => define(g, unreadable), { processingExceptionHandler: "skip" });
  pipe("a", 0);
  expect(() => pipe("b", 5_000)).toThrow(StreamsError);
});

test.each<[(grouped: Grouped) => unknown, string]>([
  [(g) => g.windowedBy(1_000 as never), "expects TimeWindows"],
  [(g) => g.windowedBy(SLIDING).count({ retentionMs: 2_000 }), "at least 2500, twice the time difference plus"],
  [(g) => g.windowedBy(TUMBLING).count({ ttlMs: 1 }), 'has no option "ttlMs"'],
  [(g) => g.windowedBy(TUMBLING).emitStrategy("final" as never), "expects EmitStrategy"],
  [
    (g) =>
      g.windowedBy(SESSIONS).aggregate(
        () => 0,
        () => 0,
        {} as never,
      ),
    "the session merger of aggregate()",
  ],
  [(g) => g.count().suppress(Suppressed.untilWindowCloses()), "needs a windowed aggregation"],
  [(g) => g.count().suppress(undefined as never), "expects a rule"],
  [(g) => g.count().suppress(Suppressed.untilTimeLimit(1, { maxRecords: -1 })), 'option "maxRecords"'],
  [(g) => g.count({ store: "s", historyRetentionMs: 1 }).suppress(Suppressed.untilTimeLimit(1)), "versioned"],
])("an invalid definition is a TopologyError (%#)", (define, message) => {
  const build = () => define(new StreamsBuilder().stream<string, unknown>("in").groupByKey());
  expect(build).toThrow(TopologyError);
  expect(build).toThrow(message);
});
