import type { GroupState } from "@vitrine/api";
import { useMemo } from "react";
import { useReported } from "../../clusters/use-clusters.ts";
import { plural } from "../../format/numbers.ts";
import { formatDuration, formatTime } from "../../format/time.ts";
import { serverNow } from "../../live/clock.ts";
import { useEvents } from "../../live/selectors.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { EventLine } from "../events/event-line.tsx";
import { stateStyles } from "../groups/group-state.tsx";
import { describeRebalance, groupEventsOf, rebalancesOf, stateIntervals } from "./rebalances.ts";
import type { Rebalance, StateInterval } from "./rebalances.ts";

const shownRounds = 20;
const shownEvents = 50;
const labelShare = 0.08; // a state with a smaller share of the bar has no label

const stateColours: Record<GroupState, string> = {
  Stable: "var(--g-green)",
  PreparingRebalance: "var(--g-purple)",
  CompletingRebalance: "var(--g-sky)",
  Assigning: "var(--g-purple)",
  Reconciling: "var(--g-sky)",
  Empty: "var(--g-muted)",
  Dead: "var(--g-red)",
};

/** A group's state timeline, its rebalances with reason and duration, and its events. */
export function RebalanceTimeline({ group }: { group: string }) {
  const events = useEvents();
  const own = useMemo(() => groupEventsOf(events, group), [events, group]);
  const rounds = useMemo(() => rebalancesOf(own), [own]);
  const history = useReported("rebalances", own);
  if (history.state === "unreported") return <p className="px-4 py-6 text-sm text-ink-3">{history.reason}</p>;
  if (own.length === 0)
    return (
      <p className="px-4 py-6 text-sm text-ink-3" data-testid="rebalance-none">
        No group events since the gateway started. Members joining and leaving, rebalances and coordinator changes
        appear here.
      </p>
    );
  const now = serverNow();
  return (
    <div>
      <div className="px-4 py-3">
        <StateBand intervals={stateIntervals(own, now)} />
      </div>
      <ol aria-label="Rebalances, newest first" className="divide-y divide-line border-t border-line">
        {rounds
          .slice(-shownRounds)
          .toReversed()
          .map((round) => (
            <li key={round.startTs}>
              <Round round={round} now={now} />
            </li>
          ))}
      </ol>
      <details className="border-t border-line">
        <summary className="px-4 py-2 text-sm text-ink-2">{`All ${plural(own.length, "event")}`}</summary>
        <ol className="max-h-80 divide-y divide-line overflow-y-auto" tabIndex={0} aria-label="Group events">
          {own
            .slice(-shownEvents)
            .toReversed()
            .map((event) => (
              <li key={`${event.next}-${event.seq}`}>
                <EventLine event={event} />
              </li>
            ))}
        </ol>
      </details>
    </div>
  );
}

/** The group's states over time, as coloured segments. */
function StateBand({ intervals }: { intervals: readonly StateInterval[] }) {
  const zone = usePreference("zone");
  const first = intervals[0]?.fromTs;
  const last = intervals.at(-1)?.toTs;
  if (first === undefined || last === undefined) return null;
  const span = Math.max(1, last - first);
  return (
    <div aria-hidden data-testid="rebalance-band">
      <div className="flex h-6 w-full gap-px overflow-hidden rounded">
        {intervals.map(({ state, fromTs, toTs }) => (
          <span
            key={fromTs}
            title={`${stateStyles[state].label} for ${formatDuration(toTs - fromTs)} from ${formatTime(fromTs, zone)}`}
            className="min-w-[3px] overflow-hidden border-t-4 bg-raised px-1 text-2xs leading-5 text-ellipsis whitespace-nowrap text-ink-2"
            style={{ flexGrow: (toTs - fromTs) / span, flexBasis: 0, borderColor: stateColours[state] }}
          >
            {(toTs - fromTs) / span > labelShare && stateStyles[state].label}
          </span>
        ))}
      </div>
      <p className="mt-1 flex justify-between text-2xs text-ink-3 num">
        <span>{formatTime(first, zone)}</span>
        <span>{formatDuration(span)}</span>
        <span>now</span>
      </p>
    </div>
  );
}

function Round({ round, now }: { round: Rebalance; now: number }) {
  const zone = usePreference("zone");
  const { icon: Icon } = stateStyles[round.ended ?? "PreparingRebalance"];
  return (
    <div
      className="flex items-start gap-3 px-4 py-1.5 text-sm"
      data-testid="rebalance-row"
      data-generation={round.generation}
      data-ended={round.ended ?? ""}
    >
      <time className="mono pt-px text-xs whitespace-nowrap text-ink-3">{formatTime(round.startTs, zone)}</time>
      <Icon aria-hidden size={14} className="mt-0.5 shrink-0 text-note" />
      <span className="min-w-0 flex-1 break-words">{describeRebalance(round, now)}</span>
    </div>
  );
}
