/** Builds the whole data-flow graph from what one caller may see. It does no I/O; the rules are in SPEC.md. */
import {
  type FlowEdge,
  type FlowKind,
  type FlowNode,
  flowNodeId,
  type PipelineSnapshot,
  type ProblemList,
} from "@vitrine/api";
import { HTTP_CLIENT_ID, ANONYMOUS, counted, isHiddenGroup, isHiddenTopic } from "@vitrine/core";
import type { TopicTraffic } from "@vitrine/monitoring/live-state";
import { BROKER_CLIENT_ID, SERVICE_CLIENT_IDS, type Stage, stagesOf } from "./stages.ts";

type Figures = Pick<FlowEdge, "rate" | "lag">;

export interface FlowInput extends TopicTraffic {
  /** Partition counts by topic. */
  readonly topics: ReadonlyMap<string, number>;
  readonly pipeline: PipelineSnapshot;
  readonly queueReads: readonly (Figures & { readonly queue: string; readonly topic: string })[];
  readonly subscribers: readonly { readonly topic: string; readonly count: number; readonly rate: number | null }[];
  readonly problems: ProblemList["problems"];
  readonly omittedProblems: number;
  /** The caller may describe the cluster. */
  readonly seesCluster: boolean;
  /** Whose writes are known: those to all brokers, to the local one, or none on an attached cluster. */
  readonly coverage: "cluster" | "broker" | "attached";
}

export interface Graph {
  readonly nodes: ReadonlyMap<string, FlowNode>;
  readonly edges: readonly FlowEdge[];
  /** The node that each folded group and topic is part of. */
  readonly owners: ReadonlyMap<string, string>;
}

export interface GraphOptions {
  readonly internal?: boolean | undefined;
  readonly http_names?: boolean | undefined;
  /** Adds the Kafka clients that read without a group. */
  readonly readers?: boolean | undefined;
  /** This node is included even if it is internal, unless it has an owner. */
  readonly focus?: string | undefined;
}

const SEVERITIES: readonly FlowNode["status"][] = ["critical", "warning", "unknown", "ok"];
const UNMEASURED: Figures = { rate: null, lag: null };

const idOf = ({ kind, name }: Stage) => flowNodeId(kind, name);
const topicId = (topic: string) => flowNodeId("topic", topic);

export function buildGraph(input: FlowInput, options: GraphOptions = {}): Graph {
  return new GraphBuilder(input, options).build();
}

class GraphBuilder {
  readonly #input: FlowInput;
  readonly #options: GraphOptions;
  readonly #stages: readonly Stage[];
  readonly #nodes = new Map<string, FlowNode>();
  readonly #edges = new Map<string, FlowEdge>();
  readonly #owners = new Map<string, string>();

  constructor(input: FlowInput, options: GraphOptions) {
    this.#input = input;
    this.#options = options;
    this.#stages = stagesOf(input.pipeline);
  }

