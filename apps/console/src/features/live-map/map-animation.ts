import { partitionColumns, topicColumns } from "@vitrine/api";
import type { Row } from "@vitrine/api";
import { formatCompact, formatInteger, formatRate } from "../../format/numbers.ts";
import { shortName } from "../../format/short-name.ts";
import type { OffsetWindow } from "../../replicas/offset-window.ts";
import { liveStore } from "../../live/store.ts";
import { drawRows, nameLengthMax } from "./draw-rows.ts";
import type { DrawnHeading, DrawnRow } from "./draw-rows.ts";
import { groupMark } from "./group-marks.ts";
import { RowTween } from "./row-tween.ts";
import { mapRowOf } from "./row-positions.ts";
import type { MapRow } from "./row-positions.ts";
import { readMapColours } from "./map-colours.ts";
import { ROW_HEIGHT_PX, visibleRows } from "./map-columns.ts";
import type { MapColumns } from "./map-columns.ts";
import { emptyWindow, topicWindows } from "./topic-windows.ts";
import { type MapLine, partitionOfKey, placeHeadings, topicNote, topicOfKey } from "./map-lines.ts";
import { MAP_VIEW } from "./use-map.ts";

/** The input of the drawing. React replaces it when any field changes. */
export interface MapScene {
  readonly lines: readonly MapLine[];
  readonly topics: readonly string[];
  readonly brokers: readonly number[];
  readonly groups: readonly string[];
  readonly offline: ReadonlySet<number>;
  readonly columns: MapColumns;
}

interface CachedRow {
  readonly row: Row;
  readonly mapRow: MapRow;
  readonly tween: RowTween;
  readonly texts: Pick<DrawnRow, "partition" | "replicas" | "rateText" | "isWritten">;
  readonly offline: ReadonlySet<number>;
}

const dotsEveryMs = 1_400;
/** 30 frames per second look the same here as 60, at half the cost. */
const frameIntervalMs = 30;

/**
 * Draws the visible partition rows when a view changes, and animates between updates. With reduced motion or a paused
 * view it draws once per change; in a hidden tab it does not draw.
 */
export class MapAnimation {
  readonly #canvas: HTMLCanvasElement;
  readonly #scroller: HTMLElement;
  readonly #reduced = matchMedia("(prefers-reduced-motion: reduce)");
  readonly #stops: (() => void)[] = [];
  /** Only the visible rows. */
  #rows = new Map<string, CachedRow>();
  /** Shortened topic names, which are costly to compute. */
  readonly #names = new Map<string, string>();
  #scene: MapScene | null = null;
  #windows: ReadonlyMap<string, OffsetWindow> = new Map();
  /** Version of the view that the windows were computed from. */
  #windowsVersion = -1;
  #frame = 0;
  #drawnMs = -Infinity;
  #theme: string | undefined;
  #colours = readMapColours();

