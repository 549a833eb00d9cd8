/** The kinds and ids of data-flow nodes. They are apart from the schemas, so that the console does not load TypeBox. */

export const FLOW_KINDS = [
  "producer",
  "connector",
  "topic",
  "query",
  "streams",
  "group",
  "queue",
  "subscribers",
  "reader",
] as const;
export type FlowKind = (typeof FLOW_KINDS)[number];

/** A node's id, which stays the same for as long as the resource has its name. */
export function flowNodeId(kind: FlowKind, name: string): string {
  return `${kind}:${name}`;
}
