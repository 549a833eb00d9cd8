/**
 * Predicts the effect of a process action. It is a pure function of the topics, processes and voters, used by
 * `?dry_run=1`, the console's confirmation dialog and the tests.
 */
import { counted, countedOwn, isHiddenTopic, type NodeId, type PartitionIndex } from "@vitrine/core";
import type { ProcessAction } from "../process-actions.ts";

export interface PreflightPartition {
  readonly partition: PartitionIndex;
  /** -1: no leader. */
  readonly leader: NodeId;
  readonly leaderEpoch: number;
  readonly replicas: readonly NodeId[];
  readonly isr: readonly NodeId[];
  readonly elr: readonly NodeId[];
}

export interface PreflightTopic {
  readonly name: string;
  readonly minInsyncReplicas: number;
  readonly uncleanLeaderElection: boolean;
  readonly partitions: readonly PreflightPartition[];
}

export interface PreflightNode {
  readonly id: NodeId;
  readonly roles: readonly ("broker" | "controller")[];
  /** The process is running and reachable by its peers. */
  readonly alive: boolean;
  /** The node is a registered, unfenced broker. */
  readonly active: boolean;
}

export interface PreflightInput {
  readonly verb: ProcessAction;
  readonly node: NodeId;
  readonly topics: readonly PreflightTopic[];
  readonly nodes: readonly PreflightNode[];
  readonly voters: readonly NodeId[];
  /** -1 if unknown. */
  readonly controllerId: NodeId;
}

/**
 * none: at most a follower is lost. notice: leaders move. warning: acks=all writes fail. danger: partitions go offline
 * or the quorum is lost.
 */
export type PreflightSeverity = "none" | "notice" | "warning" | "danger";

export interface LeaderMove {
  readonly topic: string;
  readonly partition: PartitionIndex;
  readonly from: NodeId;
  /** -1 if no replica is eligible. */
  readonly to: NodeId;
  /** The leader epoch after the move. */
  readonly epoch: number;
}

export interface PartitionLoss {
  readonly topic: string;
  readonly partition: PartitionIndex;
  readonly isr: readonly NodeId[];
  readonly min_insync_replicas: number;
}

export interface PreflightReport {
  readonly verb: ProcessAction;
  readonly node: NodeId;
  readonly severity: PreflightSeverity;
  /** The summary at the top of the confirmation dialog. */
  readonly verdict: string;
  readonly sentences: readonly string[];
  readonly moves: readonly LeaderMove[];
  /** Partitions that would start to reject acks=all writes. */
  readonly below_min_isr: readonly PartitionLoss[];
  /** Partitions that would become leaderless. */
  readonly leaderless: readonly PartitionLoss[];
  /** Partitions that would lose an in-sync follower, and stay writable. */
  readonly followed: readonly PartitionLoss[];
  readonly quorum: {
    readonly voters: readonly NodeId[];
    readonly majority: number;
    readonly alive_before: number;
    readonly alive_after: number;
    readonly lost: boolean;
    /**
     * The quorum is lost only because the voters are brokers. Dedicated controllers (`--controllers`) would preserve
     * it.
     */
    readonly saved_by_controllers: boolean;
    /** The active controller moves. */
    readonly controller_moves: boolean;
  };
  /** From the API: identifies the failures that the report predicts, for If-Match. */
  readonly etag?: string;
  /** The user must confirm by typing the node id, because writes would fail or the quorum would be lost. */
  readonly confirm: boolean;
}

/** Predicts the effect of an action on leaders, writes and the quorum, as figures and messages. */
export function preflight(input: PreflightInput): PreflightReport {
  const quorum = quorumAfter(input);
  const removes = !restoresNode(input);
  const moves: LeaderMove[] = [];
  const below: PartitionLoss[] = [];
  const leaderless: PartitionLoss[] = [];
  const followed: PartitionLoss[] = [];
  if (removes) {
    const active = new Set(input.nodes.filter((node) => node.active && node.id !== input.node).map((node) => node.id));
    for (const topic of input.topics)
      for (const partition of topic.partitions) {
        if (!partition.replicas.includes(input.node)) continue;
        const outcome = outcomeOf(topic, partition, input.node, active, quorum.lost);
        const loss = {
          topic: topic.name,
          partition: partition.partition,
          isr: outcome.isr,
          min_insync_replicas: outcome.minIsr,
        };
        if (partition.leader === input.node)
          moves.push({
            topic: topic.name,
            partition: partition.partition,
            from: input.node,
            to: outcome.leader,
            epoch: outcome.leader === -1 ? partition.leaderEpoch : partition.leaderEpoch + 1,
          });
        if (partition.leader !== -1 && outcome.leader === -1) leaderless.push(loss);
        else if (outcome.rejectsWrites && partition.isr.length >= outcome.minIsr) below.push(loss);
        else if (partition.leader !== input.node && partition.isr.includes(input.node) && !outcome.rejectsWrites)
          followed.push(loss);
      }
  }
  const severity = severityOf(quorum, { moves: moves.length, below: below.length, leaderless: leaderless.length });
  const report = { verb: input.verb, node: input.node, moves, below_min_isr: below, leaderless, followed, quorum };
  const sentences = messagesOf(input, report);
  return {
    ...report,
    severity,
    verdict: sentences[0]!,
    sentences,
    confirm: severity === "danger" || below.length > 0,
  };
}

