/**
 * What in the cluster keeps a client from making progress (PB94 to PB96). Every rule that would blame a client asks
 * here first: a consumer whose commits fail because two brokers are dead looks exactly like one that hangs.
 */
import { type BlockingCause, isUnavailable } from "@vitrine/api";
import {
  type Disruption,
  type FaultRule,
  groupPartition,
  HTTP_CLIENT_ID,
  partitionKey,
  selectsType,
} from "@vitrine/core";
import type { PartitionInfo, TopicInfo } from "@vitrine/kafka-client/engine";
import { broker, type BrokerFacts, faultsOf, type NodeFacts } from "./broker-facts.ts";
import {
  BRIEF_MS,
  CLUSTER,
  findingKey,
  INJECTED_OUTAGE,
  NO_QUORUM,
  type Obstacle,
  SUSTAINED_MS,
  topicOutages,
} from "./finding.ts";

/** What a client needs from the cluster. */
export interface Needs {
  readonly roles: readonly (keyof typeof REQUESTS)[];
  /** Without a partition, all partitions of the topic. */
  readonly partitions: readonly { readonly topic: string; readonly partition?: number }[];
  readonly group?: string | null;
  readonly transactionalId?: string | null;
  /** Empty or absent if they are unknown. */
  readonly clientIds?: readonly string[];
}

export interface ObstacleFacts extends Pick<BrokerFacts, "nodes" | "hasQuorum" | "degraded" | "adding"> {
  readonly metadata: { topics(): Iterable<TopicInfo>; topic(name: string): TopicInfo | undefined };
  readonly faultRules: readonly FaultRule[];
  /** The disruptions of other gateways' rules, whose selectors are not reported. */
  readonly foreignFaults: readonly Disruption[];
}

interface Entry {
  readonly obstacle: Obstacle;
  readonly seenMs: number;
  /** How long clients may take to recover after `seenMs`. It grows with the obstacle, and runs down in its gaps. */
  readonly recoveryMs: number;
  /** It has lasted long enough to be in the problem list. */
  readonly isListed: boolean;
  readonly rule?: FaultRule | undefined;
}

const CONNECTING = ["ApiVersions", "SaslHandshake", "SaslAuthenticate", "Metadata", "FindCoordinator"];
const REQUESTS = {
  consumer: [
    ...CONNECTING,
    "JoinGroup",
    "SyncGroup",
    "Heartbeat",
    "ConsumerGroupHeartbeat",
    "Fetch",
    "ListOffsets",
    "OffsetForLeaderEpoch",
    "OffsetFetch",
    "OffsetCommit",
    "AddOffsetsToTxn",
    "TxnOffsetCommit",
  ],
  worker: [...CONNECTING, "ShareGroupHeartbeat", "ShareFetch", "ShareAcknowledge"],
  producer: [...CONNECTING, "InitProducerId", "Produce", "AddPartitionsToTxn", "EndTxn"],
} as const;

/** Clients wait up to 10 s between attempts to reconnect, and then still have to rejoin their group. */
export const RECOVERY_MAX_MS = 20_000;
/** Neither of these can be a partition's key or a topic's name. */
const [WHOLE_CLUSTER, RULE] = ["*", "*rule "];
const RESTORE = "Restore the cluster first. The client itself may be healthy.";
const END_FAULT = "End the injected fault, or wait until it expires. The client itself may be healthy.";
const RECOVERING: Obstacle = {
  kind: "recovery",
  reason: "the cluster has just recovered, and clients are reconnecting",
  nextStep: "Wait a few seconds.",
  causes: [],
};

export class Obstacles {
  /** By partition key, by topic name for any partition of that topic, and under the two special keys. */
  readonly #entries = new Map<string, Entry>();
  /** Since when each broker has sent no reports. */
  #silences = new Map<number, number>();
  #rules: Entry[] = [];
  #metadata: ObstacleFacts["metadata"] | undefined;
  #nowMs = 0;
  #previousMs = 0;

  /** Call instead of `update` while the cluster cannot be observed, so that the gap does not count as a pause. */
  noteUnreachable(nowMs: number): void {
    this.#advanceTo(nowMs);
    this.#note(WHOLE_CLUSTER, RECOVERING);
  }

