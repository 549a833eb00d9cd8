import { createElement as h, useImperativeHandle, useRef } from "react";
import { expect, test, vi } from "vitest";
import { failure, show } from "../../../test/page.ts";
import * as editor from "./sql-editor.tsx";
import { SqlPage } from "./sql-page.tsx";

/** CodeMirror needs a browser. This editor only holds the script. */
function PlainEditor({ ref, initialScript, onChange }: Parameters<typeof editor.SqlEditor>[0]) {
  const script = useRef(initialScript);
  const load = (text: string) => onChange((script.current = text));
  useImperativeHandle(ref, () => ({ textToRun: () => script.current, load, insert() {}, moveTo() {} }));
  return null;
}

const sources = ["STREAM", "TABLE", "STREAM"].map((kind, n) => ({ name: `S${n}`, kind, topic: `s${n}`, columns: [] }));
const catalog = { sources, functions: [], queries: ["A", null, "B", "C"].map((sink) => ({ sink })) };

async function showPage(url: string) {
  const page = await show(null, { url, http: { "GET /sql/catalog": catalog } });
  vi.spyOn(editor, "SqlEditor").mockImplementation(PlainEditor as never);
  await page.update(h(SqlPage));
  const runs = () => page.writes.filter(([request]) => request.includes("format=sse"));
  return { page, runs };
}

test("a link fills the editor and leaves the URL, and its script runs only on request", async () => {
  const { page, runs } = await showPage("/sql?sql=DROP+TABLE+t;&from=earliest");
  await page.pass(1_000);
  expect([page.url, runs(), page.disabledReason("sql-stop")]).toEqual([
    "/sql?from=earliest",
    [],
    "Nothing is running.",
  ]);
  await page.click("sql-link");
  expect(Object.fromEntries(new URL(page.clipboard).searchParams)).toEqual({ sql: "DROP TABLE t;", from: "earliest" });
  await page.click("sql-run");
  expect(runs()).toEqual([["POST /sql?format=sse&from=earliest", { sql: "DROP TABLE t;" }]]);
  expect([page.disabledReason("sql-stop"), page.has("sql-starters")]).toEqual([null, false]);
});

test("an example brings its own script and view, and does not run", async () => {
  const { page, runs } = await showPage("/sql");
  await page.click(page.all("sql-starter")[1]!);
  expect([page.url, runs()]).toEqual(["/sql?view=chart", []]);
  await page.click("sql-run");
  expect(runs()).toEqual([["POST /sql?format=sse&from=current", { sql: expect.stringContaining("WINDOW TUMBLING") }]]);
});

test("the summary counts each kind, and stays while the service is unavailable", async () => {
  const { page } = await showPage("/sql");
  await page.poll({ "GET /sql/catalog": failure(400, "No leader.") });
  await page.pass(10_000);
  expect(page.text()).toContain("2 streams, 1 table, 3 persistent queries");
  expect(page.text("sql-unavailable")).toBe("No leader. The lists below are out of date.");
});
