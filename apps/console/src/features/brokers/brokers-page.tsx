import type { ClusterInfo, LiveEvent } from "@vitrine/api";
import { Link, useParams } from "@tanstack/react-router";
import { Server } from "lucide-react";
import { useState } from "react";
import { DESCRIBE_CLUSTER } from "../../access/permission.ts";
import { useDenial } from "../../access/use-access.ts";
import { plural } from "../../format/numbers.ts";
import { useDataState } from "../../live/data-state.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import { useClusterInfo, useRowKeys } from "../../live/selectors.ts";
import { useBrokerIds } from "../../nodes/broker-ids.ts";
import { curl } from "../../rest/curl.ts";
import { Page } from "../../shell/page.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { HealthFrame, HealthPending } from "../../ui/health-frame.tsx";
import { Notice } from "../../ui/notice.tsx";
import { Panel } from "../../ui/panel.tsx";
import { useViewState } from "../../url/use-search.ts";
import { RecentEvents } from "../events/recent-events.tsx";
import { OutageButton } from "../faults/outage-buttons.tsx";
import { levelRanks, withoutDurations } from "../problems/health-summary.ts";
import { ClusterLeaderImbalance } from "../reassign/leader-imbalance.tsx";
import { AddBrokerButton } from "../scaling/scaling-controls.tsx";
import { BrokerConfigPage } from "./broker-config-page.tsx";
import { NodeCard } from "./node-card.tsx";
import { NodePage } from "./node-page.tsx";
import { type NodeTrouble, useNodeTroubles } from "./node-trouble.ts";
import { ProcessDialog, type ProcessRequest } from "./process-dialog.tsx";
import { MixedReleases } from "./releases.tsx";

/** More titles would push the cards off the screen. */
const TROUBLES_NAMED = 3;

/** A start is left out, because no event follows it when a cluster starts, and it would read as the current state. */
function isOfNode(event: LiveEvent): boolean {
  return event.type === "process" ? event.state !== "starting" : event.type === "broker" || event.type === "controller";
}

/** The pages under `/brokers`: all nodes, one node, or one broker's configuration. */
export function BrokersPage() {
  const { broker } = useParams({ strict: false });
  const [search] = useViewState();
  if (broker === undefined) return <AllNodesPage />;
  return search["tab"] === "config" ? <BrokerConfigPage broker={Number(broker)} /> : <NodePage nodeKey={broker} />;
}

function AllNodesPage() {
  const info = useClusterInfo();
  const seesCluster = useDenial(DESCRIBE_CLUSTER) === null;
  const isLive = usePointInTime() === null;
  return (
    <Page
      title="Brokers"
      actions={
        <>
          <OutageButton size="small" />
          <AddBrokerButton />
        </>
      }
    >
      {!seesCluster && (
        <Notice tone="quiet" testId="partial-view">
          The counts cover only the topics that you can access. Broker metrics require DESCRIBE on the cluster.
        </Notice>
      )}
      {seesCluster && isLive && <MixedReleases />}
      {info === null ? <HealthPending>Waiting for the brokers.</HealthPending> : <Nodes info={info} />}
      <ClusterLeaderImbalance />
      {info !== null && (
        <RecentEvents includes={isOfNode} count={5} empty="Brokers that stop, are fenced or return appear here." />
      )}
    </Page>
  );
}

function Nodes({ info }: { info: ClusterInfo }) {
  const keys = useRowKeys("cluster");
  const brokers = useBrokerIds();
  const troubles = useNodeTroubles();
  const [request, setRequest] = useState<ProcessRequest | null>(null);
  const controllers = keys.filter((key) => !brokers.includes(key)).toSorted((a, b) => Number(a) - Number(b));
  if (keys.length === 0)
    return (
      <Panel>
        <EmptyState icon={Server} title="No brokers yet" command={curl({ method: "GET", path: "/brokers" })}>
          Brokers appear here as soon as they report to the gateway.
        </EmptyState>
      </Panel>
    );
  const cards = (label: string, nodes: readonly string[]) => (
    <ul aria-label={label} className="grid grid-cols-[repeat(auto-fill,minmax(min(100%,18.5rem),1fr))] gap-3">
      {nodes.map((key) => (
        <li key={key}>
          <NodeCard nodeKey={key} trouble={troubles.get(Number(key))} onAction={setRequest} />
        </li>
      ))}
    </ul>
  );
  return (
    <>
      <Headline info={info} troubles={troubles} dedicatedControllers={controllers.length} />
      {cards("Brokers", brokers)}
      {controllers.length > 0 && (
        <section aria-labelledby="controllers">
          <h2 id="controllers" className="mb-2 text-base font-semibold">
            Controllers
          </h2>
          {cards("Controllers", controllers)}
        </section>
      )}
      {request && <ProcessDialog request={request} onClose={() => setRequest(null)} />}
    </>
  );
}

interface HeadlineProps {
  info: ClusterInfo;
  troubles: ReadonlyMap<number, NodeTrouble>;
  dedicatedControllers: number;
}

/** Answers the page's question: which broker is in trouble? */
function Headline({ info: { counts, verdict }, troubles, dedicatedControllers }: HeadlineProps) {
  const frame = { label: "Health", testId: "brokers-verdict" };
  if (useDataState() === "stale")
    return <HealthFrame {...frame} level="unknown" title="Unknown" detail="No recent updates from the gateway" />;
  const worstFirst = [...troubles].toSorted(([, a], [, b]) => levelRanks[b.level] - levelRanks[a.level]);
  const roles =
    dedicatedControllers > 0
      ? plural(dedicatedControllers, "dedicated controller")
      : "combined broker and controller roles";
  // The nodes can all be online while clients cannot reach them, or while they cannot elect a controller.
  const shared = verdict.causes.find(({ kind }) => kind === "outage" || kind === "no-quorum");
  const online = `${counts.brokers_online} of ${plural(counts.brokers, "broker")} online`;
  const worst = worstFirst[0]?.[1];
  return (
    <HealthFrame
      {...frame}
      level={shared?.level ?? worst?.level ?? "ok"}
      title={worst === undefined ? online : <TroubleLinks troubles={worstFirst} />}
      detail={shared ? withoutDurations(shared.text) : worst === undefined ? roles : `${online}, ${roles}`}
    />
  );
}

/** A node's card may be far down the page, so each title links to the node. */
function TroubleLinks({ troubles }: { troubles: readonly (readonly [id: number, NodeTrouble])[] }) {
  return (
    <>
      {troubles.slice(0, TROUBLES_NAMED).map(([id, { title }]) => (
        <Link
          key={id}
          from="/c/$id"
          to="/c/$id/brokers/$broker"
          params={{ broker: String(id) }}
          className="block w-fit hover:underline"
          data-testid="node-in-trouble"
        >
          {title}
        </Link>
      ))}
      {troubles.length > TROUBLES_NAMED && `and ${plural(troubles.length - TROUBLES_NAMED, "more node")}`}
    </>
  );
}
