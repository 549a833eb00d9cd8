import { nodeColumns } from "@vitrine/api";
import { Link, useParams } from "@tanstack/react-router";
import { Server } from "lucide-react";
import { useState } from "react";
import { DESCRIBE_CLUSTER } from "../../access/permission.ts";
import { useDenial } from "../../access/use-access.ts";
import { plural } from "../../format/numbers.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import { useClusterInfo, useRowKeys, useRows } from "../../live/selectors.ts";
import { useBrokerIds } from "../../nodes/broker-ids.ts";
import { curl } from "../../rest/curl.ts";
import { Page } from "../../shell/page.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { HealthPending } from "../../ui/health-frame.tsx";
import { Notice } from "../../ui/notice.tsx";
import { Panel } from "../../ui/panel.tsx";
import { useViewState } from "../../url/use-search.ts";
import { ClusterLeaderImbalance } from "../reassign/leader-imbalance.tsx";
import { AddBrokerButton } from "../scaling/scaling-controls.tsx";
import { OutageButton } from "../faults/outage-buttons.tsx";
import { BrokerConfigPage } from "./broker-config-page.tsx";
import { NodeCard } from "./node-card.tsx";
import { ProcessDialog } from "./process-dialog.tsx";
import type { ProcessRequest } from "./process-dialog.tsx";
import { MixedReleases } from "./releases.tsx";

/** The Brokers page: state, load and process controls of every node. */
export function BrokersPage() {
  const keys = useRowKeys("cluster");
  const info = useClusterInfo();
  const { broker } = useParams({ strict: false });
  const [request, setRequest] = useState<ProcessRequest | null>(null);
  const brokers = useBrokerIds();
  const seesCluster = useDenial(DESCRIBE_CLUSTER) === null;
  const isLive = usePointInTime() === null;
  const [search] = useViewState();
  if (broker !== undefined && search["tab"] === "config") return <BrokerConfigPage broker={Number(broker)} />;
  const controllers = keys.filter((key) => !brokers.includes(key)).toSorted((a, b) => Number(a) - Number(b));
  return (
    <Page
      title="Brokers"
      actions={
        <>
          <OutageButton size="small" />
          <AddBrokerButton />
        </>
      }
      meta={
        info && (
          <span>
            {info.counts.brokers_online} of {plural(info.counts.brokers, "broker")} online
            {controllers.length > 0
              ? `, ${plural(controllers.length, "dedicated controller")}`
              : ", combined broker and controller roles"}
            <NotOnline />
          </span>
        )
      }
    >
      {!seesCluster && (
        <Notice tone="quiet" testId="partial-view">
          The counts cover only the topics that you can access. Broker metrics require DESCRIBE on the cluster.
        </Notice>
      )}
      {seesCluster && isLive && <MixedReleases />}
      <ClusterLeaderImbalance />
      {!info ? (
        <HealthPending>Waiting for the brokers.</HealthPending>
      ) : keys.length === 0 ? (
        <Panel>
          <EmptyState icon={Server} title="No brokers yet" command={curl({ method: "GET", path: "/brokers" })}>
            Brokers appear here as soon as they report to the gateway.
          </EmptyState>
        </Panel>
      ) : (
        <>
          <NodeList label="Brokers" nodes={brokers} focus={broker} onAction={setRequest} />
          {controllers.length > 0 && (
            <section aria-labelledby="controllers">
              <h2 id="controllers" className="mb-2 text-base font-semibold">
                Controllers
              </h2>
              <NodeList label="Controllers" nodes={controllers} focus={broker} onAction={setRequest} />
            </section>
          )}
        </>
      )}
      {request && <ProcessDialog request={request} onClose={() => setRequest(null)} />}
    </Page>
  );
}

/** Links to the cards of nodes that are not online, which may be far down the page. */
function NotOnline() {
  const nodes = useRows("cluster")
    .map((row) => nodeColumns.fields(row))
    .filter(({ state }) => state !== "online")
    .toSorted((a, b) => a.id - b.id);
  return nodes.map((node) => (
    <span key={node.id} className="whitespace-nowrap">
      {"; "}
      <Link
        from="/c/$id"
        to="/c/$id/brokers/$broker"
        params={{ broker: String(node.id) }}
        className="link font-medium"
        data-testid="not-online"
      >
        {node.roles.includes("broker") ? "broker" : "controller"} {node.id} is {node.state}
      </Link>
    </span>
  ));
}

function NodeList({
  label,
  nodes,
  focus,
  onAction,
}: {
  label: string;
  nodes: readonly string[];
  focus: string | undefined;
  onAction: (request: ProcessRequest) => void;
}) {
  return (
    <ul aria-label={label} className="grid gap-3 2xl:grid-cols-2">
      {nodes.map((key) => (
        <li key={key}>
          <NodeCard nodeKey={key} focused={focus === key} onAction={onAction} />
        </li>
      ))}
    </ul>
  );
}
