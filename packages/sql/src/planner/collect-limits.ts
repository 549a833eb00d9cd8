/** Gives the calls of COLLECT_LIST and COLLECT_SET a default limit, as their second argument (XE25). */
import type { FunctionCall } from "./plan.ts";

export interface CollectLimits {
  readonly list: number | undefined;
  readonly set: number | undefined;
}

const COLLECTORS = new Map<string, keyof CollectLimits>([
  ["COLLECT_LIST", "list"],
  ["ARRAY_AGG", "list"],
  ["COLLECT_SET", "set"],
]);

export function collectorOf({ name }: FunctionCall): keyof CollectLimits | undefined {
  return COLLECTORS.get(name.toUpperCase());
}

function isCall(node: unknown): node is FunctionCall {
  return typeof node === "object" && node !== null && "name" in node && "args" in node;
}

/** `tree` is a statement or a plan, both of which are JSON. */
export function withCollectLimits<Tree>(tree: Tree, limits: CollectLimits): Tree {
  if (limits.list === undefined && limits.set === undefined) return tree;
  return JSON.parse(JSON.stringify(tree), (_name, node: unknown) => {
    if (!isCall(node) || node.args.length !== 1) return node;
    const collector = collectorOf(node);
    const limit = collector && limits[collector];
    return limit === undefined ? node : { ...node, args: [...node.args, { kind: "number", text: String(limit) }] };
  }) as Tree;
}

/** The limit of each of the collector's calls in a statement or a plan; undefined for a call without one. */
export function collectLimitsIn(tree: unknown, collector: keyof CollectLimits): (number | undefined)[] {
  if (typeof tree !== "object" || tree === null) return [];
  if (!isCall(tree) || collectorOf(tree) !== collector)
    return Object.values(tree).flatMap((child) => collectLimitsIn(child, collector));
  const [, limit] = tree.args;
  return [limit?.kind === "number" ? Number(limit.text) : undefined];
}
