/** Zooms and pans a canvas inside a scrolling element, and reports which part of it must be drawn. */
import { type PointerEvent, useLayoutEffect, useRef, useState } from "react";
import { flushSync } from "react-dom";
import { useWidth } from "../../ui/use-width.ts";
import type { Box } from "./flow-layout.ts";
import type { Point } from "./pipeline-layout.ts";

const SCALE = { min: 0.3, legible: 0.58, readable: 0.72, max: 1.5 } as const;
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

/** The room around the centres of the problem nodes, for the nodes themselves and a part of their neighbours. */
const MARGIN_PX = { x: 200, y: 70 } as const;

/** The scale at which a graph opens, and the point in its centre; null for its top left corner (GV6). */
export function openingView(
  canvas: Size,
  viewport: Size,
  problems: readonly Point[],
): { scale: number; centre: Point | null } {
  const fit = ({ widthPx, heightPx }: Size) =>
    Math.min(1, (viewport.widthPx - 1) / widthPx, (viewport.heightPx - 1) / heightPx);
  if (fit(canvas) >= SCALE.legible) return { scale: fit(canvas), centre: null };
  const scale = Math.max(SCALE.readable, fit({ ...canvas, heightPx: 1 }));
  const [worst] = problems;
  if (worst === undefined) return { scale, centre: null };
  const [xs, ys] = [problems.map(({ x }) => x), problems.map(({ y }) => y)];
  const [left, right, top, bottom] = [Math.min(...xs), Math.max(...xs), Math.min(...ys), Math.max(...ys)];
  const fitted = fit({ widthPx: right - left + 2 * MARGIN_PX.x, heightPx: bottom - top + 2 * MARGIN_PX.y });
  if (fitted < SCALE.legible) return { scale, centre: worst };
  return { scale: Math.min(scale, fitted), centre: { x: (left + right) / 2, y: (top + bottom) / 2 } };
}

/** `problems` are the centres of the nodes with problems, worst first. They apply when the canvas changes. */
export function useViewport(canvas: Size, problems: readonly Point[]) {
  const ref = useRef<HTMLDivElement>(null);
  const widthPx = useWidth(ref, 1100);
  const [chosenScale, setChosenScale] = useState<number | null>(null);
  const [column, setColumn] = useState(0);
  const [row, setRow] = useState(0);
  const [opening, setOpening] = useState<ReturnType<typeof openingView>>({ scale: 1, centre: null });
  // A problem that comes or goes must not move the graph while the user reads it, so the effect ignores `problems`.
  const open = () => setOpening(openingView(canvas, { widthPx, heightPx: ref.current!.clientHeight }, problems));
  useLayoutEffect(open, [canvas, widthPx]);
  const scale = chosenScale ?? opening.scale;
  // After the user has moved the graph, only "Reset zoom" centres it again.
  const isMoved = useRef(false);
  useLayoutEffect(() => {
    const { centre } = opening;
    const { clientWidth, clientHeight } = ref.current!;
    if (centre !== null && !isMoved.current)
      ref.current!.scrollTo(centre.x * opening.scale - clientWidth / 2, centre.y * opening.scale - clientHeight / 2);
  }, [opening]);
  const onMove = () => void (isMoved.current = true);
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
    onMove();
    flushSync(() => setChosenScale(next));
    ref.current!.scrollTo(keepCentre(scrollLeft, clientWidth), keepCentre(scrollTop, clientHeight));
  };
  const onPointerDown = ({ target, currentTarget, pointerId, pointerType, button }: PointerEvent<HTMLElement>) => {
    onMove();
    // The scroll bars belong to the element itself, and touch scrolls natively.
    const isBackground = target !== currentTarget && (target as Element).closest("a, button") === null;
    if (isBackground && pointerType === "mouse" && button === 0) currentTarget.setPointerCapture(pointerId);
  };
  const onPointerMove = ({ currentTarget, pointerId, movementX, movementY }: PointerEvent<HTMLElement>) => {
    if (currentTarget.hasPointerCapture(pointerId)) currentTarget.scrollBy(-movementX, -movementY);
  };
  const resetZoom = () => {
    isMoved.current = false;
    setChosenScale(null);
    open();
  };
  return {
    scale,
    openingScale: opening.scale,
    drawn,
    zoom,
    resetZoom,
    scroller: { ref, onScroll, onPointerDown, onPointerMove, onWheel: onMove, onFocus: onMove },
  };
}
