/** The failures, elections and rebalances that are marked on the live charts. */
import { describeEvent, isRebalancing, type LiveEvent, type ViewEvent } from "@vitrine/api";
import type { ChartMark } from "../../ui/charts/time-chart.tsx";

/** The events of this long share a mark, which keeps a failure together with the elections that it causes. */
const MARK_SPAN_MS = 10_000;
const TEXT_LINES_MAX = 4;
const FAILURES: ReadonlySet<string> = new Set(["down", "stopped", "frozen", "isolated"]);

interface Notable {
  readonly label: string;
  /** The highest rank labels a shared mark. */
  readonly rank: number;
}

function notable(e: LiveEvent, brokers: readonly string[]): Notable | null {
  if (e.type === "process" && FAILURES.has(e.state))
    return { label: `${brokers.includes(String(e.node)) ? "Broker" : "Controller"} ${e.node} ${e.state}`, rank: 5 };
  // An attached cluster has no process events.
  if (e.type === "broker" && e.change === "fenced") return { label: `Broker ${e.broker} fenced`, rank: 4 };
  if (e.type === "broker" && e.change === "restarted") return { label: `Broker ${e.broker} restarted`, rank: 3 };
  if ((e.type === "leader" || e.type === "controller") && e.from >= 0) return { label: "Election", rank: 2 };
  const startsRebalance =
    e.type === "group" && e.change === "state" && isRebalancing(e.state) && (e.from === null || !isRebalancing(e.from));
  return startsRebalance ? { label: "Rebalance", rank: 1 } : null;
}

/** `events` are oldest first. A node that is not one of the `brokers` is a dedicated controller. */
export function eventMarks(events: readonly ViewEvent[], brokers: readonly string[]): readonly ChartMark[] {
  const marks: { ts: number; top: Notable; lines: string[] }[] = [];
  for (const { ts, e } of events) {
    const found = notable(e, brokers);
    if (found === null) continue;
    const last = marks.at(-1);
    if (last === undefined || ts - last.ts > MARK_SPAN_MS) {
      marks.push({ ts, top: found, lines: [describeEvent(e)] });
      continue;
    }
    if (found.rank > last.top.rank) {
      [last.ts, last.top] = [ts, found];
      last.lines = [describeEvent(e), ...last.lines].slice(0, TEXT_LINES_MAX);
    } else if (last.lines.length < TEXT_LINES_MAX) last.lines.push(describeEvent(e));
  }
  return marks.map(({ ts, top, lines }) => ({
    ts,
    label: top.label,
    isFailure: top.rank >= 4,
    text: lines.join("\n"),
  }));
}
