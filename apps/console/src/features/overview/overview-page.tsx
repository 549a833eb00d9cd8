import { topicColumns } from "@vitrine/api";
import { Link } from "@tanstack/react-router";
import { lazy, Suspense, useMemo } from "react";
import { DESCRIBE_CLUSTER } from "../../access/permission.ts";
import { Permitted } from "../../access/permitted.tsx";
import { useDenial } from "../../access/use-access.ts";
import { plural } from "../../format/numbers.ts";
import { useClusterInfo, useEvents, useLiveView, useRows } from "../../live/selectors.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import { Page } from "../../shell/page.tsx";
import { Choice } from "../../ui/choice.tsx";
import { Notice } from "../../ui/notice.tsx";
import { Panel } from "../../ui/panel.tsx";
import { useViewState } from "../../url/use-search.ts";
import { DemoButton } from "../demo/demo-button.tsx";
import { isInternal } from "../events/event-attributes.ts";
import { EventLine } from "../events/event-line.tsx";
import { isHidden, useUserTopics } from "../topics/hidden-topics.ts";
import { BootstrapAddress } from "./bootstrap-address.tsx";
import { FirstTopic } from "./first-topic.tsx";
import { HealthPanel } from "./health-panel.tsx";

const ClusterPicture = lazy(() => import("../cluster-picture/cluster-picture.tsx"));
const Charts = lazy(() => import("./charts.tsx"));
const LiveMap = lazy(() => import("../live-map/live-map.tsx"));

const VIEWS = [
  ["", "Summary"],
  ["map", "Live map"],
] as const;

/** The Overview page: a summary of the cluster, or the map of all its partitions. */
export function OverviewPage() {
  const [search, change] = useViewState();
  const view = search["view"] === "map" ? "map" : "";
  const info = useClusterInfo();
  const isHistorical = usePointInTime() !== null;
  const hasTopicList = useLiveView("topics");
  return (
    <Page
      title="Overview"
      actions={
        <>
          {!isHistorical && <BootstrapAddress />}
          <Choice
            look="segments"
            label="View"
            name="view"
            value={view}
            options={VIEWS}
            onChange={(next) => change({ view: next }, { push: true })}
          />
        </>
      }
      meta={
        info &&
        hasTopicList && (
          <span>
            Vitrine <span data-testid="version">{info.version}</span>, <TopicCounts />
          </span>
        )
      }
    >
      <Suspense>{view === "map" ? <LiveMap /> : <Summary />}</Suspense>
    </Page>
  );
}

function Summary() {
  const seesCluster = useDenial(DESCRIBE_CLUSTER) === null;
  useLiveView(seesCluster ? "metrics" : null);
  const isHistorical = usePointInTime() !== null;
  const hasTopicList = useLiveView("topics");
  const isEmpty = useUserTopics().length === 0 && hasTopicList && !isHistorical;
  return (
    <>
      {!seesCluster && (
        <Notice tone="quiet" testId="partial-view">
          The health status and the counts cover only the topics and groups that you can access.
        </Notice>
      )}
      <HealthPanel />
      <Suspense fallback={<div className="panel h-64" />}>
        <ClusterPicture actions={!isEmpty && !isHistorical && <DemoButton />} />
      </Suspense>
      {isEmpty && <FirstTopic />}
      <Suspense
        fallback={
          <div className="grid gap-3 md:grid-cols-2">
            {[0, 1].map((at) => (
              <div key={at} className="panel h-[230px]" />
            ))}
          </div>
        }
      >
        <Permitted requires={DESCRIBE_CLUSTER} what="cluster metrics">
          <Charts />
        </Permitted>
      </Suspense>
      <Panel
        title="Recent events"
        flush
        aside={
          <Link from="/c/$id" to="/c/$id/events" className="link text-xs">
            All events
          </Link>
        }
      >
        <LastEvents />
      </Panel>
    </>
  );
}

function TopicCounts() {
  const all = useRows("topics");
  const { user = [], internal } = Object.groupBy(all, (row) =>
    isHidden(topicColumns.get(row, "name")) ? "internal" : "user",
  );
  const partitions = (rows: typeof all) =>
    plural(
      rows.reduce((sum, row) => sum + topicColumns.get(row, "partitions"), 0),
      "partition",
    );
  const counts = `${plural(user.length, "topic")}, ${partitions(user)}`;
  return internal ? `${counts}, and ${plural(internal.length, "internal topic")} with ${partitions(internal)}` : counts;
}

const shown = 10;

function LastEvents() {
  const events = useEvents();
  const untilMs = usePointInTime()?.ts ?? Infinity;
  const last = useMemo(
    () =>
      events
        .filter(({ e, ts }) => ts <= untilMs && !isInternal(e))
        .slice(-shown)
        .toReversed(),
    [events, untilMs],
  );
  if (last.length === 0)
    return (
      <p className="px-4 py-6 text-sm text-ink-3">
        No events yet. Leader elections and changes to ISRs, brokers and configs appear here.
      </p>
    );
  return (
    <ol className="divide-y divide-line">
      {last.map((event) => (
        <li key={`${event.next}-${event.seq}`}>
          <EventLine event={event} />
        </li>
      ))}
    </ol>
  );
}
