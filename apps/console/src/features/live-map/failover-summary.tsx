import { Link } from "@tanstack/react-router";
import { ADMINISTRATOR } from "../../access/permission.ts";
import { useDenial } from "../../access/use-access.ts";
import { plural } from "../../format/numbers.ts";
import { formatTime } from "../../format/time.ts";
import { useClusterInfo, useEvents } from "../../live/selectors.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { describeFailover } from "./failover-text.ts";

/** The server's summary of the latest broker failure or shutdown. */
export function FailoverSummary({ showsInternal }: { showsInternal: boolean }) {
  const { failover, process_control: hasControls } = useClusterInfo() ?? {};
  const zone = usePreference("zone");
  const isAdministrator = useDenial(ADMINISTRATOR) === null;
  return (
    <p
      role="status"
      className="flex flex-wrap items-baseline gap-x-2 text-sm sm:min-h-5"
      data-testid="live-map-departure"
    >
      {failover ? (
        <>
          <span className="text-xs text-ink-3 num">{formatTime(failover.since, zone)}</span>
          <span className="text-ink-2">{describeFailover(failover, showsInternal ? "all" : "user")}.</span>
          {failover.loss_topics > 0 ? (
            <Link from="/c/$id" to="/c/$id/events" search={{ type: "problem" }} className="text-bad underline">
              Since then, {plural(failover.loss_topics, "topic")} lost or may have lost records.
            </Link>
          ) : (
            <span className="text-ink-3">No loss was detected among writes with acks=all.</span>
          )}
          <DiscardedWrites sinceMs={failover.since} />
        </>
      ) : (
        isAdministrator &&
        hasControls && (
          <span className="text-ink-3 max-sm:hidden">
            Use the buttons above a column to kill, freeze or restart a broker, and watch partition leadership move.
          </span>
        )
      )}
    </p>
  );
}

/** A former leader discards its unreplicated writes only when it returns, which can be long after the failover. */
function DiscardedWrites({ sinceMs }: { sinceMs: number }) {
  const losses = useEvents().flatMap(({ ts, e }) =>
    e.type === "discard" && e.acknowledged > 0 && ts >= sinceMs ? e : [],
  );
  if (losses.length === 0) return null;
  return (
    <Link
      from="/c/$id"
      to="/c/$id/events"
      search={{ type: "discard" }}
      className="text-bad underline"
      data-testid="live-map-discarded"
    >
      Writes with acks=0 or acks=1 {losses.some(({ exact }) => exact) ? "were" : "may have been"} lost.
    </Link>
  );
}
