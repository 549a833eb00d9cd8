import { useParams } from "@tanstack/react-router";
import type { QueueDetail } from "@vitrine/api";
import { ListTodo } from "lucide-react";
import { Fragment, lazy, Suspense } from "react";
import { useProblemList } from "../../live/selectors.ts";
import { curl } from "../../rest/curl.ts";
import { liveHttp } from "../../rest/http.ts";
import { Breadcrumb } from "../../shell/breadcrumb.tsx";
import { TopicLink } from "../../shell/links.tsx";
import { Page } from "../../shell/page.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { Notice } from "../../ui/notice.tsx";
import { Panel } from "../../ui/panel.tsx";
import { TabBar } from "../../ui/tab-bar.tsx";
import { useViewState } from "../../url/use-search.ts";
import { FlowLinks } from "../flow/flow-links.tsx";
import { problemsByName } from "../problems/health-summary.ts";
import { DeadJobs } from "./dead-jobs.tsx";
import { QueuePartitions, ShareConsumers } from "./detail-tables.tsx";
import { HttpWorkers } from "./http-workers.tsx";
import { OpenJobs } from "./open-jobs.tsx";
import { PolledContent } from "../../ui/polled-content.tsx";
import { QueueActions } from "./queue-actions.tsx";
import { queuePath, withMeasuredCounts, QUEUES_KEY } from "./queue-http.ts";
import { QueueSummaryPanel } from "./queue-summary.tsx";
import { statusOf, usePolled } from "../../rest/use-polled.ts";
import { WorkerCommands } from "./worker-commands.tsx";

const QueueCharts = lazy(() => import("./queue-charts.tsx"));

const TABS = [
  { id: "in_flight", label: "In flight" },
  { id: "waiting", label: "Waiting" },
  { id: "delayed", label: "Delayed" },
  { id: "dead", label: "Dead" },
  { id: "partitions", label: "Partitions" },
  { id: "workers", label: "Workers" },
] as const;

/** One queue: its counts, charts, jobs, partitions and share consumers. */
export function QueuePage() {
  const { queue } = useParams({ from: "/c/$id/queues/$queue" });
  const polled = usePolled([...QUEUES_KEY, "detail", queue], (signal) =>
    liveHttp.json<QueueDetail>("GET", queuePath(queue), { signal }).then(withMeasuredCounts),
  );
  const latest = polled.last?.data;
  return (
    <Page
      key={queue}
      title={
        <Breadcrumb to="/c/$id/queues" list="Queues" name={queue} copyLabel="Copy queue name" testId="queue-name" />
      }
      documentTitle={queue}
      meta={latest && <TopicLinks topics={latest.topics} />}
      actions={latest && <QueueActions detail={latest} />}
    >
      {statusOf(polled.error) === 404 ? (
        <Panel flush>
          <EmptyState
            icon={ListTodo}
            title="This queue does not exist"
            command={curl({ method: "PUT", path: queuePath(queue) })}
            testId="no-queue"
          />
        </Panel>
      ) : (
        <PolledContent polled={polled} testId="queue-error">
          {(detail, atMs) => (
            <>
              <ProblemNotices queue={queue} />
              <QueueSummaryPanel detail={detail} />
              <FlowLinks kind="queue" name={queue} />
              <Suspense fallback={<div className="h-[456px] md:h-[222px]" />}>
                <QueueCharts detail={detail} atMs={atMs} />
              </Suspense>
              <QueueTabs detail={detail} />
            </>
          )}
        </PolledContent>
      )}
    </Page>
  );
}

/** The counts alone do not distinguish a stalled or failing queue from a busy one. */
function ProblemNotices({ queue }: { queue: string }) {
  const problems = problemsByName(useProblemList(), "queue").get(queue) ?? [];
  return ["queue-stalled", "attempts-failing"]
    .flatMap((kind) => problems.find((problem) => problem.kind === kind) ?? [])
    .map(({ kind, title, next_step: nextStep }) => (
      <Notice key={kind} tone="warn" testId={kind}>
        {title}. {nextStep}
      </Notice>
    ));
}

function TopicLinks({ topics }: Pick<QueueDetail, "topics">) {
  return (
    <span className="wrap-anywhere">
      Share group
      {topics.map((topic, index) => (
        <Fragment key={topic}>
          {index === 0 ? " on " : ", "}
          <TopicLink topic={topic} className="link underline" />
        </Fragment>
      ))}
    </span>
  );
}

function QueueTabs({ detail }: { detail: QueueDetail }) {
  const [search, change] = useViewState();
  const { id: active } = TABS.find(({ id }) => id === search["tab"]) ?? TABS[0];
  return (
    <>
      <TabBar label="Queue details" tabs={TABS} active={active} onSelect={(tab) => change({ tab })} />
      <div key={active} role="tabpanel" id={`panel-${active}`} aria-labelledby={`tab-${active}`} className="min-h-48">
        {(active === "in_flight" || active === "waiting" || active === "delayed") && (
          <OpenJobs detail={detail} state={active} />
        )}
        {active === "dead" && <DeadJobs detail={detail} />}
        {active === "partitions" && <QueuePartitions partitions={detail.partitions} />}
        {active === "workers" && (
          <div className="flex flex-col gap-4">
            <HttpWorkers queue={detail.queue} />
            <ShareConsumers members={detail.members} />
            <Panel title="Process a job with curl">
              <div className="flex flex-col gap-3">
                <WorkerCommands queue={detail.queue} topic={detail.topics[0] ?? "TOPIC"} />
              </div>
            </Panel>
          </div>
        )}
      </div>
    </>
  );
}
