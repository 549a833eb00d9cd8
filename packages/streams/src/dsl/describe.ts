/** A topology as text, character for character as Java prints it, so that tools for that format work. */
import type { TopologyGraph } from "../core/topology-graph.ts";
import { hashOrder, TreeOrder } from "./java-order.ts";

function describeNodes(graph: TopologyGraph, names: readonly string[]): string {
  // Nodes with more downstream nodes come first. Java sorts each node's neighbours while it is still counting those.
  const links = new Map(names.map((name) => [name, { size: 1, parents: new TreeOrder(), children: new TreeOrder() }]));
  const compare = (a: string, b: string) => links.get(b)!.size - links.get(a)!.size || (a < b ? -1 : 1);
  const grow = (name: string, size: number) => {
    links.get(name)!.size += size;
    for (const parent of links.get(name)!.parents.names()) grow(parent, size);
  };
  for (const name of hashOrder(names))
    for (const parent of graph.nodes.get(name)!.parents) {
      links.get(name)!.parents.add(parent, compare);
      links.get(parent)!.children.add(name, compare);
      grow(parent, links.get(name)!.size);
    }

  const describeNode = (name: string): string => {
    const node = graph.nodes.get(name)!;
    const children = `      --> ${links.get(name)!.children.names().join(", ") || "none"}\n`;
    const parents = `      <-- ${links.get(name)!.parents.names().join(", ")}\n`;
    switch (node.kind) {
      case "source":
        return `    Source: ${name} (topics: [${hashOrder(node.topics).join(", ")}])\n${children}`;
      case "processor":
        return `    Processor: ${name} (stores: [${hashOrder(node.stores).join(", ")}])\n${children}${parents}`;
      case "sink": {
        const { topic } = node;
        const target = typeof topic === "string" ? `topic: ${topic}` : `extractor class: ${topic.name || "anonymous"}`;
        return `    Sink: ${name} (${target})\n${parents}`;
      }
    }
  };
  return names.toSorted(compare).map(describeNode).join("");
}

export function describeGraph(graph: TopologyGraph): string {
  const parts = graph.groups().map((names, id) => {
    const isGlobal = names.some((name) => {
      const node = graph.nodes.get(name)!;
      return node.kind === "processor" && node.stores.some((store) => graph.globalStores.has(store));
    });
    const nodes = describeNodes(graph, names);
    return isGlobal
      ? `  Sub-topology: ${id} for global store (will not generate tasks)\n${nodes}`
      : `  Sub-topology: ${id}\n${nodes}\n`;
  });
  return `Topologies:\n ${parts.join("")}`;
}
