import type { ConfigEntry, WouldChangeConfig } from "@vitrine/api";
import { createElement as h } from "react";
import { expect, test } from "vitest";
import { ago, topic, topicsView, topicView } from "../../../../test/fixtures.ts";
import { show } from "../../../../test/page.ts";
import { CompactionStats } from "./compaction-stats.tsx";
import { ConfigTab } from "./config-tab.tsx";

const entry = (name: string, value: string, source = "default", fields: Partial<ConfigEntry> = {}): ConfigEntry => ({
  name,
  value,
  source,
  default: source === "default",
  read_only: false,
  sensitive: false,
  type: "long",
  doc: null,
  ...fields,
});
const data = [
  entry("retention.ms", "7200000", "topic", { default_value: "604800000" }),
  entry("min.insync.replicas", "2", "cluster"),
  entry("segment.bytes", "5000000", "default", { read_only: true }),
];
const loss: Partial<WouldChangeConfig> = {
  would_delete: {
    records: 70,
    bytes: 900,
    partitions: [
      { partition: 1, log_start: 10, would_start: 40, bytes: 400 },
      { partition: 3, log_start: 5, would_start: 45, bytes: 500 },
    ],
    unavailable: [],
  },
  affected: {
    readers: [
      { kind: "group", name: "billing", lost_records: 12 },
      { kind: "queue", name: "mail", lost_records: 0 },
    ],
    missing: [],
  },
};
const showConfig = (query = "") =>
  show(h(ConfigTab, { topic: "orders" }), {
    url: `/?${query}`,
    views: { topics: topicsView(topic("orders", 1)) },
    http: {
      "GET /topics/orders/config": { data },
      "PATCH /topics/orders/config?dry_run=1": loss,
      "PATCH /topics/orders/config": {},
    },
  });

test("each setting shows its own value and source, and only an override can be reset", async () => {
  const page = await showConfig();
  expect(page.lines("leading-settings")).toEqual([
    "Retention time 2 h topic override",
    "Records are deleted 2 h after their timestamp.",
    "Edit",
    "Min in-sync replicas 2 cluster",
    "Writes with acks=all are rejected unless at least 2 of 3 replicas are in sync.",
    "Edit",
  ]);
  expect(page.texts(/^config-section-/)).toEqual([
    "1 changed setting retention.ms 7200000 (2 h) default 604800000 topic",
    "2 inherited settings min.insync.replicas 2 cluster segment.bytes 5000000 (5.0 MB)",
  ]);
  expect(page.all(/-reset$/).map((element) => element.getAttribute("aria-label"))).toEqual([
    "Reset retention.ms to its default",
  ]);
  expect(page.disabledReason("config-segment.bytes-edit")).toBe("This setting is read-only.");
});

test("a shorter retention first shows what it deletes, in each partition and for each reader", async () => {
  const page = await showConfig();
  await page.click("leading-retention.ms-edit");
  expect(page.disabledReason("config-save")).toBe("No changes to save.");
  await page.fill("config-value", "5 min");
  expect(page.lines("retention-loss")[0]).toBe("Saving immediately deletes up to 70 records (900 B).");
  expect(page.table("retention-loss").slice(1)).toEqual(["1 | 30 | 400 B | 40", "3 | 40 | 500 B | 45"]);
  expect(page.lines("affected").slice(1, 3)).toEqual([
    "Consumer group billing loses up to 12 unread records",
    "Queue mail loses nothing now",
  ]);
  await page.click("Save and delete up to 70 records");
  const change = { "retention.ms": "300000" };
  expect(page.writes).toEqual([
    ["PATCH /topics/orders/config?dry_run=1", change],
    ["PATCH /topics/orders/config?max_records=70", change],
  ]);
});

test.each([
  [
    { unavailable: [2] },
    "Save, which may delete records",
    /^This change may delete records\. They could not be counted in 1 partition\. The other partitions alone lose up to 70 records\.$/,
  ],
  [
    { partitions: [], compactable: 70 },
    "Save and delete up to 70 records",
    /^Saving deletes up to 70 records\. Compaction keeps only the latest record of each key/,
  ],
])("a loss with %j is confirmed with %j", async (fields, button, note) => {
  const page = await showConfig();
  page.respond({ "PATCH /topics/orders/config?dry_run=1": { would_delete: { ...loss.would_delete, ...fields } } });
  await page.click("leading-retention.ms-edit");
  await page.fill("config-value", "5 min");
  expect([page.text("config-save"), page.text("retention-loss")]).toEqual([button, expect.stringMatching(note)]);
});

test.each([
  ["edit=min.insync.replicas&to=3", { "min.insync.replicas": "3" }],
  ["edit=retention.ms", { "retention.ms": null }],
])("the link ?%s proposes %j", async (query, change) => {
  const page = await showConfig(query);
  await page.click("config-save");
  expect(page.writes.at(-1)).toEqual(["PATCH /topics/orders/config?max_records=70", change]);
});

test("the compaction figures", async () => {
  const compaction = {
    partitions: 2,
    clean_bytes: 300,
    dirty_bytes: 100,
    dirty_ratio: 0.25,
    due_ratio: 0.5,
    last_run_ms: ago(41),
    won_bytes: 800,
    uncleanable: 0,
  };
  const page = await show(h(CompactionStats, { topic: "orders" }));
  await page.subscribe({ "topic:orders": topicView("orders", [], { compaction }) });
  expect(page.figures()).toEqual({
    "Not compacted yet (dirty ratio)": "25 %",
    "Last compaction": "41 s ago",
    "Space reclaimed": "800 B",
  });
  const marks = page.select("[style]").flatMap(({ style }) => style.transform || style.left || []);
  expect(marks).toEqual(["scaleX(0.25)", "calc(50% - 2px)"]);
});
