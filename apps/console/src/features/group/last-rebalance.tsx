import { useMemo } from "react";
import { formatAge } from "../../format/time.ts";
import { serverNow } from "../../live/clock.ts";
import { useEvents } from "../../live/selectors.ts";
import { stateStyles } from "../groups/group-state.tsx";
import { describeRebalance, groupEventsOf, rebalancesOf } from "./rebalances.ts";

/** The current or last rebalance, with its reason. */
export function LastRebalance({ group }: { group: string }) {
  const events = useEvents();
  const last = useMemo(() => rebalancesOf(groupEventsOf(events, group)).at(-1), [events, group]);
  if (last === undefined) return null;
  const now = serverNow();
  const { icon: Icon } = stateStyles[last.ended ?? "PreparingRebalance"];
  return (
    <p
      className="mb-2 flex items-start gap-2 text-sm"
      data-testid="last-rebalance"
      data-ended={last.ended ?? ""}
      data-generation={last.generation}
    >
      <Icon aria-hidden size={14} className="mt-0.5 shrink-0 text-note" />
      <span className="min-w-0 break-words">
        {describeRebalance(last, now)}
        {last.endTs !== null && <span className="text-ink-3"> {formatAge(now - last.endTs)} ago</span>}
      </span>
    </p>
  );
}
