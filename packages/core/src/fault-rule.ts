/**
 * Fault rules as the processes of a cluster exchange and match them. The gateway that created a rule decides each of
 * its hits, so that a count holds across the cluster. `operations/src/faults/SPEC.md` has the rules.
 */
import type { ErrorName } from "./errors.ts";

export type FaultTransport = "kafka" | "http" | "websocket";

/** What happens to a port's connections during an outage. */
export type OutageMode = "refuse" | "hang";

/** A selector that is null selects every request. */
export interface FaultRule {
  readonly id: number;
  /** Acts on the client ports. The other effects then apply only to HTTP requests and WebSocket frames. */
  readonly outage?: OutageMode;
  /** The name of a Kafka API, which also stands for the HTTP routes and WebSocket frames that do the same. */
  readonly request: string;
  /** For a rule without a type, whose `request` is empty: the types that have its selectors. */
  readonly requests?: readonly string[];
  readonly via: FaultTransport | null;
  readonly topic: string | null;
  readonly partition: number | null;
  readonly group: string | null;
  readonly clientId: string | null;
  readonly transactionalId: string | null;
  readonly broker: number | null;
  /** How long the request waits before anything else happens. */
  readonly delayMs: number;
  readonly error: ErrorName | null;
  /** The request takes effect, and the error replaces its response. */
  readonly isApplied: boolean;
  readonly responseDelayMs: number;
  /** Whether the connection is closed before or after the request takes effect. */
  readonly disconnect: "before" | "after" | null;
}

export interface FaultTopic {
  readonly name: string;
  /** null: all of them. */
  readonly partitions: readonly number[] | null;
}

/** The attributes of a request that rules select by. */
export interface FaultSubject {
  readonly request: string;
  readonly via: FaultTransport;
  /** null: all topics. Absent if the request names none, and needs none to carry an error. */
  readonly topics?: readonly FaultTopic[] | null;
  readonly groups?: readonly string[];
  readonly transactionalIds?: readonly string[];
  readonly clientId?: string | null;
  readonly broker?: number;
}

/** A rule that selects a request, and what is recorded if it takes the request. */
export interface FaultMatch {
  readonly ruleId: number;
  readonly request: string;
  readonly via: FaultTransport;
  readonly broker: number | null;
  readonly clientId: string | null;
  /** The first selected topic and its selected partitions. */
  readonly topic: string | null;
  readonly partitions: readonly number[] | null;
  readonly group: string | null;
}

/** A request that waits for the gateway's decision. */
export interface FaultClaim {
  readonly id: string;
  /** Oldest rule first. */
  readonly matches: readonly FaultMatch[];
}

export interface FaultDecision {
  readonly claimId: string;
  /** null: the request is served as usual. */
  readonly rule: FaultRule | null;
}

/** A gateway's long poll of one node. The response lists the node's undecided claims. */
export interface FaultSync {
  /** Identifies the gateway's process. */
  readonly ownerId: string;
  /** Increases with each poll, because an abandoned poll can arrive after its successor. */
  readonly sequence: number;
  /** Increases whenever `rules`, `retainedIds` or `holdingCount` change. */
  readonly version: number;
  readonly rules: readonly FaultRule[];
  /** The rules that were not removed and have not expired. Their delays continue. */
  readonly retainedIds: readonly number[];
  /** How many exhausted rules may still delay a request. */
  readonly holdingCount: number;
  /** A reset removed the rules up to this id, so the requests that they delay must not take effect. */
  readonly droppedUpToId: number;
  readonly decisions: readonly FaultDecision[];
}

/** A rule that has taken a request. */
export interface InjectedFault {
  /** Read it again after a delay: a reset turns the rule into one that disconnects. */
  readonly rule: FaultRule;
  /** Calls `onEnd` after the delay, or as soon as the rule is removed or expires. */
  wait(delayMs: number, onEnd: () => void): void;
}

/** A rule that disturbs clients, as every user may see it: without the topics, groups and clients that it selects. */
export interface Disruption {
  readonly ownerId: string;
  readonly id: number;
  readonly kind: "outage" | "fault-rules";
  readonly text: string;
}

