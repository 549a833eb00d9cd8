/** Lookups and walks in a data-flow graph. */
import type { FlowEdge, FlowGraph, FlowNode } from "@vitrine/api";

export type Direction = "upstream" | "downstream";

export interface FlowIndex extends Readonly<Record<Direction, ReadonlyMap<string, readonly FlowEdge[]>>> {
  readonly nodes: ReadonlyMap<string, FlowNode>;
  readonly edges: readonly FlowEdge[];
}

export function indexFlow(graph: Pick<FlowGraph, "nodes" | "edges">): FlowIndex {
  const nodes = new Map(graph.nodes.map((node) => [node.id, node]));
  const edges = graph.edges.filter(({ from, to }) => nodes.has(from) && nodes.has(to));
  return {
    nodes,
    edges,
    upstream: Map.groupBy(edges, ({ to }) => to),
    downstream: Map.groupBy(edges, ({ from }) => from),
  };
}

export function neighbours(flow: FlowIndex, id: string, direction: Direction): { node: FlowNode; edge: FlowEdge }[] {
  const end = direction === "upstream" ? "from" : "to";
  return (flow[direction].get(id) ?? []).map((edge) => ({ node: flow.nodes.get(edge[end])!, edge }));
}

/** The start nodes and all nodes in one direction from them, the nearest first. */
export function reach(flow: FlowIndex, starts: Iterable<FlowNode>, direction: Direction): Set<FlowNode> {
  const found = new Set(starts);
  for (const { id } of found) for (const { node } of neighbours(flow, id, direction)) found.add(node);
  return found;
}

/** The matches with everything upstream and downstream of them, but not their siblings (GV5). */
export function around(flow: FlowIndex, matches: ReadonlySet<FlowNode>): FlowIndex {
  const [before, after] = [reach(flow, matches, "upstream"), reach(flow, matches, "downstream")];
  const nodes = [...flow.nodes.values()].filter((node) => before.has(node) || after.has(node));
  return indexFlow({ nodes, edges: [...flow.edges] });
}
