import type { ProblemEvent, ViewEvent } from "@vitrine/api";
import { describeEvent, topicOf } from "@vitrine/api";
import { Link } from "@tanstack/react-router";
import { formatDateTime } from "../../format/time.ts";
import { usePreference } from "../../prefs/preferences.ts";
import { curl } from "../../rest/curl.ts";
import { useHistory } from "../../rest/use-history.ts";
import { useClusterId } from "../../shell/cluster-id.ts";
import { GroupLink, TopicLink } from "../../shell/links.tsx";
import { CommandLine, CopyButton } from "../../ui/command-line.tsx";
import { Drawer } from "../../ui/dialog.tsx";
import { useProblemList } from "../../live/selectors.ts";
import { ProblemItems } from "../problems/problem-items.tsx";
import { problemLink } from "../problems/problem-link.ts";
import { pointAfter } from "../history/after-event.ts";
import { typeLabels } from "./event-attributes.ts";

/** Details of one event, with its cursor and link. */
export function EventDrawer({ event, onClose }: { event: ViewEvent | undefined; onClose: () => void }) {
  const zone = usePreference("zone");
  const history = useHistory();
  if (event === undefined)
    return (
      <Drawer onClose={onClose} title="This event is no longer loaded">
        <p className="text-sm text-ink-2">
          The console holds the last 5,000 events. The cluster's event stream goes back further:
        </p>
        <div className="mt-3">
          <CommandLine
            command={curl({
              method: "GET",
              path: "/cluster/events?from=earliest",
              headers: { Accept: "text/event-stream" },
              streams: true,
            })}
          />
        </div>
      </Drawer>
    );
  const topic = topicOf(event.e);
  const point = history && pointAfter(event, history);
  return (
    <Drawer
      onClose={onClose}
      title={typeLabels[event.e.type]}
      description={describeEvent(event.e)}
      testId="event-drawer"
    >
      <dl className="grid grid-cols-[7rem_1fr] gap-x-3 gap-y-1.5 text-sm">
        <dt className="text-ink-3">Time</dt>
        <dd className="mono">{formatDateTime(event.ts, zone)}</dd>
        {point !== null && (
          <>
            <dt className="text-ink-3">Cluster</dt>
            <dd>
              <Link from="/c/$id" to="/c/$id" search={{ at: point.at }} className="link" data-testid="event-moment">
                View the cluster {point.showsEffect ? "just after" : "at the time of"} this event
              </Link>
            </dd>
          </>
        )}
        <dt className="text-ink-3">Cursor</dt>
        <dd className="flex items-center gap-1">
          <code className="mono break-all">{event.next}</code>
          <CopyButton text={event.next} label="Copy cursor" />
        </dd>
        {topic !== null && (
          <>
            <dt className="text-ink-3">Topic</dt>
            <dd>
              <TopicLink topic={topic} className="link" />
            </dd>
          </>
        )}
        {event.e.type === "group" && (
          <>
            <dt className="text-ink-3">Group</dt>
            <dd>
              <GroupLink group={event.e.group} className="link" />
            </dd>
          </>
        )}
      </dl>
      {event.e.type === "problem" && <CurrentProblem event={event.e} />}
      <h3 className="mt-5 mb-1 text-xs font-medium text-ink-3">All fields</h3>
      <pre className="overflow-x-auto rounded-md border border-line bg-ground p-3 text-xs leading-5">
        {JSON.stringify(event.e, null, 2)}
      </pre>
      <div className="mt-4 flex items-center gap-2 text-sm">
        <span className="text-ink-2">Link to this event</span>
        <CopyButton text={location.href} label="Copy link" />
      </div>
    </Drawer>
  );
}

/** The problem with its evidence while it is listed, and afterwards a link to its resource. */
function CurrentProblem({ event }: { event: ProblemEvent }) {
  const { label, route } = problemLink(event, useClusterId());
  const current = useProblemList()?.problems.find(({ id }) => id === event.id);
  if (current !== undefined && event.change === "raised") return <ProblemItems problems={[current]} />;
  return (
    <Link {...route} className="link mt-3 inline-block text-sm wrap-anywhere" data-testid="problem-link">
      Open {label}
    </Link>
  );
}