type OfTopic = { readonly topic: string };
type Quorum = PreflightReport["quorum"];
type Findings = Pick<PreflightReport, "moves" | "below_min_isr" | "leaderless" | "followed" | "quorum">;

/** Whether the action returns a node to the cluster. This includes restarting a node that is not alive. */
function restoresNode({ verb, node, nodes }: Pick<PreflightInput, "verb" | "node" | "nodes">): boolean {
  if (verb === "unfreeze" || verb === "rejoin") return true;
  return verb === "restart" && nodes.some((row) => row.id === node && !row.alive);
}

function quorumAfter(input: PreflightInput): Quorum {
  const { voters, node } = input;
  const returns = restoresNode(input);
  const byId = new Map(input.nodes.map((row) => [row.id, row]));
  const majority = Math.floor(voters.length / 2) + 1;
  const aliveBefore = voters.filter((id) => byId.get(id)?.alive === true);
  const aliveAfter = returns
    ? voters.filter((id) => id === node || aliveBefore.includes(id))
    : aliveBefore.filter((id) => id !== node);
  const lost = !returns && voters.includes(node) && aliveAfter.length < majority;
  const missing = voters.filter((id) => !aliveAfter.includes(id));
  return {
    voters,
    majority,
    alive_before: aliveBefore.length,
    alive_after: aliveAfter.length,
    lost,
    saved_by_controllers: lost && missing.every((id) => byId.get(id)?.roles.includes("broker") === true),
    controller_moves: !returns && input.controllerId === node,
  };
}

interface PartitionOutcome {
  readonly leader: NodeId;
  readonly isr: readonly NodeId[];
  readonly minIsr: number;
  readonly rejectsWrites: boolean;
}

/**
 * Without a quorum there are no elections or ISR changes, so the node's partitions stay leaderless and acks=all writes
 * time out.
 */
function outcomeOf(
  topic: PreflightTopic,
  partition: PreflightPartition,
  node: NodeId,
  active: ReadonlySet<NodeId>,
  quorumLost: boolean,
): PartitionOutcome {
  // As in Kafka, min.insync.replicas is capped at the replica count.
  const minIsr = Math.min(topic.minInsyncReplicas, partition.replicas.length);
  const inSync = partition.isr.includes(node);
  if (quorumLost)
    return {
      leader: partition.leader === node ? -1 : partition.leader,
      isr: partition.isr,
      minIsr,
      rejectsWrites: inSync,
    };
  const isr = partition.isr.filter((id) => id !== node);
  // The last ISR member is not removed (KIP-966), because it may be the only replica with all committed records.
  const isrAfter = isr.length === 0 ? partition.isr : isr;
  const leader = partition.leader === node ? nextLeader(topic, partition, isr, active) : partition.leader;
  return { leader, isr: isrAfter, minIsr, rejectsWrites: isr.length < minIsr };
}

function nextLeader(
  topic: PreflightTopic,
  partition: PreflightPartition,
  isr: readonly NodeId[],
  active: ReadonlySet<NodeId>,
): NodeId {
  const candidates = partition.replicas.filter((id) => active.has(id));
  return (
    candidates.find((id) => isr.includes(id)) ??
    candidates.find((id) => partition.elr.includes(id)) ??
    (topic.uncleanLeaderElection ? candidates[0] : undefined) ??
    -1
  );
}

function severityOf(quorum: Quorum, counts: { moves: number; below: number; leaderless: number }): PreflightSeverity {
  if (quorum.lost || counts.leaderless > 0) return "danger";
  if (counts.below > 0) return "warning";
  return counts.moves > 0 || quorum.controller_moves ? "notice" : "none";
}

const ACTION_LABELS: Record<ProcessAction, string> = {
  stop: "Stopping",
  kill: "Killing",
  restart: "Restarting",
  freeze: "Freezing",
  unfreeze: "Unfreezing",
  isolate: "Isolating",
  rejoin: "Rejoining",
};

