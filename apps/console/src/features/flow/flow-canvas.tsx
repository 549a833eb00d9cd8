import type { FlowNode } from "@vitrine/api";
import { Scan, ZoomIn, ZoomOut } from "lucide-react";
import { type KeyboardEvent, type SyntheticEvent, useLayoutEffect, useMemo, useState } from "react";
import { flushSync } from "react-dom";
import { Button } from "../../ui/button.tsx";
import { EdgeLegend, FlowEdges } from "./flow-edges.tsx";
import { type FlowIndex, neighbours } from "./flow-index.ts";
import { type FlowShape, layOutFlow, shapeOf } from "./flow-layout.ts";
import { NodeCard } from "./node-card.tsx";
import { contains, useViewport } from "./use-viewport.ts";

const ZOOM_STEP = 1.25;
/** A larger graph draws only the nodes near the viewport. */
const ALWAYS_DRAWN_MAX = 100;

interface FlowCanvasProps {
  flow: FlowIndex;
  /** The first of these is scrolled into view. */
  marked: ReadonlySet<FlowNode>;
  onSelect: (id: string) => void;
}

/** The graph. One node is in the tab order, and the arrow keys reach the others. */
export function FlowCanvas({ flow, marked, onSelect }: FlowCanvasProps) {
  const shape = useMemo(() => JSON.stringify(shapeOf(flow)), [flow]);
  const layout = useMemo(() => layOutFlow(JSON.parse(shape) as FlowShape), [shape]);
  const ids = useMemo(() => [...layout.nodes.keys()], [layout]);
  const names = useMemo(() => ids.map((id) => id.slice(id.indexOf(":") + 1)), [ids]);
  const { scale, openingScale, drawn, zoom, resetZoom, scroller } = useViewport(layout);
  const [visited, setVisited] = useState<string | null>(null);
  const [traced, setTraced] = useState<string | null>(null);
  const firstMarked = ids.find((id) => marked.has(flow.nodes.get(id)!));
  const tabStop = visited !== null && flow.nodes.has(visited) ? visited : (firstMarked ?? ids[0]!);
  const { ref } = scroller;
  useLayoutEffect(() => {
    if (firstMarked !== undefined)
      buttonOf(ref.current, firstMarked)?.scrollIntoView({ block: "nearest", inline: "center" });
  }, [ref, firstMarked, openingScale]);

  const onKeyDown = (event: KeyboardEvent) => {
    const next = event.altKey || event.metaKey ? undefined : nodeForKey(event.key, tabStop, flow, ids);
    if (next === undefined) return;
    event.preventDefault();
    flushSync(() => setVisited(next));
    const button = buttonOf(ref.current, next);
    button?.focus({ preventScroll: true });
    button?.scrollIntoView({ block: "nearest", inline: "nearest" });
  };
  const isDrawn = (id: string) =>
    ids.length <= ALWAYS_DRAWN_MAX || id === tabStop || id === firstMarked || contains(drawn, layout.nodes.get(id)!);
  const controls = [
    ["Zoom out", ZoomOut, () => zoom(1 / ZOOM_STEP)],
    ["Zoom in", ZoomIn, () => zoom(ZOOM_STEP)],
    ["Reset zoom", Scan, resetZoom],
  ] as const;

  return (
    <>
      <div
        {...scroller}
        data-testid="flow-graph"
        className="flex h-[max(20rem,100dvh-14.75rem)] overflow-auto rounded-t-lg bg-ground select-none [scrollbar-gutter:stable]"
      >
        <div
          className="m-auto shrink-0 cursor-grab overflow-clip"
          style={{ width: layout.widthPx * scale, height: layout.heightPx * scale }}
        >
          <div
            className="relative origin-top-left [text-rendering:geometricPrecision]"
            style={{ width: layout.widthPx, scale }}
          >
            <FlowEdges flow={flow} layout={layout} drawn={drawn} traced={traced} />
            <ul
              aria-label="Resources"
              aria-description="The left and right arrow keys go upstream and downstream. Up and down go through all resources."
              onKeyDown={onKeyDown}
              onFocus={(event) => {
                setVisited(nodeAt(event));
                setTraced(nodeAt(event));
              }}
              onBlur={() => setTraced(null)}
              onPointerOver={(event) => setTraced(nodeAt(event))}
              onPointerLeave={() => setTraced(null)}
            >
              {ids.filter(isDrawn).map((id) => (
                <NodeCard
                  key={id}
                  node={flow.nodes.get(id)!}
                  names={names}
                  centre={layout.nodes.get(id)!}
                  isMarked={marked.has(flow.nodes.get(id)!)}
                  isTabStop={id === tabStop}
                  showsRate={!isRateOnEdge(flow, id)}
                  onSelect={onSelect}
                />
              ))}
            </ul>
          </div>
        </div>
      </div>
      <div className="flex flex-wrap items-center gap-x-4 gap-y-1 border-t border-line px-3 py-1.5 text-xs text-ink-3">
        <EdgeLegend />
        <span className="ml-auto flex items-center gap-1">
          {controls.map(([label, Icon, onClick]) => (
            <Button
              key={label}
              tone="ghost"
              size="small"
              aria-label={label}
              title={label}
              icon={<Icon aria-hidden size={15} />}
              onClick={onClick}
            />
          ))}
        </span>
      </div>
    </>
  );
}

/** A topic with one measured writer does not repeat that rate. */
function isRateOnEdge(flow: FlowIndex, id: string): boolean {
  const writes = flow.upstream.get(id) ?? [];
  return writes.length === 1 && (writes[0]!.rate ?? 0) > 0;
}

function nodeAt({ target }: SyntheticEvent): string | null {
  return (target as Element).closest("[data-node]")?.getAttribute("data-node") ?? null;
}

function buttonOf(canvas: HTMLElement | null, id: string) {
  return canvas?.querySelector<HTMLElement>(`[data-node="${CSS.escape(id)}"] > button`);
}

function nodeForKey(key: string, id: string, flow: FlowIndex, ids: readonly string[]): string | undefined {
  switch (key) {
    case "ArrowLeft":
      return neighbours(flow, id, "upstream")[0]?.node.id ?? id;
    case "ArrowRight":
      return neighbours(flow, id, "downstream")[0]?.node.id ?? id;
    case "ArrowUp":
      return ids[ids.indexOf(id) - 1] ?? id;
    case "ArrowDown":
      return ids[ids.indexOf(id) + 1] ?? id;
    case "Home":
      return ids[0];
    case "End":
      return ids.at(-1);
    default:
      return undefined;
  }
}
