/** Lays out a directed graph from top to bottom. The same input always gives the same layout. */
import { Graph, layout } from "@dagrejs/dagre";

export interface GraphShape {
  readonly nodes: readonly { readonly id: string; readonly widthPx: number; readonly heightPx: number }[];
  /** Both ends must be among the nodes. */
  readonly edges: readonly { readonly from: string; readonly to: string }[];
}

interface Point {
  readonly x: number;
  readonly y: number;
}

export interface GraphLayout {
  readonly widthPx: number;
  readonly heightPx: number;
  /** The centre of each node and the SVG path of each edge, in the order of the shape. */
  readonly nodes: readonly Point[];
  readonly edges: readonly { readonly path: string; readonly label: Point }[];
}

export function layOutGraph({ nodes, edges }: GraphShape): GraphLayout {
  const graph = new Graph().setGraph({ nodesep: 16, edgesep: 12, ranksep: 16, marginx: 8, marginy: 8 });
  // Dagre uses ids as object keys, so it gets indexes instead of user-chosen names.
  const indexes = new Map(nodes.map(({ id }, index) => [id, String(index)]));
  const ends = edges.map(({ from, to }) => [indexes.get(from)!, indexes.get(to)!] as const);
  for (const { id, widthPx, heightPx } of nodes) graph.setNode(indexes.get(id)!, { width: widthPx, height: heightPx });
  for (const [from, to] of ends) graph.setEdge(from, to, { width: 56, height: 16, labelpos: "c" });
  layout(graph);
  const boxOf = (index: string) => graph.node(index) as Point & { readonly height: number };
  const { width = 0, height = 0 } = graph.graph() as { width?: number; height?: number };
  return {
    widthPx: width,
    heightPx: height,
    nodes: nodes.map(({ id }) => boxOf(indexes.get(id)!)),
    edges: ends.map(([from, to]) => {
      const { x, y, points } = graph.edge(from, to) as Point & { readonly points: readonly Point[] };
      const [start, end] = [boxOf(from), boxOf(to)];
      const route = [
        { x: start.x, y: start.y + start.height / 2 },
        ...points.slice(1, -1),
        { x: end.x, y: end.y - end.height / 2 },
      ];
      return { path: curveThrough(route), label: { x, y } };
    }),
  };
}

/** Leaves and enters every point vertically. */
function curveThrough(points: readonly Point[]): string {
  const segments = points.map(({ x, y }, index) => {
    const before = points[index - 1];
    if (before === undefined) return `M${x},${y}`;
    const middle = (before.y + y) / 2;
    return `C${before.x},${middle} ${x},${middle} ${x},${y}`;
  });
  return `${segments.join("")}m-3.5,-5l3.5,5l3.5,-5`;
}
