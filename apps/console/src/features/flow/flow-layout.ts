/** Arranges all pipelines on one canvas (GV1 to GV4). */
import type { FlowIndex } from "./flow-index.ts";
import { COLUMN_GAP_PX, dagreLayout, gridLayout, NODE_WIDTH_PX, ROW_GAP_PX } from "./pipeline-layout.ts";
import type { Ends, PipelineLayout, Point } from "./pipeline-layout.ts";

const DAGRE_PIPELINE_EDGES_MAX = 80;
const DAGRE_TOTAL_EDGES_MAX = 300;
const MARGIN_PX = 24;
/** Small pipelines share a row of this width. */
const ROW_WIDTH_PX = 6 * (NODE_WIDTH_PX + COLUMN_GAP_PX);

export interface FlowShape {
  readonly ids: readonly string[];
  readonly edges: readonly Ends[];
}

export interface Box {
  readonly left: number;
  readonly top: number;
  readonly right: number;
  readonly bottom: number;
}

interface PlacedEdge {
  /** It ends at the base of the arrowhead. */
  readonly route: readonly Point[];
  readonly arrowhead: string;
  readonly label: Point | null;
  readonly bounds: Box;
}

export interface FlowLayout {
  readonly widthPx: number;
  readonly heightPx: number;
  /** The centre of each node, in reading order: by pipeline, column and row. */
  readonly nodes: ReadonlyMap<string, Point>;
  /** In the order of the shape. */
  readonly edges: readonly PlacedEdge[];
}

export function shapeOf(flow: FlowIndex): FlowShape {
  const ids = [...flow.nodes.keys()];
  const numbers = new Map(ids.map((id, number) => [id, number]));
  return { ids, edges: flow.edges.map(({ from, to }) => [numbers.get(from)!, numbers.get(to)!]) };
}

export function layOutFlow(shape: FlowShape): FlowLayout {
  const nodes = new Map<string, Point>();
  const edges: PlacedEdge[] = [];
  const layouts = new Map<string, PipelineLayout>();
  let dagreEdgesLeft = DAGRE_TOTAL_EDGES_MAX;
  let [left, top, right, bottom] = [MARGIN_PX, MARGIN_PX, 0, 0];
  for (const { members, edgeNumbers, ends } of pipelinesOf(shape)) {
    const key = ends.join(" ");
    if (!layouts.has(key)) {
      const isSmall = ends.length <= Math.min(DAGRE_PIPELINE_EDGES_MAX, dagreEdgesLeft);
      if (isSmall) dagreEdgesLeft -= ends.length;
      layouts.set(key, (isSmall ? dagreLayout : gridLayout)(members.length, ends));
    }
    const layout = layouts.get(key)!;
    if (left > MARGIN_PX && left + layout.widthPx > ROW_WIDTH_PX) [left, top] = [MARGIN_PX, bottom];
    const move = ({ x, y }: Point): Point => ({ x: Math.round(left + x), y: Math.round(top + y) });
    for (const [index, centre] of [...layout.nodes.entries()].toSorted(([, a], [, b]) => a.x - b.x || a.y - b.y))
      nodes.set(shape.ids[members[index]!]!, move(centre));
    for (const [index, { route, label }] of layout.edges.entries())
      edges[edgeNumbers[index]!] = placeEdge(route.map(move), label && move(label));
    right = Math.max(right, left + layout.widthPx);
    bottom = Math.max(bottom, top + layout.heightPx + ROW_GAP_PX);
    left += layout.widthPx + COLUMN_GAP_PX;
  }
  return { widthPx: right + MARGIN_PX, heightPx: bottom, nodes, edges };
}

/** The connected parts, the largest first. `ends` has indexes into `members`. */
function pipelinesOf({ ids, edges }: FlowShape) {
  const adjacent = ids.map((): number[] => []);
  for (const [from, to] of edges) {
    adjacent[from]!.push(to);
    adjacent[to]!.push(from);
  }
  const rootOf = new Map<number, number>();
  for (const root of ids.keys()) {
    const found = new Set(rootOf.has(root) ? [] : [root]);
    for (const node of found) {
      rootOf.set(node, root);
      for (const next of adjacent[node]!) found.add(next);
    }
  }
  const edgesByRoot = Map.groupBy(edges.keys(), (edge) => rootOf.get(edges[edge]![0]));
  return [...Map.groupBy(ids.keys(), (node) => rootOf.get(node))]
    .map(([root, members]) => {
      const indexes = new Map(members.map((node, index) => [node, index]));
      const edgeNumbers = edgesByRoot.get(root) ?? [];
      const ends = edgeNumbers.map((edge): Ends => [indexes.get(edges[edge]![0])!, indexes.get(edges[edge]![1])!]);
      return { members, edgeNumbers, ends };
    })
    .toSorted((a, b) => b.members.length - a.members.length);
}

function placeEdge(route: readonly Point[], label: Point | null): PlacedEdge {
  const tip = route.at(-1)!;
  const back = route.at(-2)!.x < tip.x ? -7 : 7;
  const [xs, ys] = [route.map(({ x }) => x), route.map(({ y }) => y)];
  return {
    route: route.with(-1, { x: tip.x + back, y: tip.y }),
    arrowhead: `M${tip.x},${tip.y}l${back},-4.5v9z`,
    label,
    bounds: { left: Math.min(...xs), top: Math.min(...ys), right: Math.max(...xs), bottom: Math.max(...ys) },
  };
}

/** One SVG path for all routes. Vertical lines are cut to `box`, so that a trunk is painted once, not per edge. */
export function pathWithin(routes: readonly (readonly Point[])[], box: Box): string {
  const cut = (y: number) => Math.round(Math.max(box.top, Math.min(box.bottom, y)));
  const segments = new Set<string>();
  for (const route of routes)
    for (const [index, { x, y }] of route.slice(1).entries()) {
      const from = route[index]!;
      if (Math.max(from.y, y) < box.top || Math.min(from.y, y) > box.bottom) continue;
      const middle = (from.x + x) / 2;
      if (from.x === x) segments.add(`M${x},${cut(from.y)}V${cut(y)}`);
      else segments.add(`M${from.x},${from.y}C${middle},${from.y} ${middle},${y} ${x},${y}`);
    }
  return [...segments].join("");
}
