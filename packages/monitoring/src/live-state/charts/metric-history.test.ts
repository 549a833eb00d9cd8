import { appendFileSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  LiveTables,
  metricsColumns,
  nodeColumns,
  topicColumns,
  type MetricsFields,
  type NodeFields,
  type TopicFields,
} from "@vitrine/api";
import { randomBelow, seededRandom } from "@vitrine/core";
import { afterAll, expect, test } from "vitest";
import { MetricHistory, MINUTES_RETAINED } from "./metric-history.ts";
import { CLUSTER_SERIES } from "./minute.ts";

const NOON = Date.parse("2025-01-02T12:00:00Z");
const directory = mkdtempSync(join(tmpdir(), "vitrine-minutes-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const quiet = Object.fromEntries(CLUSTER_SERIES.map((name) => [name, 0])) as unknown as Omit<MetricsFields, "ts">;

/** Fills the tables for one second. A null `inMsgs` means that no broker is reporting. */
function second(tables: LiveTables, ts: number, inMsgs: number | null, urp = 0): void {
  tables.set("metrics", String(ts), metricsColumns.row({ ...quiet, ts, in_msgs: inMsgs ?? 0, urp }));
  tables.set("nodes", "1", nodeColumns.row({ id: 1, in_msgs: inMsgs } as unknown as NodeFields));
  const topic = {
    name: "__proto__",
    topic_id: "abcdefgh",
    in_msgs: inMsgs ?? 0,
    in_bytes: 10,
  } as unknown as TopicFields;
  tables.set("topics", "__proto__", topicColumns.row(topic));
}

test("a minute has the average of each rate and the maximum of other values", () => {
  const random = seededRandom(5);
  const minutes = new MetricHistory({ file: null });
  const tables = new LiveTables();
  const expected: (readonly [number, number])[] = [];
  for (let minute = 0; minute < 20; minute++) {
    const rates = Array.from({ length: 60 }, () => randomBelow(random, 1_000));
    const worstUrp = Array.from({ length: 60 }, () => randomBelow(random, 5));
    for (const [at, rate] of rates.entries()) {
      const nowMs = NOON + minute * 60_000 + at * 1_000;
      second(tables, nowMs, rate, worstUrp[at]);
      minutes.take(tables, nowMs + 7);
    }
    expected.push([rates.reduce((sum, rate) => sum + rate, 0) / 60, Math.max(...worstUrp)]);
  }
  minutes.close();
  const retained = [...minutes.since(NOON)];
  expect(retained.map(({ ts }) => ts)).toEqual(expected.map((_, minute) => NOON + minute * 60_000));
  for (const [at, { cluster, topics }] of retained.entries()) {
    expect(cluster[0]).toBeCloseTo(expected[at]![0], 0);
    expect(cluster[CLUSTER_SERIES.indexOf("urp")]).toBe(expected[at]![1]);
    expect(Object.keys(topics)).toEqual(["__proto__/abcdef"]);
  }
  expect([...minutes.since(NOON + 10 * 60_000)].length).toBe(10);
});

test("unsampled minutes are omitted, and rates are null if no broker reported", () => {
  const minutes = new MetricHistory({ file: null });
  const tables = new LiveTables();
  for (const [minute, rate] of [
    [0, 5],
    [1, null],
    [4, 7],
  ] as const) {
    second(tables, NOON + minute * 60_000, rate, 1);
    minutes.take(tables, NOON + minute * 60_000);
  }
  minutes.close();
  expect([...minutes.since(0)].map(({ ts, cluster }) => [(ts - NOON) / 60_000, cluster[0], cluster[5]])).toEqual([
    [0, 5, 1],
    [1, null, 1],
    [4, 7, 1],
  ]);
});

test("the history survives a restart, a torn line is skipped, and the file stays bounded", () => {
  const file = join(directory, "charts.ndjson");
  const tables = new LiveTables();
  const minute = (minutes: MetricHistory, at: number) => {
    second(tables, NOON + at * 60_000, at);
    minutes.take(tables, NOON + at * 60_000);
  };
  const first = new MetricHistory({ file });
  for (let at = 0; at < 3 * MINUTES_RETAINED; at++) minute(first, at);
  first.close();
  expect(readFileSync(file, "utf8").split("\n").length).toBeLessThanOrEqual(2 * MINUTES_RETAINED + 1);
  appendFileSync(file, '{"ts":17357');
  const second_ = new MetricHistory({ file });
  const retained = [...second_.since(0)];
  expect(retained.length).toBe(MINUTES_RETAINED);
  expect(retained.at(-1)).toMatchObject({ ts: NOON + (3 * MINUTES_RETAINED - 1) * 60_000 });
  expect(retained).toEqual([...first.since(0)]);
});

test("a minute stored after a torn line survives the next restart", () => {
  const file = join(directory, "torn.ndjson");
  const runForMinute = (ts: number) => {
    const minutes = new MetricHistory({ file });
    const tables = new LiveTables();
    second(tables, ts, 1);
    minutes.take(tables, ts);
    minutes.close();
  };
  runForMinute(NOON);
  appendFileSync(file, '{"ts":17357');
  runForMinute(NOON + 60_000);
  expect([...new MetricHistory({ file }).since(0)].map(({ ts }) => ts)).toEqual([NOON, NOON + 60_000]);
});

test("an unwritable file does not affect the history in memory", () => {
  const errors: unknown[] = [];
  const minutes = new MetricHistory({
    file: join(directory, "missing", "charts.ndjson"),
    onError: (error) => errors.push(error),
  });
  const tables = new LiveTables();
  second(tables, NOON, 3);
  minutes.take(tables, NOON);
  minutes.close();
  expect([...minutes.since(0)].length).toBe(1);
  expect(errors.length).toBe(1);
});

test("PB112: the history continues after the clock is set back, also in its file", () => {
  const [file, tables] = [join(directory, "set-back.ndjson"), new LiveTables()];
  const minutes = new MetricHistory({ file });
  for (const ts of [NOON, NOON + 3_600_000, NOON + 60_000]) {
    second(tables, ts, 1);
    minutes.take(tables, ts);
  }
  minutes.close();
  for (const history of [minutes, new MetricHistory({ file })])
    expect(Array.from(history.since(0), ({ ts }) => ts)).toEqual([NOON, NOON + 60_000]);
});
