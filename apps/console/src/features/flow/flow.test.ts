import type { FlowEdge, FlowNode } from "@vitrine/api";
import { expect, test } from "vitest";
import { activeIds, around, type FlowIndex, indexFlow, withoutIdle } from "./flow-index.ts";
import { layOutFlow, pathWithin, shapeOf } from "./flow-layout.ts";
import { NODE_HEIGHT_PX, NODE_WIDTH_PX } from "./pipeline-layout.ts";
import { openingSearch } from "./use-viewport.ts";

/** Each path is a list of ids, separated by spaces. */
function flowOf(paths: readonly string[], rate = 0, status: FlowNode["status"] = "ok"): FlowIndex {
  const lists = paths.map((path) => path.split(" "));
  const ids = [...new Set(lists.flat())].toSorted();
  return indexFlow({
    nodes: ids.map((id) => ({ id, kind: "topic", name: id, detail: null, status, problems: [] })),
    edges: lists.flatMap((list) =>
      list.slice(1).map((to, index): FlowEdge => ({ from: list[index]!, to, kind: "read", rate, lag: rate })),
    ),
  });
}

const layOut = (flow: FlowIndex) => layOutFlow(shapeOf(flow));
const times = (count: number, path: (n: number) => string) => Array.from({ length: count }, (_, n) => path(n));
const PIPELINE = ["source orders query large billing", "large emails dead", "orders archive"];

test("GV1: rates, lag and problems move nothing", () => {
  expect(layOut(flowOf(PIPELINE, 1e6, "critical"))).toEqual(layOut(flowOf(PIPELINE)));
});

test.each([
  ["a pipeline and unused topics", [...PIPELINE, "constructor", "__proto__"], 0],
  ["a cycle", ["a b a", "b c"], 1],
  ["a large cycle", times(200, (n) => `t${n} t${(n + 1) % 200}`), 1],
  ["one producer and one group of 1,000 topics", times(1_000, (n) => `producer t${n} group`), 0],
  ["1,000 pipelines", times(1_000, (n) => `p${n} t${n} g${n}`), 0],
  ["a chain of 1,000 topics", times(1_000, (n) => `t${n} q${n} t${n + 1}`), 0],
  ["pipelines of 40 shapes", times(40, (n) => times(n + 1, (step) => `${n}-${step}`).join(" ")), 0],
])("GV2, GV4: %s", (_name, paths, backEdges) => {
  const flow = flowOf(paths);
  const { nodes, edges, widthPx, heightPx } = layOut(flow);
  expect([nodes.size, edges.length]).toEqual([flow.nodes.size, flow.edges.length]);
  expect(flow.edges.filter(({ from, to }) => nodes.get(from)!.x >= nodes.get(to)!.x)).toHaveLength(backEdges);
  const centres = [...nodes.values()];
  const overlapping = centres.filter((a) =>
    centres.some((b) => a !== b && Math.abs(a.x - b.x) < NODE_WIDTH_PX && Math.abs(a.y - b.y) < NODE_HEIGHT_PX),
  );
  expect(overlapping).toEqual([]);
  expect(centres.every(({ x, y }) => x + NODE_WIDTH_PX / 2 < widthPx && y + NODE_HEIGHT_PX / 2 < heightPx)).toBe(true);
  expect(edges.every(({ bounds, label }) => bounds.top >= 0 && bounds.right < widthPx && label !== null)).toBe(true);
});

test("GV4: neighbours in a row of the grid are connected", () => {
  const flow = flowOf(times(50, (n) => `producer t${n} a${n}`).concat(times(50, (n) => `t${n} b${n}`)));
  for (const row of Map.groupBy(layOut(flow).nodes, ([, { y }]) => y).values())
    for (const [index, [id]] of row.slice(1).entries()) expect(flow.upstream.get(id)![0]!.from).toBe(row[index]![0]);
});

test("edges that only pass through the drawn part add nothing to its path", () => {
  const pathOf = (topics: number) => {
    const { edges } = layOut(flowOf(times(topics, (n) => `producer t${1_000 + n}`)));
    return pathWithin(
      edges.map(({ route }) => route),
      { left: 0, right: 1_000, top: 1_000, bottom: 2_000 },
    );
  };
  expect(pathOf(100)).toContain(",1000V2000");
  expect(pathOf(1_000)).toBe(pathOf(100));
});

test("GV3: a smaller pipeline does not move a larger one", () => {
  const before = [...layOut(flowOf(PIPELINE)).nodes];
  expect([...layOut(flowOf(["a b", ...PIPELINE])).nodes].slice(0, before.length)).toEqual(before);
});

test("GV5: a filter keeps what is upstream and downstream, also through a cycle", () => {
  const flow = flowOf([...PIPELINE, "dead emails"]);
  const shown = around(flow, new Set([flow.nodes.get("emails")!]));
  expect([...shown.nodes.keys()]).toEqual(["dead", "emails", "large", "orders", "query", "source"]);
  expect(shown.edges).toHaveLength(6);
});

test.each([
  [3, 1, {}],
  [100, 0, {}],
  [100, 8, { problems: "1" }],
  [100, 40, { problems: "1", as: "table" }],
])("GV6: %i pipelines with %i problems open with %j", (pipelines, problems, search) => {
  const all = flowOf(times(pipelines, (n) => `p${n} t${n} g${n}`));
  const broken = flowOf(
    times(problems, (n) => `g${n}`),
    0,
    "warning",
  );
  const flow = indexFlow({ nodes: [...all.nodes.values(), ...broken.nodes.values()], edges: [...all.edges] });
  expect(openingSearch(flow, { widthPx: 1_200, heightPx: 600 })).toEqual(search);
});

/** One producer writes to 300 topics, and each has a group. */
function manyTopics(busy: readonly string[], broken: readonly string[] = []): FlowIndex {
  const { nodes, edges } = flowOf(times(300, (n) => `producer t${n} g${n}`));
  return indexFlow({
    nodes: [...nodes.values()].map((node) => ({
      ...node,
      kind: node.id.startsWith("t") ? "topic" : node.id === "producer" ? "producer" : "group",
      status: broken.includes(node.id) ? "warning" : "ok",
    })),
    edges: edges.map((edge) => ({ ...edge, rate: busy.includes(edge.to) ? 5 : 0 })),
  });
}

test.each([
  ["no traffic", {}, [], []],
  ["a few busy ones", { active: "1" }, ["t298", "t299"], []],
  ["traffic and a problem", { active: "1" }, ["t298", "t299"], ["g7"]],
  ["too much traffic to draw beside a problem", { problems: "1" }, times(100, (n) => `t${n}`), ["g7"]],
  ["traffic everywhere", {}, times(300, (n) => `t${n}`), []],
])("GV7: 300 topics with %s open with %j", (_name, search, busy, broken) => {
  expect(openingSearch(manyTopics(busy, broken), { widthPx: 1_200, heightPx: 600 })).toEqual(search);
});

test("GV7: the idle topics of a busy producer are hidden, and a topic that pauses stays", () => {
  const opened = activeIds(manyTopics(["t299"], ["g7"]));
  expect(activeIds(manyTopics([]), opened)).toBe(opened);
  const later = manyTopics(["g298"]);
  const shown = withoutIdle(later, activeIds(later, opened));
  expect([...shown.nodes.keys()]).toEqual(["g298", "g299", "g7", "producer", "t298", "t299", "t7"]);
});
