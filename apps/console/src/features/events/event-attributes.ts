import { isHiddenGroup } from "@vitrine/core";
import { topicOf } from "@vitrine/api";
import type { DiscardEvent, LiveEvent, LiveEventType } from "@vitrine/api";
import type { Tone } from "../../ui/status.tsx";
import { isHidden } from "../topics/hidden-topics.ts";

/** The nodes that an event concerns, for the node filter. */
export function nodesOf(e: LiveEvent): readonly number[] {
  switch (e.type) {
    case "leader":
      return [e.leader, e.from].filter((node, at, all) => node >= 0 && all.indexOf(node) === at);
    case "isr":
      return [...e.added, ...e.removed];
    case "broker":
    case "discard":
    case "repair":
      return [e.broker];
    case "controller":
      return [e.controller, e.from].filter((node, at, all) => node >= 0 && all.indexOf(node) === at);
    case "process":
      return [e.node];
    case "config":
      return e.resource === "broker" && /^\d+$/.test(e.name) ? [Number(e.name)] : [];
    case "problem":
      return e.resource.type === "broker" || e.resource.type === "controller" ? [Number(e.resource.name)] : [];
    case "admin":
      return [];
    case "group":
      return e.coordinator >= 0 ? [e.coordinator] : [];
  }
}

/** An event's severity, which colours its icon. */
export function toneOf(e: LiveEvent): Tone {
  switch (e.type) {
    case "leader":
      return e.leader < 0 ? "bad" : "accent";
    case "isr":
      return e.removed.length > 0 ? "warn" : "good";
    case "broker":
      return e.change === "fenced" ||
        e.change === "unregistered" ||
        e.change === "disk-stalled" ||
        e.change === "disk-unreadable"
        ? "bad"
        : e.change === "shutting-down" || e.change === "disk-full"
          ? "warn"
          : "good";
    case "controller":
      return e.has_quorum && e.controller >= 0 ? "accent" : "bad";
    case "process":
      return e.state === "online"
        ? "good"
        : e.state === "down"
          ? "bad"
          : e.state === "frozen" || e.state === "isolated"
            ? "note"
            : "quiet";
    case "group":
      return e.change === "member-left" || e.state === "PreparingRebalance" ? "note" : "quiet";
    case "repair":
      return e.change === "repaired" ? "good" : e.change === "no-copy" ? "bad" : "warn";
    case "discard":
      return isHarmful(e) ? "bad" : "quiet";
    case "problem":
      return e.change === "cleared" ? "good" : e.severity === "critical" ? "bad" : "warn";
    case "config":
    case "admin":
      return "quiet";
  }
}

/** Whether producers may rely on the discarded records. */
export function isHarmful({ acknowledged, cause }: DiscardEvent): boolean {
  return acknowledged > 0 || cause === "unclean-election";
}

export const typeLabels: Record<LiveEventType, string> = {
  leader: "Leader",
  isr: "ISR",
  broker: "Broker",
  controller: "Controller",
  config: "Config",
  admin: "Topic",
  process: "Process",
  group: "Group",
  repair: "Repair",
  discard: "Discard",
  problem: "Problem",
};

export interface EventFilter {
  readonly type: LiveEventType | null;
  readonly node: number | null;
  /** A substring of a topic name, a partition name (`orders-0`, `orders/0`) or a group id. */
  readonly topic: string;
  /** Includes the events of internal topics and groups. */
  readonly internal: boolean;
}

/** The event's topic, group or other resource; null if it has none. */
export function subjectOf(e: LiveEvent): string | null {
  if (e.type === "problem") return nodesOf(e).length > 0 ? null : e.resource.name || null;
  return e.type === "group" ? e.group : topicOf(e);
}

/** Events of internal topics are hidden by default, because one broker failure moves dozens of their partitions. */
export function isInternal(e: LiveEvent): boolean {
  // Damage and problems need attention in any topic.
  if (e.type === "repair" || e.type === "problem") return false;
  if (e.type === "discard" && isHarmful(e)) return false;
  if (e.type === "group") return isHiddenGroup(e.group);
  const topic = topicOf(e);
  return topic !== null && isHidden(topic);
}

export function matchesFilter(e: LiveEvent, filter: EventFilter): boolean {
  if (!filter.internal && isInternal(e)) return false;
  if (filter.type !== null && e.type !== filter.type) return false;
  if (filter.node !== null && !nodesOf(e).includes(filter.node)) return false;
  const wanted = filter.topic.trim().toLowerCase();
  return wanted === "" || namesOf(e).some((name) => name.toLowerCase().includes(wanted));
}

function namesOf(e: LiveEvent): readonly string[] {
  const subject = subjectOf(e);
  if (subject === null) return [];
  return "p" in e ? [`${subject}-${e.p}`, `${subject}/${e.p}`] : [subject];
}
