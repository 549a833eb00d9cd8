/** Zooms and pans a canvas inside a scrolling element, and reports which part of it must be drawn. */
import { type PointerEvent, useLayoutEffect, useRef, useState } from "react";
import { flushSync } from "react-dom";
import { useWidth } from "../../ui/use-width.ts";
import type { Search } from "../../url/search.ts";
import { activeIds, around, type FlowIndex, withoutIdle } from "./flow-index.ts";
import { type Box, layOutFlow, shapeOf } from "./flow-layout.ts";
import type { Point } from "./pipeline-layout.ts";

const SCALE = { min: 0.3, legible: 0.58, readable: 0.72, max: 1.5 } as const;
/** Fewer idle resources do not bury the others. */
const IDLE_HIDDEN_MIN = 20;
/** The drawn part moves in steps of this size, so that most scroll events render nothing. */
const TILE_PX = 400;

export function overlaps(a: Box, b: Box): boolean {
  return a.left <= b.right && b.left <= a.right && a.top <= b.bottom && b.top <= a.bottom;
}

export function contains(box: Box, { x, y }: Point): boolean {
  return box.left <= x && x <= box.right && box.top <= y && y <= box.bottom;
}

interface Size {
  readonly widthPx: number;
  readonly heightPx: number;
}

function fit(canvas: Size, viewport: Size): number {
  return Math.min(1, (viewport.widthPx - 1) / canvas.widthPx, (viewport.heightPx - 1) / canvas.heightPx);
}

/** The query parameters with which all problems, and then the traffic, are on the screen (GV6, GV7). */
export function openingSearch(flow: FlowIndex, viewport: Size): Search {
  const problems = new Set([...flow.nodes.values()].filter(({ status }) => status !== "ok"));
  const scaleOf = (part: FlowIndex) => fit(layOutFlow(shapeOf(part)), viewport);
  const active = withoutIdle(flow, activeIds(flow));
  const hidesIdle = active.nodes.size > 0 && flow.nodes.size - active.nodes.size >= IDLE_HIDDEN_MIN;
  if ((problems.size === 0 && !hidesIdle) || scaleOf(flow) >= SCALE.readable) return {};
  if (problems.size === 0) return { active: "1" };
  const hasOtherTraffic = active.nodes.size > around(flow, problems).nodes.size;
  if (hidesIdle && hasOtherTraffic && scaleOf(active) >= SCALE.legible) return { active: "1" };
  return scaleOf(around(flow, problems)) >= SCALE.legible ? { problems: "1" } : { problems: "1", as: "table" };
}

export function useViewport(canvas: Size) {
  const ref = useRef<HTMLDivElement>(null);
  const widthPx = useWidth(ref, 1100);
  const [chosenScale, setChosenScale] = useState<number | null>(null);
  const [column, setColumn] = useState(0);
  const [row, setRow] = useState(0);
  const [heightPx, setHeightPx] = useState(Infinity);
  useLayoutEffect(() => setHeightPx(ref.current!.clientHeight), [canvas, widthPx]);
  const whole = fit(canvas, { widthPx, heightPx });
  const openingScale =
    whole >= SCALE.legible ? whole : Math.max(SCALE.readable, fit(canvas, { widthPx, heightPx: Infinity }));
  const scale = chosenScale ?? openingScale;
  const onScroll = () => {
    setColumn(Math.floor(ref.current!.scrollLeft / TILE_PX));
    setRow(Math.floor(ref.current!.scrollTop / TILE_PX));
  };
  useLayoutEffect(onScroll, [scale]);
  const drawn: Box = {
    left: ((column - 1) * TILE_PX) / scale,
    top: ((row - 1) * TILE_PX) / scale,
    right: ((column + 2) * TILE_PX + widthPx) / scale,
    bottom: ((row + 2) * TILE_PX + innerHeight) / scale,
  };
  const zoom = (factor: number) => {
    const next = Math.min(SCALE.max, Math.max(SCALE.min, scale * factor));
    const { scrollLeft, scrollTop, clientWidth, clientHeight } = ref.current!;
    const keepCentre = (startPx: number, sizePx: number) => ((startPx + sizePx / 2) * next) / scale - sizePx / 2;
    flushSync(() => setChosenScale(next));
    ref.current!.scrollTo(keepCentre(scrollLeft, clientWidth), keepCentre(scrollTop, clientHeight));
  };
  const onPointerDown = ({ target, currentTarget, pointerId, pointerType, button }: PointerEvent<HTMLElement>) => {
    // The scroll bars belong to the element itself, and touch scrolls natively.
    const isBackground = target !== currentTarget && (target as Element).closest("a, button") === null;
    if (isBackground && pointerType === "mouse" && button === 0) currentTarget.setPointerCapture(pointerId);
  };
  const onPointerMove = ({ currentTarget, pointerId, movementX, movementY }: PointerEvent<HTMLElement>) => {
    if (currentTarget.hasPointerCapture(pointerId)) currentTarget.scrollBy(-movementX, -movementY);
  };
  const resetZoom = () => setChosenScale(null);
  return { scale, openingScale, drawn, zoom, resetZoom, scroller: { ref, onScroll, onPointerDown, onPointerMove } };
}
