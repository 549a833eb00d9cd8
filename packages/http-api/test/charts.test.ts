/** The chart routes, on a stored history in which every subject, minute and series has a value of its own. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LiveTables, metricsColumns, nodeColumns, topicColumns } from "@vitrine/api";
import { LiveCluster, MetricHistory } from "@vitrine/monitoring/live-state";
import { expect, onTestFinished, test } from "vitest";
import { liveEndpoints } from "../src/index.ts";
import { serve } from "./harness.ts";
import { MemoryEngine } from "./memory-engine.ts";

test("a chart has its own subject's minutes in the requested period, in each format", async () => {
  const directory = mkdtempSync(join(tmpdir(), "vitrine-charts-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, "minutes.ndjson");
  const tsOf = (age: number) => nowMs - (nowMs % 60_000) - age * 60_000;
  const nowMs = Date.now();
  const minutes = [90, 30, 10].map((age) => ({
    ts: tsOf(age),
    cluster: [age + 1, age + 2],
    topics: { orders: [age + 3, age + 4], users: [0, 0] },
    // An earlier release stored only two series.
    groups: { orders: [age + 5, age + 6] },
  }));
  writeFileSync(file, minutes.map((minute) => `${JSON.stringify(minute)}\n`).join(""));
  const engine = new MemoryEngine();
  engine.create("orders", 1);
  const live = new LiveCluster({ engine, version: "1", run: "r", minutes: new MetricHistory({ file }) });
  live.start({ ticks: false });
  onTestFinished(() => live.stop());
  const { app } = await serve({ engine, live: liveEndpoints(live) });
  const get = (url: string, accept = "*/*") => app.inject({ url, headers: { host: "localhost", accept } });

  expect((await get("/topics/orders/metrics")).json()).toEqual({
    step_ms: 60_000,
    data: [30, 10].map((age) => ({ ts: tsOf(age), in_msgs: age + 3, in_bytes: age + 4 })),
  });
  expect((await get("/cluster/metrics?last=2h")).json()).toMatchObject({
    data: [90, 30, 10].map((age) => ({ ts: tsOf(age), in_msgs: age + 1, out_msgs: age + 2 })),
  });
  expect((await get("/cluster/metrics?last=5m")).json()).toMatchObject({ step_ms: 1_000 });
  const group = "/groups/orders/metrics?last=20m";
  expect((await get(group, "application/x-ndjson")).body).toBe(
    `{"ts":${tsOf(10)},"lag":15,"lag_s":16,"behind_s":null}\n`,
  );
  expect((await get(`${group}&accept=text/csv`)).body).toBe(
    `time,lag,lag_s,behind_s\r\n${new Date(tsOf(10)).toISOString()},15,16,\r\n`,
  );
});

test("a recreated topic has none of its predecessor's minutes, not even the one that they share", async () => {
  const [engine, minutes, tables] = [new MemoryEngine(), new MetricHistory({ file: null }), new LiveTables()];
  const startMs = Date.now() - (Date.now() % 60_000) - 600_000;
  tables.set("nodes", "1", nodeColumns.row({ id: 1, in_msgs: 1 } as never));
  const sample = (afterMs: number, rate: number) => {
    const [ts, { topicId }] = [startMs + afterMs, engine.topic("orders")!];
    tables.set("metrics", String(ts), metricsColumns.row({ ts, in_msgs: rate } as never));
    const topic = { name: "orders", topic_id: topicId, in_msgs: rate, in_bytes: rate };
    tables.set("topics", "orders", topicColumns.row(topic as never));
    minutes.take(tables, ts);
  };
  engine.create("orders", 1);
  for (const afterMs of [0, 60_000]) sample(afterMs, 900);
  engine.byName.delete("orders");
  engine.create("orders", 1);
  for (const afterMs of [90_000, 120_000]) sample(afterMs, 5);
  minutes.close();
  const live = new LiveCluster({ engine, version: "1", run: "r", minutes });
  live.start({ ticks: false });
  onTestFinished(() => live.stop());
  const { app } = await serve({ engine, live: liveEndpoints(live) });
  const response = await app.inject({ url: "/topics/orders/metrics", headers: { host: "localhost" } });
  expect(response.json()).toMatchObject({
    data: [60_000, 120_000].map((afterMs) => ({ ts: startMs + afterMs, in_msgs: 5 })),
  });
});
