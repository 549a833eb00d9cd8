import { nodeColumns } from "@vitrine/api";
import { Crown } from "lucide-react";
import { formatCompact, formatInteger } from "../../format/numbers.ts";
import { knownGroup } from "../../live/known.ts";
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
    <div className="@container min-w-0 py-2 pr-1 sm:pr-3" data-testid={`map-${name}`}>
      <div className="grid items-center gap-y-0.5 @min-[11rem]:grid-cols-[minmax(5.5rem,auto)_1fr]">
        <h3 className="col-span-full flex flex-wrap items-center gap-x-2 text-sm font-semibold @max-[8rem]:flex-col @max-[8rem]:items-start">
          <span>
            <span className="sr-only @min-[4rem]:not-sr-only">Broker </span>
            {broker}
          </span>
          {node !== null && (
            <span className="inline-flex min-w-0 text-2xs @min-[4rem]:text-xs">
              <NodeStateBadge state={node.state} testId={`${name}-state`} soft={false} />
            </span>
          )}
        </h3>
        <p className="flex items-center gap-1 text-xs text-ink-3" title="Partitions on this map that the broker leads">
          <Crown aria-hidden size={12} className="shrink-0 fill-current text-g-blue" />
          <span className="num" data-testid={`map-${name}-leads`}>
            {formatInteger(leads)}
          </span>
          <span className="@max-[5.5rem]:sr-only">{leads === 1 ? "leader" : "leaders"}</span>
        </p>
        {node !== null && (
          <NodeControls
            node={node}
            name={name}
            onAction={onAction}
            className="[&_button]:border-transparent [&_button:not(:hover)]:bg-transparent"
            isCompact
          />
        )}
      </div>
    </div>
  );
}

/** A group column's header. It subscribes to the group's view while it is mounted. */
export function GroupHeader({ group }: { group: string }) {
  useLiveView(`group:${group}`);
  const row = useRow("groups", group);
  const lag = row === undefined ? null : knownGroup(row).lag;
  return (
    <div className="flex min-w-0 flex-col px-1.5 pt-1.5 text-xs">
      <GroupLink group={group} className="link flex min-h-6 items-center font-medium wrap-anywhere" title={group}>
        <ShortName name={group} among={useRowKeys("groups")} />
      </GroupLink>
      <p className="truncate leading-6 text-ink-3">{lag === null ? "lag unknown" : `lag ${formatCompact(lag)}`}</p>
    </div>
  );
}
