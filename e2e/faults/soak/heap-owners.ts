/** Groups the objects of a V8 heap snapshot by the properties that retain them. */
export interface HeapSnapshot {
  readonly snapshot: {
    readonly meta: {
      readonly node_fields: readonly string[];
      readonly node_types: readonly [readonly string[], ...unknown[]];
      readonly edge_types: readonly [readonly string[], ...unknown[]];
    };
  };
  readonly nodes: readonly number[];
  /** Triples of type, name and target. */
  readonly edges: readonly number[];
  readonly strings: readonly string[];
}

export type Owners = Map<string, { objects: number; bytes: number }>;

/** Their contents belong to the property that holds them. */
const CONTAINERS = /^(Object|Array|(Safe)?(Weak)?(Map|Set|Ref)|Buffer|\w+Array|ArrayBuffer)$/;

/** An object's owner is the last class field or closure variable on its shortest path from the root. */
export function ownersOf({ snapshot: { meta }, nodes, edges, strings }: HeapSnapshot): Owners {
  const width = meta.node_fields.length;
  const column = (name: string) => {
    const at = meta.node_fields.indexOf(name);
    return (node: number) => nodes[node * width + at]!;
  };
  const [typeOf, nameOf, bytesOf, edgesOf] = [
    column("type"),
    column("name"),
    column("self_size"),
    column("edge_count"),
  ];
  const firstEdges = [0];
  for (let node = 0; node < nodes.length / width; node++) firstEdges.push(firstEdges[node]! + edgesOf(node) * 3);
  const owners: Owners = new Map();
  // Iterating a Map while adding to it makes the search breadth-first.
  const reached = new Map([[0, "root"]]);
  for (const [node, owner] of reached) {
    const type = meta.node_types[0][typeOf(node)];
    if (type === "code" || type === "object shape") continue;
    const total = owners.get(owner) ?? { objects: 0, bytes: 0 };
    owners.set(owner, { objects: total.objects + 1, bytes: total.bytes + bytesOf(node) });
    const name = strings[nameOf(node)]!;
    const isInstance = type === "object" && !CONTAINERS.test(name);
    for (let edge = firstEdges[node]!; edge < firstEdges[node + 1]!; edge += 3) {
      const [kind, target] = [meta.edge_types[0][edges[edge]!], edges[edge + 2]! / width];
      if (kind === "weak" || reached.has(target)) continue;
      const holder = kind === "context" ? "closure" : kind === "property" && isInstance ? name : null;
      reached.set(target, holder === null ? owner : `${holder}.${strings[edges[edge + 1]!]}`);
    }
  }
  return owners;
}

/** The owners that grew, by added bytes. */
export function grownOwners(before: Owners, after: Owners): { owner: string; objects: number; bytes: number }[] {
  return Array.from(after, ([owner, { objects, bytes }]) => ({
    owner,
    objects: objects - (before.get(owner)?.objects ?? 0),
    bytes: bytes - (before.get(owner)?.bytes ?? 0),
  }))
    .filter(({ bytes }) => bytes > 0)
    .toSorted((a, b) => b.bytes - a.bytes);
}
