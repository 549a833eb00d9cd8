import { createElement as h } from "react";
import { expect, test } from "vitest";
import { alice, clusterView, node, scrambled, topic, topicsView } from "../../../test/fixtures.ts";
import { type Setup, show } from "../../../test/page.ts";
import { TopicsPage } from "./topics-page.tsx";

const topics = topicsView(
  topic("orders-10", 1, { urp: 9, retention_ms: -1 }),
  topic("Audit", 2, { urp: 4, below_min_isr: 3, cleanup: "compact,delete", retention_bytes: 5_000 }),
  topic("orders-9", 3, { urp: 2, below_min_isr: 2, offline: 1, cleanup: "compact", retention_ms: null }),
  topic("__consumer_offsets", 4),
);
const showTopics = (query = "", setup: Setup = {}) =>
  show(h(TopicsPage), {
    url: `/topics?${query}`,
    views: { cluster: clusterView([node(1, { state: "down" }), node(2), node(3)]), topics },
    ...setup,
  });

test("each of the user's topics has its own row", async () => {
  const page = await showTopics();
  expect(page.table("topic-table")).toEqual([
    "| Name | Partitions | RF | Replicas | Records / s | Bytes / s | Last written | Offsets | " +
      "Size | Groups | Max lag | Retention",
    "| Audit | 12 | 3 | 3 under min ISR | 102 | 202 B/s | 42 s ago | 402 | 302 B | 32 | 502 | compacted, 22 d, 5.0 kB",
    "| orders-9 | 13 | 3 | 1 offline | 103 | 203 B/s | 43 s ago | 403 | 303 B | 33 | 503 | compacted",
    "| orders-10 | 11 | 3 | 9 under-replicated | 101 | 201 B/s | 41 s ago | 401 | 301 B | 31 | 501 | forever",
  ]);
  expect(page.has("Show internal topics (1)")).toBe(true);
});

test.each([
  ["q=+AUD", ["Audit"]],
  ["q=s&internal=1&sort=-size", ["__consumer_offsets", "orders-9", "orders-10"]],
  ["sort=-isr", ["orders-9", "Audit", "orders-10"]],
  ["sort=-retention", ["orders-10", "Audit", "orders-9"]],
])("?%s lists %j", async (query, names) => {
  expect((await showTopics(query)).keys("topic-table")).toEqual(names);
});

test("each column sorts by its own figure", async () => {
  const columns = ["partitions", "rf", "in_msgs", "in_bytes", "records", "size", "groups", "group_lag"];
  const rows = [0, 1, 2, 3].map((row) =>
    topic(`t${row}`, 1, Object.fromEntries(columns.map((name, at) => [name, scrambled(row, at)]))),
  );
  expect(
    await (await showTopics("", { views: { topics: topicsView(...rows) } })).missorted("topic-table", columns),
  ).toEqual([]);
});

test("an action needs its permission on every selected topic that the filter shows", async () => {
  const user = alice(
    "DELETE TOPIC Audit",
    "ALTER_CONFIGS TOPIC Audit",
    "ALTER_CONFIGS TOPIC orders-9",
    "ALTER TOPIC orders-9",
  );
  const page = await showTopics("", { user });
  const enabled = () =>
    ["config", "partitions", "empty", "delete"].filter((kind) => page.disabledReason(`picked-${kind}`) === null);
  for (const name of ["Audit", "orders-9"]) await page.click(`topic-${name}-pick`);
  expect([page.text("picked-count"), enabled()]).toEqual(["2 topics selected", ["config"]]);
  await page.fill("topic-search", "audit");
  expect([page.text("picked-count"), enabled()]).toEqual(["1 topic selected", ["config", "empty", "delete"]]);
});

test("a new topic shows the defaults of an online broker, and sends each field as its own setting", async () => {
  const defaults = {
    "log.retention.hours": "48",
    "num.partitions": "6",
    "default.replication.factor": "2",
    "min.insync.replicas": "1",
  };
  const data = Object.entries(defaults).map(([name, value]) => ({ name, value }));
  const page = await showTopics("create=1", { http: { "GET /brokers/2/config": { data } } });
  expect(
    ["partitions", "replication", "min-isr"].map((field) =>
      page.find(`create-topic-${field}`).getAttribute("placeholder"),
    ),
  ).toEqual(["6", "2", "1"]);
  expect(page.text("create-topic-dialog")).toMatch(/deleted 2 d after .* at least 1 of 2 replicas/);
  await page.fill("create-topic-name", "Audit");
  await page.click("create-topic-submit");
  expect(page.writes).toEqual([]);
  const fields = {
    name: "new",
    partitions: "5",
    replication: "3",
    retention: "1 h",
    cleanup: "compact",
    "min-isr": "2",
    "max-message": "4kB",
    compression: "lz4",
  };
  for (const [field, value] of Object.entries(fields)) await page.fill(`create-topic-${field}`, value);
  await page.click("create-topic-submit");
  const config = {
    "retention.ms": "3600000",
    "cleanup.policy": "compact",
    "min.insync.replicas": "2",
    "max.message.bytes": "4000",
    "compression.type": "lz4",
  };
  expect(page.writes).toEqual([["PUT /topics/new", { partitions: 5, replication: 3, config }]]);
});
