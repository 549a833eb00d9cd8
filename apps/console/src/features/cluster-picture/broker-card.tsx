import { nodeColumns } from "@vitrine/api";
import type { ReactNode } from "react";
import { useClusterInfo, useRow } from "../../live/selectors.ts";
import { NodeStateBadge } from "../../nodes/node-state.tsx";
import { ResourceLink } from "../../shell/resource-link.tsx";
import { classNames } from "../../ui/class-names.ts";
import { NodeControls } from "../brokers/node-controls.tsx";
import { recoveryAction } from "../brokers/process-actions.ts";
import type { ProcessRequest } from "../brokers/process-dialog.tsx";
import { ScalingControls } from "../scaling/scaling-controls.tsx";

interface BrokerCardProps {
  broker: number;
  /** Its column in the parent's grid, from 1. */
  column: number;
  isCompact: boolean;
  onAction: (request: ProcessRequest) => void;
  /** One element for each row of the parent's grid below the header. */
  children: ReactNode;
}

/** A broker with its state and process controls. It spans all rows, so a topic is at the same height in every card. */
export function BrokerCard({ broker, column, isCompact, onAction, children }: BrokerCardProps) {
  const row = useRow("cluster", String(broker));
  const hasControls = useClusterInfo()?.process_control === true;
  if (row === undefined) return null;
  const node = nodeColumns.fields(row);
  const name = `broker-${broker}`;
  const isOff = node.state === "down" || node.state === "stopped";
  return (
    <section
      aria-label={`Broker ${broker}`}
      data-testid={`picture-${name}`}
      data-state={node.state}
      style={{ gridColumn: column }}
      className={classNames(
        "row-span-full grid min-w-0 grid-rows-subgrid rounded-lg border bg-surface text-ink shadow-(--shadow) transition-colors duration-500",
        isOff
          ? "powered-off border-transparent"
          : node.state === "online"
            ? "border-line-strong"
            : "border-dashed border-g-orange",
      )}
    >
      <header className={classNames("flex min-w-0 flex-col gap-1.5 py-2", isCompact ? "px-1.5" : "px-2")}>
        <div className="flex flex-wrap items-center justify-between gap-x-2">
          <h3 className="text-sm leading-6 font-semibold">
            <ResourceLink resource={{ type: "broker", name: String(broker) }} className="hover:underline">
              Broker {broker}
            </ResourceLink>
          </h3>
          <span className={classNames("flex text-xs", isCompact && "w-full")}>
            <NodeStateBadge state={node.state} testId={`${name}-state`} soft={false} />
          </span>
        </div>
        {hasControls && (
          <NodeControls
            node={node}
            name={name}
            onAction={onAction}
            actions={["kill", recoveryAction(node.state) ?? "restart"]}
            isCompact={isCompact}
          />
        )}
        <ScalingControls node={node} />
      </header>
      {children}
    </section>
  );
}
