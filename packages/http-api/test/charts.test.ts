/** The chart routes, on a stored history in which every subject, minute and series has a value of its own. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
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
  const live = new LiveCluster({ engine, version: "1", run: "r", minutes: new MetricHistory({ file }) });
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
