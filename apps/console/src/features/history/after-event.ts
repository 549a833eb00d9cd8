import { type HistoryReply, type LiveEvent, type NodeState, parseEventCursor, type ViewEvent } from "@vitrine/api";
import { electionMs } from "./stops.ts";

/** The controller can fence a broker before the supervisor notices its exit. */
const recordedBeforeMs = 1_000;
/** Longer than a broker's session timeout and an election. */
const recordedAfterMs = 20_000;

/** The changes of a broker's registration that follow each process state. */
const brokerChanges: Record<NodeState, readonly string[]> = {
  starting: ["registered", "restarted"],
  online: ["unfenced"],
  stopping: ["shutting-down", "fenced"],
  stopped: ["fenced"],
  down: ["fenced"],
  frozen: ["fenced"],
  isolated: ["fenced"],
  fenced: ["fenced"],
};

/**
 * The value of `?at=` for an event, and whether the cluster at that point shows the event's effect. The cursor of a
 * process or controller event usually precedes the effect, which reaches the metadata log later or not at all.
 */
export function pointAfter(
  { e, ts, next }: Pick<ViewEvent, "e" | "ts" | "next">,
  history: Pick<HistoryReply, "data" | "quorum_losses">,
): { readonly at: string; readonly showsEffect: boolean } | null {
  const offset = parseEventCursor(next)?.offset;
  if (offset === undefined) return null;
  const step = (isEffect: (change: LiveEvent) => boolean) =>
    history.data.find(
      (one) =>
        one.ts >= ts - recordedBeforeMs && one.ts <= ts + recordedAfterMs && one.events.some((of) => isEffect(of.e)),
    );
  // Nothing is committed without a quorum, so only a time can select that state.
  const duringLoss = (startsByMs: number, losses = history.quorum_losses) => {
    const loss = losses.find(({ at, from, to }) => at >= offset && from <= startsByMs && (to ?? Infinity) > ts);
    if (loss === undefined) return undefined;
    return new Date(Math.min(Math.max(ts, loss.from + electionMs), (loss.to ?? Infinity) - 1)).toISOString();
  };
  const point = (found: { readonly at: number } | string | undefined) => ({
    at: typeof found === "string" ? found : String(Math.max(offset, found?.at ?? 0)),
    showsEffect: found !== undefined,
  });
  if (e.type === "controller")
    return point(
      e.has_quorum && e.controller >= 0
        ? step((change) => change.type === "controller" && change.controller === e.controller)
        : duringLoss(ts + recordedAfterMs),
    );
  if (e.type === "process") {
    const changes = brokerChanges[e.state];
    const recorded = step((one) => one.type === "broker" && one.broker === e.node && changes.includes(one.change));
    if (!changes.includes("fenced")) return point(recorded ?? duringLoss(ts));
    const effect = recorded ?? step((one) => one.type === "controller" && one.from === e.node);
    // After a long loss, the effect is recorded only when the cluster has recovered.
    const longLosses = history.quorum_losses.filter(
      ({ at, from, to }) => at < (effect?.at ?? Infinity) && (to ?? Infinity) - from > electionMs,
    );
    return point(duringLoss(ts + recordedAfterMs, longLosses) ?? effect);
  }
  if (e.type === "group" || e.type === "repair" || e.type === "discard" || e.type === "problem")
    return { ...point(duringLoss(ts)), showsEffect: false };
  return point({ at: offset });
}
