import type { ViewEvent } from "@vitrine/api";
import { describeEvent } from "@vitrine/api";
import { useMemo, useRef } from "react";
import { formatDuration, formatTime } from "../../format/time.ts";
import { eventKey } from "../../live/event-log.ts";
import { useRowKeys } from "../../live/selectors.ts";
import { usePreference } from "../../prefs/preferences.ts";
import type { Tone } from "../../ui/status.tsx";
import { useWidth } from "../../ui/use-width.ts";
import { mergeMarkers } from "./timeline-markers.ts";
import { toneOf } from "./event-attributes.ts";

const rowHeight = 26;
const labelWidth = 76;
const footHeight = 20;
const drawnMax = 2_000; // older events appear only in the list
const minSpanMs = 60_000;
const spanLabelPx = 220; // a narrower chart has no room for the duration label
const clusterPx = 26; // closer markers are merged

const toneColour: Record<Tone, string> = {
  good: "var(--g-green)",
  warn: "var(--g-orange)",
  bad: "var(--g-red)",
  note: "var(--g-purple)",
  quiet: "var(--g-muted)",
  accent: "var(--g-blue)",
};

/** A timeline chart with one row per node. Screen readers use the list below it. */
export function EventTimeline({
  events,
  selected,
  onSelect,
}: {
  events: readonly ViewEvent[];
  selected: string | null;
  onSelect: (event: ViewEvent) => void;
}) {
  const zone = usePreference("zone");
  const nodes = useRowKeys("cluster");
  const boxRef = useRef<HTMLDivElement>(null);
  const width = useWidth(boxRef, 800);
  const drawn = useMemo(() => events.slice(-drawnMax), [events]);
  const rows = useMemo(() => ["cluster", ...nodes.toSorted((a, b) => Number(a) - Number(b))], [nodes]);
  const last = drawn.at(-1)?.ts ?? 1;
  const span = Math.max(minSpanMs, last - (drawn[0]?.ts ?? 0));
  const first = last - span;
  const inner = Math.max(50, width - labelWidth - 48);
  const marks = useMemo(
    () => mergeMarkers(drawn, { x: (ts) => labelWidth + 12 + ((ts - first) / span) * inner, clusterPx }),
    [drawn, first, span, inner],
  );
  const height = rows.length * rowHeight + footHeight;
  return (
    <div ref={boxRef} className="overflow-hidden">
      <svg aria-hidden width={width} height={height} className="block">
        {rows.map((row, at) => (
          <g key={row}>
            {at > 0 && <line x1={0} x2={width} y1={at * rowHeight} y2={at * rowHeight} stroke="var(--line)" />}
            <text x={14} y={at * rowHeight + rowHeight / 2 + 4} fontSize={11} fill="var(--ink-3)">
              {row === "cluster" ? "cluster" : `node ${row}`}
            </text>
          </g>
        ))}
        {marks.map(({ event, row, x, count }) => {
          const at = rows.indexOf(row);
          if (at < 0) return null;
          const id = eventKey(event);
          return (
            <g
              key={`${id}-${row}`}
              transform={`translate(${x.toFixed(1)} ${at * rowHeight + rowHeight / 2})`}
              onClick={() => onSelect(event)}
              className="cursor-pointer"
            >
              <title>{`${formatTime(event.ts, zone)}  ${describeEvent(event.e)}${count > 1 ? `, and ${count - 1} more` : ""}`}</title>
              <rect x={-7} y={-12} width={14} height={24} fill="transparent" />
              {id === selected && <circle r={9} fill="none" stroke="var(--ink)" strokeWidth={1.5} />}
              <Mark event={event} row={row} />
              {count > 1 && (
                <text y={3.5} x={8} fontSize={10} fontWeight={600} fill="var(--ink-2)">
                  {count}
                </text>
              )}
            </g>
          );
        })}
        <g fontSize={10} fill="var(--ink-3)">
          <text x={labelWidth + 12} y={height - 6}>
            {formatTime(first, zone)}
          </text>
          {inner >= spanLabelPx && (
            <text x={labelWidth + 12 + inner / 2} y={height - 6} textAnchor="middle">
              {formatDuration(span)}
            </text>
          )}
          <text x={labelWidth + 12 + inner} y={height - 6} textAnchor="end">
            {formatTime(last, zone)}
          </text>
        </g>
      </svg>
    </div>
  );
}

/**
 * The shape shows the event type. Crown: leadership gained (hollow: lost). Triangle up or down: joined or left the ISR.
 * Square: process. Diamond: controller. Circle: other.
 */
function Mark({ event: { e }, row }: { event: ViewEvent; row: string }) {
  const fill = toneColour[toneOf(e)];
  if (e.type === "leader") {
    const gained = String(e.leader) === row;
    return (
      <path
        d="M-5 4V-4L-2.2 -0.5L0 -5L2.2 -0.5L5 -4V4Z"
        fill={gained ? fill : "var(--surface)"}
        stroke={gained ? fill : "var(--g-muted)"}
      />
    );
  }
  if (e.type === "isr") {
    const joined = e.added.map(String).includes(row);
    return (
      <path d={joined ? "M-5 4L0 -5L5 4Z" : "M-5 -4L0 5L5 -4Z"} fill={joined ? "var(--g-green)" : "var(--g-orange)"} />
    );
  }
  if (e.type === "process") return <rect x={-4} y={-4} width={8} height={8} fill={fill} />;
  if (e.type === "controller") return <path d="M0 -6L6 0L0 6L-6 0Z" fill={fill} />;
  return <circle r={4} fill={fill} />;
}
