import { counted, type DiscardCause, unreachable, upperFirst } from "@vitrine/core";
import { describeSpans } from "../records/offset-spans.ts";
import type { ProblemSymptom } from "../rest/cluster-problems.ts";
import type { OffsetSpan } from "../rest/damage.ts";
import type { GroupState } from "./group-rows.ts";
import type { NodeState } from "./views.ts";

/** A partition has a new leader, or none (-1). */
export interface LeaderEvent {
  readonly type: "leader";
  readonly topic: string;
  readonly p: number;
  readonly leader: number;
  readonly from: number;
  readonly epoch: number;
  readonly partition_epoch: number;
  readonly isr: readonly number[];
  readonly replicas: readonly number[];
}

/** The ISR of a partition changed, without a leader change. */
export interface IsrEvent {
  readonly type: "isr";
  readonly topic: string;
  readonly p: number;
  readonly leader: number;
  readonly epoch: number;
  readonly partition_epoch: number;
  readonly isr: readonly number[];
  readonly replicas: readonly number[];
  readonly added: readonly number[];
  readonly removed: readonly number[];
}

/** A change to a broker's registration in the metadata log. */
export interface BrokerEvent {
  readonly type: "broker";
  readonly broker: number;
  readonly change:
    | "registered"
    | "restarted"
    | "fenced"
    | "unfenced"
    | "shutting-down"
    | "unregistered"
    | "disk-stalled"
    | "disk-unreadable"
    | "disk-full"
    | "disk-recovered";
  readonly epoch: number;
  /** The node's state after the change, or null if its row was removed. */
  readonly state: NodeState | null;
}

/** The active controller changed, or the quorum was lost or regained. */
export interface ControllerEvent {
  readonly type: "controller";
  /** -1 if unknown. */
  readonly controller: number;
  readonly from: number;
  /** Epoch of the metadata log. */
  readonly epoch: number;
  readonly has_quorum: boolean;
}

export interface ConfigEvent {
  readonly type: "config";
  readonly resource: "topic" | "broker" | "cluster";
  readonly name: string;
  /** Null means that the default applies. */
  readonly changes: readonly { readonly key: string; readonly old: string | null; readonly value: string | null }[];
}

export interface AdminEvent {
  readonly type: "admin";
  readonly action: "topic-created" | "topic-deleted" | "partitions-added" | "replicas-changed";
  readonly topic: string;
  readonly topic_id: string;
  /** The partition count after the change. */
  readonly partitions: number;
  readonly rf: number;
}

/** A process state change, reported by the supervisor. */
export interface ProcessEvent {
  readonly type: "process";
  readonly node: number;
  readonly state: NodeState;
  /** When the state began, by the supervisor's clock. The event may be published later. */
  readonly since: number;
  readonly from: NodeState | null;
  readonly pid: number | null;
  /** Why the process exited, if it did: "signal SIGKILL", "exit code 1". */
  readonly reason: string | null;
}

/** A consumer group change, reported by its coordinator. */
export interface GroupEvent {
  readonly type: "group";
  readonly group: string;
  /** "coordinator" means that the group moved to another broker. */
  readonly change: "state" | "member-joined" | "member-left" | "coordinator" | "deleted";
  readonly state: GroupState;
  readonly from: GroupState | null;
  readonly generation: number;
  /** Members after the change. */
  readonly members: number;
  readonly coordinator: number;
  /** The member that joined or left. */
  readonly member: string | null;
  readonly client_id: string | null;
  /** The coordinator's reason, if it gave one: "session expired". */
  readonly reason: string | null;
}

/** A broker detected or repaired damaged offsets in one of its replicas, or could not recover them. */
export interface RepairEvent {
  readonly type: "repair";
  readonly id: string;
  readonly change: "damaged" | "repaired" | "no-copy" | "loss-accepted";
  readonly topic: string;
  readonly p: number;
  readonly broker: number;
  /** The number of offsets, including those of ranges beyond the first 20. */
  readonly offsets: number;
  readonly ranges: readonly OffsetSpan[];
}

/** A former leader truncated records that it had written, because the new leader does not have them. */
export interface DiscardEvent {
  readonly type: "discard";
  readonly topic: string;
  readonly p: number;
  /** The former leader. */
  readonly broker: number;
  /** The leader epoch in which it wrote the records. */
  readonly epoch: number;
  readonly first_offset: number;
  readonly last_offset: number;
  /** How many of the records were produced with acks=0 or acks=1. */
  readonly acknowledged: number;
  /** False if `acknowledged` is only an upper bound. */
  readonly exact: boolean;
  readonly cause: DiscardCause;
  /** The leader whose log lacks the records. */
  readonly leader: number;
  /** The number of further discards in this topic at the same moment, which have no event of their own. */
  readonly omitted: number;
}

/** A problem was raised or cleared. Symptoms have no events. */
export interface ProblemEvent extends Pick<ProblemSymptom, "id" | "kind" | "severity" | "resource" | "title"> {
  readonly type: "problem";
  readonly change: "raised" | "cleared";
}

