import type { FlowEdge } from "@vitrine/api";
import { formatCompact, formatRate } from "../../format/numbers.ts";
import { classNames } from "../../ui/class-names.ts";
import { isOffsetRate } from "./flow-labels.tsx";
import type { FlowIndex } from "./flow-index.ts";
import { type Box, type FlowLayout, pathWithin } from "./flow-layout.ts";
import { contains, overlaps } from "./use-viewport.ts";

/** In drawing order. */
const LINES = {
  idle: { colour: "text-g-muted", widthPx: 1.25, dashes: "none" },
  deadLetter: { colour: "text-g-purple", widthPx: 1.5, dashes: "4 5" },
  active: { colour: "text-g-blue", widthPx: 2.25, dashes: "none" },
  traced: { colour: "text-ink", widthPx: 2.5, dashes: "none" },
} as const;

interface FlowEdgesProps {
  flow: FlowIndex;
  layout: FlowLayout;
  drawn: Box;
  /** The node whose edges stand out. */
  traced: string | null;
}

/** The edges with their rates and lag. Screen readers get these from a node's details and from the table. */
export function FlowEdges({ flow, layout, drawn, traced }: FlowEdgesProps) {
  const visible = layout.edges.flatMap((placed, index) =>
    overlaps(drawn, placed.bounds) ? { placed, edge: flow.edges[index]! } : [],
  );
  const byLine = Map.groupBy(visible, ({ edge }): string => lineOf(edge, traced));
  return (
    <div aria-hidden className="pointer-events-none">
      <svg width={layout.widthPx} height={layout.heightPx} strokeLinecap="round">
        {Object.entries(LINES).map(([name, line]) => {
          const edges = byLine.get(name) ?? [];
          const path = pathWithin(
            edges.map(({ placed }) => placed.route),
            drawn,
          );
          const tips = edges.flatMap(({ placed }) => (contains(drawn, placed.route.at(-1)!) ? placed.arrowhead : []));
          return <Line key={name} line={line} path={path} arrowheads={[...new Set(tips)].join("")} />;
        })}
      </svg>
      {visible.map(({ placed: { label }, edge: { from, to, kind, rate, lag } }) => {
        if (label === null || !contains(drawn, label)) return null;
        const { problems, paused = false } = flow.nodes.get(to)!;
        const isStuck = lag !== 0 && (problems.length > 0 || paused);
        return (
          <div
            key={`${from}>${to}`}
            data-testid={`flow-edge-${from}>${to}`}
            style={{ left: label.x, top: label.y }}
            className="live-value absolute text-center text-2xs leading-3.5 num *:absolute *:-translate-x-1/2 *:rounded *:bg-ground *:px-0.5"
          >
            {rate !== null && (
              <span className={classNames("bottom-1", rate > 0 ? "font-semibold text-accent" : "text-ink-3")}>
                {formatRate(rate)}
                {isOffsetRate({ kind, to }) ? <span className="block font-normal"> offsets/s</span> : "/s"}
              </span>
            )}
            {lag !== null && (
              <span className={classNames("top-1", isStuck ? "font-semibold text-bad" : "text-ink-2")}>
                lag {formatCompact(lag)}
              </span>
            )}
          </div>
        );
      })}
    </div>
  );
}

function lineOf({ from, to, kind, rate }: FlowEdge, traced: string | null): keyof typeof LINES {
  if (kind === "dead_letter") return "deadLetter";
  if (from === traced || to === traced) return "traced";
  return (rate ?? 0) > 0 ? "active" : "idle";
}

function Line({
  line,
  path,
  arrowheads,
}: {
  line: (typeof LINES)[keyof typeof LINES];
  path: string;
  arrowheads: string;
}) {
  return (
    <g className={line.colour}>
      <path d={path} fill="none" stroke="currentColor" strokeWidth={line.widthPx} strokeDasharray={line.dashes} />
      <path d={arrowheads} fill="currentColor" />
    </g>
  );
}

const LEGEND = [
  [LINES.active, "Records, or committed offsets, per second"],
  [LINES.idle, "Idle or not measured"],
  [LINES.deadLetter, "Dead letters"],
] as const;

export function EdgeLegend() {
  return LEGEND.map(([line, text]) => (
    <span key={text} className="flex items-center gap-1.5">
      <svg aria-hidden width={28} height={10}>
        <Line line={line} path="M0,5H22" arrowheads="M28,5l-7,-4v8z" />
      </svg>
      {text}
    </span>
  ));
}
