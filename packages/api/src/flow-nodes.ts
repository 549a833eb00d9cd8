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

/** Scales a writer's `part` of `total` to the topic's rate. Null if the topic has a rate and the share is unknown. */
export function shareOf(topicRate: number, part: number | null, total: number | null): number | null {
  if (topicRate === 0) return 0;
  return part === null || total === null || total === 0 ? null : (topicRate * part) / total;
}
