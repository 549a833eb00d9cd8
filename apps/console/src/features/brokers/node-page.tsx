import { nodeColumns, type NodeFields } from "@vitrine/api";
import { Link } from "@tanstack/react-router";
import { Server } from "lucide-react";
import { useState } from "react";
import { DESCRIBE_CLUSTER } from "../../access/permission.ts";
import { useDenial } from "../../access/use-access.ts";
import { useWriteUnit } from "../../clusters/write-unit.tsx";
import { formatByteRate, formatBytes, formatInteger, formatRate, unknown } from "../../format/numbers.ts";
import { formatDuration } from "../../format/time.ts";
import { useDataState } from "../../live/data-state.ts";
import { byteRateOf } from "../../live/known.ts";
import { useQuorumReason } from "../../live/outage.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import type { NodeSeries } from "../../live/sampler.ts";
import { useClusterInfo, useProblemList, useRow, useServerSecond } from "../../live/selectors.ts";
import { RateSparkline } from "../../nodes/rate-sparkline.tsx";
import { processKind } from "../../rest/processes.ts";
import { Breadcrumb } from "../../shell/breadcrumb.tsx";
import { Page } from "../../shell/page.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { HeadlineFigure, HealthFrame, HealthPending } from "../../ui/health-frame.tsx";
import { Panel, Stat } from "../../ui/panel.tsx";
import { problemsByName } from "../problems/health-summary.ts";
import { ProblemItems } from "../problems/problem-items.tsx";
import { ScalingControls } from "../scaling/scaling-controls.tsx";
import { NodeActions } from "./node-actions.tsx";
import { hasNoProcess, LastSeen, StateDuration, useOwnLoad } from "./node-figures.tsx";
import { nodeName, useNodeTroubles } from "./node-trouble.ts";
import { ProcessDialog, type ProcessRequest } from "./process-dialog.tsx";
import { NodeRelease } from "./releases.tsx";
import { WritePath } from "./write-path.tsx";

interface NodeProps {
  node: NodeFields;
  /** The prefix of its test ids, such as `broker-2`. */
  name: string;
}

/** Everything about one broker or controller. The Brokers page shows only what tells the nodes apart. */
export function NodePage({ nodeKey }: { nodeKey: string }) {
  const row = useRow("cluster", nodeKey);
  const [request, setRequest] = useState<ProcessRequest | null>(null);
  if (row === undefined) return <AbsentNode nodeKey={nodeKey} />;
  const node = nodeColumns.fields(row);
  const name = `${processKind(node)}-${node.id}`;
  const isBroker = node.roles.includes("broker");
  return (
    <Page
      documentTitle={nodeName(node)}
      title={<Breadcrumb to="/c/$id/brokers" list="Brokers" name={nodeName(node)} />}
      actions={
        <>
          {isBroker && (
            <Link
              from="/c/$id"
              to="/c/$id/brokers/$broker"
              params={{ broker: nodeKey }}
              search={{ tab: "config" }}
              className="link px-1 text-xs leading-6 font-medium"
            >
              Configuration
            </Link>
          )}
          <ScalingControls node={node} />
          <NodeActions node={node} onAction={setRequest} />
        </>
      }
    >
      <Headline node={node} name={name} />
      {isBroker && <Traffic node={node} name={name} />}
      <Panel title="Details">
        <dl className="grid grid-cols-2 gap-x-4 gap-y-3 sm:grid-cols-3 lg:grid-cols-5">
          {isBroker && <BrokerStats node={node} name={name} />}
          <ProcessStats node={node} name={name} />
        </dl>
      </Panel>
      {request && <ProcessDialog request={request} onClose={() => setRequest(null)} />}
    </Page>
  );
}

function AbsentNode({ nodeKey }: { nodeKey: string }) {
  const isLoaded = useClusterInfo() !== null;
  const name = `Node ${nodeKey}`;
  return (
    <Page documentTitle={name} title={<Breadcrumb to="/c/$id/brokers" list="Brokers" name={name} />}>
      {isLoaded ? (
        <Panel>
          <EmptyState icon={Server} title={`The cluster has no node ${nodeKey}`} testId="no-node">
            It was removed, or has not registered yet. This page updates as soon as it does.
          </EmptyState>
        </Panel>
      ) : (
        <HealthPending>Waiting for the brokers.</HealthPending>
      )}
    </Page>
  );
}

