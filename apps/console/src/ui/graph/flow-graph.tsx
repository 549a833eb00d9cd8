import { type ReactNode, useLayoutEffect, useMemo, useRef } from "react";
import { classNames } from "../class-names.ts";
import { type GraphShape, layOutGraph } from "./graph-layout.ts";

export type FlowNode = GraphShape["nodes"][number] & { readonly content: ReactNode };
export type FlowEdge = GraphShape["edges"][number] & { readonly label: string | null; readonly isActive: boolean };

/**
 * A directed graph that scrolls sideways if it is too wide. Only a change of ids or sizes moves anything. Screen
 * readers get the nodes as a list in the given order, so a node's content must describe its edges.
 */
export function FlowGraph({
  label,
  nodes,
  edges,
}: {
  label: string;
  nodes: readonly FlowNode[];
  edges: readonly FlowEdge[];
}) {
  const shape = JSON.stringify({
    nodes: nodes.map(({ id, widthPx, heightPx }) => ({ id, widthPx, heightPx })),
    edges: edges.map(({ from, to }) => ({ from, to })),
  });
  const layout = useMemo(() => layOutGraph(JSON.parse(shape) as GraphShape), [shape]);
  const scrollRef = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const box = scrollRef.current;
    if (box) box.scrollLeft = (layout.nodes[0]?.x ?? 0) - box.clientWidth / 2;
  }, [layout]);
  return (
    <div ref={scrollRef} className="overflow-x-auto">
      <div className="relative mx-auto" style={{ width: layout.widthPx, height: layout.heightPx }}>
        <svg aria-hidden width={layout.widthPx} height={layout.heightPx} fill="none" strokeWidth={1.5}>
          {layout.edges.map(({ path }, index) => (
            <path key={index} d={path} className={edges[index]!.isActive ? "stroke-g-blue" : "stroke-g-muted"} />
          ))}
        </svg>
        {layout.edges.map(({ label: { x, y } }, index) => {
          const { label: text, isActive } = edges[index]!;
          return (
            text !== null && (
              <span
                key={index}
                aria-hidden
                style={{ left: x, top: y - 1 }}
                className={classNames(
                  "live-value absolute -translate-1/2 rounded bg-raised px-1 text-2xs leading-3.5 num",
                  isActive ? "font-medium text-accent" : "text-ink-3",
                )}
              >
                {text}
              </span>
            )
          );
        })}
        <ul aria-label={label}>
          {nodes.map(({ id, widthPx: width, heightPx: height, content }, index) => {
            const { x, y } = layout.nodes[index]!;
            return (
              <li key={id} className="absolute" style={{ left: x - width / 2, top: y - height / 2, width, height }}>
                {content}
              </li>
            );
          })}
        </ul>
      </div>
    </div>
  );
}
