import type { NodeFields, ProcessAction } from "@vitrine/api";

/** The API collection of a node's process. Dedicated controllers have their own. */
export function processKind(node: Pick<NodeFields, "roles">): "broker" | "controller" {
  return node.roles.includes("broker") ? "broker" : "controller";
}

/** The path of a process action, for the curl command. */
export function processPath(node: Pick<NodeFields, "id" | "roles">, action: ProcessAction): string {
  return `/${processKind(node)}s/${node.id}/${action}`;
}