  update(facts: ObstacleFacts, nowMs: number): void {
    this.#metadata = facts.metadata;
    this.#advanceTo(nowMs);
    if (facts.foreignFaults.some(({ kind }) => kind === "outage")) this.#note(WHOLE_CLUSTER, injected(true));
    if (!facts.hasQuorum)
      this.#note(WHOLE_CLUSTER, obstacle("quorum", "the cluster has no controller quorum", [NO_QUORUM]));
    for (const rule of facts.faultRules)
      if (isBlocking(rule) || delayOf(rule) > 0) this.#note(RULE + rule.id, injected(!!rule.outage), rule);
    this.#notePartitions(facts);
    for (const [key, { seenMs, recoveryMs }] of this.#entries)
      if (nowMs - seenMs > recoveryMs) this.#entries.delete(key);
    this.#rules = [...this.#entries.values()].filter(({ rule }) => rule !== undefined);
  }

  /** With `includesDelays`, also a fault rule that only slows the client down. */
  of(needs: Needs, { includesDelays = false } = {}): Obstacle | undefined {
    if (this.#entries.size === 0) return undefined;
    const coordinators = this.#coordinatorsOf(needs);
    const atCoordinators = coordinators.flatMap((at) => this.#entryAt(at) ?? []);
    const found = [
      ...atCoordinators.map((entry) => ({ ...entry, obstacle: atCoordinator(entry.obstacle) })),
      ...needs.partitions.flatMap((at) => this.#entryAt(at) ?? []),
      ...[this.#entries.get(WHOLE_CLUSTER) ?? []].flat(),
      ...this.#rules.filter(
        ({ rule }) => (includesDelays || isBlocking(rule!)) && this.#selects(rule!, needs, coordinators),
      ),
    ];
    const current = found.filter(({ seenMs }) => seenMs === this.#nowMs).map((entry) => entry.obstacle);
    if (current[0] === undefined) return found.length > 0 ? RECOVERING : undefined;
    return { ...current[0], causes: current.flatMap(({ causes }) => causes) };
  }

  /**
   * An obstacle restarts its clients' pauses. If an election of a second were one, a leader that changes twice a minute
   * would hide a consumer that hangs for ever, with nothing in the problem list.
   */
  #entryAt({ topic, partition }: Needs["partitions"][number]): Entry | undefined {
    const entry = this.#entries.get(partition === undefined ? topic : partitionKey(topic, partition));
    return entry?.isListed ? entry : undefined;
  }

  #advanceTo(nowMs: number): void {
    [this.#previousMs, this.#nowMs] = [this.#nowMs, nowMs];
  }

  #note(key: string, found: Obstacle, rule?: FaultRule): void {
    const last = this.#entries.get(key) ?? { seenMs: this.#nowMs, recoveryMs: 0, isListed: false };
    const elapsedMs = this.#nowMs - last.seenMs;
    const changeMs = last.seenMs === this.#previousMs ? elapsedMs : -elapsedMs;
    const recoveryMs = Math.max(0, Math.min(RECOVERY_MAX_MS, last.recoveryMs + changeMs));
    const isListed = last.isListed || recoveryMs >= BRIEF_MS;
    this.#entries.set(key, { obstacle: found, seenMs: this.#nowMs, recoveryMs, isListed, rule });
  }

  #notePartitions(facts: ObstacleFacts): void {
    const silent = facts.nodes.filter(({ isSilent }) => isSilent);
    this.#silences = new Map(silent.map(({ id }) => [id, this.#silences.get(id) ?? this.#nowMs]));
    // The offsets that a silent broker last reported stand still, whatever its clients do.
    const isFailing = ({ id, state, diskFault }: NodeFacts) =>
      isUnavailable(state) ||
      state === "isolated" ||
      diskFault !== undefined ||
      this.#nowMs - (this.#silences.get(id) ?? Infinity) >= SUSTAINED_MS;
    const failing = new Set(facts.nodes.filter(isFailing).map(({ id }) => id));
    const holding = facts.nodes.flatMap(({ id, state }) => (state === "isolated" || state === "frozen" ? id : []));
    for (const topic of failing.size > 0 ? facts.metadata.topics() : facts.degraded)
      for (const at of topic.partitions) {
        const key = partitionKey(topic.name, at.partition);
        const isrMin = Math.min(topic.minInsyncReplicas, at.replicas.length - (facts.adding.get(key)?.length ?? 0));
        const found = partitionObstacle(topic.name, at, isrMin, failing) ?? formerLeader(at, holding);
        for (const name of found ? [key, topic.name] : []) this.#note(name, found!);
      }
  }

  /** The partitions whose leaders are the client's group coordinator and transaction coordinator. */
  #coordinatorsOf({ group, transactionalId }: Needs): Needs["partitions"] {
    return Object.entries({ __consumer_offsets: group, __transaction_state: transactionalId }).flatMap(
      ([topic, id]) => {
        const count = this.#metadata?.topic(topic)?.partitions.length ?? 0;
        return typeof id === "string" && count > 0 ? { topic, partition: groupPartition(id, count) } : [];
      },
    );
  }

  #selects(rule: FaultRule, needs: Needs, coordinators: Needs["partitions"]): boolean {
    const { roles, partitions, group, transactionalId, clientIds = [] } = needs;
    const isRead = ({ topic, partition }: Needs["partitions"][number]) =>
      topic === rule.topic && (rule.partition === null || (partition ?? rule.partition) === rule.partition);
    const isOnBroker = ({ topic, partition }: Needs["partitions"][number]) =>
      this.#metadata
        ?.topic(topic)
        ?.partitions.some((at) => at.leader === rule.broker && (partition ?? at.partition) === at.partition);
    // HTTP and WebSocket members share a client id, so a rule for one of the two counts for both.
    const isClient = (id: string) =>
      (rule.clientId ?? id) === id && (rule.via === null || (rule.via === "kafka") !== (id === HTTP_CLIENT_ID));
    return (
      (!!rule.outage || roles.some((role) => REQUESTS[role].some((request) => selectsType(rule, request)))) &&
      (rule.group === null || rule.group === group) &&
      (rule.transactionalId === null || rule.transactionalId === transactionalId) &&
      (clientIds.length === 0 || clientIds.some(isClient)) &&
      (rule.topic === null || partitions.some(isRead)) &&
      (rule.broker === null || [...partitions, ...coordinators].some(isOnBroker))
    );
  }
}

