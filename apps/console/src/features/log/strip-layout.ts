/** Places a strip's items, batch brackets and offset labels. All positions are in pixels from the strip's left end. */
import type { BatchOutline } from "@vitrine/api";
import { formatCompact, formatInteger } from "../../format/numbers.ts";
import type { Item } from "./strip-items.ts";

export const CELL_PX = 26;
const IN_BATCH_PX = 1;
const BETWEEN_BATCHES_PX = 5;
/** An upper bound for the small labels, which saves measuring them. */
export const CHARACTER_PX = 6.4;

export interface Placed {
  readonly item: Item;
  readonly x: number;
  readonly width: number;
}

export interface Bracket {
  readonly batch: BatchOutline;
  /** The batch's first offset on the strip. */
  readonly from: number;
  readonly x: number;
  readonly width: number;
  /** The batch continues beyond that end of the strip. */
  readonly isCutLeft: boolean;
  readonly isCutRight: boolean;
  readonly label: string | null;
}

export interface Layout {
  readonly placed: readonly Placed[];
  readonly brackets: readonly Bracket[];
  /** The offsets on the strip. */
  readonly from: number;
  readonly to: number;
  /** The used width. */
  readonly width: number;
  /** Some items did not fit. */
  readonly isFull: boolean;
}

/** The most records that fit, rounded up so that resizing seldom needs another read. */
export function capacityOf(widthPx: number): number {
  return Math.min(256, Math.max(1, Math.ceil((widthPx / (CELL_PX + IN_BATCH_PX) + 1) / 16)) * 16);
}

export function gapLabel({ from, to }: Item): string {
  return formatCompact(to - from);
}

/** Keeps the items at one end if not all fit. `emptyAt` is the offset of a strip without items. */
export function layOut(items: readonly Item[], widthPx: number, keep: "first" | "last", emptyAt: number): Layout {
  const shown = keep === "first" ? fitting(items, widthPx) : fitting(items.toReversed(), widthPx).toReversed();
  const isFull = shown.length < items.length;
  const used = shown.reduce((sum, item, at) => sum + spaceBetween(shown[at - 1], item) + widthOf(item), 0);
  // A full strip ends at a fixed position, so that the high watermark stands still while records arrive.
  let x = isFull && keep === "last" ? widthPx - used - BETWEEN_BATCHES_PX : 0;
  const placed = shown.map((item, at) => {
    const left = x + spaceBetween(shown[at - 1], item);
    x = left + widthOf(item);
    return { item, x: left, width: widthOf(item) };
  });
  const [from, to] = [shown[0]?.from ?? emptyAt, shown.at(-1)?.to ?? emptyAt];
  const width = isFull ? widthPx : x + BETWEEN_BATCHES_PX;
  return { placed, brackets: withLabels(bracketsOf(placed, from, to), widthPx), from, to, width, isFull };
}

function fitting(items: readonly Item[], widthPx: number): readonly Item[] {
  let used = BETWEEN_BATCHES_PX;
  const over = items.findIndex((item, at) => (used += spaceBetween(items[at - 1], item) + widthOf(item)) > widthPx);
  return over === -1 ? items : items.slice(0, over);
}

/** A gap of any size takes about one cell, so that the records around it stay on screen. */
function widthOf(item: Item): number {
  return item.kind === "gap" ? Math.max(CELL_PX, Math.ceil(gapLabel(item).length * CHARACTER_PX) + 16) : CELL_PX;
}

function spaceBetween(one: Item | undefined, other: Item): number {
  return one?.batch !== undefined && one.batch.base_offset === other.batch?.base_offset
    ? IN_BATCH_PX
    : BETWEEN_BATCHES_PX;
}

function bracketsOf(placed: readonly Placed[], from: number, to: number): Bracket[] {
  const brackets = new Map<number, Bracket>();
  for (const { item, x, width } of placed) {
    const { batch } = item;
    if (batch === undefined) continue;
    const cuts = { isCutLeft: batch.base_offset < from, isCutRight: batch.last_offset >= to };
    const first = brackets.get(batch.base_offset) ?? { batch, from: item.from, x, label: null, ...cuts };
    brackets.set(batch.base_offset, { ...first, width: x + width - first.x });
  }
  return [...brackets.values()];
}

/** Labels as many batches as fit: first those where the codec changes, then the others from the left. */
function withLabels(brackets: readonly Bracket[], widthPx: number): Bracket[] {
  const codecOf = (at: number) => brackets[at]?.batch.compression ?? "none";
  const taken: { left: number; right: number }[] = [];
  const labels = new Map<number, string>();
  const changes = [...brackets.keys()].filter((at) => codecOf(at) !== "none" && codecOf(at) !== codecOf(at - 1));
  for (const at of [...changes, ...brackets.keys()]) {
    const { from, x } = brackets[at]!;
    const codec = codecOf(at) === "none" ? [] : [codecOf(at)];
    const label = [[formatInteger(from), ...codec].join(" "), ...codec].find((text) => {
      const right = x + text.length * CHARACTER_PX;
      return right <= widthPx + CELL_PX && taken.every((other) => right + 8 <= other.left || x >= other.right + 8);
    });
    if (label === undefined) continue;
    labels.set(at, label);
    taken.push({ left: x, right: x + label.length * CHARACTER_PX });
  }
  return brackets.map((bracket, at) => ({ ...bracket, label: labels.get(at) ?? null }));
}

/** The position just before an offset, or null if that is not on the strip. Within a gap it is proportional. */
export function positionOf({ placed, from, to, width }: Layout, offset: number): number | null {
  if (offset < from || offset > to) return null;
  const at = placed.findIndex(({ item }) => offset < item.to);
  const found = placed[at];
  if (found === undefined) return width;
  const { item, x } = found;
  if (offset > item.from) return x + (found.width * (offset - item.from)) / (item.to - item.from);
  return x - spaceBetween(placed[at - 1]?.item, item) / 2;
}
