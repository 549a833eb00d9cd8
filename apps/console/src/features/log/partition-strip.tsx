import { ChevronFirst, ChevronLast, Route, X } from "lucide-react";
import { useEffect, useRef, useState } from "react";
import { useIsAttached } from "../../clusters/use-clusters.ts";
import { Button } from "../../ui/button.tsx";
import { classNames } from "../../ui/class-names.ts";
import { Status } from "../../ui/status.tsx";
import { TraceProgress } from "../partition/trace-progress.tsx";
import { useTrace } from "../partition/use-trace.ts";
import { type Anchor, LATEST } from "./anchor.ts";
import { ItemCard } from "./item-card.tsx";
import type { KeyHues } from "./key-style.ts";
import { StripEnds } from "./strip-ends.tsx";
import { StripGroups } from "./strip-groups.tsx";
import { type Move, StripItemsList } from "./strip-items-list.tsx";
import { type Look, lookOf } from "./strip-items.ts";
import { StripReplicas } from "./strip-replicas.tsx";
import type { TopicGroups } from "./use-group-positions.ts";
import { useOnScreen } from "./use-on-screen.ts";
import { useStrip } from "./use-strip.ts";

/** Records stop moving for this long after the user points at one, so that it can be clicked. */
const STILL_MS = 1_500;
const NARROW_PX = 560;

interface Props {
  topic: string;
  partition: number;
  widthPx: number;
  anchor: Anchor;
  revision: string;
  groups: TopicGroups;
  hues: KeyHues;
  /** The key that the user points at, on any strip. */
  keyHash: number | null;
  /** The offset of the record in the drawer. */
  opened: number | null;
  onAnchor: (anchor: Anchor) => void;
  onKey: (keyHash: number | null) => void;
  onLooks: (looks: readonly Look[]) => void;
  /** `isCommitted`: a read_committed consumer receives the record. */
  onOpen: (offset: number, isCommitted: boolean) => void;
}

