import { nodeColumns } from "@vitrine/api";
import type { NodeFields } from "@vitrine/api";
import { Link } from "@tanstack/react-router";
import { Crown } from "lucide-react";
import { memo, useEffect, useRef } from "react";
import { useWriteUnit } from "../../clusters/write-unit.tsx";
import { DESCRIBE_CLUSTER } from "../../access/permission.ts";
import { useDenial } from "../../access/use-access.ts";
import { formatByteRate, formatBytes, formatInteger, formatRate, plural, unknown } from "../../format/numbers.ts";
import { formatAge, formatDuration } from "../../format/time.ts";
import { useClusterInfo, useNodeAge, useRow } from "../../live/selectors.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import { serverNow } from "../../live/clock.ts";
import { NodeStateBadge } from "../../nodes/node-state.tsx";
import { RateSparkline } from "../../nodes/rate-sparkline.tsx";
import type { NodeSeries } from "../../live/sampler.ts";
import { useClusterId } from "../../shell/cluster-id.ts";
import { ChangedMark } from "../../ui/table/changed-mark.tsx";
import { classNames } from "../../ui/class-names.ts";
import { Stat } from "../../ui/panel.tsx";
import { Tag } from "../../ui/status.tsx";
import { ScalingControls } from "../scaling/scaling-controls.tsx";
import { NodeControls } from "./node-controls.tsx";
import type { ProcessRequest } from "./process-dialog.tsx";
import { WritePath } from "./write-path.tsx";
import { NodeRelease } from "./releases.tsx";

/** One node's state, roles, partitions, rates and process controls. */
export const NodeCard = memo(function NodeCard({
  nodeKey,
  focused,
  onAction,
}: {
  nodeKey: string;
  focused: boolean;
  onAction: (request: ProcessRequest) => void;
}) {
  const writeUnit = useWriteUnit();
  const id = useClusterId();
  const row = useRow("cluster", nodeKey);
  const seesCluster = useDenial(DESCRIBE_CLUSTER) === null;
  const isHistorical = usePointInTime() !== null;
  const ref = useRef<HTMLElement>(null);
  useEffect(() => {
    if (focused) ref.current?.scrollIntoView({ block: "center" });
  }, [focused]);
  if (!row) return null;
  const node = nodeColumns.fields(row);
  const isBroker = node.roles.includes("broker");
  const name = `${isBroker ? "broker" : "controller"}-${node.id}`;
  const gone = node.state === "down" || node.state === "stopped";
  return (
    <article
      ref={ref}
      aria-label={`${isBroker ? "Broker" : "Controller"} ${node.id}`}
      data-testid={name}
      className={classNames("panel min-w-0", "border-l-4", focused && "outline-2 outline-accent", edgeOf(node.state))}
    >
      <header className="flex flex-wrap items-center gap-x-2.5 gap-y-2 rounded-t-lg border-b border-line bg-surface px-4 py-2">
        <h3 className="text-base font-semibold">
          {isBroker ? "Broker" : "Controller"} {node.id}
        </h3>
        <NodeStateBadge state={node.state} testId={`${name}-state`} />
        <span className="text-xs text-ink-3">
          <Since since={node.state_since} />
        </span>
        <span className="flex flex-wrap gap-1" data-testid={`${name}-role`}>
          {node.roles.map((role) => (
            <Tag key={role}>{role}</Tag>
          ))}
          {node.active_controller && (
            <Tag tone="accent" testId={`${name}-active-controller`}>
              <Crown aria-hidden size={11} />
              active controller
            </Tag>
          )}
        </span>
        <ChangedMark view="cluster" row={nodeKey} />
        {isBroker && (
          <Link
            to="/c/$id/brokers/$broker"
            params={{ id, broker: nodeKey }}
            search={{ tab: "config" }}
            className="link ml-auto text-xs font-medium"
          >
            Configuration
          </Link>
        )}
        {isBroker && node.replicas > 0 && (
          <Link
            to="/c/$id/reassignments"
            params={{ id }}
            search={{ goal: "empty", broker: nodeKey }}
            className="link text-xs font-medium"
            data-testid={`${name}-empty`}
          >
            Drain broker
          </Link>
        )}
        <NodeControls node={node} name={name} onAction={onAction} {...(isBroker ? {} : { className: "ml-auto" })} />
        <ScalingControls node={node} />
      </header>
      <div className="rounded-b-lg bg-surface px-4 pt-3 pb-2.5">
        {isBroker && (
          <>
            <dl className="grid grid-cols-2 gap-x-4 gap-y-3 sm:grid-cols-3 lg:grid-cols-6">
              <BrokerStats node={node} name={name} />
              <Stat label="Uptime" testId={`${name}-uptime`}>
                {node.up_since === null || gone ? unknown : formatDuration(serverNow() - node.up_since)}
              </Stat>
            </dl>
            <div className="mt-3 grid grid-cols-2 gap-x-4 gap-y-2 border-t border-line pt-2.5 lg:grid-cols-4">
              <Rate
                node={node}
                series="in_msgs"
                label={`${writeUnit} in / s`}
                value={formatRate(node.in_msgs)}
                testId={`${name}-in-msgs`}
              />
              <Rate
                node={node}
                series="in_bytes"
                label="Bytes in"
                value={formatByteRate(node.in_bytes)}
                testId={`${name}-in-bytes`}
              />
              <Rate
                node={node}
                series="out_bytes"
                label="Bytes out"
                value={formatByteRate(node.out_bytes)}
                testId={`${name}-out-bytes`}
                colour="var(--g-orange)"
              />
              <Rate
                node={node}
                series="commit_ms"
                label="Commit time (fsync)"
                value={node.commit_ms === null ? unknown : `${node.commit_ms.toFixed(1)} ms`}
                testId={`${name}-commit`}
                colour="var(--g-purple)"
              />
            </div>
            {!gone && <WritePath node={node} name={name} />}
          </>
        )}
        <p
          className={classNames(
            "flex flex-wrap gap-x-4 gap-y-0.5 text-xs text-ink-3 num",
            isBroker && "mt-2.5 border-t border-line pt-2",
          )}
        >
          {!isHistorical && (
            <>
              {seesCluster && (
                <span data-testid={`${name}-pid`}>{node.pid === null || gone ? "no process" : `pid ${node.pid}`}</span>
              )}
              {seesCluster && <NodeRelease id={node.id} testId={`${name}-release`} />}
              <span data-testid={`${name}-heard`}>
                <LastSeen node={node.id} />
              </span>
            </>
          )}
          {!gone && node.rss !== null && (
            <span>{`${formatBytes(node.rss)} memory${node.cpu === null ? "" : `, ${Math.round(node.cpu)} % CPU`}`}</span>
          )}
          {!gone && node.connections !== null && <span>{plural(node.connections, "connection")}</span>}
          {!gone && node.uncommitted !== null && (
            <span data-testid={`${name}-uncommitted`}>{formatBytes(node.uncommitted)} not yet on disk</span>
          )}
          {isBroker && (
            <span
              data-testid={`${name}-ports`}
            >{`Kafka ${node.kafka_port || unknown}, HTTP ${node.http_port || unknown}`}</span>
          )}
          {node.peer_port > 0 && <span>{`peer port ${node.peer_port}`}</span>}
          {node.rack !== null && <span>{`rack ${node.rack}`}</span>}
          {node.durability !== null && node.durability !== "fsync" && (
            <span className="font-medium text-warn">{`durability: ${node.durability}`}</span>
          )}
        </p>
      </div>
    </article>
  );
});

