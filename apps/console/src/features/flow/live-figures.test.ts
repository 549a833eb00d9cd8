import type { FlowEdge, FlowGraph, FlowNode, ProblemList } from "@vitrine/api";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { withLiveProblems, withLiveRates } from "./live-figures.ts";

function node(kind: FlowNode["kind"], name: string, fields: Partial<FlowNode> = {}): FlowNode {
  return { id: `${kind}:${name}`, kind, name, detail: null, status: "ok", problems: [], ...fields };
}

const graphOf = (nodes: FlowNode[], edges: FlowEdge[] = []): FlowGraph => ({
  nodes,
  edges,
  focus: null,
  missing: [],
  omitted_nodes: 0,
});

test("a topic's writers add up to its live rate, and keep their shares", async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(500), { minLength: 1, maxLength: 4 }), fc.nat(900), (polled, live) => {
      const total = polled.reduce((sum, rate) => sum + rate, 0);
      const writes = polled.map((rate, at): FlowEdge => ({
        from: `producer:${at}`,
        to: "topic:a",
        kind: "write",
        rate,
        lag: null,
      }));
      const read: FlowEdge = { from: "topic:a", to: "group:g", kind: "read", rate: 7, lag: 3 };
      const graph = graphOf([node("topic", "a", { rate: total, record_rate: total })], [read, ...writes]);
      const { nodes, edges } = withLiveRates(graph, new Map([["a", live]]));
      expect([nodes[0]!.record_rate, edges[0]]).toEqual([live, read]);
      const shares = polled.map((rate) =>
        live === 0 ? 0 : total === 0 ? null : expect.closeTo((live * rate) / total),
      );
      expect(edges.slice(1).map(({ rate }) => rate)).toEqual(shares);
    }),
  );
});

test("a node has the problems of the live list, including those of its folded resources", () => {
  const problem = (id: string, type: string, name: string, severity: string) => ({
    id,
    severity,
    title: `${id} now`,
    resource: { type, name },
    symptoms: [],
  });
  const problems = [problem("new", "topic", "a", "critical"), problem("folded", "group", "connect-sink", "warning")];
  const polled = graphOf([
    node("topic", "a"),
    node("group", "a", { status: "critical", problems: [{ id: "cleared", title: "earlier" }] }),
    node("connector", "sink", { status: "critical", problems: [{ id: "folded", title: "earlier" }] }),
    node("group", "stale", { status: "unknown" }),
  ]);
  const { nodes } = withLiveProblems(polled, { status: "critical", problems, omitted: 0 } as unknown as ProblemList);
  expect(nodes.map(({ status, problems: own }) => [status, ...own.map(({ title }) => title)])).toEqual([
    ["critical", "new now"],
    ["ok"],
    ["warning", "folded now"],
    ["unknown"],
  ]);
});
