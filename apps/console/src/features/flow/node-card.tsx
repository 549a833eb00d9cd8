import type { FlowNode } from "@vitrine/api";
import { memo } from "react";
import { formatRate } from "../../format/numbers.ts";
import { ResourceLink } from "../../shell/resource-link.tsx";
import { classNames } from "../../ui/class-names.ts";
import { ShortName } from "../../ui/short-name.tsx";
import { Status, toneText } from "../../ui/status.tsx";
import { briefProblemOf, KINDS, cardNameOf, nameOf, problemOf, statusOf } from "./flow-labels.tsx";
import { NODE_HEIGHT_PX, NODE_WIDTH_PX, type Point } from "./pipeline-layout.ts";

const FRAMES = {
  critical: "border-g-red bg-bad-soft ring-1 ring-g-red",
  warning: "border-g-orange bg-warn-soft ring-1 ring-g-orange",
  paused: "border-g-purple bg-note-soft ring-1 ring-g-purple",
  unknown: "border-dashed border-g-muted bg-raised",
} as const;

interface NodeCardProps {
  node: FlowNode;
  names: readonly string[];
  centre: Point;
  /** It is the focused resource, or matches the search. */
  isMarked: boolean;
  isTabStop: boolean;
  showsRate: boolean;
  onSelect: (id: string) => void;
}

/** A node of the graph. Its problem hangs below it, so that its size never changes. */
export const NodeCard = memo(function NodeCard({
  node,
  names,
  centre,
  isMarked,
  isTabStop,
  showsRate,
  onSelect,
}: NodeCardProps) {
  const { icon: Icon, label, tone } = KINDS[node.kind];
  const status = statusOf(node);
  const problem = problemOf(node);
  const isTopic = node.kind === "topic";
  const healthyFrame = node.paused
    ? FRAMES.paused
    : isTopic
      ? "border-g-blue/60 bg-accent-soft"
      : "border-g-muted/70 bg-surface";
  return (
    <li
      data-node={node.id}
      data-testid={`flow-node-${node.id}`}
      data-status={node.status}
      className="absolute"
      style={{ left: centre.x - NODE_WIDTH_PX / 2, top: centre.y - NODE_HEIGHT_PX / 2, width: NODE_WIDTH_PX }}
    >
      <button
        type="button"
        aria-haspopup="dialog"
        tabIndex={isTabStop ? 0 : -1}
        title={nameOf(node)}
        onClick={() => onSelect(node.id)}
        style={{ height: NODE_HEIGHT_PX }}
        className={classNames(
          "flex w-full scroll-m-14 flex-col justify-evenly border px-2.5 text-left shadow-[var(--shadow)] hover:border-accent",
          isTopic ? "rounded-2xl" : "rounded-md",
          node.status === "ok" ? healthyFrame : FRAMES[node.status],
          isMarked && "not-focus-visible:outline-5 not-focus-visible:outline-g-sky/45",
        )}
      >
        <span
          className={classNames("flex items-center gap-1.5 text-2xs font-medium whitespace-nowrap", toneText[tone])}
        >
          <Icon aria-hidden size={13} className="shrink-0" />
          {label}
          {showsRate && node.rate !== undefined && (
            <span className="live-value ml-auto font-normal text-ink-2">
              {formatRate(node.record_rate ?? node.rate)}
              {node.record_rate === undefined && " offsets"}/s
            </span>
          )}
        </span>
        <span className="text-xs leading-3.5 font-semibold wrap-anywhere">
          <ShortName name={cardNameOf(node)} among={names} />
        </span>
        {node.detail !== null && <span className="truncate text-2xs text-ink-2">{node.detail}</span>}
        {(problem !== null || node.paused) && (
          <Status soft tone={status.tone} className="absolute -top-3.5 right-1.5 h-5 border border-current">
            {status.label}
          </Status>
        )}
      </button>
      {problem !== null && (
        <ResourceLink
          resource={{ type: node.kind, name: node.name }}
          tabIndex={isTabStop ? 0 : -1}
          title={problem}
          className={classNames(
            "-mx-3 mt-0.5 line-clamp-2 h-8.5 text-center text-pretty text-2xs leading-4.25 font-medium wrap-anywhere underline",
            toneText[status.tone],
          )}
        >
          {briefProblemOf(node)}
        </ResourceLink>
      )}
    </li>
  );
});