/** The card's left border shows the node's state. */
function edgeOf(state: NodeFields["state"]): string {
  switch (state) {
    case "online":
      return "border-l-g-green";
    case "down":
      return "border-l-g-red";
    case "frozen":
    case "isolated":
      return "border-l-g-purple";
    case "stopped":
      return "border-l-g-muted";
    case "fenced":
    case "starting":
    case "stopping":
      return "border-l-g-orange";
  }
}

function BrokerStats({ node, name }: { node: NodeFields; name: string }) {
  const internal = useClusterInfo()?.internal_load?.find(({ id }) => id === node.id);
  const own = (count: "leaders" | "replicas" | "urp") => Math.max(0, node[count] - (internal?.[count] ?? 0));
  return (
    <>
      <Stat label="Broker epoch" testId={`${name}-epoch`} hint="Metadata log offset of the broker's registration">
        {node.epoch < 0 ? unknown : formatInteger(node.epoch)}
      </Stat>
      <Stat label="Leaders" testId={`${name}-leaders`}>
        {formatInteger(own("leaders"))}
      </Stat>
      <Stat label="Replicas" testId={`${name}-replicas`}>
        {formatInteger(own("replicas"))}
        {internal !== undefined && internal.replicas > 0 && (
          <span className="text-xs font-normal text-ink-3"> and {formatInteger(internal.replicas)} internal</span>
        )}
      </Stat>
      <Stat
        label="Under-replicated"
        testId={`${name}-urp`}
        hint="Under-replicated partitions that have a replica on this broker"
      >
        <span className={node.urp > 0 ? "text-warn" : ""}>
          {own("urp") === 0 && node.urp > 0 ? `${formatInteger(node.urp)} internal` : formatInteger(own("urp"))}
        </span>
      </Stat>
      <Stat label="Disk used, free" testId={`${name}-disk`}>
        {node.disk_used === null
          ? unknown
          : `${formatBytes(node.disk_used)}${node.disk_free === null ? "" : `, ${formatBytes(node.disk_free)}`}`}
      </Stat>
    </>
  );
}

function Rate({
  node,
  series,
  label,
  value,
  testId,
  colour,
}: {
  node: NodeFields;
  series: NodeSeries;
  label: string;
  value: string;
  testId: string;
  colour?: string;
}) {
  return (
    <div className="min-w-0">
      <p className="truncate text-xs text-ink-3">{label}</p>
      <p className="mt-0.5 flex items-center justify-between gap-2">
        <span data-testid={testId} className="live-value text-sm font-medium whitespace-nowrap num">
          {value}
        </span>
        <RateSparkline node={node.id} series={series} colour={colour} />
      </p>
    </div>
  );
}

function Since({ since }: { since: number | null }) {
  return since === null ? null : <>for {formatDuration(serverNow() - since)}</>;
}

/** Time since the gateway's last contact with the node. */
function LastSeen({ node }: { node: number }) {
  const age = useNodeAge(node);
  return age === null ? (
    <>not seen yet</>
  ) : (
    <span className={age > 3_000 ? "font-medium text-bad" : ""}>last seen {formatAge(age)} ago</span>
  );
}