function messagesOf(input: PreflightInput, found: Findings): string[] {
  const own = input.nodes.find((row) => row.id === input.node);
  const noun = own !== undefined && !own.roles.includes("broker") ? "controller" : "broker";
  const action = `${ACTION_LABELS[input.verb]} ${noun} ${input.node}`;
  const rest: string[] = [];
  const { quorum, moves } = found;
  const names = new Set(input.topics.map(({ name }) => name));
  const isOwn = ({ topic }: OfTopic) => !isHiddenTopic(topic, names);
  const internal = (items: readonly OfTopic[]) => items.filter((item) => !isOwn(item)).length;
  const [leaderless, below] = [found.leaderless.filter(isOwn), found.below_min_isr.filter(isOwn)];
  if (quorum.lost) {
    rest.push(
      `Only ${quorum.alive_after} of ${quorum.voters.length} controllers would remain and ${quorum.majority} are ` +
        "required. Leader elections, topic creation and ISR changes stop until one returns.",
    );
    rest.push(
      quorum.saved_by_controllers
        ? "Dedicated controller processes (vitrine up --controllers 3) would keep the quorum."
        : "This cluster has dedicated controller processes; restart one of them first.",
    );
  } else if (quorum.controller_moves) {
    rest.push(`This node is the active controller; one of the ${quorum.alive_after} remaining controllers takes over.`);
  }
  const elections = moves.filter((move) => move.to !== -1);
  const moving = elections.filter(isOwn);
  if (moving.length > 0)
    rest.push(
      `${counted(moving.length, "partition")} ${moving.length === 1 ? "gets" : "get"} a new leader: ${listed(moving, (move) => `${move.topic}-${move.partition} to broker ${move.to} at epoch ${move.epoch}`)}.`,
    );
  if (leaderless.length > 0)
    rest.push(`${counted(leaderless.length, "partition")} would have no leader: ${listed(leaderless, nameOf)}.`);
  if (below.length > 0)
    rest.push(
      quorum.lost
        ? `Writes with acks=all would time out on ${counted(below.length, "partition")}: ${listed(below, nameOf)}.`
        : `${counted(below.length, "partition")} would reject writes with acks=all: ${listed(below, (loss) => `${nameOf(loss)} (ISR [${loss.isr.join(",")}], min.insync.replicas ${loss.min_insync_replicas})`)}.`,
    );
  const followed = found.followed.filter(isOwn);
  if (followed.length > 0)
    rest.push(`${counted(followed.length, "partition")} would lose an in-sync follower: ${listed(followed, nameOf)}.`);
  const internalEffects = [
    { count: internal(elections), effect: "get a new leader" },
    { count: internal(found.leaderless), effect: "have no leader" },
    { count: internal(found.below_min_isr), effect: "fail writes with acks=all" },
  ].flatMap(({ count, effect }) => (count > 0 ? `${counted(count, "partition")} would ${effect}` : []));
  if (internalEffects.length > 0) rest.push(`In internal topics, ${internalEffects.join(", and ")}.`);
  if ((input.verb === "freeze" || input.verb === "isolate") && moves.length > 0 && !quorum.lost)
    rest.push("The failure is detected only by missed heartbeats, so leaders move after the session timeout.");
  return [headline(action, restoresNode(input), found, internal), ...rest];
}

function headline(
  action: string,
  returns: boolean,
  found: Findings,
  internal: (items: readonly OfTopic[]) => number,
): string {
  const count = (items: readonly OfTopic[], noun: string) => countedOwn(items.length, internal(items), noun);
  if (returns) return `${action} brings it back: it catches up and rejoins the ISRs.`;
  if (found.quorum.lost) return `${action} loses the controller quorum.`;
  if (found.leaderless.length > 0) return `${action} leaves ${count(found.leaderless, "partition")} without a leader.`;
  if (found.below_min_isr.length > 0)
    return `${action} stops writes with acks=all to ${count(found.below_min_isr, "partition")}.`;
  if (found.moves.length > 0) return `${action} moves ${count(found.moves, "leader")}; all partitions stay writable.`;
  if (found.quorum.controller_moves) return `${action} moves the active controller; all partitions stay writable.`;
  if (found.followed.length > 0)
    return `${action} removes a replica from ${count(found.followed, "partition")}; all partitions stay writable.`;
  return `${action} moves no leaders; no partitions are affected.`;
}

function nameOf(loss: PartitionLoss): string {
  return `${loss.topic}-${loss.partition}`;
}

const NAMED_MAX = 3;

function listed<Item>(items: readonly Item[], name: (item: Item) => string): string {
  const named = items.slice(0, NAMED_MAX).map(name).join(", ");
  return items.length > NAMED_MAX ? `${named} and ${items.length - NAMED_MAX} more` : named;
}

/** Shown when a broker is removed whose directory stays on its host. */
export const CREDENTIALS_WARNING =
  "Removal revokes nothing: the cluster secret, certificates and admin password on the broker's host still give full " +
  'access. Erase its directory. If you cannot, follow "Replace the credentials" in operate/security.md of the manual.';
