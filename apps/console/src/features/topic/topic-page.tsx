import { topicColumns, type TopicFields } from "@vitrine/api";
import { Link, useParams } from "@tanstack/react-router";
import { Boxes } from "lucide-react";
import { lazy, Suspense } from "react";
import { onTopic } from "../../access/permission.ts";
import { Permitted } from "../../access/permitted.tsx";
import { usePointInTime } from "../../live/point-in-time.ts";
import { useClusterInfo, useLiveView, useRow } from "../../live/selectors.ts";
import { curl } from "../../rest/curl.ts";
import { Breadcrumb } from "../../shell/breadcrumb.tsx";
import { Page } from "../../shell/page.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { Panel } from "../../ui/panel.tsx";
import { TabBar } from "../../ui/tab-bar.tsx";
import { useDelayedFlag } from "../../ui/use-delayed-flag.ts";
import { useViewState } from "../../url/use-search.ts";
import { NoHistory } from "../history/no-history.tsx";
import { PartitionView } from "../log/partition-view.tsx";
import { TopicLeaderImbalance } from "../reassign/leader-imbalance.tsx";
import { CompactionStats } from "./config/compaction-stats.tsx";
import { ConfigTab } from "./config/config-tab.tsx";
import { GroupsTab } from "./groups-tab.tsx";
import { MessagesTab } from "./messages/messages-tab.tsx";
import { DamagedReplicas } from "./partitions/damaged-replicas.tsx";
import { Leaderless } from "./partitions/leaderless.tsx";
import { ProduceTab } from "./produce/produce-tab.tsx";
import { TopicActions } from "./topic-actions.tsx";
import { TopicHeadline } from "./topic-headline.tsx";

const TopicCharts = lazy(() => import("../charts/topic-charts.tsx"));

interface TabProps {
  topic: string;
  /** Null while the topic is loading. */
  fields: TopicFields | null;
}

/** `liveOnlyData` names what a tab shows if that has no history. */
const TABS = [
  { id: "partitions", label: "Partitions", Content: PartitionsContent, liveOnlyData: null },
  { id: "messages", label: "Messages", Content: MessagesContent, liveOnlyData: "records" },
  { id: "produce", label: "Produce", Content: ProduceContent, liveOnlyData: "records" },
  { id: "groups", label: "Consumers", Content: GroupsTab, liveOnlyData: "consumer groups" },
  { id: "traffic", label: "Traffic", Content: TrafficContent, liveOnlyData: null },
  { id: "config", label: "Config", Content: ConfigContent, liveOnlyData: null },
] as const;

/** A new topic appears only with the next view update, so it is not reported as missing immediately. */
const ABSENT_AFTER_MS = 2_500;

/** A topic's page, with its headline, actions and tabs. */
export function TopicPage() {
  const { topic } = useParams({ from: "/c/$id/topics/$topic" });
  const isListLoaded = useLiveView("topics");
  useLiveView(`topic:${topic}`);
  const row = useRow("topics", topic);
  const fields = row === undefined ? null : topicColumns.fields(row);
  const [search, change] = useViewState();
  const { id: tab, Content, liveOnlyData } = TABS.find(({ id }) => id === search["tab"]) ?? TABS[0];
  const isHistorical = usePointInTime() !== null;

  if (useDelayedFlag(isListLoaded && fields === null, ABSENT_AFTER_MS)) return <AbsentTopic topic={topic} />;
  return (
    <Page
      documentTitle={topic}
      title={
        <Breadcrumb to="/c/$id/topics" list="Topics" name={topic} copyLabel="Copy topic name" testId="topic-name" />
      }
      actions={<TopicActions topic={topic} fields={fields} />}
    >
      <TopicHeadline fields={fields} isHiddenWhenNarrow={tab !== "partitions"} />
      <DamagedReplicas topic={topic} />
      <div>
        <TabBar
          label={`Topic ${topic}`}
          tabs={TABS}
          active={tab}
          onSelect={(next) =>
            change({
              ...(next === "partitions" ? { tab: undefined, find: undefined } : { tab: next }),
              record: undefined,
              partition: undefined,
            })
          }
        />
        <div role="tabpanel" id={`panel-${tab}`} aria-labelledby={`tab-${tab}`} className="pt-4">
          {isHistorical && liveOnlyData !== null ? (
            <NoHistory what={liveOnlyData} />
          ) : (
            <Content key={topic} topic={topic} fields={fields} />
          )}
        </div>
      </div>
    </Page>
  );
}

function AbsentTopic({ topic }: { topic: string }) {
  return (
    <Panel>
      <EmptyState
        icon={Boxes}
        title={`Topic ${topic} does not exist`}
        testId="no-topic"
        command={curl({ method: "PUT", path: `/topics/${topic}` })}
        action={
          <Link from="/c/$id" to="/c/$id/topics" className="link text-sm font-medium">
            All topics
          </Link>
        }
      >
        The topic was deleted or has not been created yet. This page updates as soon as it exists.
      </EmptyState>
    </Panel>
  );
}

function PartitionsContent({ topic, fields }: TabProps) {
  const isLive = usePointInTime() === null;
  const hasQuorum = useClusterInfo()?.quorum.has !== false;
  return (
    <div className="flex flex-col gap-3">
      <Leaderless topic={topic} />
      {fields !== null && <PartitionView key={fields.topic_id} topic={fields} />}
      {isLive && hasQuorum && <TopicLeaderImbalance topic={topic} />}
    </div>
  );
}

function MessagesContent({ topic, fields }: TabProps) {
  return (
    <Permitted requires={onTopic("READ", topic)} what="the records of this topic">
      <MessagesTab topic={topic} partitions={fields?.partitions ?? 1} />
    </Permitted>
  );
}

function ProduceContent({ topic, fields }: TabProps) {
  return <ProduceTab topic={topic} partitions={fields?.partitions ?? 1} />;
}

function TrafficContent({ topic }: TabProps) {
  return (
    <Suspense>
      <TopicCharts topic={topic} />
    </Suspense>
  );
}

function ConfigContent({ topic }: TabProps) {
  return (
    <>
      <CompactionStats topic={topic} />
      <Permitted requires={onTopic("DESCRIBE_CONFIGS", topic)} what="the configuration of this topic">
        <ConfigTab topic={topic} />
      </Permitted>
    </>
  );
}
