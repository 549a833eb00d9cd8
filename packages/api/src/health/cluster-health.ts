import { counted, countedOwn, type Disruption, upperFirst } from "@vitrine/core";
import type { Row } from "../views/columns.ts";
import { nodeColumns, type NodeState } from "../views/views.ts";
import type { HealthLevel } from "./health-status.ts";
import type { PartitionCounts } from "./partition-counts.ts";

type PartitionCause = "offline" | "below-min-isr" | "under-replicated" | "data-loss";

export interface HealthCause {
  readonly kind: PartitionCause | "no-quorum" | "quorum-unknown" | "node" | "catching-up" | "outage" | "fault-rules";
  readonly level: HealthLevel;
  readonly text: string;
  /** The console path, relative to `/c/:id`, that shows the cause. */
  readonly link: string;
}

/** The cluster's health status as shown at the top of the console, with its causes. */
export interface HealthStatus {
  readonly level: HealthLevel;
  readonly text: string;
  readonly causes: readonly HealthCause[];
}

/** A topic with losses of records that have not been dismissed. */
export interface LossSummary {
  readonly topic: string;
  readonly isCertain: boolean;
}

export interface HealthInput {
  readonly nodes: Iterable<Row>;
  readonly health: ClusterHealth;
  /** The part of `health` in hidden topics. Messages count it only where no other partition is affected. */
  readonly internal?: PartitionCounts;
  readonly quorum: { readonly has: boolean; readonly unknown?: true; readonly voters: readonly number[] };
  readonly losses?: readonly LossSummary[];
  readonly disruptions?: readonly Disruption[];
  /** The topics whose replication a drain has lowered. */
  readonly lowered?: readonly string[];
  /** The brokers that are not fit to lead. */
  readonly unfit?: readonly number[];
  /** Wall clock, for "down for 41 s". */
  readonly nowMs: number;
}

export interface ClusterHealth extends PartitionCounts {
  /** The topics of the first offline partition and of the first one below min.insync.replicas, for links. */
  readonly firstOffline: string | null;
  readonly firstBelowMinIsr: string | null;
}

const HEALTHY = "Healthy: ";
const WRITABLE = "Writable; ";
const QUORUM_UNKNOWN: HealthCause = {
  kind: "quorum-unknown",
  level: "warning",
  text: "The state of the controller quorum is unknown: the cluster has not responded in time",
  link: "/quorum",
};

/** Ids of the nodes whose process has exited. */
export function deadNodes(nodes: Iterable<Row>): ReadonlySet<number> {
  const dead = new Set<number>();
  for (const node of nodes) {
    const state = nodeColumns.get(node, "state");
    if (state === "down" || state === "stopped") dead.add(nodeColumns.get(node, "id"));
  }
  return dead;
}

/**
 * Summarizes the cluster's health: "Writable; 3 partitions are under-replicated because broker 2 has been down for 41
 * s".
 */
export function evaluateCluster(input: HealthInput): HealthStatus {
  // Rows arrive in order of last change, which must not affect the message.
  const nodes = [...input.nodes].toSorted((a, b) => nodeColumns.get(a, "id") - nodeColumns.get(b, "id"));
  const injected = disruptionCauses(input.disruptions ?? []);
  const causes: HealthCause[] = [...injected];
  const { health } = input;
  const unhealthy = nodes.filter((node) => nodeColumns.get(node, "state") !== "online");
  const explanation = explainCauses(input, nodes);
  if (!input.quorum.has) causes.push(noQuorum(input, nodes));
  if (input.quorum.unknown) causes.push(QUORUM_UNKNOWN);
  if (health.offline > 0) causes.push(offlineCause(input));
  if (health.belowMinIsr > 0) causes.push(belowMinIsrCause(input));
  if (health.underReplicated > 0) causes.push(underReplicatedCause(input));
  const loss = lossCause(input.losses ?? []);
  if (loss !== null) causes.push(loss);
  for (const node of unhealthy) causes.push(nodeCause(node, input.nowMs));
  for (const id of onlineUnfit(input, nodes))
    causes.push({ kind: "node", level: "warning", text: upperFirst(unfitText([id])), link: `/brokers/${id}` });
  for (const [node, count] of health.missing) {
    if (!unhealthy.some((row) => nodeColumns.get(row, "id") === node))
      causes.push(catchingUp(node, count, input.internal?.missing.get(node)));
  }
  const level = causes.some((cause) => cause.level === "critical") ? "critical" : causes.length > 0 ? "warning" : "ok";
  const text = statusMessage(input, nodes, unhealthy, explanation);
  // Under a fault rule, the replicas do not show whether clients can write.
  const state = upperFirst(text.replace(HEALTHY, "").replace(injected.length > 0 ? WRITABLE : "", ""));
  const sentences = [...injected.map((cause) => cause.text), state, ...(loss ? [loss.text] : [])];
  return { level, text: sentences.length > 1 ? sentences.join(". ") : text, causes };
}

