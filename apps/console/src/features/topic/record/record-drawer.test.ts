import { createElement as h } from "react";
import { expect, test } from "vitest";
import { partition, topic, topicsView, topicView } from "../../../../test/fixtures.ts";
import { show } from "../../../../test/page.ts";
import { record, topicRoutes } from "../../../../test/records.ts";
import { useViewState } from "../../../url/use-search.ts";
import { RecordDrawer } from "./record-drawer.tsx";
import { KeyText } from "./stored-part-text.tsx";

/** The offsets have gaps, as after a compaction. */
const log = [
  record(1, 12, "a"),
  record(0, 20, "a"),
  record(1, 25, "b", { tomb: true }),
  record(1, 31, "a", {
    h: [
      ["trace", "x1"],
      ["bin", "AAE=", "base64"],
    ],
  }),
  record(1, 32, "c", { size: 11 }),
  record(1, 40, "a"),
  record(1, 41, "AAAAAAc=", { k_b64: "AAAAAAc=", enc: "base64", v: "AAAAAAg=" }),
];
const views = {
  topics: topicsView(topic("orders", 1)),
  "topic:orders": topicView("orders", [partition(0, { log_start: 21 }), partition(1, { log_start: 10 })]),
};
const Drawer = () =>
  h(RecordDrawer, { topic: "orders", wanted: useViewState()[0]["record"] ?? null, record: null, onClose() {} });
const showRecord = (query: string, http = {}) =>
  show(h(Drawer), { url: `/?record=${query}`, views, http: { ...topicRoutes(log), ...http } });

test("a record shows its own position, time, sizes, key and headers", async () => {
  const page = await showRecord("1:31");
  expect(page.figures()).toEqual({
    Partition: "1",
    Offset: "31",
    Timestamp: `2026-06-15 11:59:31.000 (${log[3]!.ts})`,
    Size: "18 bytes (key 1, value 5, headers 12)",
    Key: "a Previous with key Next with key All with this key Compare",
    trace: "x1",
    bin: "AAE= base64",
  });
  expect([page.text("record-value"), page.links("record-download")]).toEqual([
    "v1.31",
    ["/v1/topics/orders/partitions/1/records/31/value?faults=off"],
  ]);
});

test.each([
  ["record-before", ["25", "12", "12"]],
  ["record-after", ["32", "40", "41"]],
  ["record-key-previous", ["12", "12", "12"]],
  ["record-key-next", ["40", "40", "40"]],
])("%s stays in the partition and steps over gaps", async (button, offsets) => {
  const page = await showRecord("1:31");
  const visited = [];
  for (const _ of offsets) {
    await page.click(button);
    visited.push(page.text("record-offset"));
  }
  expect([visited, page.disabledReason(button) !== null]).toEqual([offsets, offsets[1] === offsets[2]]);
});

test("a comparison starts with the nearest earlier record of the key", async () => {
  const page = await showRecord("1:40");
  await page.click("record-compare");
  expect(page.texts(/^schema-(removed|added)$/).filter((line) => line.includes("v1."))).toEqual([
    "+ Added: v1.40",
    "- Removed: v1.31",
  ]);
  await page.fill("record-diff-with", "1:12");
  expect(page.texts(/^schema-(removed|added)$/)).toEqual(["- Removed: v1.12", "+ Added: v1.40"]);
});

test.each([
  ["0:20", /This record was deleted.* Partition 0 now starts at offset 21\.$/],
  ["1:13", /No record at this offset: .* is not committed, /],
  ["1:25", /Value tombstone A null value/],
])("record %s has no value to show", async (position, text) => {
  expect((await showRecord(position)).text()).toMatch(text);
});

test("a truncated value is read in full only on request", async () => {
  const page = await showRecord("1:32", {
    "GET /topics/orders/partitions/1/records/32": { value: btoa("v1.32 whole") },
  });
  expect([page.text("record-value"), page.text().includes("the first 5 B of 11 B")]).toEqual(["v1.32", true]);
  await page.click("record-whole");
  await page.click("Copy value");
  expect([page.text("record-value"), page.clipboard]).toEqual(["v1.32 whole", "v1.32 whole"]);
});

test("a key and a value are each decoded with their own schema, or else shown as bytes", async () => {
  const schema = (subject: string, id: number) => ({ subject, id, version: id - 5 });
  const key = { key_json: { id: 1 }, key_schema: schema("orders-key", 7) };
  const path = "GET /topics/orders/partitions/1/records/41";
  const page = await showRecord("1:41", {
    [path]: { ...key, encoding: "json", value: 2, schema: schema("orders-value", 8) },
  });
  expect(page.texts(/^record-(key|key-schema|schema|value)$/)).toEqual([
    '{"id":1}',
    "Decoded as orders-key: orders-key, version 2, ID 7",
    "Decoded as orders-value: orders-value, version 3, ID 8",
    "2",
  ]);
  await page.poll({ [path]: { ...key, encoding: "base64", value: "AAAAAAg=", schema_fault: "no schema 8" } });
  await page.fill("record-reading", "base64");
  expect(page.texts(/^record-(schema-fault|value)$/)).toEqual(["Schema decoding failed: no schema 8", "AAAAAAg="]);
});

test("a record has the transaction state of the batch that contains it", async () => {
  const batches = [
    { base_offset: 20, last_offset: 30, transaction: "open" },
    { base_offset: 31, last_offset: 31, transaction: "aborted" },
  ];
  const page = await showRecord("1:31&isolation=uncommitted", {
    "GET /topics/orders/partitions/1/batches": { batches },
  });
  expect([page.text("record-transaction"), page.links("record-download")[0]]).toEqual([
    "Aborted",
    expect.stringContaining("isolation=uncommitted"),
  ]);
});

test("a stored key is read with the key serde and window that its topic declares", async () => {
  const bytes = new Uint8Array([0, 0, 0, 7, 0, 0, 0, 0, 0, 0, 0x03, 0xe8]);
  const serdes = { key_serde: "int", key_window: "time", value_serde: "double" };
  const page = await show(h(KeyText, { topic: "orders", bytes }), { http: { "GET /topics/orders/serdes": serdes } });
  expect(page.text()).toBe("7 @ 1970-01-01 00:00:01.000");
});
