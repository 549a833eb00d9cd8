import { createElement as h } from "react";
import { expect, test } from "vitest";
import { flowGraph, flowNode, NOT_ATTACHED, problem, problemsView } from "../../../test/fixtures.ts";
import { show } from "../../../test/page.ts";
import { FlowLinks } from "./flow-links.tsx";
import { FlowPage } from "./flow-page.tsx";

const graph = flowGraph(
  [
    ["producer:shop", "topic:orders", 11],
    ["connector:crm", "topic:orders", 0],
    ["topic:orders", "query:CSAS_BIG_7", 13, 23],
    ["query:CSAS_BIG_7", "topic:big", 14],
    ["topic:big", "queue:mail", 15, 21],
    ["topic:big", "group:billing", null, 25],
  ],
  [
    flowNode("topic:orders", { rate: 19, record_rate: 18 }),
    flowNode("topic:big", { rate: 14 }),
    flowNode("topic:idle", { rate: 0 }),
  ],
);
const views = {
  problems: problemsView(problem("connector-failed", ["connector", "crm"], { title: "Connector crm has failed" })),
};
const showFlow = (query: string) =>
  show(h(FlowPage), { url: `/flow?${query}`, views, http: { "GET /cluster/flow": graph } });

test("the table has a row for each edge, problems first, and each row opens the end that matters", async () => {
  const page = await showFlow("as=table");
  expect(page.text("flow-count")).toBe("8 resources, 1 with problems");
  expect(page.table("flow-table")).toEqual([
    "From | To | Per second | Lag | Problem",
    "crm | orders | 0 records | – | Connector has failed",
    "shop | orders | 11.0 records | – |",
    "orders | BIG | 13.0 offsets | 23 |",
    "BIG | big | 14.0 records | – |",
    "big | mail | 15.0 records | 21 |",
    "big | billing | – | 25 |",
    "idle | None known | 0 offsets | – |",
  ]);
  await page.click("Lag");
  expect(
    page
      .table("flow-table")
      .slice(1, 4)
      .map((row) => row.split(/ \| ?/)[3]),
  ).toEqual(["25", "23", "21"]);
  await page.click("flow-row-topic:orders>query:CSAS_BIG_7");
  expect(page.lines("flow-drawer").slice(-4)).toEqual([
    "upstream",
    "orders 13.0 offsets/s, lag 23",
    "downstream",
    "big 14.0 records/s",
  ]);
  await page.click("flow-focus");
  expect(page.requests.at(-1)?.[0]).toContain("focus=query:CSAS_BIG_7");
});

test("the canvas labels each edge with its own figures, and the arrow keys follow the edges", async () => {
  const page = await showFlow("internal=1");
  expect(
    Object.fromEntries(
      page
        .all(/^flow-edge-/)
        .map(({ dataset }) => dataset["testid"]!)
        .map((id) => [id.slice(10), page.text(id)]),
    ),
  ).toEqual({
    "producer:shop>topic:orders": "11.0/s",
    "connector:crm>topic:orders": "0/s",
    "topic:orders>query:CSAS_BIG_7": "13.0 offsets/s lag 23",
    "query:CSAS_BIG_7>topic:big": "14.0/s",
    "topic:big>queue:mail": "15.0/s lag 21",
    "topic:big>group:billing": "lag 25",
  });
  expect(["topic:orders", "topic:big", "connector:crm"].map((id) => page.text(`flow-node-${id}`))).toEqual([
    "Topic 18.0/s orders",
    "Topic big",
    "Connector crm Warning Connector has failed",
  ]);
  const leftOf = (id: string) => parseFloat(page.find(id).style.left);
  for (const { from, to } of graph.edges) {
    const lefts = [`flow-node-${from}`, `flow-edge-${from}>${to}`, `flow-node-${to}`].map(leftOf);
    expect(lefts).toEqual(lefts.toSorted((a, b) => a - b));
  }
  const visited = [];
  for (const key of ["ArrowRight", "ArrowRight", "ArrowRight", "ArrowLeft", "ArrowUp", "End"]) {
    await page.fire("Resources", "keyDown", { key });
    visited.push(page.select('[tabindex="0"]', "Resources")[0]!.title);
  }
  expect(visited).toEqual(["orders", "CSAS_BIG_7", "big", "CSAS_BIG_7", "orders", "idle"]);
});

test.each([
  ["q=MAIL", "6 of 8"],
  ["problems=1", "6 of 8"],
  ["q=idle&active=1", "1 of 8"],
  ["active=1", "7 of 8"],
  ["q=shop&problems=1", "0 of 8"],
])("the filter %s leaves %s resources", async (query, count) => {
  expect((await showFlow(`${query}&as=table`)).text("flow-count")).toBe(`${count} resources, 1 with problems`);
});

test("a resource links to its neighbours, busy ones first, and to the broken stages further upstream", async () => {
  const http = { "GET /cluster/flow": ({ searchParams }: URL) => ({ ...graph, focus: searchParams.get("focus") }) };
  const page = await show(h(FlowLinks, { kind: "topic", name: "big" }), { views, http });
  expect(page.lines()).toEqual([
    "Problems further upstream crm",
    "Upstream BIG",
    "Downstream mail billing",
    "Show data flow",
  ]);
  expect(page.links().slice(2)).toEqual(["/queues/mail", "/groups/billing", "/flow?focus=topic:big"]);
  await page.update(h(FlowLinks, { kind: "topic", name: "orders" }));
  expect(page.lines().slice(0, 2)).toEqual(["Upstream crm shop", "Downstream BIG"]);
});

test("a new search turns Only problems off, and so finds a healthy resource", async () => {
  const page = await showFlow("problems=1&as=table");
  await page.fill("flow-search", "idle");
  expect([page.value("flow-problems"), page.text("flow-count")]).toEqual([false, "1 of 8 resources, 1 with problems"]);
});

test("a paused stage is marked, and so is what an active fault rule names or has hit", async () => {
  const nodes = graph.nodes.map((node) => (node.id === "queue:mail" ? { ...node, paused: true } : node));
  const fault = (id: number, state: string, rule: object, hits: object[] = []) => ({
    id,
    state,
    rule,
    last_hits: hits,
    description: "It fails",
  });
  const faults = [
    fault(1, "active", { group: "billing" }, [{ topic: "big" }]),
    fault(2, "expired", { topic: "orders" }),
    fault(3, "active", { count_only: true }),
  ];
  const http = { ...NOT_ATTACHED, "GET /cluster/flow": { ...graph, nodes }, "GET /faults": { faults } };
  const page = await show(h(FlowPage), { url: "/flow?internal=1", http });
  expect(
    ["queue:mail", "group:billing", "topic:big", "topic:orders"].map((id) => page.text(`flow-node-${id}`)),
  ).toEqual([
    "Queue mail Paused",
    "Consumer group billing Warning Fault rule 1: It fails",
    "Topic big Warning Fault rule 1: It fails",
    "Topic 18.0/s orders",
  ]);
});
