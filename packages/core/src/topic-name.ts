export const CONSUMER_OFFSETS_TOPIC = "__consumer_offsets";

/** Kafka's internal topics: created by the cluster, never written by clients. */
export const INTERNAL_TOPICS: ReadonlySet<string> = new Set([
  CONSUMER_OFFSETS_TOPIC,
  "__transaction_state",
  "__share_group_state",
  "__cluster_metadata",
]);

/** Whether the topic is one of the cluster's internal topics. */
export function isInternalTopic(name: string): boolean {
  return INTERNAL_TOPICS.has(name);
}

/** Kafka's rule for topic names (`Topic.validate`). Returns the error message, or null. */
export function checkTopicName(name: string): string | null {
  if (name === "") return "Topic name is invalid: the empty string is not allowed";
  if (name === "." || name === "..") return `Topic name is invalid: '${name}' is not allowed`;
  if (name.length > 249) return `Topic name is invalid: its length is ${name.length}, the longest allowed is 249`;
  if (!/^[a-zA-Z0-9._-]+$/.test(name))
    return `Topic name is invalid: '${name}' contains characters other than ASCII letters, digits, '.', '_' and '-'`;
  return null;
}

/**
 * The name as used in metrics, where '.' and '_' collide. Topics that differ only in these characters are rejected
 * (`Topic.hasCollision`).
 */
export function metricTopicName(name: string): string {
  return name.replaceAll(".", "_");
}
