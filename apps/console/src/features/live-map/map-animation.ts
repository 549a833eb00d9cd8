import { groupPartitionColumns, partitionColumns } from "@vitrine/api";
import type { Row } from "@vitrine/api";
import { formatCompact, formatInteger, formatRate } from "../../format/numbers.ts";
import type { LaneWindow } from "../../lanes/lane-window.ts";
import { liveStore } from "../../live/store.ts";
import { drawLanes } from "./draw-lanes.ts";
import type { DrawnLane, GroupMark } from "./draw-lanes.ts";
import { LaneGlide } from "./lane-glide.ts";
import { laneOf } from "./lane-positions.ts";
import type { Lane } from "./lane-positions.ts";
import { readMapColours } from "./map-colours.ts";
import { lanesInSight } from "./map-columns.ts";
import type { MapColumns } from "./map-columns.ts";
import { emptyWindow, topicWindows } from "./topic-windows.ts";
import { topicOfKey } from "./use-map.ts";

/** The input of the drawing. React replaces it when any field changes. */
export interface MapScene {
  /** The view whose rows are the partitions. */
  readonly view: string;
  readonly keys: readonly string[];
  /** Null if the keys include the topic name. */
  readonly topic: string | null;
  readonly brokers: readonly number[];
  readonly groups: readonly string[];
  readonly offline: ReadonlySet<number>;
  readonly columns: MapColumns;
  readonly laneHeight: number;
}

interface HeldLane {
  readonly row: Row;
  readonly lane: Lane;
  readonly glide: LaneGlide;
  readonly texts: Pick<DrawnLane, "topic" | "partition" | "endTexts" | "rateText" | "isWritten">;
  /** `topic/partition`, the row key in group views. */
  readonly groupKey: string;
  readonly offline: ReadonlySet<number>;
}

const dotsEveryMs = 1_400;
/** 30 frames per second look the same here as 60, at half the cost. */
const pictureMs = 30;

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
  #lanes = new Map<string, HeldLane>();
  #scene: MapScene | null = null;
  #windows: ReadonlyMap<string, LaneWindow> = new Map();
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
    this.#stops.push(
      liveStore.subscribe(draw),
      () => scroller.removeEventListener("scroll", draw),
      () => this.#reduced.removeEventListener("change", draw),
    );
  }

  show(scene: MapScene): void {
    // The columns may now belong to other brokers.
    if (this.#scene?.brokers !== scene.brokers || this.#scene.view !== scene.view) this.#lanes.clear();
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
    if (nowMs - this.#drawnMs < pictureMs) return this.#schedule();
    this.#drawnMs = nowMs;
    const scene = this.#scene;
    const context = this.#canvas.getContext("2d");
    if (scene === null || context === null) return;
    const { scrollTop, clientHeight: height } = this.#scroller;
    this.#resize(context, scene.columns.width, height);
    const { laneHeight } = scene;
    const { first, end } = lanesInSight({ scrollTop, height, laneHeight, lanes: scene.keys.length });
    const isStill = this.#reduced.matches || liveStore.getState().paused;
    const lanes = this.#lanesOf(scene, scene.keys.slice(first, end), { nowMs, isStill });
    drawLanes(context, {
      columns: scene.columns,
      laneHeight,
      top: first * laneHeight - scrollTop,
      lanes: lanes.map(({ texts, glide, lane: { states }, groupKey }) => ({
        ...texts,
        positions: glide.at(nowMs),
        states,
        groups: scene.groups.map((group) => groupMark(group, groupKey)),
      })),
      colours: this.#colours,
      phase: isStill ? null : (nowMs % dotsEveryMs) / dotsEveryMs,
    });
    if (!isStill && lanes.some(({ glide, texts }) => texts.isWritten || glide.isMoving(nowMs))) this.#schedule();
  }

  #lanesOf(
    scene: MapScene,
    keys: readonly string[],
    { nowMs, isStill }: { readonly nowMs: number; readonly isStill: boolean },
  ): HeldLane[] {
    const view = liveStore.getState().views.get(scene.view);
    const topicOf = (key: string) => scene.topic ?? topicOfKey(key);
    if (view !== undefined && view.version !== this.#windowsVersion) {
      this.#windows = topicWindows(view.rows, topicOf);
      this.#windowsVersion = view.version;
    }
    const held = new Map<string, HeldLane>();
    for (const key of keys) {
      const row = view?.rows.get(key)?.row;
      if (row === undefined) continue;
      const window = this.#windows.get(topicOf(key)) ?? emptyWindow;
      const before = this.#lanes.get(key);
      const { from, to } = before?.lane.positions ?? window;
      const isSame =
        before?.row === row && before.offline === scene.offline && from === window.from && to === window.to;
      if (isSame && isStill) before.glide.jumpTo(before.lane.positions);
      held.set(key, isSame ? before : nextLane(scene, { key, row, window, before, nowMs, isStill }));
    }
    this.#lanes = held;
    return [...held.values()];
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

function nextLane(
  { brokers, offline, topic }: MapScene,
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
    readonly window: LaneWindow;
    readonly before: HeldLane | undefined;
    readonly nowMs: number;
    readonly isStill: boolean;
  },
): HeldLane {
  const lane = laneOf(row, brokers, offline, window);
  const glide = before?.glide ?? new LaneGlide(lane.positions);
  if (isStill) glide.jumpTo(lane.positions);
  else if (before !== undefined) glide.moveTo(lane.positions, nowMs);
  const rate = partitionColumns.get(row, "in_msgs");
  const slash = key.lastIndexOf("/");
  const texts = {
    topic: topic === null ? key.slice(0, slash) : "",
    partition: key.slice(slash + 1),
    endTexts: lane.positions.ends.map((end) => formatInteger(end < 0 ? null : end)),
    rateText: formatRate(rate),
    isWritten: rate > 0,
  };
  return { row, lane, glide, texts, groupKey: topic === null ? key : `${topic}/${key}`, offline };
}

/** Rows are immutable, so they can be cache keys. */
const marks = new WeakMap<Row, GroupMark>();

function groupMark(group: string, key: string): GroupMark | null {
  const row = liveStore.getState().views.get(`group:${group}`)?.rows.get(key)?.row;
  if (row === undefined) return null;
  const known = marks.get(row);
  if (known !== undefined) return known;
  const lag = groupPartitionColumns.get(row, "lag");
  const committed = groupPartitionColumns.get(row, "committed");
  const mark = { committed, text: formatCompact(lag), isBehind: lag !== null && lag > 0 };
  marks.set(row, mark);
  return mark;
}