  build(): Graph {
    for (const stage of this.#stages) {
      if (stage.group !== null) this.#owners.set(flowNodeId("group", stage.group), idOf(stage));
      for (const topic of stage.internalTopics) this.#owners.set(topicId(topic), idOf(stage));
    }
    this.#addTopics();
    this.#addStages();
    this.#addReaders();
    if (this.#options.readers === true) this.#addGrouplessReaders();
    this.#addWriters();
    this.#markProblems();
    const edges = [...this.#edges.values()];
    for (const edge of edges) edge.rate &&= Math.round(edge.rate * 10) / 10;
    return { nodes: this.#nodes, edges, owners: this.#owners };
  }

  /** An internal topic appears only on request, or if another node reads it (FW8). */
  #addTopics(): void {
    const { topics, rates, recordRates, groups, coverage } = this.#input;
    const { internal = false, focus } = this.#options;
    const used = new Set([
      ...this.#stages.flatMap(({ inputs, outputs }) => [...inputs, ...outputs]),
      ...groups.filter(({ id }) => this.#isGroupShown(id)).flatMap(({ reads }) => reads.map(({ topic }) => topic)),
    ]);
    for (const [name, partitions] of topics) {
      const isHidden = this.#owners.has(topicId(name)) || (isHiddenTopic(name, topics) && topicId(name) !== focus);
      if (isHidden && !internal && !used.has(name)) continue;
      const node = this.#node("topic", name, counted(partitions, "partition"));
      const rate = rates.get(name);
      if (rate !== undefined && coverage !== "broker") node.rate = rate;
      if (rate !== undefined && coverage === "cluster") node.record_rate = recordRates.get(name) ?? 0;
    }
  }

  #isGroupShown(group: string): boolean {
    const id = flowNodeId("group", group);
    return (
      !this.#owners.has(id) && (this.#options.internal === true || id === this.#options.focus || !isHiddenGroup(group))
    );
  }

  /** FW6: declared edges exist while nothing flows, so a failed stage keeps its place. */
  #addStages(): void {
    const { coverage, silentBrokers, writers } = this.#input;
    const overflowing = new Set(writers.filter((writer) => writer.client_id === null).map(({ topic }) => topic));
    const isComplete = coverage === "cluster" && silentBrokers.length === 0;
    for (const stage of this.#stages) {
      const node = this.#node(stage.kind, stage.name, stage.detail || null, stage.isStale);
      if (stage.isPaused) node.paused = true;
      const { id } = node;
      for (const topic of stage.inputs) this.#edge("read", id, topic);
      for (const topic of writtenTopics(stage)) {
        const edge = this.#edge(topic === stage.deadLetterTopic ? "dead_letter" : "write", id, topic);
        if (edge !== null && isComplete && !overflowing.has(topic)) edge.rate = 0;
      }
    }
  }

  #addReaders(): void {
    const { groups, queueReads, subscribers, seesCluster } = this.#input;
    // A group's rate is an average of up to a minute, so it would outlast a pause.
    const read = (id: string, topic: string, { rate, lag }: Figures) =>
      Object.assign(this.#edge("read", id, topic) ?? {}, { rate: this.#nodes.get(id)?.paused ? 0 : rate, lag });
    for (const { id: name, members, isStale, reads } of groups) {
      const owner = this.#owners.get(flowNodeId("group", name));
      if (owner === undefined && !this.#isGroupShown(name)) continue;
      const id = owner ?? this.#node("group", name, counted(members, "member"), isStale).id;
      for (const one of reads) read(id, one.topic, isStale ? UNMEASURED : one);
    }
    for (const one of queueReads) read(flowNodeId("queue", one.queue), one.topic, one);
    for (const { topic, count, rate } of seesCluster ? subscribers : [])
      if (this.#nodes.has(topicId(topic)))
        read(this.#node("subscribers", topic, counted(count, "subscriber")).id, topic, { rate, lag: null });
  }

  /** Stages restore their state and follow watermarks without a group, and have their own nodes (FW15). */
  #addGrouplessReaders(): void {
    const { readers = [], seesCluster, coverage } = this.#input;
    // A broker does not know the members of the other brokers' groups.
    if (!seesCluster || coverage !== "cluster") return;
    const ofStages = new Set([...SERVICE_CLIENT_IDS, ...this.#stages.flatMap(({ clientIds }) => clientIds)]);
    for (const { topic, clientId } of readers) {
      if (ofStages.has(clientId) || this.#owners.has(topicId(topic)) || !this.#nodes.has(topicId(topic))) continue;
      const node = this.#node("reader", clientId || "(no client id)", "Kafka client without a group");
      node.client_id = clientId;
      this.#edge("read", node.id, topic);
    }
  }

  /** Attributes each write to the stages that use its client id, or else to a producer (FW7). */
  #addWriters(): void {
    const stagesWriting = this.#writerOwners();
    const unmeasured = new Set<FlowEdge>();
    for (const { topic, client_id: reportedId, user, agent, rate } of this.#input.writers) {
      if (!this.#nodes.has(topicId(topic))) continue;
      const clientId = reportedId?.replace(/^node-\d+$/, BROKER_CLIENT_ID) ?? null;
      const ids = clientId === null ? [] : stagesWriting(topic, clientId);
      // Otherwise a deleted connector or query would leave its service behind as a producer.
      const isLeftOver = clientId !== null && SERVICE_CLIENT_IDS.has(clientId) && rate === 0;
      if (ids.length === 0 && this.#input.seesCluster && !isLeftOver)
        ids.push(this.#producer(reportedId, user, agent).id);
      for (const id of ids) {
        const edge = this.#edge("write", id, topic)!;
        if (rate === null || (ids.length > 1 && rate > 0)) unmeasured.add(edge);
        else edge.rate = (edge.rate ?? 0) + rate;
      }
    }
    for (const edge of unmeasured) edge.rate = null;
  }

  /** Returns a lookup of the stages that a client's writes to a topic may come from. */
  #writerOwners(): (topic: string, clientId: string) => string[] {
    const declared = Map.groupBy(
      this.#stages.flatMap((stage) => writtenTopics(stage).map((topic) => ({ topic, stage }))),
      ({ topic }) => topic,
    );
    // An application with its own client id reveals it by writing to its internal topics.
    const learned = Map.groupBy(
      this.#input.writers.filter((writer) => writer.client_id !== HTTP_CLIENT_ID),
      ({ topic }) => this.#owners.get(topicId(topic)),
    );
    const uses = (stage: Stage, clientId: string) =>
      stage.clientIds.includes(clientId) || learned.get(idOf(stage))?.some((writer) => writer.client_id === clientId);
    return (topic, clientId) => {
      const ids = (declared.get(topic) ?? []).flatMap(({ stage }) => (uses(stage, clientId) ? idOf(stage) : []));
      // A sink that chooses its topic for each record declares none.
      const application = flowNodeId("streams", clientId);
      return ids.length === 0 && this.#nodes.has(application) ? [application] : ids;
    };
  }

  #producer(clientId: string | null, user: string, agent = ""): FlowNode {
    if (clientId === null) return this.#node("producer", "(other)", "clients beyond the tracking limit");
    const isUser = user !== "" && user !== ANONYMOUS.name;
    if (clientId === HTTP_CLIENT_ID && this.#options.http_names === true && (isUser || agent))
      return this.#node("producer", `${isUser ? user : agent} (HTTP)`, `client id ${HTTP_CLIENT_ID}`);
    const name = (clientId || "(no client id)") + (isUser ? ` (${user})` : "");
    if (clientId === HTTP_CLIENT_ID) return this.#node("producer", name, "HTTP and WebSocket");
    return Object.assign(this.#node("producer", name, "Kafka client"), { client_id: clientId });
  }

  /** Gives each node the worst severity among its own problems and those of its folded resources (FW9). */
  #markProblems(): void {
    const rank = (status: FlowNode["status"]) => SEVERITIES.indexOf(status);
    const { problems } = this.#input;
    const all = [...problems, ...problems.flatMap(({ symptoms }) => symptoms)];
    for (const { id, title, severity, resource } of all.toSorted((a, b) => rank(a.severity) - rank(b.severity))) {
      const node = findNode({ nodes: this.#nodes, owners: this.#owners }, `${resource.type}:${resource.name}`);
      if (node === undefined) continue;
      node.problems.push({ id, title });
      if (rank(severity) < rank(node.status)) node.status = severity;
    }
  }

  #node(kind: FlowKind, name: string, detail: string | null, isStale = false): FlowNode {
    const node: FlowNode = {
      id: flowNodeId(kind, name),
      kind,
      name,
      detail,
      status: isStale ? "unknown" : "ok",
      problems: [],
    };
    this.#nodes.set(node.id, node);
    return node;
  }

  /** Finds or adds the edge between a node and a topic. Null if the topic is not in the graph. */
  #edge(kind: FlowEdge["kind"], id: string, topic: string): FlowEdge | null {
    if (!this.#nodes.has(topicId(topic))) return null;
    const [from, to] = kind === "read" ? [topicId(topic), id] : [id, topicId(topic)];
    const key = `${kind === "read"}/${topic}/${id}`;
    return this.#edges.getOrInsertComputed(key, () => ({ from, to, kind, ...UNMEASURED }));
  }
}

/** The node with this id, or the one that it was folded into. */
export function findNode({ nodes, owners }: Omit<Graph, "edges">, id: string): FlowNode | undefined {
  return nodes.get(id) ?? nodes.get(owners.get(id) ?? id);
}

function writtenTopics({ outputs, internalTopics, deadLetterTopic }: Stage): string[] {
  return [...new Set(outputs.concat(internalTopics, deadLetterTopic ?? []))];
}
