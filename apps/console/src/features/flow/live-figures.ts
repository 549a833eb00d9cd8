/**
 * The data-flow graph is polled, so it is up to two seconds older than the live views. Where a page shows both, the
 * graph supplies only its shape and the writers' shares, and these functions take the rest from the live views.
 */
import { type FlowGraph, type FlowNode, flowNodeId, type ProblemList, shareOf } from "@vitrine/api";
import { levelRanks } from "../problems/health-summary.ts";

/** A node has its own problems, and those of its folded resources, which only the server can attribute to it. */
export function withLiveProblems(graph: FlowGraph, list: ProblemList | null): FlowGraph {
  if (list === null) return graph;
  const all = list.problems
    .flatMap((problem) => [problem, ...problem.symptoms])
    .toSorted((a, b) => levelRanks[b.severity] - levelRanks[a.severity]);
  const nodes = graph.nodes.map((node): FlowNode => {
    const own = all.filter(
      ({ id, resource }) =>
        (resource.type === node.kind && resource.name === node.name) || node.problems.some((one) => one.id === id),
    );
    if (own.length === 0 && node.problems.length === 0) return node;
    return { ...node, status: own[0]?.severity ?? "ok", problems: own.map(({ id, title }) => ({ id, title })) };
  });
  return { ...graph, nodes };
}

/** `topicRates` has the records per second of each topic, by name. The writers of a topic add up to its rate. */
export function withLiveRates(graph: FlowGraph, topicRates: ReadonlyMap<string, number>): FlowGraph {
  const live = new Map(Array.from(topicRates, ([name, rate]) => [flowNodeId("topic", name), rate]));
  const writes = Map.groupBy(
    graph.edges.filter(({ kind }) => kind !== "read"),
    ({ to }) => to,
  );
  const polled = new Map(graph.nodes.map((node) => [node.id, node.record_rate ?? node.rate ?? null]));
  return {
    ...graph,
    nodes: graph.nodes.map((node) => {
      const rate = live.get(node.id);
      if (rate === undefined || node.rate === undefined) return node;
      return node.record_rate === undefined ? { ...node, rate } : { ...node, record_rate: rate };
    }),
    edges: graph.edges.map((edge) => {
      const rate = edge.kind === "read" ? undefined : live.get(edge.to);
      if (rate === undefined || edge.rate === null) return edge;
      // The rates in the response are rounded, so their own sum is the exact total if all of them are known.
      const others = writes.get(edge.to)!;
      const total = others.some((one) => one.rate === null)
        ? (polled.get(edge.to) ?? null)
        : others.reduce((sum, one) => sum + one.rate!, 0);
      return { ...edge, rate: shareOf(rate, edge.rate, total) };
    }),
  };
}
