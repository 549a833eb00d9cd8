import { groupColumns, nodeColumns } from "@vitrine/api";
import { Crown } from "lucide-react";
import { formatCompact, formatInteger } from "../../format/numbers.ts";
import { useLiveView, useRow, useRowKeys } from "../../live/selectors.ts";
import { NodeStateBadge } from "../../nodes/node-state.tsx";
import { GroupLink } from "../../shell/links.tsx";
import { ShortName } from "../../ui/short-name.tsx";
import { NodeControls } from "../brokers/node-controls.tsx";
import type { ProcessRequest } from "../brokers/process-dialog.tsx";

/** A broker column's header: state, leader count and process controls. */
export function BrokerHeader({
  broker,
  leads,
  onAction,
}: {
  broker: number;
  leads: number;
  onAction: (request: ProcessRequest) => void;
}) {
  const row = useRow("cluster", String(broker));
  const node = row === undefined ? null : nodeColumns.fields(row);
  const name = `broker-${broker}`;
  return (
    <div className="@container flex min-w-0 flex-col gap-1 px-0.5 py-2 sm:px-1.5" data-testid={`map-${name}`}>
      <h3 className="flex flex-wrap items-center gap-x-2 text-sm font-semibold">
        <span>
          <span className="sr-only @min-[7rem]:not-sr-only">Broker </span>
          {broker}
        </span>
        {node !== null && (
          <span className="inline-flex min-w-0 text-2xs @min-[5.5rem]:text-sm">
            <NodeStateBadge state={node.state} testId={`${name}-state`} soft={false} />
          </span>
        )}
      </h3>
      <p className="flex items-center gap-1 text-xs text-ink-2" title="Partitions on this map that the broker leads">
        <Crown aria-hidden size={12} className="shrink-0 text-g-orange" />
        <span className="num" data-testid={`map-${name}-leads`}>
          {formatInteger(leads)}
        </span>
        <span className="sr-only">{leads === 1 ? "leader" : "leaders"}</span>
      </p>
      {node !== null && <NodeControls node={node} name={name} onAction={onAction} isCompact />}
    </div>
  );
}

/** A group column's header. It subscribes to the group's view while it is mounted. */
export function GroupHeader({ group }: { group: string }) {
  useLiveView(`group:${group}`);
  const row = useRow("groups", group);
  const lag = row === undefined ? null : groupColumns.get(row, "lag");
  return (
    <div className="flex min-w-0 flex-col gap-1 px-1.5 py-2 text-xs">
      <GroupLink group={group} className="link min-h-6 font-medium wrap-anywhere" title={group}>
        <ShortName name={group} among={useRowKeys("groups")} />
      </GroupLink>
      <p className="truncate text-ink-3">{lag === null ? "lag unknown" : `lag ${formatCompact(lag)}`}</p>
    </div>
  );
}
