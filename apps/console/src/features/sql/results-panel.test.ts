import { createElement as h } from "react";
import { expect, onTestFinished, test } from "vitest";
import { useStore } from "zustand";
import { alice } from "../../../test/fixtures.ts";
import { show, showHook } from "../../../test/page.ts";
import { CatalogSidebar } from "./catalog-sidebar.tsx";
import type { QueryMetrics, SqlColumn, SqlQuery, SqlSource } from "./catalog.ts";
import { QueriesTab } from "./queries-tab.tsx";
import { ResultsPanel } from "./results-panel.tsx";
import { ScriptRunner } from "./script-runner.ts";
import { useScriptErrors } from "./sql-http.ts";
import { topicQuerySearch } from "./topic-query.ts";
import { useDraft } from "./use-draft.ts";

const column = (name: string, type: string, is_key = false): SqlColumn => ({ name, type, is_key });
const columns = [column("CITY", "STRING", true), column("WINDOWSTART", "BIGINT"), column("TOTAL", "BIGINT")];

/** Runs a script whose events the test sends one by one. */
async function runScript() {
  const { readable, writable } = new TextEncoderStream();
  const writer = writable.getWriter();
  const runner = new ScriptRunner();
  function Results() {
    const run = useStore(runner.store);
    return run && h(ResultsPanel, { run, onReadFromBeginning() {} });
  }
  const page = await show(h(Results), { http: { "POST /sql": () => new Response(readable) } });
  onTestFinished(() => runner.stop());
  await page.run(() => runner.start("SELECT 1;", "earliest"));
  const send = async (...events: [type: string, data: unknown][]) => {
    const text = events.map(
      ([type, data]) => `event: ${type}\ndata: ${typeof data === "string" ? data : JSON.stringify(data)}\n\n`,
    );
    await page.run(() => writer.write(text.join("")));
    await page.pass(100);
  };
  return { page, send, disconnect: () => page.run(() => writer.close()) };
}

test("a table's rows are updated by key, keep their digits, and replace the notices of an empty result", async () => {
  const { page, send } = await runScript();
  const notice = (reason: string, message: string): [string, unknown] => ["notice", { reason, message, count: 1 }];
  await send(
    ["columns", { kind: "table", columns }],
    notice("filtered", "1 filtered"),
    notice("late", "1 late"),
    notice("late", "2 late"),
  );
  expect(page.writes).toEqual([["POST /sql?format=sse&from=earliest", { sql: "SELECT 1;" }]]);
  expect(page.texts(/^sql-(status|notice-|empty)/)).toEqual([
    "Running",
    "1 filtered",
    "2 late",
    "Waiting for rows. Columns: CITY, WINDOWSTART, TOTAL.",
  ]);
  await send([
    "rows",
    '{"keys":["a","b","a"],"rows":[["Oslo",1000,1],["Rome",2000,null],["Oslo",1000,9007199254740993]]}',
  ]);
  expect(page.table("sql-table").slice(1)).toEqual([
    "Oslo | 1970-01-01 00:00:01.000 | 9007199254740993",
    "Rome | 1970-01-01 00:00:02.000 | NULL",
  ]);
  await page.pass(1_800);
  expect(page.texts(/^sql-(count|notice-)/)).toEqual(["2 rows from 3 changes · 1.5/s received", "2 late"]);
  await page.click(page.all("sql-row")[1]!);
  await page.click("Copy as JSON");
  expect(page.clipboard).toBe('{"CITY":"Rome","WINDOWSTART":2000,"TOTAL":null}');
  await send(["end", {}]);
  expect(page.text("sql-status")).toBe("Finished");
});

test("each statement has its own result, and a connection that closes early is a failure", async () => {
  const { page, send, disconnect } = await runScript();
  const topics = [
    { name: "orders", replicaInfo: [3, 3] },
    { name: "audit", replicaInfo: [1] },
  ];
  await send(
    ["result", { "@type": "inserted", statementText: "INSERT;", rows: 4 }],
    ["result", { "@type": "kafka_topics", statementText: "SHOW TOPICS;", topics }],
  );
  await disconnect();
  expect([page.text("sql-statement"), ...page.table("Topics")]).toEqual([
    "INSERT; Inserted 4 rows",
    "Name | Partitions | Replicas",
    "orders | 2 | 3",
    "audit | 1 | 1",
  ]);
  expect([page.text("sql-status"), page.text("sql-error")]).toEqual([
    "Failed",
    expect.stringMatching(/^The connection closed/),
  ]);
});

const source = (name: string, kind: SqlSource["kind"]): SqlSource => ({
  name,
  kind,
  topic: `${name.toLowerCase()}-topic`,
  is_windowed: false,
  columns,
});

