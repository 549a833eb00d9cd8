import type { NodePlan } from "../core/plan.ts";

/** The names of the operators at whose output a burst may be interrupted (SB3). Parents come first in `nodes`. */
export function interruptibleNodes(nodes: readonly NodePlan[]): Set<string> {
  const storesFrom = new Map<string, ReadonlySet<string>>();
  const names = new Set<string>();
  for (const node of nodes.toReversed()) {
    const own = new Set(node.kind === "processor" ? node.stores : []);
    const below = new Set(node.children.flatMap((child) => [...storesFrom.get(child)!]));
    if (own.isDisjointFrom(below)) names.add(node.name);
    storesFrom.set(node.name, own.union(below));
  }
  for (const { name, children } of nodes) if (!names.has(name)) for (const child of children) names.delete(child);
  return names;
}
