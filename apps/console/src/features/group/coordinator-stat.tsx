import type { GroupFields } from "@vitrine/api";
import { isUnavailable, nodeColumns } from "@vitrine/api";
import { Link } from "@tanstack/react-router";
import { useMemo } from "react";
import { formatInteger } from "../../format/numbers.ts";
import { formatAge } from "../../format/time.ts";
import { serverNow } from "../../live/clock.ts";
import { useEvents, useRow } from "../../live/selectors.ts";
import { Stat } from "../../ui/panel.tsx";
import { Status } from "../../ui/status.tsx";
import { groupEventsOf } from "./rebalances.ts";

const recentMoveMs = 300_000; // how long a coordinator change is shown

/** The group's coordinator, with a note if it is offline or moved recently. */
export function CoordinatorStat({ summary, partition }: { summary: GroupFields; partition: number | null }) {
  const { coordinator } = summary;
  const row = useRow("cluster", String(coordinator));
  const gone = row !== undefined && isUnavailable(nodeColumns.get(row, "state"));
  return (
    <Stat label="Coordinator" hint={partition === null ? undefined : `The leader of __consumer_offsets-${partition}`}>
      {coordinator < 0 ? (
        <Status tone="warn" testId="group-coordinator">
          none
        </Status>
      ) : (
        <Link
          // A new key remounts the element, which replays the highlight.
          key={coordinator}
          from="/c/$id"
          to="/c/$id/brokers/$broker"
          params={{ broker: String(coordinator) }}
          className="link flash rounded"
          data-testid="group-coordinator"
        >
          broker {coordinator}
        </Link>
      )}
      {gone && <span className="ml-1.5 text-xs font-normal text-bad">offline</span>}
      <Moved group={summary.id} />
      {partition !== null && (
        <span className="block truncate text-2xs font-normal text-ink-3">
          __consumer_offsets-{formatInteger(partition)}
        </span>
      )}
    </Stat>
  );
}

function Moved({ group }: { group: string }) {
  const events = useEvents();
  const move = useMemo(
    () => groupEventsOf(events, group).findLast(({ e }) => e.change === "coordinator"),
    [events, group],
  );
  const agoMs = move === undefined ? null : serverNow() - move.ts;
  return agoMs === null || agoMs > recentMoveMs ? null : (
    <span className="block truncate text-xs font-normal text-note" data-testid="group-coordinator-moved">
      moved {formatAge(agoMs)} ago
    </span>
  );
}
