import { createElement as h, useState } from "react";
import { expect, test, vi } from "vitest";
import { ago } from "../../test/fixtures.ts";
import { failure, NOW, show } from "../../test/page.ts";
import { http } from "../rest/http.ts";
import { usePolled } from "../rest/use-polled.ts";
import { type ChartSpec, TimeChart } from "./charts/time-chart.tsx";
import { JsonView } from "./json-view.tsx";
import { PolledContent } from "./polled-content.tsx";
import { type Column, DataTable } from "./table/data-table.tsx";
import { type SortableColumn, useSortedRows } from "./table/use-sorted-rows.ts";

const sizes: Record<string, number | null> = { t10: 5, t9: null, t2: 0, locked: 7, t1: 30 };
const names = Object.keys(sizes);
const itself = (name: string) => name;
const columns: (Column<string> & SortableColumn<string>)[] = [
  { id: "name", header: "Name", min: 50, cell: itself, value: itself, text: true },
  { id: "size", header: "Size", min: 50, align: "end", cell: (name) => sizes[name], value: (name) => sizes[name]! },
];

function Table() {
  const [picked, onPick] = useState<ReadonlySet<string>>(new Set());
  const sorted = useSortedRows(names, columns, itself, { id: "name", desc: false });
  const picking = { picked, onPick, noun: "topic", canPick: (name: string) => name !== "locked" };
  return h(DataTable<string>, {
    ...sorted,
    label: "",
    columns,
    picking,
    useRow: itself,
    rowTestId: itself,
    testId: "table",
  });
}

test("a column of numbers sorts descending, then ascending with unknowns first, and then resets", async () => {
  const page = await show(h(Table));
  const orders: string[] = [];
  for (let clicks = 0; clicks < 3; clicks++) {
    await page.click("Size");
    orders.push(`${page.url} ${page.keys("table").join(" ")}`);
  }
  expect(orders).toEqual(["?sort=-size t1 locked t10 t2 t9", "?sort=size t9 t2 t10 locked t1", " locked t1 t2 t9 t10"]);
});

test("a range takes the state of its anchor, in the order shown, and skips rows that cannot be selected", async () => {
  const page = await show(h(Table), { url: "/?sort=-size" });
  const pick = async (box: string, shiftKey = false) => {
    await page.click(box, { shiftKey });
    return page
      .select("[data-picked=true]", "table")
      .map(({ dataset }) => dataset["row"])
      .join(" ");
  };
  expect(await pick("t2-pick")).toBe("t2");
  expect(await pick("t1-pick", true)).toBe("t1 t10 t2");
  expect(await pick("table-pick-all")).toBe("t1 t10 t2 t9");
  expect(await pick("t10-pick")).toBe("t1 t2 t9");
  expect(await pick("t2-pick", true)).toBe("t1 t9");
  await pick("table-pick-all");
  expect(await pick("table-pick-all")).toBe("");
});

test("a chart's legend, tooltip and table agree on each series, and failures get their labels first", async () => {
  const series = (["read", "written"] as const).map((name) => ({ name, label: name, colour: "" }));
  const chart: ChartSpec<"read" | "written"> = { title: "Rates", testId: "chart", series, format: String, minutes: 5 };
  const samples = [
    { ts: ago(290), read: 1, written: 4 },
    { ts: ago(150), read: 2, written: null },
    { ts: NOW, read: 3, written: 6 },
  ];
  const marks = [
    [400, "old"],
    [200, "killed"],
    [150, "near"],
    [10, "created"],
  ] as const;
  const props = {
    chart,
    samples,
    marks: marks.map(([seconds, label]) => ({ ts: ago(seconds), label, text: "", isFailure: label === "killed" })),
  };
  const page = await show(h(TimeChart<"read" | "written">, props));
  expect(page.text()).toMatch(/^Rates read 3 written 6 /);
  expect(page.texts("chart-mark")).toEqual(["killed", "", "created"]);
  await page.fire("chart-mark", "pointerMove", { clientX: 0 });
  expect(page.text("chart-tooltip")).toBe("11:55:10.000 read 1 written 4");
  await page.update(h(TimeChart<"read" | "written">, { ...props, shownMs: ago(100) }));
  expect(page.text()).toMatch(/^Rates read 2 written – /);
  await page.click("Show Rates as a table");
  expect(page.table().slice(1)).toEqual(["12:00:00.000 | 3 | 6", "11:57:30.000 | 2 | –", "11:55:10.000 | 1 | 4"]);
});

test("a folded JSON member hides its lines up to its closing bracket", async () => {
  const page = await show(h(JsonView, { text: JSON.stringify({ a: [1, [2]], b: 3 }, null, 2) }));
  const shown = () => page.text().replaceAll(" ", "");
  await page.click("Line 4: collapse");
  await page.click("Line 2: collapse");
  expect(shown()).toBe('{"a":[…],"b":3}');
  await page.click("Line 2: expand");
  expect(shown()).toBe('{"a":[1,[…]],"b":3}');
});

test("a polled value survives a failure with its time, but not the loss of access", async () => {
  function Polled() {
    const polled = usePolled(["count"], () => http.json<number>("GET", "/count"));
    return PolledContent({ polled, testId: "stale", children: (count) => `Count ${count}` });
  }
  const page = await show(h(Polled), { http: { "GET /count": 4 } });
  // A hidden tab does not poll, so the value gets old.
  const visibility = vi.spyOn(document, "visibilityState", "get").mockReturnValue("hidden");
  await page.pass(9_000);
  visibility.mockRestore();
  await page.poll({ "GET /count": new Promise(() => {}) });
  expect(page.lines()).toEqual(["Count 4"]);
  await page.pass(6_000);
  expect(page.lines()).toEqual(["The cluster is slow to respond. The values below are from 12:00:00.", "Count 4"]);
  await page.poll({ "GET /count": failure(503, "No leader.") });
  expect(page.text()).toMatch(/No leader\. The values below are from 12:00:00\. Count 4$/);
  await page.poll({ "GET /count": failure(403, "Denied.") });
  expect(page.text()).toMatch(/Denied\.$/);
});
