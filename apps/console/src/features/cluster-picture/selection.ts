/** Chooses what the picture draws. It has room for a few topics and clients, and counts the rest. */
import type { FlowEdge, FlowGraph, FlowNode, TopicFields } from "@vitrine/api";
import { isOffsetRate } from "../flow/flow-labels.tsx";
import { compareText } from "@vitrine/core";

export const TOPICS_DRAWN = 6;
export const CLIENTS_DRAWN = 6;
/** With more partitions in the drawn topics, replicas are counted instead of drawn one by one. */
export const PARTITIONS_DRAWN = 48;

interface Candidate {
  readonly id: string;
  /** Higher is worse. It outranks any activity. */
  readonly severity: number;
  readonly activity: number;
}

/** An item that is drawn keeps its place until another is this many times as active, so that rows do not flicker. */
const INCUMBENT_FACTOR = 2;

function choose(candidates: readonly Candidate[], previous: readonly string[], count: number): string[] {
  const weight = ({ id, activity }: Candidate) => (activity + 1) * (previous.includes(id) ? INCUMBENT_FACTOR : 1);
  return candidates
    .map((candidate) => ({ ...candidate, activity: weight(candidate) }))
    .toSorted((a, b) => b.severity - a.severity || b.activity - a.activity || compareText(a.id, b.id))
    .slice(0, count)
    .map(({ id }) => id)
    .toSorted(compareText);
}

export const SEVERITIES: Record<FlowNode["status"], number> = { ok: 0, unknown: 0, warning: 1, critical: 2 };

const topicOf = ({ kind, from, to }: FlowEdge) => (kind === "read" ? from : to).slice("topic:".length);

/** The severity of each topic's clients. A client counts only where it lags most, so that it cannot take every row. */
export function clientSeverities(
  { nodes, edges }: Pick<FlowGraph, "nodes" | "edges">,
  previous: readonly string[],
): ReadonlyMap<string, number> {
  const severities = new Map<string, number>();
  const edgesByClient = Map.groupBy(
    edges.filter(({ kind }) => kind !== "dead_letter"),
    ({ kind, from, to }) => (kind === "read" ? to : from),
  );
  for (const { id, status } of nodes.filter((node) => node.status !== "ok")) {
    const own = (edgesByClient.get(id) ?? []).map((edge) => ({
      id: topicOf(edge),
      severity: 0,
      activity: edge.lag ?? 0,
    }));
    for (const topic of choose(own, previous, 1))
      severities.set(topic, Math.max(SEVERITIES[status], severities.get(topic) ?? 0));
  }
  return severities;
}

/** The topics that reject writes, those with a problem on their path, then the busiest. Problems are on top. */
export function chooseTopics(
  topics: readonly Pick<TopicFields, "name" | "in_msgs" | "offline" | "below_min_isr">[],
  previous: readonly string[],
  severityOf: (topic: string) => number = () => 0,
): readonly string[] {
  const candidates = topics.map(({ name, in_msgs: rate, offline, below_min_isr: belowMinIsr }) => ({
    id: name,
    severity: offline > 0 ? 4 : belowMinIsr > 0 ? 3 : severityOf(name),
    activity: rate,
  }));
  // A row for one other topic would take as much room as the topic.
  const count = topics.length === TOPICS_DRAWN + 1 ? topics.length : TOPICS_DRAWN;
  return choose(candidates, previous, count).toSorted((a, b) => severityOf(b) - severityOf(a));
}

/** Something that writes to topics or reads them. */
export interface Client {
  readonly node: FlowNode;
  /** The names of all clients on its side. */
  readonly peers: readonly string[];
  /** Records per second by drawn topic. Null if not measured. */
  readonly rates: ReadonlyMap<string, number | null>;
  readonly rate: number | null;
  readonly countsOffsets: boolean;
  readonly lag: number | null;
}

export interface ClientColumn {
  readonly clients: readonly Client[];
  readonly omitted: number;
}

/**
 * The clients of the drawn topics: those with problems, then the most active, and at least one for each topic. They are
 * in the order of their topics, so that few lines cross.
 */
export function chooseClients(
  { nodes, edges }: Pick<FlowGraph, "nodes" | "edges">,
  side: "producers" | "consumers",
  topics: readonly string[],
  previous: readonly string[],
): ClientColumn {
  const isReader = side === "consumers";
  const edgesByClient = Map.groupBy(
    // Dead letters do not make a queue or a connector a producer.
    edges.filter(({ kind }) => kind === (isReader ? "read" : "write")),
    ({ from, to }) => (isReader ? to : from),
  );
  const peers = nodes.filter(({ id }) => edgesByClient.has(id)).map(({ name }) => name);
  const all = nodes.flatMap((node): Client[] => {
    // A group that has neither offsets nor an assignment has no edges, but it may have a problem.
    const own = edgesByClient.get(node.id) ?? (isReader && node.kind === "group" ? [] : null);
    if (own === null) return [];
    const rates = new Map(
      own.filter((edge) => topics.includes(topicOf(edge))).map((edge) => [topicOf(edge), edge.rate]),
    );
    const countsOffsets = own.some(isOffsetRate);
    return [{ node, peers, rates, countsOffsets, rate: sumOf(own, "rate"), lag: sumOf(own, "lag") }];
  });
  const candidates = all.map(({ node, rates, rate, lag }) => ({
    rates,
    id: node.id,
    severity: SEVERITIES[node.status],
    // A minute of traffic counts as much as the same lag, so a busy client outranks one that is left over.
    activity: (rate ?? 0) * 60 + (lag ?? 0),
  }));
  const onPaths = candidates.filter(({ id, rates }) => rates.size > 0 || !edgesByClient.has(id));
  const ofTopic = (topic: string) => onPaths.filter(({ rates }) => rates.has(topic));
  const chosen = new Set([
    ...choose(onPaths, previous, CLIENTS_DRAWN),
    ...topics.flatMap((topic) => choose(ofTopic(topic), previous, 1)),
  ]);
  const meanRow = ({ rates }: Client) =>
    [...rates.keys()].reduce((sum, row) => sum + topics.indexOf(row), 0) / Math.max(1, rates.size);
  const clients = all.filter(({ node }) => chosen.has(node.id)).toSorted((a, b) => meanRow(a) - meanRow(b));
  return { clients, omitted: all.length - clients.length };
}

/** Null unless every edge was measured. */
function sumOf(edges: readonly FlowEdge[], figure: "rate" | "lag"): number | null {
  if (edges.length === 0 || edges.some((edge) => edge[figure] === null)) return null;
  return edges.reduce((sum, edge) => sum + (edge[figure] ?? 0), 0);
}

const DOTS_PER_SECOND_MAX = 6;

/** How many records a moving dot stands for: 1, 2, 5, 10, 20 and so on, so that the eye can follow the fastest line. */
export function recordsPerDot(highestRate: number): number {
  const needed = Math.max(1, highestRate / DOTS_PER_SECOND_MAX);
  const power = 10 ** Math.floor(Math.log10(needed));
  return ([1, 2, 5].find((step) => step * power >= needed) ?? 10) * power;
}
