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

/**
 * The ids of the topics that are written or read, and of the nodes with a problem, in addition to `before` (GV7).
 * A busy client is left out, because everything around it would include its idle topics.
 */
export function activeIds({ nodes, edges }: FlowIndex, before: ReadonlySet<string> = new Set()): ReadonlySet<string> {
  const moving = new Set(edges.flatMap(({ from, to, rate }) => ((rate ?? 0) > 0 ? [from, to] : [])));
  const isActive = ({ id, kind, status, rate = 0 }: FlowNode) =>
    before.has(id) || status !== "ok" || (kind === "topic" && (rate > 0 || moving.has(id)));
  const ids = [...nodes.values()].filter(isActive).map(({ id }) => id);
  return ids.length === before.size && ids.every((id) => before.has(id)) ? before : new Set(ids);
}

export function withoutIdle(flow: FlowIndex, active: ReadonlySet<string>): FlowIndex {
  return around(flow, new Set([...flow.nodes.values()].filter(({ id }) => active.has(id))));
}
