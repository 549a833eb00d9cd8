import { createElement as h } from "react";
import { expect, test } from "vitest";
import { alice, clusterView, flowGraph, group, groupsView, node, topic, topicsView } from "../../test/fixtures.ts";
import { failure, type Setup, show, type ShownPage } from "../../test/page.ts";
import { Palette } from "./palette.tsx";

const views = {
  cluster: clusterView([node(1), node(2, { state: "frozen" })], { process_control: true }),
  topics: topicsView(topic("orders", 1), topic("shop-streams-status", 2), topic("__consumer_offsets", 3)),
  groups: groupsView(group("billing", 1)),
};
const http = {
  "GET /cluster/flow": flowGraph([["connector:mirror", "topic:orders", 1]]),
  "GET /schema-subjects": { data: [{ subject: "audit-value" }] },
  "GET /users": { data: [{ name: "bob" }] },
  "GET /tokens": { data: [{ name: "deploy" }] },
};
const showPalette = (setup: Setup = {}) => show(h(Palette, { open: true, onClose() {} }), { views, http, ...setup });
const press = (page: ShownPage, key: string) => page.fire("palette-input", "keyDown", { key });

test("each command and resource opens its own page", async () => {
  const page = await showPalette({ user: { ...alice(), super_user: true } });
  const targets = {
    orders: "/topics/orders",
    billing: "/groups/billing",
    "broker 2": "/brokers/2",
    "drain broker 2": "/reassignments?goal=empty&broker=2",
    "publish orders": "/topics/orders?tab=produce",
    "tail orders": "/topics/orders?tab=messages",
    "upload orders": "/topics/orders?import=1",
    "retention orders": "/topics/orders?tab=config",
    "topology of shop": "/streams/shop",
    "new topic": "/topics?create=1",
    "elect preferred": "/reassignments?elect=1",
    "show consumer lag": "/groups?sort=-lag",
    mirror: "/connectors?connector=mirror",
    "audit-value": "/schemas/audit-value",
    bob: "/security?tab=users&q=bob",
    deploy: "/security?tab=tokens",
  };
  const opened: Record<string, string> = {};
  for (const query of Object.keys(targets)) {
    await page.fill("palette-input", query);
    await press(page, "Enter");
    opened[query] = page.url;
  }
  expect(opened).toEqual(targets);
});

test("a command that the user may not run gives the reason, and does nothing", async () => {
  const page = await showPalette({ user: alice("READ TOPIC orders") });
  const first: string[] = [];
  for (const query of ["publish orders", "upload orders", "retention orders", "kill broker 1", "new topic"]) {
    await page.fill("palette-input", query);
    await press(page, "Enter");
    first.push(page.texts("palette-option")[0]!);
  }
  expect(first).toEqual([
    "Produce to orders Requires WRITE on topic orders.",
    "Import a file into orders Requires WRITE on topic orders.",
    "Configure topic orders Requires DESCRIBE_CONFIGS on topic orders.",
    "Kill broker 1 Requires an administrator (ALTER on the cluster).",
    "Create topic Requires CREATE on a topic.",
  ]);
  expect(page.url).toBe("/");
  expect(page.requests.filter(([request]) => /users|sql/.test(request))).toEqual([]);
});

test("the arrow keys stay within the results, and an empty result names what could not be searched", async () => {
  const page = await showPalette({ http: { ...http, "GET /schema-subjects": failure(500, "down") } });
  await page.fill("palette-input", "theme");
  const selected: number[] = [];
  for (const key of ["Up", "Down", "Down", "Down", "Up"]) {
    await press(page, `Arrow${key}`);
    selected.push(page.all("palette-option").findIndex((element) => element.getAttribute("aria-selected") === "true"));
  }
  expect(selected).toEqual([0, 1, 2, 2, 1]);
  await page.fill("palette-input", "produce to __consumer_offsets");
  expect(page.text("Results")).toBe("No results. Could not load: subjects.");
});
