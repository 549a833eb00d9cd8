/** Lays out a directed graph from top to bottom. The same input always gives the same layout. */
import { Graph, layout } from "@dagrejs/dagre";

const PORT_INSET_PX = 24;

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
  const graph = new Graph().setGraph({ nodesep: 16, edgesep: 12, ranksep: 16, marginx: 4, marginy: 8 });
  // Dagre uses ids as object keys, so it gets indexes instead of user-chosen names.
  const indexes = new Map(nodes.map(({ id }, index) => [id, String(index)]));
  const ends = edges.map(({ from, to }) => [indexes.get(from)!, indexes.get(to)!] as const);
  for (const { id, widthPx, heightPx } of nodes) graph.setNode(indexes.get(id)!, { width: widthPx, height: heightPx });
  for (const [from, to] of ends) graph.setEdge(from, to, { width: 56, height: 16, labelpos: "c" });
  layout(graph);
  const { width = 0, height = 0 } = graph.graph() as { width?: number; height?: number };
  // Dagre puts the first of equal siblings on the right.
  const mirror = ({ x, y }: Point): Point => ({ x: width - x, y });
  /** Where an edge from `toward` meets the top (-1) or the bottom (1) of a node. */
  const portOf = (index: string, side: 1 | -1, toward: Point): Point => {
    const box = graph.node(index) as Point & { readonly width: number; readonly height: number };
    const reach = box.width / 2 - PORT_INSET_PX;
    return { x: Math.min(box.x + reach, Math.max(box.x - reach, toward.x)), y: box.y + (side * box.height) / 2 };
  };
  return {
    widthPx: width,
    heightPx: height,
    nodes: nodes.map(({ id }) => mirror(graph.node(indexes.get(id)!) as Point)),
    edges: ends.map(([from, to]) => {
      const label = graph.edge(from, to) as Point & { readonly points: readonly Point[] };
      const bends = label.points.slice(1, -1);
      const route = [portOf(from, 1, bends[0] ?? label), ...bends, portOf(to, -1, bends.at(-1) ?? label)];
      return { path: curveThrough(route.map(mirror)), label: mirror(label) };
    }),
  };
}

/** Leaves and enters every point vertically, and ends with an arrowhead. */
function curveThrough(points: readonly Point[]): string {
  const segments = points.map(({ x, y }, index) => {
    const before = points[index - 1];
    if (before === undefined) return `M${x},${y}`;
    const middle = (before.y + y) / 2;
    return `C${before.x},${middle} ${x},${middle} ${x},${y}`;
  });
  return `${segments.join("")}m-3.5,-5l3.5,5l3.5,-5`;
}
