import type { HistoryReply, HistoryStep } from "@vitrine/api";
import type { PointInTime } from "../../live/point-in-time.ts";
import { plural } from "../../format/numbers.ts";
import { formatDuration } from "../../format/time.ts";

/** A position of the time slider: a change of the metadata, or a loss of the quorum. */
export interface Stop {
  /** The metadata log offset. A quorum loss has the offset of the preceding change. */
  readonly at: number;
  readonly ts: number;
  /** The value of `?at=`. */
  readonly parameter: string;
  readonly text: string;
}

/** A shorter loss is an ordinary election. The stop lies this far into a loss, when its cause has been reported. */
export const electionMs = 1_000;

/** Oldest first. */
export function stopsOf(history: Pick<HistoryReply, "data" | "quorum_losses"> | null, nowMs: number): readonly Stop[] {
  if (history === null) return [];
  const changes = history.data.map((step) => ({
    at: step.at,
    ts: step.ts,
    parameter: String(step.at),
    text: describeStep(step),
  }));
  const losses = history.quorum_losses
    .filter(({ from, to }) => (to ?? nowMs) - from > electionMs)
    .map(({ at, from, to }) => ({
      at,
      ts: from + electionMs,
      parameter: new Date(from + electionMs).toISOString(),
      text: `The controller quorum was lost${to === null ? "" : ` for ${formatDuration(to - from)}`}`,
    }));
  return [...changes, ...losses].toSorted((a, b) => a.at - b.at || a.ts - b.ts);
}

/** The index of the last stop at or before the time: -1 before the first stop, `stops.length` for the live view. */
export function stopIndex(stops: readonly Stop[], pointInTime: PointInTime | null): number {
  if (pointInTime === null) return stops.length;
  const { offset, ts } = pointInTime;
  if (offset === null || ts === null) return -1;
  return stops.findLastIndex((stop) => stop.at < offset || (stop.at === offset && stop.ts <= ts));
}

/** The value of `?at=` for an index; `now` beyond the last stop. */
export function atParameterOf(stops: readonly Stop[], index: number): string {
  return stops[Math.max(0, index)]?.parameter ?? "now";
}

export function describeStep({ events, changes }: HistoryStep): string {
  const first = events[0]?.text ?? "";
  return changes === 1 ? first : `${first}, and ${plural(changes - 1, "more change")}`;
}
