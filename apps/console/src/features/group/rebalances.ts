import { groupEventReason, isRebalancing, type GroupEvent, type GroupState, type ViewEvent } from "@vitrine/api";
import { formatInteger, plural } from "../../format/numbers.ts";
import { formatDuration } from "../../format/time.ts";

/** One rebalance, from its start until the group is stable or empty. */
export interface Rebalance {
  readonly startTs: number;
  /** Null while the rebalance is in progress. */
  readonly endTs: number | null;
  /** The resulting generation. */
  readonly generation: number;
  /** The member count at the end, or the current count. */
  readonly members: number;
  /** Stable, Empty or Dead; null while the rebalance is in progress. */
  readonly ended: GroupState | null;
  /** The coordinator's reasons, deduplicated. */
  readonly reasons: readonly string[];
  readonly joined: number;
  readonly left: number;
}

export interface StateInterval {
  readonly state: GroupState;
  readonly fromTs: number;
  readonly toTs: number;
}

const reasonsMax = 4;

type Open = { -readonly [K in keyof Rebalance]: Rebalance[K] } & { reasons: string[] };

/** A group's events, oldest first. */
export function groupEventsOf(events: readonly ViewEvent[], group: string): (ViewEvent & { e: GroupEvent })[] {
  return events.filter(
    (event): event is ViewEvent & { e: GroupEvent } => event.e.type === "group" && event.e.group === group,
  );
}

/** Derives rebalances from a group's events, oldest first. Each includes the joins and departures that triggered it. */
export function rebalancesOf(events: readonly { readonly ts: number; readonly e: GroupEvent }[]): Rebalance[] {
  const rounds: Rebalance[] = [];
  let open: Open | null = null;
  let joined = 0;
  let left = 0;
  let reasons: string[] = [];
  for (const { ts, e } of events) {
    const reason = reasonOf(e, left);
    if (reason !== null && !reasons.includes(reason) && reasons.length < reasonsMax) reasons.push(reason);
    if (e.change === "member-joined") joined += 1;
    if (e.change === "member-left") left += 1;
    if (open === null && e.change === "state" && isRebalancing(e.state))
      open = { startTs: ts, endTs: null, generation: 0, members: 0, ended: null, reasons: [], joined: 0, left: 0 };
    if (open === null) {
      // Discard membership changes that did not lead to a rebalance.
      if (e.change === "state" || e.change === "deleted") ({ joined, left, reasons } = nothingYet());
      continue;
    }
    Object.assign(open, { generation: e.generation, members: e.members, joined, left, reasons });
    if (e.change === "state" && !isRebalancing(e.state)) {
      rounds.push({ ...open, endTs: ts, ended: e.state });
      open = null;
      ({ joined, left, reasons } = nothingYet());
    }
  }
  if (open !== null) rounds.push(open);
  return rounds;
}

/**
 * The reason for a rebalance. A member's reason for leaving is more specific than that of the resulting state change.
 */
function reasonOf(e: GroupEvent, left: number): string | null {
  const because =
    e.change === "member-left" || (e.change === "state" && e.state === "PreparingRebalance" && left === 0);
  return because ? groupEventReason(e) : null;
}

function nothingYet(): { joined: number; left: number; reasons: string[] } {
  return { joined: 0, left: 0, reasons: [] };
}

/** The group's states from the first event to `nowTs`. */
export function stateIntervals(
  events: readonly { readonly ts: number; readonly e: GroupEvent }[],
  nowTs: number,
): StateInterval[] {
  const intervals: StateInterval[] = [];
  let state: GroupState | null = events[0]?.e.from ?? null;
  let fromTs = events[0]?.ts ?? nowTs;
  for (const { ts, e } of events) {
    if (e.state === state) continue;
    if (state !== null && ts > fromTs) intervals.push({ state, fromTs, toTs: ts });
    state = e.state;
    fromTs = ts;
  }
  if (state !== null && nowTs > fromTs) intervals.push({ state, fromTs, toTs: nowTs });
  return intervals;
}

export function describeRebalance(round: Rebalance, now: number): string {
  const took = lengthText((round.endTs ?? now) - round.startTs);
  const changes = [
    round.joined > 0 ? `${plural(round.joined, "member")} joined` : "",
    round.left > 0 ? `${plural(round.left, "member")} left` : "",
  ].filter((part) => part !== "");
  const what = changes.length > 0 ? `: ${changes.join(", ")}` : "";
  const reasons = round.reasons.length > 0 ? ` (${round.reasons.join("; ")})` : "";
  if (round.endTs === null) return `Rebalancing for ${took}${what}${reasons}`;
  if (round.ended === "Stable")
    return `Generation ${formatInteger(round.generation)} with ${plural(round.members, "member")} after ${took}${what}${reasons}`;
  return `Empty after ${took}${what}${reasons}`;
}

function lengthText(ms: number): string {
  return ms < 1_000
    ? `${Math.max(0, Math.round(ms))} ms`
    : ms < 10_000
      ? `${(ms / 1_000).toFixed(1)} s`
      : formatDuration(ms);
}