/** One partition: its strip, the buttons that move it, and its record trace. */
export function PartitionStrip(props: Props) {
  const { topic, partition, anchor, onAnchor, onKey, onLooks } = props;
  const ref = useRef<HTMLDivElement>(null);
  const isNarrow = props.widthPx < NARROW_PX;
  const endPx = isNarrow ? 52 : 96;
  const widthPx = props.widthPx - 2 * endPx;
  const { pointed, isStill, point } = usePointed();
  const { leader, isLeaderless, drawn, error } = useStrip({ ...props, widthPx, isStill, isOnScreen: useOnScreen(ref) });
  const { trace, start, stop } = useTrace(topic, partition);
  const [isTracing, setTracing] = useState(false);
  const isAttached = useIsAttached();
  const layout = drawn?.layout;

  const active = layout?.placed.find(({ item }) => pointed !== null && item.from <= pointed && pointed < item.to);
  const activeKey = active?.item.kind === "record" ? active.item.record.key_hash : null;
  useEffect(() => {
    if (activeKey === null) return undefined;
    onKey(activeKey);
    return () => onKey(null);
  }, [activeKey, onKey]);
  useEffect(() => onLooks(layout?.placed.map(({ item }) => lookOf(item)) ?? []), [layout, onLooks]);

  const move = (to: Move) => {
    if (drawn === undefined) return;
    const { layout: shown, logStart, highWatermark } = drawn;
    if (to === "latest") onAnchor(LATEST);
    else if (to === "later") {
      if (shown.to < highWatermark) onAnchor({ kind: "from", offset: shown.to });
    } else if (shown.from > logStart)
      onAnchor(to === "start" ? { kind: "from", offset: logStart } : { kind: "until", offset: shown.from });
  };
  const toggleTrace = () => {
    if (isTracing) stop();
    else void start();
    setTracing(!isTracing);
  };
  // Group labels and their connectors need room between the heading and the records.
  const hasGroups = props.groups.groups.length > 0;
  const headingMargin = isNarrow ? hasGroups && "mb-3.5" : hasGroups ? "mb-2.5" : "-mb-5";
  const name = `partition ${partition}`;
  return (
    <div
      ref={ref}
      role="group"
      aria-label={`Log of ${name}`}
      data-testid={`log-${partition}`}
      className="relative border-b border-line pt-2.5 pb-1 last:border-b-0"
    >
      <div className={classNames("flex min-h-6 items-start", headingMargin)}>
        <h3 className="shrink-0 pr-3 text-xs font-semibold" style={{ minWidth: endPx }}>
          Partition {partition}
        </h3>
        <StripReplicas topic={topic} partition={partition} />
        <div className="-mt-1 -mr-2 ml-auto flex">
          {anchor.kind === "latest" ? (
            drawn !== undefined &&
            drawn.layout.from > drawn.logStart && (
              <Button
                size="small"
                tone="ghost"
                icon={<ChevronFirst aria-hidden size={14} />}
                aria-label={`Go to the start of ${name}`}
                title="Go to the log start"
                onClick={() => move("start")}
                data-testid="log-to-start"
              />
            )
          ) : (
            <Button
              size="small"
              tone="ghost"
              icon={<ChevronLast aria-hidden size={14} className="text-accent" />}
              aria-label={`Follow the latest records of ${name}`}
              title="Follow the latest records"
              onClick={() => onAnchor(LATEST)}
              data-testid="log-to-latest"
            />
          )}
          {!isAttached && (
            <Button
              size="small"
              tone="ghost"
              icon={isTracing ? <X aria-hidden size={13} /> : <Route aria-hidden size={13} />}
              aria-expanded={isTracing}
              aria-label={`Trace the next record of ${name}`}
              title={isTracing ? "Close the trace" : "Trace the next record through the replicas to its consumers"}
              onClick={toggleTrace}
              data-testid="log-trace"
            >
              Trace
            </Button>
          )}
        </div>
      </div>
      <div className="relative h-19" style={{ marginInline: endPx }}>
        {drawn === undefined ? (
          <div
            className={classNames(
              "absolute inset-x-0 top-6 h-7 rounded",
              !isLeaderless && error === null ? "log-loading" : "border border-dashed border-line-strong",
            )}
          />
        ) : (
          <>
            {drawn.layout.placed.length > 0 && (
              <StripItemsList
                label={`Records of ${name}`}
                layout={drawn.layout}
                hues={props.hues}
                active={active?.item}
                marked={props.opened ?? (isTracing && trace.stages.length > 0 ? (trace.state?.offset ?? null) : null)}
                keyHash={props.keyHash}
                onPoint={(offset) =>
                  point(offset === null ? null : Math.max(drawn.logStart, Math.min(offset, drawn.highWatermark - 1)))
                }
                onOpen={(item) => props.onOpen(item.from, item.from < drawn.lastStable && lookOf(item) !== "aborted")}
                onMove={move}
              />
            )}
            <StripEnds drawn={drawn} endPx={endPx} isNarrow={isNarrow} onMove={move} />
            {drawn.logStart === drawn.highWatermark && (
              <p className="absolute top-6 text-xs leading-7 text-ink-3" style={{ left: endPx + 16 }}>
                No records
              </p>
            )}
            <StripGroups
              {...{ topic, partition, drawn, widthPx }}
              groups={props.groups}
              marginPx={isNarrow ? endPx : 0}
              onShow={(offset) => onAnchor({ kind: "from", offset: Math.max(drawn.logStart, offset - 2) })}
            />
            {active !== undefined && props.opened === null && (
              <ItemCard placed={active} minX={-endPx} maxX={widthPx + endPx} />
            )}
          </>
        )}
      </div>
      {(isLeaderless || error !== null) && (
        <p className="pb-2 text-xs text-ink-2" data-testid="log-problem" style={{ marginLeft: isNarrow ? 0 : endPx }}>
          <Status tone={isLeaderless ? "bad" : "warn"}>{isLeaderless ? "No leader" : "Read failed"}</Status>{" "}
          <span className="ml-1.5 align-middle">
            {isLeaderless ? "" : `${error} `}
            {drawn !== undefined && "These records were read earlier."}
          </span>
        </p>
      )}
      {isTracing && (
        <div
          className="mb-3 flex flex-col gap-2 rounded-md border border-line bg-raised px-3 py-2"
          style={{ marginInline: isNarrow ? 0 : endPx }}
        >
          <TraceProgress trace={trace} leader={leader} />
        </div>
      )}
    </div>
  );
}

function usePointed() {
  const [pointed, setPointed] = useState<number | null>(null);
  const [isStill, setStill] = useState(false);
  const timer = useRef<ReturnType<typeof setTimeout>>(undefined);
  useEffect(() => () => clearTimeout(timer.current), []);
  const point = (offset: number | null) => {
    setPointed(offset);
    setStill(offset !== null);
    clearTimeout(timer.current);
    if (offset !== null) timer.current = setTimeout(() => setStill(false), STILL_MS);
  };
  return { pointed, isStill, point };
}