/** One cause for all outages, and one for the other fault rules. */
export function disruptionCauses(disruptions: readonly Disruption[]) {
  return (["outage", "fault-rules"] as const).flatMap((kind) => {
    const texts = new Set(disruptions.flatMap((rule) => (rule.kind === kind ? rule.text : [])));
    const [level, lead] = kind === "outage" ? (["critical", "outage"] as const) : (["warning", "faults"] as const);
    return texts.size === 0 ? [] : { kind, level, text: `Injected ${lead}: ${list([...texts])}`, link: "/clients" };
  });
}

function statusMessage(
  input: HealthInput,
  nodes: readonly Row[],
  unhealthy: readonly Row[],
  explanation: string,
): string {
  const { health, internal } = input;
  if (!input.quorum.has) return noQuorum(input, nodes).text;
  if (input.quorum.unknown) return QUORUM_UNKNOWN.text;
  if (health.offline > 0) {
    return `${partitionsAre(health.offline, "offline", internal?.offline)}${explanation}: reads and writes there fail until a leader is available`;
  }
  if (health.belowMinIsr > 0) {
    return (
      `Writes with acks=all are rejected on ${countedOwn(health.belowMinIsr, internal?.belowMinIsr ?? 0, "partition")}: fewer in-sync replicas than ` +
      `min.insync.replicas${explanation}`
    );
  }
  if (health.underReplicated > 0)
    return (
      WRITABLE + partitionsAre(health.underReplicated, "under-replicated", internal?.underReplicated) + explanation
    );
  const unfit = onlineUnfit(input, nodes);
  const nodeTexts = [
    ...unhealthy.map((node) => nodeText(node, input.nowMs)),
    ...(unfit.length > 0 ? [unfitText(unfit)] : []),
  ];
  if (nodeTexts.length > 0) return `${WRITABLE}${list(nodeTexts)}`;
  const brokers = nodes.filter((node) => nodeColumns.get(node, "roles").includes("broker")).length;
  if (brokers === 0) return "No brokers are known yet";
  const online = brokers === 1 ? "the broker is online" : `all ${brokers} brokers are online`;
  const partitions = health.partitions - (internal?.partitions ?? 0);
  if (partitions === 0) return `${HEALTHY}${online}, no topics yet`;
  return `${HEALTHY}${online}, ${replicationText(partitions, input)}`;
}

/** A single replica is a valid choice, so it does not lower the level, but it is not a replicated partition. */
function replicationText(partitions: number, { health, internal, lowered = [] }: HealthInput): string {
  const singleReplica = health.singleReplica - (internal?.singleReplica ?? 0);
  const replicated = partitionsAre(partitions - singleReplica, lowered.length > 0 ? "in sync" : "fully replicated");
  if (singleReplica === 0) return replicated;
  const single = `${counted(singleReplica, "partition")} ${singleReplica === 1 ? "has" : "have"} a single replica`;
  return singleReplica === partitions ? single : `${replicated}, ${single}`;
}

function lossCause(losses: readonly LossSummary[]): HealthCause | null {
  if (losses.length === 0) return null;
  const certain = losses.filter(({ isCertain }) => isCertain).length;
  const possible = losses.length - certain;
  const text =
    certain === 0
      ? `${counted(possible, "topic")} may have lost records`
      : `${counted(certain, "topic")} lost records${possible > 0 ? `, and ${possible} more may have` : ""}`;
  const link = topicLink(losses.length, losses[0]!.topic);
  return { kind: "data-loss", level: certain > 0 ? "critical" : "warning", text, link };
}

/** " because broker 2 has been down for 41 s", or "" when nothing explains it. */
function explainCauses(input: HealthInput, nodes: readonly Row[]): string {
  const reasons: string[] = [];
  const behind: string[] = [];
  for (const node of nodes) {
    const id = nodeColumns.get(node, "id");
    const state = nodeColumns.get(node, "state");
    if (!nodeColumns.get(node, "roles").includes("broker")) continue;
    if (state !== "online") reasons.push(nodeText(node, input.nowMs));
    else if (input.health.missing.has(id)) behind.push(`broker ${id} is catching up`);
  }
  // Lagging brokers are listed only if all brokers are online.
  const reported = reasons.length === 0 ? behind : reasons;
  return reported.length === 0 ? "" : ` because ${list(reported)}`;
}

