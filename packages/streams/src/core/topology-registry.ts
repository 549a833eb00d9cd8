/** Connects a public `Topology` object with its graph, so that the graph stays out of the published types. */
import { TopologyError } from "../api/errors.ts";
import type { TopologyGraph } from "./topology-graph.ts";

const graphs = new WeakMap<object, TopologyGraph>();

export function registerGraph(topology: object, graph: TopologyGraph): void {
  graphs.set(topology, graph);
}

export function graphOf(topology: object): TopologyGraph {
  const graph = graphs.get(topology);
  if (graph === undefined) throw new TopologyError("expected a Topology; pass the result of builder.build()");
  return graph;
}
