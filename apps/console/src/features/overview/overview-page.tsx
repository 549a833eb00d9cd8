import { type LiveEvent, topicColumns } from "@vitrine/api";
import { lazy, Suspense } from "react";
import { DESCRIBE_CLUSTER } from "../../access/permission.ts";
import { Permitted } from "../../access/permitted.tsx";
import { useDenial } from "../../access/use-access.ts";
import { plural } from "../../format/numbers.ts";
import { useClusterInfo, useLiveView, useRows } from "../../live/selectors.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import { Page } from "../../shell/page.tsx";
import { Choice } from "../../ui/choice.tsx";
import { Notice } from "../../ui/notice.tsx";
import { useViewState } from "../../url/use-search.ts";
import { DemoButton } from "../demo/demo-button.tsx";
import { isInternal } from "../events/event-attributes.ts";
import { RecentEvents } from "../events/recent-events.tsx";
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
        <Choice
          look="segments"
          label="View"
          name="view"
          value={view}
          options={VIEWS}
          onChange={(next) => change({ view: next }, { push: true })}
        />
      }
      isMetaInline
      meta={
        <div className="flex min-h-6 items-center justify-between gap-x-6 text-xs text-ink-3 max-lg:flex-wrap">
          {info && hasTopicList && (
            <span className="lg:shrink-0">
              Vitrine <span data-testid="version">{info.version}</span>, <TopicCounts />
            </span>
          )}
          {!isHistorical && <BootstrapAddress />}
        </div>
      }
    >
      <Suspense fallback={<Loading />}>{view === "map" ? <LiveMap /> : <Summary />}</Suspense>
    </Page>
  );
}

const isOfUsers = (event: LiveEvent) => !isInternal(event);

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
      {/* One placeholder for all that loads later. Each part alone would be an empty box, and move the others. */}
      <Suspense fallback={<Loading />}>
        <ClusterPicture actions={!isEmpty && !isHistorical && <DemoButton />} />
        {isEmpty && <FirstTopic />}
        <Permitted requires={DESCRIBE_CLUSTER} what="cluster metrics">
          <Charts />
        </Permitted>
        <RecentEvents
          includes={isOfUsers}
          count={10}
          empty="Leader elections and changes to ISRs, brokers and configs appear here."
        />
      </Suspense>
    </>
  );
}

function Loading() {
  return (
    <p role="status" className="py-16 text-center text-ink-3" data-testid="overview-loading">
      Loading the cluster.
    </p>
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
  return (
    <>
      {counts}
      {internal && (
        <span className="max-sm:hidden">
          , and {plural(internal.length, "internal topic")} with {partitions(internal)}
        </span>
      )}
    </>
  );
}