  constructor(canvas: HTMLCanvasElement, scroller: HTMLElement) {
    this.#canvas = canvas;
    this.#scroller = scroller;
    const draw = () => this.#schedule();
    scroller.addEventListener("scroll", draw, { passive: true });
    this.#reduced.addEventListener("change", draw);
    const theme = new MutationObserver(draw);
    theme.observe(document.documentElement, { attributeFilter: ["data-theme"] });
    this.#stops.push(
      () => theme.disconnect(),
      liveStore.subscribe(draw),
      () => scroller.removeEventListener("scroll", draw),
      () => this.#reduced.removeEventListener("change", draw),
    );
  }

  show(scene: MapScene): void {
    if (this.#scene?.brokers !== scene.brokers) this.#rows.clear();
    if (this.#scene?.topics !== scene.topics || this.#scene.columns !== scene.columns) this.#names.clear();
    this.#scene = scene;
    this.#windowsVersion = -1;
    this.#schedule();
  }

  stop(): void {
    for (const stop of this.#stops) stop();
    cancelAnimationFrame(this.#frame);
  }

  #schedule(): void {
    if (this.#frame === 0) this.#frame = requestAnimationFrame((nowMs) => this.#draw(nowMs));
  }

  #draw(nowMs: number): void {
    this.#frame = 0;
    if (nowMs - this.#drawnMs < frameIntervalMs) return this.#schedule();
    this.#drawnMs = nowMs;
    const scene = this.#scene;
    const context = this.#canvas.getContext("2d");
    if (scene === null || context === null) return;
    const { scrollTop, clientHeight: height } = this.#scroller;
    this.#resize(context, scene.columns.width, height);
    const { first, end } = visibleRows({ scrollTop, height, rows: scene.lines.length });
    const lines = scene.lines.slice(first, end);
    const top = first * ROW_HEIGHT_PX - scrollTop;
    const isStill = this.#reduced.matches || liveStore.getState().paused;
    this.#updateRows(scene, lines, { nowMs, isStill });
    drawRows(context, {
      columns: scene.columns,
      rows: lines.flatMap(({ key }, at) => {
        const row = key === null ? undefined : this.#rows.get(key);
        if (key === null || row === undefined) return [];
        const groups = scene.groups.map((group) => groupMark(liveStore.getState().views.get(`group:${group}`), key));
        return { ...row.texts, top: top + at * ROW_HEIGHT_PX, positions: row.tween.at(nowMs), groups };
      }),
      headings: placeHeadings(lines, top).map((heading) => this.#headingOf(scene, heading)),
      colours: this.#colours,
      phase: isStill ? null : (nowMs % dotsEveryMs) / dotsEveryMs,
    });
    const rows = [...this.#rows.values()];
    if (!isStill && rows.some(({ tween, texts }) => texts.isWritten || tween.isMoving(nowMs))) this.#schedule();
  }

  #headingOf({ topics, columns }: MapScene, { topic, top }: { topic: string; top: number }): DrawnHeading {
    const name = this.#names.get(topic) ?? shortName(topic, topics, nameLengthMax(columns));
    this.#names.set(topic, name);
    const row = liveStore.getState().views.get("topics")?.rows.get(topic)?.row;
    return { top, name, ...(row === undefined ? { note: "", tone: "quiet" } : topicNote(topicColumns.fields(row))) };
  }

  #updateRows(
    scene: MapScene,
    lines: readonly MapLine[],
    { nowMs, isStill }: { readonly nowMs: number; readonly isStill: boolean },
  ): void {
    const view = liveStore.getState().views.get(MAP_VIEW);
    if (view !== undefined && view.version !== this.#windowsVersion) {
      this.#windows = topicWindows(view.rows, topicOfKey);
      this.#windowsVersion = view.version;
    }
    const cached = new Map<string, CachedRow>();
    for (const key of lines.flatMap((line) => line.key ?? [])) {
      const row = view?.rows.get(key)?.row;
      if (row === undefined) continue;
      const window = this.#windows.get(topicOfKey(key)) ?? emptyWindow;
      const before = this.#rows.get(key);
      const { from, to } = before?.mapRow.positions ?? window;
      const isSame =
        before?.row === row && before.offline === scene.offline && from === window.from && to === window.to;
      if (isSame && isStill) before.tween.jumpTo(before.mapRow.positions);
      cached.set(key, isSame ? before : nextRow(scene, { key, row, window, before, nowMs, isStill }));
    }
    this.#rows = cached;
  }

  /** Matches the canvas to the device's pixel ratio and the theme, and clears it. */
  #resize(context: CanvasRenderingContext2D, width: number, height: number): void {
    const { theme } = document.documentElement.dataset;
    if (theme !== this.#theme) this.#colours = readMapColours();
    this.#theme = theme;
    const ratio = devicePixelRatio;
    const [wide, high] = [Math.round(width * ratio), Math.round(height * ratio)];
    if (this.#canvas.width !== wide || this.#canvas.height !== high) {
      this.#canvas.width = wide;
      this.#canvas.height = high;
    }
    context.setTransform(ratio, 0, 0, ratio, 0, 0);
    context.clearRect(0, 0, width, height);
  }
}

function nextRow(
  { brokers, offline }: MapScene,
  {
    key,
    row,
    window,
    before,
    nowMs,
    isStill,
  }: {
    readonly key: string;
    readonly row: Row;
    readonly window: OffsetWindow;
    readonly before: CachedRow | undefined;
    readonly nowMs: number;
    readonly isStill: boolean;
  },
): CachedRow {
  const mapRow = mapRowOf(row, brokers, offline, window);
  const tween = before?.tween ?? new RowTween(mapRow.positions);
  if (isStill) tween.jumpTo(mapRow.positions);
  else if (before !== undefined) tween.moveTo(mapRow.positions, nowMs);
  const rate = partitionColumns.get(row, "in_msgs");
  const texts = {
    partition: partitionOfKey(key),
    replicas: mapRow.states.map((state, column) => {
      if (state === null) return null;
      const [end, behind] = [mapRow.positions.ends[column] ?? -1, mapRow.lags[column] ?? 0];
      return {
        state,
        endText: end < 0 && state === "offline" ? "offline" : formatInteger(end < 0 ? null : end),
        behindText: behind > 0 ? `${formatCompact(behind)} behind` : "",
      };
    }),
    rateText: formatRate(rate),
    isWritten: rate > 0,
  };
  return { row, mapRow, tween, texts, offline };
}
