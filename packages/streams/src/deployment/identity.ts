/** What a topology's stored state depends on (SY1). The JSON outlives releases; readers ignore unknown fields. */
import type { NodePlan, TopologyPlan } from "../core/plan.ts";
import { changelogsOf } from "../group/assignment/task-layout.ts";

export interface TopicIdentity {
  readonly topic: string;
  /** Null if the topic does not exist yet, and on brokers without topic ids. */
  readonly topicId: string | null;
}

/** Its topic is the changelog. */
export interface StoreIdentity extends TopicIdentity {
  readonly name: string;
  readonly kind: string;
  readonly windowSizeMs: number | null;
  /** The label of the first operator that uses it. */
  readonly operator: string;
  /** All topics upstream of the operators that write it, repartition topics included. */
  readonly inputs: readonly string[];
}

interface SourceIdentity extends TopicIdentity {
  readonly isRepartition: boolean;
  /** Whether all its partitions had committed offsets when the instance started. */
  readonly hadOffsets?: boolean;
}

export interface TopologyIdentity {
  readonly version: 1;
  readonly sources: readonly SourceIdentity[];
  readonly stores: readonly StoreIdentity[];
}

export const identityTopicOf = (applicationId: string) => `${applicationId}-streams-topology`;

export function identityOf(plan: TopologyPlan, topicIdOf: (topic: string) => string | null): TopologyIdentity {
  const nodes = plan.subtopologies.flatMap((subtopology) => subtopology.nodes);
  const sources = plan.subtopologies
    .flatMap(({ sourceTopics }) => sourceTopics)
    .map((topic) => ({ topic, topicId: topicIdOf(topic), isRepartition: plan.repartitionTopics.has(topic) }));
  const stores = plan.subtopologies.flatMap(changelogsOf).map(({ definition, changelogTopic: topic }) => {
    const { name, kind, windowSizeMs = null } = definition;
    const users = nodes.filter((node) => node.kind === "processor" && node.stores.includes(name));
    const operator = users[0]!.label;
    // Operators of another type, such as joins, only read the store.
    const writers = users.filter(({ label }) => label === operator);
    const inputs = topicsUpstreamOf(writers, nodes);
    return { topic, topicId: topicIdOf(topic), name, kind, windowSizeMs, operator, inputs };
  });
  return { version: 1, sources, stores };
}

/** Follows edges, and topics that `nodes` both write and read. */
export function topicsUpstreamOf(ends: readonly NodePlan[], nodes: readonly NodePlan[]): string[] {
  const feeds = (node: NodePlan, next: NodePlan) =>
    node.children.includes(next.name) ||
    (node.kind === "sink" && next.kind === "source" && next.topics.some((topic) => topic === node.topic));
  const upstream = new Set(ends);
  for (const next of upstream) for (const node of nodes) if (feeds(node, next)) upstream.add(node);
  return [...upstream].flatMap((node) => (node.kind === "source" ? node.topics : [])).sort();
}

/** Null for anything but an identity of this version. */
export function parseIdentity(text: string): TopologyIdentity | null {
  try {
    const identity = JSON.parse(text) as TopologyIdentity;
    const { version, sources, stores } = identity;
    const hasTopics = [...sources, ...stores].every(({ topic }) => typeof topic === "string");
    return version === 1 && hasTopics && stores.every(({ inputs }) => Array.isArray(inputs)) ? identity : null;
  } catch {
    return null;
  }
}
