import type { StreamsDetail, StreamsInstance, StreamsOperator, StreamsSummary, StreamsTask } from "@vitrine/api";
import { createElement as h } from "react";
import { expect, test } from "vitest";
import { ago } from "../../../test/fixtures.ts";
import { show } from "../../../test/page.ts";
import { ApplicationPage } from "./application-page.tsx";
import { StreamsPage } from "./streams-page.tsx";

const summary = (application_id: string, n: number, state: StreamsSummary["state"]): StreamsSummary => ({
  application_id,
  state,
  live_instances: n,
  input_rate: 10 + n,
  lag: 20 + n,
  dropped: 30 + n,
  state_bytes: 40 + n,
});
const operator = (name: string, n: number, fields: Partial<StreamsOperator>): StreamsOperator => ({
  name,
  label: `label-${n}`,
  kind: "processor",
  children: [],
  topics: [],
  stores: [],
  processed: 100 + n,
  processed_rate: 200 + n,
  forwarded_rate: 300 + n,
  dropped: [],
  ...fields,
});
const instance = (n: number, fields: Partial<StreamsInstance> = {}): StreamsInstance => ({
  instance_id: `i${n}`,
  host: `h${n}`,
  pid: 70 + n,
  status: "live",
  state: "RUNNING",
  report_age_ms: 30_000,
  uptime_ms: 50_000,
  processing_guarantee: "at_least_once",
  last_error: null,
  has_other_topology: false,
  active_tasks: 3,
  restoring_tasks: 4,
  standby_tasks: 5,
  omitted_tasks: 6 + n,
  input_rate: 10 + n,
  state_bytes: 80 + n,
  ...fields,
});
const task = (n: number, fields: Partial<StreamsTask>): StreamsTask => ({
  task_id: `0_${n}`,
  subtopology: 0,
  state: "active",
  owner: `i${n}`,
  standbys: [],
  restore: null,
  inputs: [],
  lag: 20 + n,
  stream_time_ms: ago(60 - n),
  state_bytes: 90 + n,
  ...fields,
});
const FILTER = "KSTREAM-FILTER-0000000003";
const REPARTITION = "stats-by-user-repartition";
const dropped = [
  { reason: "late", count: 7, rate: 0.5, last: { topic: "orders", partition: 2, offset: 19 } },
  { reason: "null_key", count: 8, rate: null, last: null },
];
const detail: StreamsDetail = {
  ...summary("stats", 1, "rebalancing"),
  subtopologies: [
    {
      id: 0,
      is_global: false,
      operators: [
        operator("source", 1, { kind: "source", topics: ["orders"], children: [FILTER, "sink"] }),
        operator(FILTER, 2, { children: ["sink"], stores: ["seen"], dropped }),
        operator("sink", 3, { kind: "sink", topics: [REPARTITION] }),
      ],
    },
    { id: 1, is_global: false, operators: [operator("again", 4, { kind: "source", topics: [REPARTITION] })] },
  ],
  repartition_topics: [REPARTITION],
  inputs: [
    { topic: REPARTITION, lag: 5 },
    { topic: "orders", lag: 16 },
  ],
  instances: [instance(1), instance(2, { status: "silent", last_error: "timeout" })],
  tasks: [
    task(1, { standbys: [{ instance_id: "i2", lag: 9 }] }),
    task(2, { state: "restoring", restore: { restored: 30, remaining: 90 } }),
  ],
};
const showApplication = () =>
  show(h(ApplicationPage), {
    url: "/streams/stats",
    route: "/streams/$application",
    http: { "GET /streams/stats": detail },
  });

test("each application has its own row", async () => {
  const page = await show(h(StreamsPage), {
    http: { "GET /streams": { data: [summary("stats", 1, "running"), summary("alerts", 2, "silent")], next: "x" } },
  });
  expect([page.lines()[1], ...page.table("streams-table")]).toEqual([
    "The first 2 applications",
    "Application | State | Instances | Records/s | Lag | Dropped | State size",
    "stats | Running | 1 | 11.0 | 21 | 31 | 41 B",
    "alerts | Silent | 2 | 12.0 | 22 | 32 | 42 B",
  ]);
  await page.click("application-alerts");
  expect(page.url).toBe("/streams/alerts");
});

test("instances and tasks have their own figures, and a silent instance only those that still hold", async () => {
  const page = await showApplication();
  expect(page.figures()).toEqual({
    State: "Rebalancing",
    "Live instances": "1",
    "Records/s": "11.0",
    Lag: "21",
    Dropped: "31",
    "State size": "41 B",
  });
  expect(page.table("instance-table").slice(1)).toEqual([
    "pid 71 on h1 | Running | 3 active, 4 restoring, 5 standby | at_least_once | 11.0 | 81 B | 50 s",
    "pid 72 on h2 | Silent for 30 s | – | at_least_once | 12.0 | – | –",
  ]);
  expect(page.table("task-table").slice(1)).toEqual([
    "0_1 | Active | pid 71 on h1 | pid 72 on h2 (lag 9) | 21 | 91 B | 11:59:01",
    "0_2 | Restoring 25% | pid 72 on h2 | None | 22 | 92 B | 11:59:02",
  ]);
  expect(page.lines()).toEqual(
    expect.arrayContaining(["Last error of pid 72 on h2: timeout", "The reports omit 7 tasks"]),
  );
});

test("an edge has a rate only where it is the sole edge at one end, and an operator explains its drops", async () => {
  const page = await showApplication();
  // Into the source, into the filter, none from the source to the sink, out of the filter, and out of the sink.
  expect(page.lines("subtopology-0")[1]).toBe("201/s 202/s 302/s 203/s");
  expect(page.texts(/^topic-node-/)).toEqual([
    "orders input topic lag 16",
    "by-user to sub-topology 1",
    "by-user from sub-topology 0 lag 5",
  ]);
  expect(page.text(`operator-${FILTER}`)).toBe(
    "label-2 15 dropped FILTER-3 seen Receives 202 records per second. Sends to sink.",
  );
  const tops = page.select("li", "Sub-topology 0").map(({ style }) => parseFloat(style.top));
  expect([tops.length, tops]).toEqual([5, [...new Set(tops)].toSorted((a, b) => a - b)]);
  expect(page.table("drop-table").slice(1)).toEqual([
    "label-2 FILTER-3 | Late | 7 | 0.5",
    "label-2 FILTER-3 | Null key | 8 | –",
  ]);
  await page.click("drop-row");
  expect(page.figures("operator-drawer")).toEqual({
    "Records in": "102",
    "In per second": "202",
    "Out per second": "302",
    "State stores": "seen",
  });
  expect(page.text("drop-late")).toMatch(
    /^Late 7 records, 0.5\/s The record arrived after .* orders, partition 2, offset 19$/,
  );
  expect(page.links("operator-drawer")).toEqual(["/topics/orders?tab=messages&from=19&p=2&record=2:19"]);
});
