/**
 * The offset axis that all rows of a partition share. Positions are pixels from the left end of a row.
 *
 * A log can have billions of offsets, and a row has room for about twenty cells. The axis therefore has up to three
 * zones. The *window* consists of columns of equal width. The offsets before it, and those after it while the user
 * looks back, are squeezed into a zone with a logarithmic scale:
 *
 *     log start                 from                                   to
 *         |   earlier offsets     | 980 | 981 | 982 | 983 | 984 | 985 |      room to grow
 *
 * Every offset of the log thus has a position, so a follower or a reader is drawn however far behind it is, and it is
 * further left the further behind it is.
 */
import type { Anchor } from "./anchor.ts";

export const COLUMN_PX = 30;
/** A run of compacted offsets takes this many columns at most, so that the records around it stay on screen. */
const GAP_COLUMNS = 3;
const ZONE_SHARE = 0.18;
const ZONE_MIN_PX = 56;
/** Cells that are replaced faster than this cannot be read. */
const CELLS_PER_SECOND_MAX = 20;
const COLUMNS_PER_SECOND = 3;

/** A range of offsets. `to` is exclusive. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

export interface Column extends Span {
  readonly x: number;
  readonly width: number;
}

export interface AxisInput {
  /** From the lowest log start to the highest log end, or to the end of the discarded records if that is higher. */
  readonly log: Span;
  /** The highest log end. */
  readonly logEnd: number;
  /** The runs of offsets that compaction has removed from every replica that described them. */
  readonly gaps: readonly Span[];
  readonly anchor: Anchor;
  /** With 1, a column is a record's cell. With more, the rows are drawn as ranges. */
  readonly offsetsPerColumn: number;
  readonly widthPx: number;
}

export interface Axis {
  readonly log: Span;
  readonly window: Column;
  readonly columns: readonly Column[];
  readonly offsetsPerColumn: number;
  readonly widthPx: number;
}

export function axisOf(input: AxisInput): Axis {
  const { log, anchor, offsetsPerColumn, widthPx } = input;
  const zonePx = Math.max(ZONE_MIN_PX, Math.round(widthPx * ZONE_SHARE));
  const slotsIn = (px: number) => Math.max(GAP_COLUMNS, Math.floor(px / COLUMN_PX));
  const clamp = (offset: number) => Math.max(log.from, Math.min(offset, log.to));

  let origin: number;
  let spans: Span[];
  if (anchor.kind === "from") {
    origin = clamp(anchor.offset);
    spans = spansAfter(input, origin, slotsIn(widthPx - zonePx * (origin > log.from ? 2 : 1)));
  } else if (anchor.kind === "until") {
    origin = clamp(anchor.offset);
    spans = spansBefore(input, origin, slotsIn(widthPx - 2 * zonePx));
  } else {
    // Discarded records can reach far beyond every log. They get half of the window at most, and the rest of them is
    // squeezed, so that the logs stay in sight.
    const reach = input.logEnd + Math.floor(slotsIn(widthPx - 2 * zonePx) / 2) * offsetsPerColumn;
    const fitsWhole = log.to - log.from <= slotsIn(widthPx);
    origin = roundUp(fitsWhole ? log.to : Math.min(log.to, reach), offsetsPerColumn);
    const roomPx = origin < log.to ? widthPx - zonePx : widthPx;
    spans = spansBefore(input, origin, slotsIn(roomPx));
    if ((spans[0]?.from ?? origin) > log.from) {
      const slots = slotsIn(roomPx - zonePx);
      spans = spansBefore(input, origin, Math.max(GAP_COLUMNS, slots - roomToGrow(origin / offsetsPerColumn, slots)));
    }
  }

  const [from, to] = [spans[0]?.from ?? origin, spans.at(-1)?.to ?? origin];
  const windowX = from > log.from ? zonePx : 0;
  let x = windowX;
  const columns = spans.map((span) => {
    const width = slotsOf(span, offsetsPerColumn) * COLUMN_PX;
    x += width;
    return { ...span, x: x - width, width };
  });
  return { log, window: { from, to, x: windowX, width: x - windowX }, columns, offsetsPerColumn, widthPx };
}

/**
 * The number of empty columns at the right end. If the window moved with each record, the ends of the logs would stand
 * still and all cells would move, which hides who is ahead. Instead, the logs grow into this room, and the window
 * turns a third of a page when it is used up. With 18 slots, a log end of 13 leaves 5 columns, 18 leaves none, and 19
 * leaves 5 again.
 */