const delayOf = ({ delayMs, responseDelayMs }: FaultRule) => delayMs + responseDelayMs;
const isBlocking = (rule: FaultRule) =>
  Boolean(rule.outage ?? rule.error ?? rule.disconnect) || delayOf(rule) >= SUSTAINED_MS;

function obstacle(kind: BlockingCause, reason: string, causes: readonly string[]): Obstacle {
  return { kind, reason, causes, nextStep: kind === "fault" ? END_FAULT : RESTORE };
}

function injected(isOutage: boolean): Obstacle {
  return isOutage
    ? obstacle("fault", "an injected outage affects its connections", [INJECTED_OUTAGE])
    : obstacle("fault", "an injected fault affects its requests", [findingKey("fault-rules", CLUSTER)]);
}

function partitionObstacle(
  topic: string,
  { leader, replicas, isr }: PartitionInfo,
  isrMin: number,
  failing: ReadonlySet<number>,
): Obstacle | undefined {
  const isLeaderless = leader < 0 || failing.has(leader);
  // Without a quorum, dead replicas stay in the ISR.
  if (!isLeaderless && isr.filter((id) => !failing.has(id)).length >= isrMin) return undefined;
  // A viewer who may not see the topic still sees the brokers.
  const brokers = replicas
    .filter((id) => failing.has(id))
    .flatMap((id) => [...faultsOf(id), findingKey("state-unknown", broker(id))]);
  const reason = isLeaderless ? "has no available leader" : "has too few in-sync replicas to accept writes";
  return obstacle("partition", `a partition that it uses ${reason}`, [...topicOutages([topic]), ...brokers]);
}

/**
 * A frozen or isolated broker keeps its connections, so nothing tells its clients that its partitions have moved. They
 * wait for their request timeout, or get empty responses until they refresh their metadata, which can take minutes.
 */
function formerLeader({ replicas }: PartitionInfo, holding: readonly number[]): Obstacle | undefined {
  const brokers = replicas.filter((id) => holding.includes(id));
  if (brokers.length === 0) return undefined;
  const reason = "a partition that it uses is also on a frozen or isolated broker, which it may take for the leader";
  return obstacle("partition", reason, brokers.flatMap(faultsOf));
}

function atCoordinator({ causes }: Obstacle): Obstacle {
  return obstacle("coordinator", "its coordinator is unavailable or cannot store commits", causes);
}
