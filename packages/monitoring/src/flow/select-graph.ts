/** Selects the requested part of the graph, within the limits of one response (FW10, FW11). */
import type { FlowEdge, FlowGraph, FlowNode } from "@vitrine/api";
import { compareText } from "@vitrine/core";
import { findNode, type Graph } from "./build-graph.ts";

const LIMITS = { nodes: 5_000, edges: 20_000 };

export function selectGraph(
  graph: Graph,
  { focus, depth = Infinity }: { readonly focus?: string | undefined; readonly depth?: number | undefined },
  limits = LIMITS,
): Omit<FlowGraph, "missing"> {
  const start = focus === undefined ? null : findNode(graph, focus);
  if (start === undefined) return { focus: null, nodes: [], edges: [], omitted_nodes: 0 };
  const into = Map.groupBy(graph.edges, ({ to }) => to);
  const outOf = Map.groupBy(graph.edges, ({ from }) => from);
  const edgesOf = (id: string) => [...(into.get(id) ?? []), ...(outOf.get(id) ?? [])];
  const walks = start && [distancesFrom(start.id, depth, into, "from"), distancesFrom(start.id, depth, outOf, "to")];
  const rankOf = ({ id, status }: FlowNode) => {
    if (walks !== null) return Math.min(...walks.map((distances) => distances.get(id) ?? Infinity));
    return status === "ok" ? 1 : 0;
  };
  const ranked = Array.from(graph.nodes.values(), (node) => ({ id: node.id, rank: rankOf(node) }))
    .filter(({ rank }) => rank !== Infinity)
    .toSorted((a, b) => a.rank - b.rank || compareText(a.id, b.id))
    .map(({ id }) => id);
  // Taken by id alone, a cut graph would have all groups and none of their topics.
  const withNeighbours = (id: string) =>
    edgesOf(id)
      .flatMap(({ from, to }) => [from, to])
      .toSorted(compareText);
  const marked = ranked.filter((id) => graph.nodes.get(id)!.status !== "ok");
  const wanted = new Set(start ? ranked : [...marked, ...ranked.flatMap(withNeighbours), ...ranked]);
  const shown = new Set<string>();
  const edges: FlowEdge[] = [];
  for (const id of wanted) {
    if (shown.size === limits.nodes) break;
    const added = edgesOf(id).filter(({ from, to }) => shown.has(from) || shown.has(to));
    if (edges.length + added.length > limits.edges) continue;
    shown.add(id);
    edges.push(...added);
  }
  return {
    focus: start?.id ?? null,
    nodes: [...shown].toSorted(compareText).map((id) => graph.nodes.get(id)!),
    edges: edges.toSorted((a, b) => compareText(a.from, b.from) || compareText(a.to, b.to)),
    omitted_nodes: wanted.size - shown.size,
  };
}

function distancesFrom(
  start: string,
  depth: number,
  edges: ReadonlyMap<string, readonly FlowEdge[]>,
  end: "from" | "to",
) {
  const distances = new Map([[start, 0]]);
  for (const [id, distance] of distances) {
    if (distance >= depth) break;
    for (const edge of edges.get(id) ?? []) if (!distances.has(edge[end])) distances.set(edge[end], distance + 1);
  }
  return distances;
}