function Headline({ node, name }: NodeProps) {
  const hasQuorum = useQuorumReason() === null;
  const trouble =
    useNodeTroubles().get(node.id) ??
    (hasQuorum ? undefined : { level: "critical" as const, title: `${nodeName(node)} has no controller quorum` });
  const { leaders, replicas } = useOwnLoad(node);
  const dataState = useDataState();
  const problems = problemsByName(useProblemList(), processKind(node)).get(String(node.id)) ?? [];
  const roles = node.roles.map((role) =>
    role === "controller" && node.active_controller ? "active controller" : role,
  );
  return (
    <HealthFrame
      label="Health"
      level={trouble?.level ?? "ok"}
      title={trouble?.title ?? `${nodeName(node)} is online`}
      detail={
        <>
          <span data-testid={`${name}-role`}>{roles.join(" and ")}</span>,{" "}
          <span data-testid={`${name}-state`}>{node.state}</span> <StateDuration node={node} />
        </>
      }
      figures={
        node.roles.includes("broker") && (
          <>
            <HeadlineFigure label="Leaders" testId={`${name}-leaders`}>
              {formatInteger(leaders)}
            </HeadlineFigure>
            <HeadlineFigure
              label="Replicas"
              testId={`${name}-replicas`}
              note={node.replicas > replicas ? `and ${formatInteger(node.replicas - replicas)} internal` : undefined}
            >
              {formatInteger(replicas)}
            </HeadlineFigure>
          </>
        )
      }
      testId="node-verdict"
    >
      {dataState !== "past" && <ProblemItems problems={problems} isOnResource />}
    </HealthFrame>
  );
}

function Traffic({ node, name }: NodeProps) {
  const writeUnit = useWriteUnit();
  const commitTime = node.commit_ms === null ? unknown : `${node.commit_ms.toFixed(1)} ms`;
  const rates: readonly (readonly [NodeSeries, label: string, value: string, testId: string, colour: string])[] = [
    ["in_msgs", `${writeUnit} in / s`, formatRate(node.in_msgs), "in-msgs", "var(--g-blue)"],
    ["in_bytes", "Bytes in", formatByteRate(byteRateOf(node)), "in-bytes", "var(--g-blue)"],
    ["out_bytes", "Bytes out", formatByteRate(node.out_bytes), "out-bytes", "var(--g-orange)"],
    ["commit_ms", "Commit time (fsync)", commitTime, "commit", "var(--g-purple)"],
  ];
  return (
    <Panel title="Traffic">
      <dl className="grid grid-cols-2 gap-x-8 gap-y-4 lg:grid-cols-4">
        {rates.map(([series, label, value, testId, colour]) => (
          <div key={series} className="min-w-0">
            <dt className="truncate text-xs text-ink-3">{label}</dt>
            <dd data-testid={`${name}-${testId}`} className="live-value mt-0.5 text-lg font-medium num">
              {value}
            </dd>
            <dd className="mt-1.5">
              <RateSparkline node={node.id} series={series} colour={colour} />
            </dd>
          </div>
        ))}
      </dl>
      {!hasNoProcess(node) && <WritePath node={node} name={name} />}
    </Panel>
  );
}

function BrokerStats({ node, name }: NodeProps) {
  const { urp } = useOwnLoad(node);
  return (
    <>
      <Stat
        label="Under-replicated"
        testId={`${name}-urp`}
        hint="Under-replicated partitions that have a replica on this broker"
      >
        {urp === 0 && node.urp > 0 ? `${formatInteger(node.urp)} internal` : formatInteger(urp)}
      </Stat>
      <Stat label="Disk used, free" testId={`${name}-disk`}>
        {formatBytes(node.disk_used)}, {formatBytes(node.disk_free)}
      </Stat>
      <Stat label="Not yet on disk" testId={`${name}-uncommitted`}>
        {formatBytes(hasNoProcess(node) ? null : node.uncommitted)}
      </Stat>
      <Stat label="Durability">{node.durability ?? unknown}</Stat>
      <Stat label="Broker epoch" testId={`${name}-epoch`} hint="Metadata log offset of the broker's registration">
        {node.epoch < 0 ? unknown : formatInteger(node.epoch)}
      </Stat>
      <Stat label="Ports" testId={`${name}-ports`}>
        Kafka {node.kafka_port || unknown}, HTTP {node.http_port || unknown}
      </Stat>
      {node.rack !== null && <Stat label="Rack">{node.rack}</Stat>}
    </>
  );
}

function ProcessStats({ node, name }: NodeProps) {
  const nowMs = useServerSecond();
  const isLive = usePointInTime() === null;
  const seesCluster = useDenial(DESCRIBE_CLUSTER) === null;
  // The last figures of a process that has exited describe nothing.
  const running = hasNoProcess(node) ? null : node;
  const { up_since: upSince = null, rss = null, cpu = null, connections = null, pid = null } = running ?? {};
  return (
    <>
      {node.peer_port > 0 && <Stat label="Peer port">{node.peer_port}</Stat>}
      <Stat label="Uptime" testId={`${name}-uptime`}>
        {upSince === null ? unknown : formatDuration(Math.max(0, nowMs - upSince))}
      </Stat>
      <Stat label="Memory">{formatBytes(rss)}</Stat>
      <Stat label="CPU">{cpu === null ? unknown : `${Math.round(cpu)} %`}</Stat>
      <Stat label="Connections">{formatInteger(connections)}</Stat>
      {isLive && seesCluster && (
        <>
          <Stat label="Process ID" testId={`${name}-pid`}>
            {running === null ? "no process" : (pid ?? unknown)}
          </Stat>
          <Stat label="Release" testId={`${name}-release`}>
            <NodeRelease id={node.id} />
          </Stat>
        </>
      )}
      {isLive && (
        <Stat label="Contact">
          <LastSeen node={node.id} testId={`${name}-heard`} />
        </Stat>
      )}
    </>
  );
}