/** A discrete change, pushed immediately and never sampled. */
export type LiveEvent =
  | LeaderEvent
  | IsrEvent
  | BrokerEvent
  | ControllerEvent
  | ConfigEvent
  | AdminEvent
  | ProcessEvent
  | GroupEvent
  | RepairEvent
  | DiscardEvent
  | ProblemEvent;

export type LiveEventType = LiveEvent["type"];

export const LIVE_EVENT_TYPES = [
  "leader",
  "isr",
  "broker",
  "controller",
  "config",
  "admin",
  "process",
  "group",
  "repair",
  "discard",
  "problem",
] as const;

/** The event's message, shared by the timeline, the log and screen readers. */
export function describeEvent(e: LiveEvent): string {
  switch (e.type) {
    case "leader":
      return describeLeader(e);
    case "isr":
      return describeIsr(e);
    case "broker":
      return describeBroker(e);
    case "controller":
      return describeController(e);
    case "config":
      return describeConfig(e);
    case "admin":
      return describeAdmin(e);
    case "process":
      return describeProcess(e);
    case "group":
      return describeGroup(e);
    case "repair":
      return describeRepair(e);
    case "discard":
      return describeDiscard(e);
    case "problem":
      return e.change === "raised" ? e.title : `Cleared: ${e.title}`;
    default:
      return unreachable(e);
  }
}

function describeRepair(e: RepairEvent): string {
  const offsets = `${describeSpans(e.ranges, e.offsets)} of ${e.topic}-${e.p}`;
  switch (e.change) {
    case "damaged":
      return `Broker ${e.broker} found damage at ${offsets} and is looking for a good copy`;
    case "repaired":
      return `Broker ${e.broker} repaired ${offsets}`;
    case "no-copy":
      return `Broker ${e.broker} found no good copy of ${offsets}: restore a copy, or accept the loss`;
    case "loss-accepted":
      return `The loss of ${offsets} was accepted: readers skip the gap`;
    default:
      return unreachable(e.change);
  }
}

function describeDiscard(e: DiscardEvent): string {
  const records = counted(e.last_offset + 1 - e.first_offset, "record");
  const what = `Broker ${e.broker} discarded ${records} at ${describeSpans([e])} of ${e.topic}-${e.p}`;
  const more = e.omitted > 0 ? `. The topic has ${counted(e.omitted, "more discarded range")}` : "";
  return `${what}: ${discardCause(e)}. ${discardConsequence(e)}${more}`;
}

function discardCause({ cause, leader }: DiscardEvent): string {
  switch (cause) {
    case "leader-change":
      return `it lost its leadership before the new leader, broker ${leader}, had a copy`;
    case "restart":
      return `it stopped while it was the leader, before the new leader, broker ${leader}, had a copy`;
    case "unclean-election":
      return `it was the leader until an unclean election, and the new leader, broker ${leader}, has no copy`;
    default:
      return unreachable(cause);
  }
}

function discardConsequence({ cause, acknowledged, exact }: DiscardEvent): string {
  if (cause === "unclean-election") return "Acknowledged records may be lost, even with acks=all";
  if (acknowledged === 0) return "No producer was told that these writes had succeeded";
  const records = `${exact ? "" : "Up to "}${counted(acknowledged, "record")}`;
  return `${records} written with acks=0 or acks=1 ${acknowledged === 1 ? "is" : "are"} lost`;
}

function describeLeader(e: LeaderEvent): string {
  const partition = `${e.topic}-${e.p}`;
  if (e.leader < 0) return `${partition} has no leader (was broker ${e.from}): no eligible replica is alive`;
  const before = e.from >= 0 && e.from !== e.leader ? ` instead of broker ${e.from}` : "";
  const isr = `${e.isr.length} of ${e.replicas.length} in sync`;
  return `Broker ${e.leader} leads ${partition}${before}, epoch ${e.epoch}, ${isr}`;
}

function describeIsr(e: IsrEvent): string {
  const partition = `${e.topic}-${e.p}`;
  const parts: string[] = [];
  if (e.removed.length > 0) parts.push(`${brokers(e.removed)} left`);
  if (e.added.length > 0) parts.push(`${brokers(e.added)} joined`);
  const what = parts.length > 0 ? parts.join(", ") : "a change in";
  return `${upperFirst(what)} the in-sync replicas of ${partition}: ${e.isr.length} of ${e.replicas.length} in sync`;
}

function describeBroker(e: BrokerEvent): string {
  switch (e.change) {
    case "registered":
      return `Broker ${e.broker} registered, broker epoch ${e.epoch}`;
    case "restarted":
      return `Broker ${e.broker} restarted, broker epoch ${e.epoch}`;
    case "fenced":
      return `Broker ${e.broker} is fenced: it cannot lead partitions until its heartbeats resume`;
    case "unfenced":
      return `Broker ${e.broker} is online`;
    case "shutting-down":
      return `Broker ${e.broker} is in controlled shutdown and is transferring its partitions`;
    case "disk-stalled":
      return `The disk of broker ${e.broker} is stalled: healthy replicas take over its partitions`;
    case "disk-unreadable":
      return `The disk of broker ${e.broker} cannot be read: healthy replicas take over its partitions`;
    case "disk-full":
      return `The disk of broker ${e.broker} is nearly full: it rejects writes, and replicas with free space take over`;
    case "disk-recovered":
      return `The disk of broker ${e.broker} has recovered: the broker can lead partitions again`;
    case "unregistered":
      return `Broker ${e.broker} was removed from the cluster`;
    default:
      return unreachable(e.change);
  }
}

