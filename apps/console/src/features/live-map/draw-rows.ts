import { drawCrown, type DrawnReplica, drawReplica } from "./draw-replica.ts";
import type { MapColours } from "./map-colours.ts";
import { type MapColumns, ROW_HEIGHT_PX, type Span } from "./map-columns.ts";
import type { RowPositions } from "./row-positions.ts";

/** A group's lag in a partition. */
export interface GroupMark {
  /** The length of the bar, from 0 to 1. */
  readonly share: number;
  readonly text: string;
}

/** A partition row, ready to draw. Labels are formatted when they change, not in every frame. */
export interface DrawnRow {
  /** The y coordinate of its upper edge. */
  readonly top: number;
  readonly partition: string;
  readonly positions: RowPositions;
  /** By column; null: no replica there. */
  readonly replicas: readonly (DrawnReplica | null)[];
  readonly rateText: string;
  /** The partition is receiving records. */
  readonly isWritten: boolean;
  readonly groups: readonly (GroupMark | null)[];
}

/** The row above a topic's partitions. */
export interface DrawnHeading {
  readonly top: number;
  readonly name: string;
  readonly note: string;
  readonly tone: "quiet" | "warn" | "bad";
}

export interface DrawnMap {
  readonly columns: MapColumns;
  readonly rows: readonly DrawnRow[];
  readonly headings: readonly DrawnHeading[];
  readonly colours: MapColours;
  /** The phase of the producer animation, from 0 to 1; null if animation is off. */
  readonly phase: number | null;
}

const PAD_PX = 12;
const CHARACTER_PX = 7; // on average; a wider name is condensed
const NOTE_PX = 130;

const nameRoomPx = ({ width }: MapColumns) => Math.max(NOTE_PX, width - 3 * PAD_PX - NOTE_PX);
export const nameLengthMax = (columns: MapColumns) => Math.floor(nameRoomPx(columns) / CHARACTER_PX);

/** Draws the visible rows. The table view has the same data as text. */
export function drawRows(context: CanvasRenderingContext2D, map: DrawnMap): void {
  const { columns, colours } = map;
  context.font = `12px ${colours.font}`;
  context.textBaseline = "middle";
  for (const row of map.rows) {
    const { positions } = row;
    const middle = row.top + ROW_HEIGHT_PX / 2;
    context.textAlign = "left";
    context.fillStyle = colours.quiet;
    context.fillText(row.partition, columns.name.x + PAD_PX, middle);
    if (columns.producers !== null && row.isWritten) drawProducers(context, map, row, columns.producers);
    columns.brokers.forEach((span, column) => {
      const replica = row.replicas[column] ?? null;
      if (replica !== null) drawReplica(context, colours, { replica, positions, column, span, middle });
    });
    drawCrown(context, colours, { brokers: columns.brokers, leader: positions.leader, middle });
    columns.groups.forEach((span, column) => {
      const group = row.groups[column] ?? null;
      if (group !== null) drawGroup(context, colours, { span, middle, group });
    });
  }
  // They come last, because the first one covers the rows that scroll beneath it.
  for (const heading of map.headings) drawHeading(context, map, heading);
}

function drawHeading(
  context: CanvasRenderingContext2D,
  { columns, colours }: DrawnMap,
  { top, name, note, tone }: DrawnHeading,
): void {
  const middle = top + ROW_HEIGHT_PX / 2 + 2;
  context.fillStyle = colours.surface;
  context.fillRect(0, top, columns.width, ROW_HEIGHT_PX);
  context.textAlign = "left";
  context.font = `600 13px ${colours.font}`;
  context.fillStyle = colours.ink;
  context.fillText(name, PAD_PX, middle, nameRoomPx(columns));
  const namePx = Math.min(context.measureText(name).width, nameRoomPx(columns));
  context.font = `12px ${colours.font}`;
  context.fillStyle = colours[tone];
  context.fillText(note, PAD_PX + namePx + 10, middle);
}

/** Draws the produce rate, and moving dots while records arrive. */
function drawProducers(
  context: CanvasRenderingContext2D,
  { colours, phase }: DrawnMap,
  { top, rateText }: DrawnRow,
  span: Span,
): void {
  const middle = top + ROW_HEIGHT_PX / 2;
  context.textAlign = "right";
  context.fillStyle = colours.quiet;
  context.fillText(rateText, span.x + 46, middle);
  context.fillStyle = colours.dot;
  const [from, to] = [span.x + 54, span.x + span.width - 6];
  for (let dot = 0; dot < 3; dot++) {
    const share = ((phase ?? 0.5) + dot / 3) % 1;
    context.beginPath();
    context.arc(from + (to - from) * share, middle, 1.5, 0, 2 * Math.PI);
    context.fill();
  }
}

/** The lag is aligned with its column's header, and its bar follows it. */
function drawGroup(
  context: CanvasRenderingContext2D,
  colours: MapColours,
  { span, middle, group }: { readonly span: Span; readonly middle: number; readonly group: GroupMark },
): void {
  const [left, lagPx] = [span.x + 6, 44];
  context.textAlign = "left";
  context.fillStyle = group.share > 0 ? colours.ink : colours.quiet;
  context.fillText(group.text, left, middle);
  context.fillStyle = colours.group;
  context.fillRect(left + lagPx, middle - 2, (span.width - lagPx - 6 - PAD_PX) * group.share, 4);
}
