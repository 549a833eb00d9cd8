import { createElement as h } from "react";
import { expect, test } from "vitest";
import { ago, ATTACHED } from "../../../test/fixtures.ts";
import { show, showHook } from "../../../test/page.ts";
import { pointInTimeStore } from "../../live/point-in-time.ts";
import { useSpan } from "./span-picker.tsx";
import TopicCharts from "./topic-charts.tsx";

const metrics = (...samples: [minutesAgo: number, records: number, bytes: number][]) => ({
  step_ms: 60_000,
  data: samples.map(([minutes, in_msgs, in_bytes]) => ({ ts: ago(60 * minutes), in_msgs, in_bytes })),
});
const created = (at: number, topic: string) => ({
  at,
  ts: ago(60 * at),
  events: [{ text: `${topic} was created`, e: { type: "admin", topic } }],
});
const http = {
  "GET /topics/orders/metrics": ({ searchParams }: URL) =>
    searchParams.get("last") === "1h"
      ? metrics([50, 110, 300], [1, 120, 400])
      : metrics([600, 105, 200], [1, 120, 400]),
  "GET /cluster/history": { data: [created(30, "audit"), created(20, "orders")] },
};

test("each chart has its own series over the chosen range, and the topic's own markers", async () => {
  const page = await show(h(TopicCharts, { topic: "orders" }), { http });
  expect(page.texts("chart-summary")).toEqual([
    "Samples of 49 min 00 s: in between 110 and 120.",
    "Samples of 49 min 00 s: in between 300 B/s and 400 B/s.",
  ]);
  expect(page.texts("chart-mark")).toEqual(["orders was created", "orders was created"]);
  await page.click("1 day");
  expect(page.text("chart-summary")).toBe("Samples of 9 h 59 min: in between 105 and 120.");
  await page.click("chart-mark");
  expect(page.url).toMatch(/\?span=24h&at=20$/);
  const attached = await show(h(TopicCharts, { topic: "orders" }), { http: ATTACHED });
  expect(attached.lines("chart-topic-records")[0]).toBe("Offsets per second");
});

test.each([
  ["", null, "minutes"],
  ["span=1h", null, "1h"],
  ["", 59, "1h"],
  ["span=1h", 61, "24h"],
  ["span=24h", 5, "24h"],
])("with ?%s and a view of %s minutes ago, the range is %s", async (query, minutes, span) => {
  const { page, result } = await showHook(useSpan, { url: `/?${query}` });
  const pointInTime = minutes === null ? null : { at: "1", offset: 1, ts: ago(60 * minutes), error: null };
  await page.run(() => pointInTimeStore.setState({ pointInTime }));
  expect(result()).toBe(span);
});

test.each([
  [50 * 60 - 20, ["in 110", "11:10:00 to 11:11:00"]],
  [30, ["in 120", "11:59:00 to 12:00:00"]],
  [0, ["in \u2013", "No sample of this time is stored"]],
])("the legend of a view of %i seconds ago has only the sample of that minute", async (seconds, lines) => {
  const page = await show(h(TopicCharts, { topic: "orders" }), { http });
  await page.run(() =>
    pointInTimeStore.setState({ pointInTime: { at: "1", offset: 1, ts: ago(seconds), error: null } }),
  );
  expect(page.text("chart-topic-records")).toContain(lines.join(" "));
});