/** The fault rules in force in one process. Callbacks run within the broker's turn, and must not throw. */
export interface FaultPoint {
  readonly nodeId: number;
  /** The number of rules that are active or still delay a request, from all gateways. */
  readonly ruleCount: number;
  /** Whether the client port of any broker has an outage. */
  readonly hasOutage: boolean;
  /** Whether an outage also takes the reads over HTTP and WebSocket. */
  readonly hasHttpOutage: boolean;
  /** Calls the listener when the outage of this node's client ports starts, changes or ends. */
  onOutage(listener: (mode: OutageMode | null) => void): void;
  /** Calls the listener whenever the rules change. */
  onDisruptions(listener: (disruptions: readonly Disruption[], rules: readonly FaultRule[]) => void): void;
  /** Calls `onDecision` once, possibly at once. With `only`, no other rule is considered. */
  claim(subject: FaultSubject, onDecision: (fault: InjectedFault | null) => void, only?: FaultRule): void;
  /** Calls the listener for each new rule. Returns a function that unsubscribes. */
  onRule(listener: (rule: FaultRule) => void): () => void;
  sync(poll: FaultSync, respond: (claims: readonly FaultClaim[]) => void): void;
}

/** A request may name thousands of partitions, and a client id may be 32 KiB long. */
const RECORDED_PARTITIONS_MAX = 100;
const RECORDED_CHARACTERS_MAX = 255;

export function selectsType({ request, requests }: FaultRule, name: string): boolean {
  return requests?.includes(name) ?? request === name;
}

/** null if the rule does not select the request (FI1). */
export function matchFault(rule: FaultRule, subject: FaultSubject): FaultMatch | null {
  const { via, topics, groups = [], transactionalIds = [], clientId = null, broker = null } = subject;
  if (rule.outage ? via === "kafka" : !selectsType(rule, subject.request)) return null;
  if (rule.topic !== null && topics === undefined) return null;
  const isSelected =
    (rule.via ?? via) === via &&
    (rule.broker ?? broker) === broker &&
    (rule.clientId ?? clientId) === clientId &&
    (rule.group === null || groups.includes(rule.group)) &&
    (rule.transactionalId === null || transactionalIds.includes(rule.transactionalId));
  if (!isSelected) return null;
  const topic = topics?.find(
    ({ name, partitions }) =>
      (rule.topic ?? name) === name && (rule.partition === null || (partitions?.includes(rule.partition) ?? true)),
  );
  // The response to a request without topics, such as Metadata for the broker list, has no field for the error.
  if (topics && topic === undefined && (rule.topic !== null || rule.error !== null)) return null;
  const partitions = rule.partition === null ? topic?.partitions : [rule.partition];
  return {
    ruleId: rule.id,
    request: subject.request,
    via,
    broker,
    clientId: clientId?.slice(0, RECORDED_CHARACTERS_MAX) ?? null,
    topic: topic?.name.slice(0, RECORDED_CHARACTERS_MAX) ?? rule.topic,
    partitions: partitions?.slice(0, RECORDED_PARTITIONS_MAX) ?? null,
    group: rule.group ?? groups[0]?.slice(0, RECORDED_CHARACTERS_MAX) ?? null,
  };
}

/** The combined effect of overlapping outages (FO2). */
export function outageModeOf(rules: readonly Pick<FaultRule, "outage">[]): OutageMode | null {
  return (["refuse", "hang"] as const).find((mode) => rules.some(({ outage }) => outage === mode)) ?? null;
}

/** Omits the rules that only count. */
export function disruptionsOf({ ownerId, rules }: FaultSync): Disruption[] {
  return rules.flatMap(({ id, outage, broker, via, request, ...rule }): Disruption[] => {
    const [brokers, clients] = [broker === null ? "any broker" : `broker ${broker}`, via ? "Kafka clients" : "clients"];
    const failure = outage === "hang" ? "get no response from" : "cannot connect to";
    if (outage) return [{ ownerId, id, kind: "outage", text: `${clients} ${failure} ${brokers}` }];
    const isDelayed = rule.delayMs + rule.responseDelayMs > 0;
    const effect = rule.disconnect
      ? "are cut off"
      : rule.error
        ? `fail with ${rule.error}`
        : isDelayed && "are delayed";
    const text = `selected ${request || "client"} requests ${effect}`;
    return effect ? [{ ownerId, id, kind: "fault-rules", text }] : [];
  });
}

/** The error message that a client gets. */
export function injectedMessage({ id, error }: FaultRule): string {
  return `${error} was injected by fault rule ${id}`;
}
