/** Two ways to lay out one pipeline from left to right (GV2, GV4). Nodes are numbered from 0. */
import { Graph, layout } from "@dagrejs/dagre";

export const NODE_WIDTH_PX = 148;
export const NODE_HEIGHT_PX = 80;
export const COLUMN_GAP_PX = 78;
/** Leaves room below each node for its problem. */
export const ROW_GAP_PX = 52;
const LABEL = { width: 40, height: 36, labelpos: "c" } as const;
const LABEL_SHIFT_PX = 11;
const PORT_REACH_PX = 20;
const GRID_GAP_PX = 176;
const GRID_TRUNKS = 5;

export type Ends = readonly [from: number, to: number];

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface PipelineLayout {
  readonly widthPx: number;
  readonly heightPx: number;
  /** The centre of each node. */
  readonly nodes: readonly Point[];
  readonly edges: readonly { readonly route: readonly Point[]; readonly label: Point | null }[];
}

export function dagreLayout(count: number, edges: readonly Ends[]): PipelineLayout {
  const ranksep = COLUMN_GAP_PX - LABEL.width;
  const graph = new Graph().setGraph({ rankdir: "LR", nodesep: ROW_GAP_PX, edgesep: 8, ranksep });
  for (let node = 0; node < count; node++) graph.setNode(`${node}`, { width: NODE_WIDTH_PX, height: NODE_HEIGHT_PX });
  for (const [from, to] of edges) graph.setEdge(`${from}`, `${to}`, { ...LABEL });
  layout(graph);
  const { width, height } = graph.graph() as { width: number; height: number };
  // Dagre puts the first of equal siblings last.
  const mirror = ({ x, y }: Point): Point => ({ x, y: height - y });
  const nodes = Array.from({ length: count }, (_, node) => mirror(graph.node(`${node}`) as Point));
  return {
    widthPx: width,
    heightPx: height,
    nodes,
    edges: edges.map(([from, to]) => {
      const edge = graph.edge(`${from}`, `${to}`) as Point & { readonly points: readonly Point[] };
      const bends = edge.points.slice(1, -1).map(mirror);
      const [start, end] = [portOf(nodes[from]!, bends[0]!), portOf(nodes[to]!, bends.at(-1)!)];
      const { x, y } = mirror(edge);
      if (bends.length > 1) return { route: [start, ...bends, end], label: { x, y } };
      // The label moves to the flatter side and the bend to the steeper one, so that the line misses the text.
      const shift = Math.sign((Math.abs(start.y - y) - Math.abs(end.y - y)) * (end.x - start.x)) * LABEL_SHIFT_PX;
      return { route: [start, { x: x - shift, y }, end], label: { x: x + shift, y } };
    }),
  };
}

/** Where an edge from `toward` meets the side of a node. */
function portOf({ x, y }: Point, toward: Point): Point {
  return {
    x: x + (Math.sign(toward.x - x) * NODE_WIDTH_PX) / 2,
    y: y + Math.max(-PORT_REACH_PX, Math.min(PORT_REACH_PX, (toward.y - y) / 4)),
  };
}

/** Edges are right-angled, so that the hundreds of edges of a busy node merge into one trunk. */
export function gridLayout(count: number, edges: readonly Ends[]): PipelineLayout {
  const inputs = Array.from({ length: count }, (): number[] => []);
  const outputs = Array.from({ length: count }, (): number[] => []);
  for (const [from, to] of edges) {
    outputs[from]!.push(to);
    inputs[to]!.push(from);
  }
  const cells: { column: number; row: number; trunk: number }[] = [];
  const columnSizes: number[] = [];
  let [previous, lastRow] = [-1, -1];
  for (const node of flowOrder(inputs, outputs)) {
    const column = inputs[node]!.reduce((max, input) => Math.max(max, (cells[input]?.column ?? -1) + 1), 0);
    // Neighbours in a row look connected, so they must be.
    if (!inputs[node]!.includes(previous)) lastRow++;
    columnSizes[column] = (columnSizes[column] ?? 0) + 1;
    cells[node] = { column, row: lastRow, trunk: columnSizes[column] % GRID_TRUNKS };
    previous = node;
  }
  const nodes = cells.map(({ column, row }) => ({
    x: column * (NODE_WIDTH_PX + GRID_GAP_PX) + NODE_WIDTH_PX / 2,
    y: row * (NODE_HEIGHT_PX + ROW_GAP_PX) + NODE_HEIGHT_PX / 2,
  }));
  return {
    widthPx: columnSizes.length * (NODE_WIDTH_PX + GRID_GAP_PX) - GRID_GAP_PX / 3,
    heightPx: nodes.reduce((max, { y }) => Math.max(max, y), 0) + NODE_HEIGHT_PX / 2,
    nodes,
    edges: edges.map(([from, to]) => {
      const start = { x: nodes[from]!.x + NODE_WIDTH_PX / 2, y: nodes[from]!.y };
      const end = { x: nodes[to]!.x - NODE_WIDTH_PX / 2, y: nodes[to]!.y };
      const isFanIn = inputs[to]!.length > outputs[from]!.length;
      const x = start.x + GRID_GAP_PX / 2 + (2 - cells[isFanIn ? to : from]!.trunk) * 7;
      // An edge that skips columns or goes back runs between two rows.
      const y = end.y - NODE_HEIGHT_PX / 2 - 6;
      const bends =
        end.x - start.x === GRID_GAP_PX
          ? [{ x, y: end.y }]
          : [
              { x, y },
              { x: end.x - 12, y },
              { x: end.x - 12, y: end.y },
            ];
      // On a shared stretch, a label would not tell which edge it belongs to.
      const label =
        inputs[to]!.length === 1
          ? { x: end.x - 40, y: end.y }
          : outputs[from]!.length === 1
            ? { x: start.x + 36, y: start.y }
            : null;
      return { route: [start, { x, y: start.y }, ...bends, end], label };
    }),
  };
}

/** A topological order, apart from edges that close cycles: the reverse postorder of a depth-first search. */
function flowOrder(inputs: readonly number[][], outputs: readonly number[][]): number[] {
  const all = [...inputs.keys()];
  const remaining = outputs.map((targets) => [...targets]);
  const seen = new Set<number>();
  const finished: number[] = [];
  for (const root of [...all.filter((node) => inputs[node]!.length === 0).toReversed(), ...all]) {
    const path = seen.has(root) ? [] : [root];
    while (path.length > 0) {
      seen.add(path.at(-1)!);
      const next = remaining[path.at(-1)!]!.pop();
      if (next === undefined) finished.push(path.pop()!);
      else if (!seen.has(next)) path.push(next);
    }
  }
  return finished.toReversed();
}
