import type { LeaderEvent, NodeState, ProcessEvent, ViewEvent } from "@vitrine/api";
import { formatInteger, plural } from "../../format/numbers.ts";

/** A broker failure or shutdown, and the leader changes that it caused. */
export interface Outage {
  readonly node: number;
  readonly state: NodeState;
  readonly sinceMs: number;
  /** The last leader change of each partition that the broker led. */
  readonly moves: readonly LeaderEvent[];
  /** Time until the last leader change; 0 if the leaders moved before the failure was reported. */
  readonly tookMs: number;
}

/** States in which a broker loses its leaderships. */
const offlineStates: ReadonlySet<NodeState> = new Set(["stopping", "stopped", "down", "frozen", "isolated"]);

/** Leaders can move before the supervisor notices the exit, because the connections close first. */
const reportDelayMs = 1_000;

/** The latest broker failure or shutdown in the events; null if there is none. Only shown topics count. */
export function lastOutage(
  events: readonly ViewEvent[],
  isShown: (topic: string) => boolean = () => true,
): Outage | null {
  const at = events.findLastIndex(({ e }) => e.type === "process" && offlineStates.has(e.state));
  const last = events[at]?.e;
  if (last?.type !== "process") return null;
  // "stopping" and "stopped" are one shutdown, which starts at the earlier event.
  let sinceMs = beganMs(last, events[at]!.ts);
  for (const { e, ts } of events.slice(0, at).toReversed()) {
    if (e.type !== "process" || e.node !== last.node) continue;
    if (!offlineStates.has(e.state)) break;
    sinceMs = beganMs(e, ts);
  }
  const moves = new Map<string, LeaderEvent>();
  let lastMs = sinceMs;
  for (const { e, ts } of events) {
    if (e.type !== "leader" || e.from !== last.node || ts < sinceMs - reportDelayMs || !isShown(e.topic)) continue;
    moves.set(`${e.topic}/${e.p}`, e);
    lastMs = Math.max(lastMs, ts);
  }
  return { node: last.node, state: last.state, sinceMs, moves: [...moves.values()], tookMs: lastMs - sinceMs };
}

/** Prefers the time at which the supervisor observed the change to the event's timestamp. */
function beganMs({ since }: ProcessEvent, eventMs: number): number {
  return Math.min(since, eventMs);
}

/** The number of records lost below the high watermark; null if any partition could not be checked. */
export type LostRecords = number | null;

const stateLabels: Partial<Record<NodeState, string>> = {
  stopping: "is stopping",
  stopped: "stopped",
  down: "went down",
  frozen: "was frozen",
  isolated: "was isolated",
};

/** A one-line summary. It mentions data loss only if that was measured. */
export function describeOutage({ node, state, moves, tookMs }: Outage, lost: LostRecords): string {
  const moved = moves.filter(({ leader }) => leader >= 0).length;
  const leaderless = moves.length - moved;
  const parts: string[] = [];
  if (moved > 0) {
    const when = tookMs > 0 ? `in ${inMilliseconds(tookMs)}` : "immediately";
    parts.push(`${plural(moved, "leader")} moved ${when}`);
  }
  if (leaderless > 0) parts.push(`${plural(leaderless, "partition")} without a leader`);
  if (parts.length === 0) parts.push("no leaders moved");
  if (moved > 0 && lost !== null) parts.push(describeLoss(lost));
  return `Broker ${node} ${stateLabels[state] ?? state}: ${parts.join(", ")}`;
}

/** Only offsets below the high watermark are compared. The old leader may have acknowledged more with acks=1. */
function describeLoss(lost: number): string {
  if (lost > 0) return `at least ${plural(lost, "record")} lost below the high watermark`;
  return "high watermarks held; acks=1 writes above them may be lost";
}

function inMilliseconds(ms: number): string {
  return ms < 10_000 ? `${formatInteger(ms)} ms` : `${(ms / 1_000).toFixed(1)} s`;
}