test("a query is controlled by its id, with DELETE on its own sink, and has rates from two samples", async () => {
  const metrics = (uptimeMs: number, processed: number): QueryMetrics => ({
    applicationId: "app",
    runId: "r",
    uptimeMs,
    repartitionTopics: [],
    lags: [
      { topic: "a", lag: 3 },
      { topic: "b", lag: 4 },
    ],
    subtopologies: [
      {
        id: 0,
        isGlobal: false,
        nodes: [{ name: "in", label: "source", kind: "source", children: [], topics: ["a"], stores: [] }],
      },
    ],
    operators: [
      {
        name: "in",
        processed,
        forwarded: 0,
        dropped: [8, 9].map((offset) => ({
          reason: `r${offset}`,
          count: 1,
          last: { topic: "a", partition: 2, offset },
        })),
      },
    ],
  });
  const query = (id: string, sink: string | null, fields: Partial<SqlQuery> = {}): SqlQuery => ({
    id,
    sink,
    sql: `SELECT 'x' FROM ${id}; -- end`,
    state: "RUNNING",
    error: null,
    application_id: `app-${id}`,
    sources: ["A", "B"],
    may_control: false,
    notices: [],
    metrics: null,
    ...fields,
  });
  const tab = (sample: QueryMetrics) => {
    const paused = query("Q2", "BIG", {
      state: "PAUSED",
      metrics: sample,
      notices: [{ reason: "r9", message: "Skipped.", count: 1 }],
    });
    return h(QueriesTab, {
      catalog: {
        sources: [source("SMALL", "TABLE"), source("BIG", "TABLE")],
        functions: [],
        queries: [query("PUSH", null), query("Q1", "SMALL"), paused],
      },
    });
  };
  const page = await show(tab(metrics(1_000, 10)), {
    user: alice("DELETE TOPIC big-topic"),
    http: { "POST /sql": {} },
  });
  expect(page.table("sql-queries").slice(1)).toEqual([
    "Q1 | Running | A, B | SMALL | 0 | –",
    "Q2 | Paused | A, B | BIG | 1 | 7",
  ]);
  expect(page.disabledReason("sql-pause")).toBe("Requires DELETE on topic small-topic.");
  await page.click("sql-query-Q2");
  await page.update(tab(metrics(3_000, 50)));
  expect(page.text("operator-in")).toContain("Receives 20.0 records per second.");
  expect(page.lines("sql-query")).toContain("SELECT 'x' FROM Q2; -- end");
  expect(page.links("sql-query").filter((link) => !link.startsWith("/sql"))).toEqual([
    "/topics/a?tab=messages&from=9&p=2&record=2:9",
    "/groups/app-Q2",
  ]);
  for (const step of ["sql-resume", "sql-terminate"]) await page.click(step);
  await page.fill("sql-terminate-typed", "Q2");
  await page.click("sql-terminate-confirm");
  expect(page.writes.map(([, body]) => body)).toEqual([{ sql: "RESUME Q2;" }, { sql: "TERMINATE Q2;" }]);
  const linked = await show(tab(metrics(1_000, 10)), { url: "/sql?query=Q3" });
  expect([linked.lines("sql-no-query")[0], linked.has("sql-terminate")]).toEqual(["Query Q3 does not exist", false]);
});

test("the catalog lists each name under its kind, and writes statements for the entry that is open", async () => {
  const written: string[] = [];
  const sources = [source("ORDERS", "STREAM"), source("CLICKS", "STREAM"), source("ORDER_TOTALS", "TABLE")];
  const sidebar = h(CatalogSidebar, {
    sources,
    topics: ["audit", "new-orders"],
    onInsert: (text) => void written.push(`+${text}`),
    onLoad: (sql) => void written.push(sql),
  });
  const page = await show(sidebar, {
    http: { "GET /sql/topics/new-orders/columns": { columns: [], create_statement: "CREATE STREAM S;" } },
  });
  await page.fill("Filter streams, tables and topics", " Order");
  expect(page.text()).toBe("Streams 1 ORDERS Tables 1 ORDER_TOTALS Topics 1 new-orders");
  for (const step of [
    "ORDER_TOTALS",
    "TOTAL BIGINT",
    "Describe",
    "ORDER_TOTALS",
    "new-orders",
    "Create stream",
    "Query",
  ])
    await page.click(step);
  expect(written).toEqual([
    "+TOTAL",
    "DESCRIBE ORDER_TOTALS EXTENDED;",
    "CREATE STREAM S;",
    topicQuerySearch("new-orders")["sql"],
  ]);
});

test("a draft is stored for its user, and its errors stay until the next text has been checked", async () => {
  const check = (_url: URL, { sql }: { sql: string }) => ({ errors: sql === "bad" ? [{ message: "wrong" }] : [] });
  const { page, result } = await showHook(
    function useEditor() {
      const [script, setScript] = useDraft();
      return { setScript, errors: useScriptErrors(script).length };
    },
    { user: alice(), http: { "POST /sql/check": check } },
  );
  const counts = [];
  for (const script of ["bad", "good"]) {
    await page.run(() => result().setScript(script));
    counts.push(result().errors);
    await page.pass(500);
    counts.push(result().errors);
  }
  expect([counts, sessionStorage.getItem("vitrine.sql::User:alice")]).toEqual([[0, 1, 1, 0], "good"]);
});