function noQuorum(input: HealthInput, nodes: readonly Row[]): HealthCause {
  const { voters } = input.quorum;
  const unavailable = nodes.filter(
    (node) =>
      voters.includes(nodeColumns.get(node, "id")) && !["online", "fenced"].includes(nodeColumns.get(node, "state")),
  );
  const explanation =
    unavailable.length === 0 ? "" : ` because ${list(unavailable.map((node) => nodeText(node, input.nowMs)))}`;
  const dead = deadNodes(nodes);
  const brokers = nodes.filter((node) => nodeColumns.get(node, "roles").includes("broker"));
  const { offline, partitions } = input.health;
  const effect =
    brokers.length > 0 && brokers.every((node) => dead.has(nodeColumns.get(node, "id")))
      ? "no broker is running, so all reads and writes fail"
      : partitions > 0 && offline === partitions
        ? "every partition is offline, so all reads and writes fail"
        : "reads continue on partitions with a live leader, and writes with acks=all time out if an in-sync " +
          "replica is down";
  return {
    kind: "no-quorum",
    level: "critical",
    text: `No controller quorum${explanation}: no elections or metadata changes; ${effect}`,
    link: "/quorum",
  };
}

function offlineCause({ health, internal }: HealthInput): HealthCause {
  const text = partitionsAre(health.offline, "offline", internal?.offline);
  return { kind: "offline", level: "critical", text, link: topicLink(health.offline, health.firstOffline) };
}

function belowMinIsrCause({ health, internal }: HealthInput): HealthCause {
  const text = `${partitionsAre(health.belowMinIsr, "below min.insync.replicas", internal?.belowMinIsr)}: acks=all writes get NOT_ENOUGH_REPLICAS`;
  return {
    kind: "below-min-isr",
    level: "critical",
    text,
    link: topicLink(health.belowMinIsr, health.firstBelowMinIsr),
  };
}

function underReplicatedCause({ health, internal }: HealthInput): HealthCause {
  const text = partitionsAre(health.underReplicated, "under-replicated", internal?.underReplicated);
  return { kind: "under-replicated", level: "warning", text, link: "/topics" };
}

function nodeCause(node: Row, nowMs: number): HealthCause {
  const link = nodeColumns.get(node, "roles").includes("broker")
    ? `/brokers/${nodeColumns.get(node, "id")}`
    : "/quorum";
  return { kind: "node", level: "warning", text: upperFirst(nodeText(node, nowMs)), link };
}

function onlineUnfit({ unfit = [] }: HealthInput, nodes: readonly Row[]): number[] {
  const online = nodes.filter((node) => nodeColumns.get(node, "state") === "online");
  return online.map((node) => nodeColumns.get(node, "id")).filter((id) => unfit.includes(id));
}

function unfitText(ids: readonly number[]): string {
  const subject = ids.length === 1 ? `broker ${ids[0]} is` : `brokers ${list(ids.map(String))} are`;
  return `${subject} not fit to lead`;
}

function catchingUp(node: number, count: number, internal = 0): HealthCause {
  const text = `Broker ${node} is catching up on ${countedOwn(count, internal, "partition")}`;
  return { kind: "catching-up", level: "warning", text, link: `/brokers/${node}` };
}

const STATE_TEXT: Record<NodeState, string> = {
  online: "online",
  fenced: "fenced",
  starting: "starting",
  stopping: "stopping",
  stopped: "stopped",
  down: "down",
  frozen: "frozen",
  isolated: "isolated",
};

function nodeText(node: Row, nowMs: number): string {
  const kind = nodeColumns.get(node, "roles").includes("broker") ? "broker" : "controller";
  const since = nodeColumns.get(node, "state_since");
  const state = STATE_TEXT[nodeColumns.get(node, "state")];
  const status = since === null ? `is ${state}` : `has been ${state} for ${durationText(nowMs - since)}`;
  return `${kind} ${nodeColumns.get(node, "id")} ${status}`;
}

/** 41 s, 3 min, 2 h, 5 d. */
export function durationText(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 172_800) return `${Math.floor(seconds / 3600)} h`;
  return `${Math.floor(seconds / 86_400)} d`;
}

function topicLink(count: number, first: string | null): string {
  return count === 1 && first !== null ? `/topics/${encodeURIComponent(first)}` : "/topics";
}

function partitionsAre(count: number, what: string, internal = 0): string {
  const subject = countedOwn(count, internal, "partition");
  return `${subject} ${subject.endsWith("s") ? "are" : "is"} ${what}`;
}

function list(items: readonly string[]): string {
  const shown = items.length > 4 ? [...items.slice(0, 3), `${items.length - 3} more`] : items;
  return shown.length === 1 ? shown[0]! : `${shown.slice(0, -1).join(", ")} and ${shown[shown.length - 1]}`;
}
