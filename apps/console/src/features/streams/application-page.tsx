import { useParams } from "@tanstack/react-router";
import type { StreamsDetail } from "@vitrine/api";
import { Workflow } from "lucide-react";
import { formatBytes, formatInteger, formatRate } from "../../format/numbers.ts";
import { explain } from "../../rest/problem-error.ts";
import { Breadcrumb } from "../../shell/breadcrumb.tsx";
import { GroupLink } from "../../shell/links.tsx";
import { Page } from "../../shell/page.tsx";
import { classNames } from "../../ui/class-names.ts";
import { EmptyState } from "../../ui/empty-state.tsx";
import { Notice } from "../../ui/notice.tsx";
import { Stat, Panel } from "../../ui/panel.tsx";
import { useViewState } from "../../url/use-search.ts";
import { FlowLinks } from "../flow/flow-links.tsx";
import { ApplicationState } from "./application-state.tsx";
import { DropTable, instanceName, InstanceTable, TaskTable } from "./application-tables.tsx";
import { OperatorDrawer } from "./operator-drawer.tsx";
import { TopologyGraph } from "./topology-graph.tsx";
import { useStreams } from "./use-streams.ts";

/** One `vitrine/streams` application: its topology, dropped records, instances and tasks. */
export function ApplicationPage() {
  const { application } = useParams({ from: "/c/$id/streams/$application" });
  const { data, error } = useStreams<StreamsDetail>(`/streams/${encodeURIComponent(application)}`);
  return (
    <Page
      title={<Breadcrumb to="/c/$id/streams" list="Streams" name={application} />}
      documentTitle={application}
      actions={
        <GroupLink group={application} className="link font-medium">
          Consumer group
        </GroupLink>
      }
    >
      {error !== null && (
        <Notice tone="bad" testId="streams-error">
          {explain(error).text} {data !== undefined && "The values below are out of date."}
        </Notice>
      )}
      {data?.instances.length === 0 && (
        <Panel flush>
          <EmptyState icon={Workflow} title="No status reports">
            The topic {application}-streams-status has no valid report. Reports are deleted after about an hour. Start
            the application to see its topology.
          </EmptyState>
        </Panel>
      )}
      {data !== undefined && data.instances.length > 0 && <Application detail={data} isStale={error !== null} />}
    </Page>
  );
}

function Application({ detail, isStale }: { detail: StreamsDetail; isStale: boolean }) {
  const [search, change] = useViewState();
  const select = (operator: string) => change({ operator }, { push: true });
  const open = detail.subtopologies
    .flatMap(({ operators }) => operators)
    .find(({ name }) => name === search["operator"]);
  return (
    <div className={classNames("flex flex-col gap-4", isStale && "stale-values")}>
      <Panel>
        <dl className="grid grid-cols-3 gap-3 sm:grid-cols-6">
          <Stat label="State" testId="application-state">
            <ApplicationState state={detail.state} />
          </Stat>
          <Stat label="Live instances" testId="application-instances">
            {detail.live_instances}
          </Stat>
          <Stat label="Records/s" testId="application-rate" hint="Read from the input topics">
            {formatRate(detail.input_rate)}
          </Stat>
          <Stat label="Lag" testId="application-lag" hint="Unprocessed offsets of the input and repartition topics">
            {formatInteger(detail.lag)}
          </Stat>
          <Stat label="Dropped" testId="application-dropped">
            <span className={detail.dropped > 0 ? "text-warn" : ""}>{formatInteger(detail.dropped)}</span>
          </Stat>
          <Stat label="State size" hint="Including standby tasks">
            {formatBytes(detail.state_bytes)}
          </Stat>
        </dl>
      </Panel>
      {detail.instances.map(
        (instance) =>
          instance.last_error !== null && (
            <Notice key={instance.instance_id} tone={instance.state === "ERROR" ? "bad" : "warn"}>
              Last error of {instanceName(instance)}: {instance.last_error}
            </Notice>
          ),
      )}
      {detail.instances.some((instance) => instance.status === "live" && instance.has_other_topology) && (
        <Notice tone="warn">
          The instances run different topologies. This page shows the topology and tasks of the newest one.
        </Notice>
      )}
      <FlowLinks kind="streams" name={detail.application_id} />
      <Panel title="Topology" aside="Select an operator for details">
        <TopologyGraph topology={detail} selected={open?.name ?? null} onSelect={select} />
      </Panel>
      <DropTable detail={detail} onSelect={select} />
      <InstanceTable instances={detail.instances} />
      <TaskTable tasks={detail.tasks} instances={detail.instances} />
      {open && (
        <OperatorDrawer
          operator={open}
          repartitionTopics={detail.repartition_topics}
          onClose={() => change({ operator: undefined })}
        />
      )}
    </div>
  );
}