function describeController(e: ControllerEvent): string {
  if (!e.has_quorum) return "Controller quorum lost: no elections or metadata changes until a majority is available";
  if (e.controller < 0) return "No active controller is known";
  const before = e.from >= 0 && e.from !== e.controller ? ` instead of node ${e.from}` : "";
  return `Node ${e.controller} is the active controller${before}, epoch ${e.epoch}`;
}

function describeConfig(e: ConfigEvent): string {
  const changes = e.changes.map(
    (change) => `${change.key} ${change.old ?? "(default)"} → ${change.value ?? "(default)"}`,
  );
  const resource = e.resource === "cluster" ? "the cluster" : `${e.resource} ${e.name}`;
  return `Config of ${resource} changed: ${changes.join(", ")}`;
}

function describeAdmin(e: AdminEvent): string {
  const partitions = `${e.partitions} ${e.partitions === 1 ? "partition" : "partitions"}`;
  switch (e.action) {
    case "topic-created":
      return `Topic ${e.topic} was created: ${partitions}, replication factor ${e.rf}`;
    case "topic-deleted":
      return `Topic ${e.topic} was deleted`;
    case "partitions-added":
      return `Topic ${e.topic} was expanded to ${partitions}`;
    case "replicas-changed":
      return `Replicas of topic ${e.topic} were reassigned`;
    default:
      return unreachable(e.action);
  }
}

function describeProcess(e: ProcessEvent): string {
  const process = `Node ${e.node}`;
  const pid = e.pid === null ? "" : ` (pid ${e.pid})`;
  const reason = e.reason === null ? "" : `: ${e.reason}`;
  switch (e.state) {
    case "online":
      if (e.from === "frozen") return `${process} resumed${pid}`;
      return e.from === "isolated" ? `Node ${e.node} is back on the network${pid}` : `${process} is up${pid}`;
    case "fenced":
      return `${process} is running${pid} but fenced`;
    case "starting":
      return `${process} is starting${pid}`;
    case "stopping":
      return `${process} is stopping${pid}`;
    case "stopped":
      return `${process} stopped${reason}`;
    case "down":
      return `${process} is down${reason}`;
    case "frozen":
      return `${process} is frozen${pid}`;
    case "isolated":
      return `Node ${e.node} is isolated from its peers${pid}`;
    default:
      return unreachable(e.state);
  }
}

/** The reason of a group event, without the coordinator's placeholders and without repeating "left". */
export function groupEventReason({ reason }: Pick<GroupEvent, "reason">): string | null {
  const text = (reason ?? "").replace(/(?:^|;? ?(?:client )?reason: )not provided$/, "");
  return text.replace(/^left(?:$|; client reason: )/, "") || null;
}

function describeGroup(e: GroupEvent): string {
  const cause = groupEventReason(e);
  const reason = cause === null ? "" : `: ${cause}`;
  const members = e.members === 1 ? "1 member" : `${e.members} members`;
  const member = e.member === null ? "A member" : `Member ${e.member}`;
  switch (e.change) {
    case "member-joined":
      // The count is taken later, when the member may have left again.
      return `${member} joined group ${e.group}${e.members === 0 ? "" : `, ${members} now`}${reason}`;
    case "member-left":
      return `${member} left group ${e.group}, ${members} now${reason}`;
    case "coordinator":
      return `Broker ${e.coordinator} is now the coordinator of group ${e.group}${reason}`;
    case "deleted":
      return `Group ${e.group} was deleted${reason}`;
    case "state":
      return describeGroupState(e, members, reason);
    default:
      return unreachable(e.change);
  }
}

function describeGroupState(e: GroupEvent, members: string, reason: string): string {
  switch (e.state) {
    case "PreparingRebalance":
      return `Group ${e.group} is rebalancing: ${members}${reason}`;
    case "CompletingRebalance":
      return `Group ${e.group} is in generation ${e.generation} with ${members} and is waiting for its assignment`;
    case "Assigning":
      return `Group ${e.group} is computing a new assignment: ${members}${reason}`;
    case "Reconciling":
      return `Group ${e.group} is reconciling to epoch ${e.generation} with ${members}`;
    case "Stable":
      return `Group ${e.group} is stable in generation ${e.generation} with ${members}`;
    case "Empty":
      return `Group ${e.group} is empty${reason}`;
    case "Dead":
      return `Group ${e.group} no longer exists${reason}`;
    default:
      return unreachable(e.state);
  }
}

function brokers(ids: readonly number[]): string {
  return ids.length === 1 ? `broker ${ids[0]}` : `brokers ${ids.join(", ")}`;
}