function roomToGrow(endColumn: number, slots: number): number {
  return roundUp(endColumn, Math.max(1, Math.floor(slots / 3))) - endColumn;
}

function roundUp(value: number, step: number): number {
  return Math.ceil(value / step) * step;
}

function slotsOf({ from, to }: Span, offsetsPerColumn: number): number {
  return to - from > offsetsPerColumn ? Math.min(GAP_COLUMNS, to - from) : 1;
}

function longGapAt({ gaps }: AxisInput, offset: number): Span | undefined {
  return gaps.find(({ from, to }) => from <= offset && offset < to && to - from > GAP_COLUMNS);
}

function spansBefore(input: AxisInput, until: number, slots: number): Span[] {
  const spans: Span[] = [];
  for (let to = until, free = slots; to > input.log.from;) {
    const gap = longGapAt(input, to - 1);
    const span = { from: gap === undefined ? to - input.offsetsPerColumn : Math.max(gap.from, input.log.from), to };
    free -= slotsOf(span, input.offsetsPerColumn);
    if (free < 0) break;
    spans.unshift(span);
    to = span.from;
  }
  return spans;
}

function spansAfter(input: AxisInput, start: number, slots: number): Span[] {
  const spans: Span[] = [];
  for (let from = start, free = slots; from < input.log.to;) {
    const span = { from, to: longGapAt(input, from)?.to ?? from + input.offsetsPerColumn };
    free -= slotsOf(span, input.offsetsPerColumn);
    if (free < 0) break;
    spans.push(span);
    from = span.to;
  }
  return spans;
}

/** The position just before an offset. One outside the log is placed at the nearest end. */
export function positionOf({ log, window, columns, widthPx }: Axis, unclamped: number): number {
  const offset = Math.max(log.from, Math.min(unclamped, log.to));
  const windowEndX = window.x + window.width;
  if (offset < window.from) return window.x * (1 - logShare(window.from - offset, window.from - log.from));
  if (offset > window.to) {
    // A few offsets must not be stretched over the whole zone, where they would look like many.
    const zonePx = Math.min(widthPx - windowEndX, (log.to - window.to) * COLUMN_PX);
    return windowEndX + zonePx * logShare(offset - window.to, log.to - window.to);
  }
  const column = columns.find(({ to }) => offset < to);
  if (column === undefined) return windowEndX;
  return column.x + (column.width * (offset - column.from)) / (column.to - column.from);
}

function logShare(distance: number, longest: number): number {
  return Math.log1p(distance) / Math.log1p(longest);
}

/** The columns that get an offset label: round offsets, and the first one after a long gap. */
export function ticksOf({ columns, offsetsPerColumn }: Axis): Column[] {
  const interval = 5 * offsetsPerColumn;
  return columns.filter((column, at) => column.from % interval === 0 || (columns[at - 1]?.width ?? 0) > COLUMN_PX);
}

/**
 * How many offsets a column stands for at a write rate: 1, or a round number with which the logs grow by a few columns
 * per second. The previous scale is kept while it is roughly right, so that an uneven rate does not make the axis jump.
 */
export function nextScale(previous: number, offsetsPerSecond: number): number {
  if (offsetsPerSecond <= CELLS_PER_SECOND_MAX / (previous === 1 ? 1 : 2)) return 1;
  const ideal = offsetsPerSecond / COLUMNS_PER_SECOND;
  if (previous > 1 && ideal > previous / 4 && ideal < previous * 2) return previous;
  const unit = 10 ** Math.floor(Math.log10(ideal));
  return [1, 2, 5, 10].map((factor) => factor * unit).find((scale) => scale >= ideal)!;
}

export type Move = "earlier" | "later" | "start" | "latest";

/** Where the window is after a move. A page that would reach an end of the log is filled from that end. */
export function anchorAfter(move: Move, { log, window, widthPx }: Axis): Anchor {
  // Every window shows at least this many offsets, so jumping to an end from here skips none.
  const isNear = (distance: number) => distance <= Math.floor(widthPx / COLUMN_PX / 3);
  if (move === "latest" || (move === "later" && isNear(log.to - window.to))) return { kind: "latest" };
  if (move === "later") return { kind: "from", offset: window.to };
  if (window.from <= log.from && window.to >= log.to) return { kind: "latest" };
  if (move === "start" || isNear(window.from - log.from)) return { kind: "from", offset: log.from };
  return { kind: "until", offset: window.from };
}
