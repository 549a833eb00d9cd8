import { nodeColumns, type NodeFields } from "@vitrine/api";
import { Link } from "@tanstack/react-router";
import { ChevronRight, Crown } from "lucide-react";
import { useWriteUnit } from "../../clusters/write-unit.tsx";
import { formatBytes, formatInteger, formatRate } from "../../format/numbers.ts";
import { usePointInTime } from "../../live/point-in-time.ts";
import { useRow } from "../../live/selectors.ts";
import { NodeStateBadge } from "../../nodes/node-state.tsx";
import { RateSparkline } from "../../nodes/rate-sparkline.tsx";
import { processKind } from "../../rest/processes.ts";
import { classNames } from "../../ui/class-names.ts";
import { Stat } from "../../ui/panel.tsx";
import { Tag, toneSoft } from "../../ui/status.tsx";
import { ChangedMark } from "../../ui/table/changed-mark.tsx";
import { levelTones } from "../problems/health-summary.ts";
import { ScalingControls } from "../scaling/scaling-controls.tsx";
import { NodeActions } from "./node-actions.tsx";
import { hasNoProcess, LastSeen, StateDuration, useOwnLoad } from "./node-figures.tsx";
import { nodeName, type NodeTrouble } from "./node-trouble.ts";
import type { ProcessRequest } from "./process-dialog.tsx";

interface NodeCardProps {
  nodeKey: string;
  trouble: NodeTrouble | undefined;
  onAction: (request: ProcessRequest) => void;
}

/** A node's state and its share of the load. A healthy card is plain, so that one in trouble stands out. */
export function NodeCard({ nodeKey, trouble, onAction }: NodeCardProps) {
  const row = useRow("cluster", nodeKey);
  if (!row) return null;
  const node = nodeColumns.fields(row);
  const name = `${processKind(node)}-${node.id}`;
  return (
    <article
      aria-label={nodeName(node)}
      data-testid={name}
      className={classNames(
        "panel flex h-full min-w-0 flex-col gap-2.5 px-4 py-3 text-ink transition-colors duration-500 sm:gap-4 sm:py-4",
        hasNoProcess(node) && "powered-off",
        trouble !== undefined && "border-g-red ring-1 ring-g-red",
      )}
    >
      <header className="grid grid-cols-[minmax(0,1fr)_auto] items-center gap-x-2 gap-y-1">
        <h3 className="text-base font-semibold">
          <Link
            from="/c/$id"
            to="/c/$id/brokers/$broker"
            params={{ broker: nodeKey }}
            className="inline-flex min-h-6 items-center gap-0.5 hover:underline"
            data-testid={`${name}-open`}
          >
            {nodeName(node)}
            <ChevronRight aria-hidden size={15} className="text-ink-3" />
          </Link>
        </h3>
        <NodeActions node={node} onAction={onAction} />
        <StateLine node={node} name={name} />
      </header>
      {trouble !== undefined && node.state === "online" && (
        <p
          className={`rounded-md px-2.5 py-1.5 font-medium ${toneSoft[levelTones[trouble.level]]}`}
          data-testid={`${name}-trouble`}
        >
          {trouble.title}
        </p>
      )}
      {node.roles.includes("broker") && <Load node={node} name={name} />}
      <ScalingControls node={node} />
    </article>
  );
}

function StateLine({ node, name }: { node: NodeFields; name: string }) {
  const isLive = usePointInTime() === null;
  return (
    <p className="col-span-2 flex flex-wrap items-center gap-x-2 gap-y-1 text-xs text-ink-3 num">
      <NodeStateBadge state={node.state} testId={`${name}-state`} />
      <span>
        <StateDuration node={node} />
      </span>
      {isLive && !hasNoProcess(node) && <LastSeen node={node.id} testId={`${name}-heard`} onlyIfSilent />}
      {node.active_controller && (
        <Tag tone="accent" testId={`${name}-active-controller`}>
          <Crown aria-hidden size={11} />
          active controller
        </Tag>
      )}
      {node.durability !== null && node.durability !== "fsync" && <Tag tone="warn">durability: {node.durability}</Tag>}
      <ChangedMark view="cluster" row={String(node.id)} />
    </p>
  );
}

function Load({ node, name }: { node: NodeFields; name: string }) {
  const writeUnit = useWriteUnit();
  const { leaders, replicas } = useOwnLoad(node);
  return (
    <dl className="grid grid-cols-[1fr_1fr_1.3fr_1.5fr] gap-x-3 gap-y-4 sm:grid-cols-3">
      <Stat label="Leaders" testId={`${name}-leaders`}>
        {formatInteger(leaders)}
      </Stat>
      <Stat label="Replicas" testId={`${name}-replicas`}>
        {formatInteger(replicas)}
      </Stat>
      <Stat label="Disk used" testId={`${name}-disk`}>
        {formatBytes(node.disk_used)}
      </Stat>
      <div className="min-w-0 sm:col-span-3 sm:border-t sm:border-line sm:pt-3">
        <dt className="truncate text-xs text-ink-3">{writeUnit} in / s</dt>
        <dd data-testid={`${name}-in-msgs`} className="live-value mt-0.5 font-medium num sm:text-lg">
          {formatRate(node.in_msgs)}
        </dd>
        <dd className="mt-1.5 max-sm:hidden">
          <RateSparkline node={node.id} series="in_msgs" />
        </dd>
      </div>
    </dl>
  );
}
