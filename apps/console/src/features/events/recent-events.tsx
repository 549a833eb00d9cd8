import { Link } from "@tanstack/react-router";
import type { LiveEvent } from "@vitrine/api";
import { useMemo } from "react";
import { usePointInTime } from "../../live/point-in-time.ts";
import { useEvents } from "../../live/selectors.ts";
import { Panel } from "../../ui/panel.tsx";
import { EventLine } from "./event-line.tsx";

interface RecentEventsProps {
  /** It should keep its identity between renders. */
  includes: (event: LiveEvent) => boolean;
  count: number;
  /** Says which events will appear. */
  empty: string;
}

/** The latest events of some kinds, up to the time that the page shows. */
export function RecentEvents({ includes, count, empty }: RecentEventsProps) {
  const events = useEvents();
  const untilMs = usePointInTime()?.ts ?? Infinity;
  const latest = useMemo(
    () =>
      events
        .filter(({ e, ts }) => ts <= untilMs && includes(e))
        .slice(-count)
        .toReversed(),
    [events, untilMs, includes, count],
  );
  return (
    <Panel
      title="Recent events"
      flush
      aside={
        <Link from="/c/$id" to="/c/$id/events" className="link text-xs">
          All events
        </Link>
      }
    >
      {latest.length === 0 ? (
        <p className="px-4 py-6 text-sm text-ink-3">No events yet. {empty}</p>
      ) : (
        <ol className="divide-y divide-line">
          {latest.map((event) => (
            <li key={`${event.next}-${event.seq}`}>
              <EventLine event={event} />
            </li>
          ))}
        </ol>
      )}
    </Panel>
  );
}
