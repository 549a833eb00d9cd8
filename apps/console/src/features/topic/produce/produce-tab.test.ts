import { createElement as h } from "react";
import { expect, onTestFinished, test } from "vitest";
import { topic, topicsView } from "../../../../test/fixtures.ts";
import { failure, show } from "../../../../test/page.ts";
import { ndjson, record, tailRecord } from "../../../../test/records.ts";
import { blankDraft } from "./envelope.ts";
import { saveProduceState } from "./produce-state.ts";
import { ProduceTab } from "./produce-tab.tsx";
import { readDraft } from "./record-draft.ts";
import { SendRecordsDialog } from "./send-records-dialog.tsx";

function showTab(http: Record<string, unknown>) {
  onTestFinished(() => saveProduceState("orders", { draft: blankDraft, acks: "all", receipts: [] }));
  return show(h(ProduceTab, { topic: "orders", partitions: 3 }), { http });
}

test("each field becomes its own part of the record, and the newest result comes first", async () => {
  const offsets = [{ partition: 2, first_offset: 17, last_offset: 18 }];
  const page = await showTab({ "POST /topics/orders/records": { offsets } });
  for (let count = 0; count < 3; count++) await page.click("produce-add-header");
  const fields = {
    key: "k",
    value: "v",
    "header-0-name": "a",
    "header-0-value": "1",
    "header-2-name": "c",
    "header-2-value": "3",
  };
  for (const [field, text] of Object.entries(fields)) await page.fill(`produce-${field}`, text);
  expect(page.disabledReason("produce-send")).toBe("Header 2: Enter a name.");
  for (const step of ["Remove header 2", "produce-send", "produce-kind-tombstone"]) await page.click(step);
  await page.fill("produce-acks", "1");
  page.respond({ "POST /topics/orders/records": failure(503, "too few replicas") });
  await page.click("produce-send");
  await page.fill("produce-partition", "1");
  const sent = { key: "k", headers: { a: "1", c: "3" } };
  expect(page.writes).toEqual([
    ["POST /topics/orders/records?follow_keys=1&timeout=10s", { ...sent, value_text: "v" }],
    ["POST /topics/orders/records?acks=1&follow_keys=1&timeout=10s", { ...sent, value: null, tombstone: true }],
  ]);
  expect(page.text("produce-curl")).toMatch(/"partition":1,.*records\?acks=1&timeout=10s'$/);
  expect(page.texts("produce-receipt").map((text) => text.replace(/ \S+ ms.*/, ""))).toEqual([
    "Failed too few replicas.",
    "Written to partition 2 at offset 17",
  ]);
  await page.update(h(ProduceTab, { topic: "audit", partitions: 1 }));
  expect([page.value("produce-key"), page.has("produce-receipt")]).toEqual(["", false]);
});

const schemaOf = (part: string) => ({
  id: part === "key" ? 7 : 8,
  type: "AVRO",
  subject: `orders-${part}`,
  version: 1,
});
const codec = {
  "POST /topics/orders/decode": (_url: URL, { part, items }: { part: string; items: string[] }) => ({
    items: items.map(() => ({ schema: schemaOf(part), message: null, text: `"old ${part}"`, exact: true })),
  }),
  "POST /topics/orders/encode": (_url: URL, { items }: { items: { schema: string; text: string }[] }) => ({
    items: items.map(({ schema, text }) =>
      text === "0" ? { fault: "not a string" } : { base64: btoa(`${schema} ${text}`) },
    ),
  }),
};

test("a copy keeps the bytes of the key, and encodes the edited value with the chosen schema", async () => {
  const stored = { key_b64: "AAAAAAc=", value: "AAAAAAg=", headers: [["trace", "x"]] };
  const subjects = [
    { ...schemaOf("key"), subject: "audit-value", id: 5 },
    { ...schemaOf("value"), version: 2, id: 9 },
  ];
  const page = await showTab({
    ...codec,
    "GET /topics/orders/partitions/2/records/17": stored,
    "GET /services/schema_registry/schemas": subjects,
  });
  const draft = await readDraft("orders", 2, 17);
  await page.run(() => saveProduceState("orders", { draft }));
  expect(["key", "value", "partition"].map((field) => page.value(`produce-${field}`))).toEqual([
    '"old key"',
    '"old value"',
    "2",
  ]);
  expect(page.choices("produce-value-schema")).toEqual([
    "orders-value v1 (AVRO, ID 8)",
    "orders-value v2 (AVRO, ID 9)",
    "audit-value v1 (AVRO, ID 5)",
  ]);
  await page.fill("produce-value", "0");
  expect(page.disabledReason("produce-send")).toBe("not a string");
  await page.fill("produce-value", '"new"');
  await page.fill("produce-value-schema", "orders-value v2");
  await page.click("produce-send");
  expect(page.writes.at(-1)?.[1]).toEqual({
    key_b64: "AAAAAAc=",
    headers: { trace: "x" },
    partition: 2,
    value_b64: btoa('9 "new"'),
  });
});

const views = {
  topics: topicsView(topic("dlq", 2), topic("orders", 1), topic("audit", 3, { partitions: 12, records: 0 })),
};
const receipts = (_url: URL, body: unknown) =>
  ndjson((typeof body === "string" ? body.trim().split("\n") : [body]).map(() => ({ records: 1 })));
function showSend(envelopes: { headers?: string[][]; [member: string]: unknown }[], count: number) {
  const listed = envelopes.map(({ headers }, offset) => tailRecord(record(0, offset, "k", { h: headers })));
  const search = { topic: "dlq", filter: "", partition: null };
  return show(h(SendRecordsDialog, { search, listed, count, title: "Send", onClose() {} }), {
    views,
    http: {
      ...codec,
      "POST /topics/dlq/decode": codec["POST /topics/orders/decode"],
      "POST /topics/dlq/search": () => ndjson(envelopes.map((envelope) => ({ timestamp: 5, ...envelope }))),
      "POST /topics/orders/records": receipts,
      "POST /topics/audit/records": receipts,
    },
  });
}

test("dead letters return to their own topics and partitions, without their error headers and timestamps", async () => {
  const letter = (key: string, name: string, partition: string) => ({
    key,
    headers: [
      ["__connect.errors.topic", name],
      ["__connect.errors.partition", partition],
      ["own", key],
    ],
  });
  const page = await showSend([letter("a", "orders", "4"), letter("b", "gone", "0"), letter("c", "audit", "5")], 4);
  await page.click("send-records-go");
  expect(page.writes.slice(1)).toEqual([
    ["POST /topics/orders/records?follow_keys=1&raw=1", { key: "a", headers: [["own", "a"]], partition: 4 }],
    ["POST /topics/audit/records?follow_keys=1&raw=1", { key: "c", headers: [["own", "c"]], partition: 5 }],
  ]);
  expect(page.lines("send-records-status")).toEqual([
    "2 records written to their original topics.",
    "1 rejected: the original topic gone is unknown or internal",
    "1 record could no longer be found in dlq.",
  ]);
  expect(page.disabledReason("send-records-go")).toBe("The records have been sent.");
});

test("copies keep their partitions only where the target allows it, and edited lines are encoded", async () => {
  const page = await showSend([{ key: "a", value_b64: "AAAAAAg=" }], 1);
  expect(page.disabledReason("send-records-go")).toBe("Select a target topic.");
  await page.fill("send-records-target", "audit");
  expect([page.value("send-records-keep"), page.text("curl")]).toEqual([
    true,
    expect.stringMatching(/dlq\/search.*keep_partition=1.*audit\/records/),
  ]);
  await page.fill("send-records-target", "orders");
  expect(page.value("orders has fewer partitions, so records are partitioned by key")).toBe(false);
  await page.click("send-records-edit");
  expect(page.value("send-records-text")).toBe('{"key":"a","value_schema":{"id":8},"value":"old value"}');
  await page.fill("send-records-text", '{"key":"b","value_schema":{"id":9},"value":"new"}');
  await page.click("send-records-go");
  expect(page.writes.at(-1)).toEqual([
    "POST /topics/orders/records?follow_keys=1&raw=1",
    { key: "b", partition: null, value_b64: btoa('9 "new"') },
  ]);
});
