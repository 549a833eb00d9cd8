import { topicColumns } from "@vitrine/api";
import { Link, useNavigate, useParams } from "@tanstack/react-router";
import { Boxes, Eraser, FileUp, Plus, Shuffle, SquareTerminal, Trash2 } from "lucide-react";
import { lazy, Suspense, useState } from "react";
import { useWriteUnit } from "../../clusters/write-unit.tsx";
import { ADMINISTRATOR, onTopic, onTopicOrCluster } from "../../access/permission.ts";
import { Permitted } from "../../access/permitted.tsx";
import { Breadcrumb } from "../../shell/breadcrumb.tsx";
import { useDelayedFlag } from "../../ui/use-delayed-flag.ts";
import { formatByteRate, formatBytes, formatInteger, formatRate, plural } from "../../format/numbers.ts";
import { useClusterInfo, useLiveView, useRow } from "../../live/selectors.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import { curl } from "../../rest/curl.ts";
import { Page } from "../../shell/page.tsx";
import { Button, ActionButton } from "../../ui/button.tsx";
import { classNames } from "../../ui/class-names.ts";
import { EmptyState } from "../../ui/empty-state.tsx";
import { Stat, Panel } from "../../ui/panel.tsx";
import { TabBar } from "../../ui/tab-bar.tsx";
import { oneOf } from "../../url/search.ts";
import { useViewState } from "../../url/use-search.ts";
import { TopicLeaderImbalance } from "../reassign/leader-imbalance.tsx";
import { NoHistory } from "../history/no-history.tsx";
import { topicQuerySearch } from "../sql/topic-query.ts";
import { IsrState } from "../topics/isr-state.tsx";
import { FlowLinks } from "../flow/flow-links.tsx";
import { QuorumNotice } from "../live-map/quorum-notice.tsx";
import { PartitionView } from "../log/partition-view.tsx";
import { AddPartitionsDialog } from "./partitions/add-partitions-dialog.tsx";
import { CompactionStats } from "./config/compaction-stats.tsx";
import { ConfigTab } from "./config/config-tab.tsx";
import { LastWritten } from "../topics/last-written.tsx";
import { DamagedReplicas } from "./partitions/damaged-replicas.tsx";
import { DeleteRecordsDialog } from "./messages/delete-records-dialog.tsx";
import { DeleteTopicDialog } from "./delete-topic-dialog.tsx";
import { GroupsTab } from "./groups-tab.tsx";
import { Leaderless } from "./partitions/leaderless.tsx";
import { MessagesTab } from "./messages/messages-tab.tsx";
import { ProduceTab } from "./produce/produce-tab.tsx";
import { TopicProblems } from "./topic-problems.tsx";

const ImportDialog = lazy(() => import("../import/import-dialog.tsx"));
const TopicCharts = lazy(() => import("../charts/topic-charts.tsx"));

const tabs = [
  { id: "partitions", label: "Partitions" },
  { id: "messages", label: "Messages" },
  { id: "produce", label: "Produce" },
  { id: "groups", label: "Consumers" },
  { id: "traffic", label: "Traffic" },
  { id: "config", label: "Config" },
] as const;

/** Tabs that are unavailable in historical views, with the name of their data. */
const liveOnlyTabs: ReadonlyMap<string, string> = new Map([
  ["messages", "records"],
  ["produce", "records"],
  ["groups", "consumer groups"],
]);

/** A new topic appears only with the next view update, so it is not reported as missing immediately. */
const absentAfterMs = 2_500;

type DialogName = "add-partitions" | "delete-records" | "delete-topic";

