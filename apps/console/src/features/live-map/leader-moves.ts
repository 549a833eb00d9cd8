import type { LeaderEvent, NodeState, ProcessEvent, ViewEvent } from "@vitrine/api";
import { formatInteger, plural } from "../../format/numbers.ts";

/** What happened to the leaders of a node whose process went, or stopped answering. */
export interface Departure {
  readonly node: number;
  readonly state: NodeState;
  readonly sinceMs: number;
  /** The last move of each partition away from it. */
  readonly moves: readonly LeaderEvent[];
  /** From the departure to the last of them; 0: the leaders moved before its end was told. */
  readonly tookMs: number;
}

/** States in which a node leads nothing for long. */
const away: ReadonlySet<NodeState> = new Set(["stopping", "stopped", "down", "frozen", "isolated"]);

/** The connections of a process may break before its owner hears of its end. */
const toldBeforeMs = 1_000;

/** The latest broker failure or shutdown in the events; null if there is none. */
export function lastDeparture(events: readonly ViewEvent[]): Departure | null {
  const at = events.findLastIndex(({ e }) => e.type === "process" && away.has(e.state));
  const last = events[at]?.e;
  if (last?.type !== "process") return null;
  // "stopping" and "stopped" are one departure: it began with the first.
  let sinceMs = beganMs(last, events[at]!.ts);
  for (const { e, ts } of events.slice(0, at).toReversed()) {
    if (e.type !== "process" || e.node !== last.node) continue;
    if (!away.has(e.state)) break;
    sinceMs = beganMs(e, ts);
  }
  const moves = new Map<string, LeaderEvent>();
  let lastMs = sinceMs;
  for (const { e, ts } of events) {
    if (e.type !== "leader" || e.from !== last.node || ts < sinceMs - toldBeforeMs) continue;
    moves.set(`${e.topic}/${e.p}`, e);
    lastMs = Math.max(lastMs, ts);
  }
  return { node: last.node, state: last.state, sinceMs, moves: [...moves.values()], tookMs: lastMs - sinceMs };
}

/** When the owner of the process saw it, rather than when we were told. */
function beganMs({ since }: ProcessEvent, toldMs: number): number {
  return Math.min(since, toldMs);
}

/** What became of the records that could be read before the leaders moved. null: not every partition could be looked at. */
export type LostRecords = number | null;

const whatHappened: Partial<Record<NodeState, string>> = {
  stopping: "is stopping",
  stopped: "stopped",
  down: "went down",
  frozen: "was frozen",
  isolated: "was isolated",
};

/** The one line to read after a departure. It says nothing that was not measured. */
export function describeDeparture({ node, state, moves, tookMs }: Departure, lost: LostRecords): string {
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
  return `Broker ${node} ${whatHappened[state] ?? state}: ${parts.join(", ")}`;
}

/** Only offsets below the high watermark are compared. The old leader may have acknowledged more with acks=1. */
function describeLoss(lost: number): string {
  if (lost > 0) return `at least ${plural(lost, "record")} lost below the high watermark`;
  return "high watermarks held; acks=1 writes above them may be lost";
}

function inMilliseconds(ms: number): string {
  return ms < 10_000 ? `${formatInteger(ms)} ms` : `${(ms / 1_000).toFixed(1)} s`;
}