/** A topic's page, with its summary, actions and tabs. */
export function TopicPage() {
  const writeUnit = useWriteUnit();
  const { topic } = useParams({ from: "/c/$id/topics/$topic" });
  const navigate = useNavigate({ from: "/c/$id" });
  const ready = useLiveView("topics");
  useLiveView(`topic:${topic}`);
  const row = useRow("topics", topic);
  const info = useClusterInfo();
  const [search, change] = useViewState();
  const [dialog, setDialog] = useState<DialogName | null>(null);
  const tab = oneOf(search["tab"], ["partitions", "messages", "produce", "groups", "traffic", "config"]);
  const isHistorical = usePointInTime() !== null;
  const fields = row === undefined ? null : topicColumns.fields(row);
  const noQuorum =
    info !== null && !info.quorum.has ? "No controller quorum: metadata cannot change until a majority is back." : null;
  const internal = fields?.internal === true ? "Internal topics are managed by the cluster." : null;

  if (useDelayedFlag(ready && fields === null, absentAfterMs))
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
  return (
    <Page
      documentTitle={topic}
      title={
        <Breadcrumb to="/c/$id/topics" list="Topics" name={topic} copyLabel="Copy topic name" testId="topic-name" />
      }
      actions={
        <>
          <Button
            size="small"
            icon={<SquareTerminal aria-hidden size={13} />}
            onClick={() => void navigate({ to: "/c/$id/sql", search: topicQuerySearch(topic) })}
            requires={onTopic("READ", topic)}
            data-testid="query-with-sql"
          >
            <span className="max-sm:sr-only">Query with SQL</span>
          </Button>
          <ActionButton
            icon={<FileUp aria-hidden size={13} />}
            onClick={() => change({ import: "1" })}
            disabledReason={internal}
            requires={onTopic("WRITE", topic)}
            data-testid="import"
          >
            <span className="max-sm:sr-only">Import file</span>
          </ActionButton>
          <ActionButton
            icon={<Plus aria-hidden size={13} />}
            onClick={() => setDialog("add-partitions")}
            disabledReason={noQuorum ?? internal}
            requires={onTopic("ALTER", topic)}
            data-testid="add-partitions"
          >
            <span className="max-sm:sr-only">Add partitions</span>
          </ActionButton>
          <Button
            size="small"
            icon={<Shuffle aria-hidden size={13} />}
            onClick={() => void navigate({ to: "/c/$id/reassignments", search: { topic } })}
            requires={ADMINISTRATOR}
            data-testid="reassign-topic-link"
          >
            <span className="max-sm:sr-only">Reassign</span>
          </Button>
          <ActionButton
            icon={<Eraser aria-hidden size={13} />}
            onClick={() => setDialog("delete-records")}
            disabledReason={internal}
            requires={onTopic("DELETE", topic)}
            data-testid="delete-records"
          >
            <span className="max-sm:sr-only">Delete records</span>
          </ActionButton>
          <ActionButton
            icon={<Trash2 aria-hidden size={13} className="text-bad" />}
            onClick={() => setDialog("delete-topic")}
            disabledReason={noQuorum ?? internal}
            requires={onTopicOrCluster("DELETE", topic)}
            data-testid="delete-topic"
          >
            <span className="max-sm:sr-only">Delete topic</span>
          </ActionButton>
        </>
      }
    >
      {/* On narrow screens, only the Partitions tab has room for the summary. */}
      <section aria-label="Summary" className={classNames("panel px-4 py-3", tab !== "partitions" && "max-sm:hidden")}>
        <dl className="grid grid-cols-4 gap-x-4 gap-y-3 xl:grid-cols-[minmax(10.5rem,1.6fr)_repeat(8,minmax(0,1fr))]">
          <div className="min-w-0 max-sm:col-span-2">
            <dt className="text-xs text-ink-3">Replicas</dt>
            <dd className="mt-0.5 truncate text-sm">
              {fields ? <IsrState topic={fields} testId="topic-isr-state" /> : "\u2013"}
            </dd>
          </div>
          <Stat label="Partitions" testId="topic-partitions">
            {formatInteger(fields?.partitions)}
          </Stat>
          <Stat label="Replication" hint="Replication factor" testId="topic-rf">
            {formatInteger(fields?.rf)}
          </Stat>
          <Stat
            label="Min ISR"
            hint="min.insync.replicas: the in-sync replicas required to accept a write with acks=all"
            testId="topic-min-isr"
          >
            {formatInteger(fields?.min_isr)}
          </Stat>
          <Stat label="Offsets" testId="topic-records" hint="Offsets between log start and high watermark">
            {formatInteger(fields?.records)}
          </Stat>
          <Stat label="Size" testId="topic-size">
            {formatBytes(fields?.size)}
          </Stat>
          <Stat label={`${writeUnit} / s`} testId="topic-in-msgs">
            {formatRate(fields?.in_msgs)}
          </Stat>
          <Stat label="Bytes in" testId="topic-in-bytes" isWide>
            {formatByteRate(fields?.in_bytes)}
          </Stat>
          <Stat label="Last written" testId="topic-last-written" isWide>
            <LastWritten ms={fields?.write_ts ?? null} />
          </Stat>
        </dl>
        <CompactionStats topic={topic} />
        {!isHistorical && <TopicProblems topic={topic} />}
        {!isHistorical && <FlowLinks kind="topic" name={topic} className="mt-2 -mb-2 border-t border-line pt-1" />}
      </section>
      <QuorumNotice />
      <DamagedReplicas topic={topic} />
      <div>
        <TabBar
          label={`Topic ${topic}`}
          tabs={tabs}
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
          {isHistorical && liveOnlyTabs.has(tab) && <NoHistory what={liveOnlyTabs.get(tab) ?? ""} />}
          {tab === "partitions" && (
            <div className="flex flex-col gap-3">
              <Leaderless topic={topic} />
              {fields !== null && <PartitionView key={`${topic} ${fields.topic_id}`} topic={fields} />}
              {!isHistorical && noQuorum === null && <TopicLeaderImbalance topic={topic} />}
            </div>
          )}
          {!isHistorical && tab === "messages" && (
            <Permitted requires={onTopic("READ", topic)} what="the records of this topic">
              <MessagesTab key={topic} topic={topic} partitions={fields?.partitions ?? 1} />
            </Permitted>
          )}
          {!isHistorical && tab === "produce" && (
            <ProduceTab key={topic} topic={topic} partitions={fields?.partitions ?? 1} />
          )}
          {!isHistorical && tab === "groups" && <GroupsTab topic={topic} />}
          {tab === "traffic" && (
            <Suspense fallback={null}>
              <TopicCharts topic={topic} />
            </Suspense>
          )}
          {tab === "config" && (
            <Permitted requires={onTopic("DESCRIBE_CONFIGS", topic)} what="the configuration of this topic">
              <ConfigTab topic={topic} />
            </Permitted>
          )}
        </div>
      </div>
      {search["import"] === "1" && !isHistorical && internal === null && (
        <Suspense fallback={null}>
          <ImportDialog
            key={topic}
            topic={topic}
            onClose={() => change({ import: undefined })}
            onShowRecords={() => change({ import: undefined, tab: "messages" })}
          />
        </Suspense>
      )}
      {dialog === "add-partitions" && (
        <AddPartitionsDialog topic={topic} present={fields?.partitions ?? 1} onClose={() => setDialog(null)} />
      )}
      {dialog === "delete-records" && <DeleteRecordsDialog topic={topic} onClose={() => setDialog(null)} />}
      {dialog === "delete-topic" && (
        <DeleteTopicDialog
          topic={topic}
          what={`Up to ${plural(fields?.records ?? 0, "record")} in ${plural(fields?.partitions ?? 0, "partition")}`}
          onClose={() => setDialog(null)}
        />
      )}
    </Page>
  );
}
