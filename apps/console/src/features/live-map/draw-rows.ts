import { offsetFraction } from "../../replicas/offset-window.ts";
import type { ReplicaState } from "../../replicas/replica-state.ts";
import type { RowPositions } from "./row-positions.ts";
import type { MapColours } from "./map-colours.ts";
import type { MapColumns, Span } from "./map-columns.ts";

/** A group's lag in a partition. */
export interface GroupMark {
  /** The length of the bar, from 0 to 1. */
  readonly share: number;
  readonly text: string;
}

/** A partition row, ready to draw. Labels are formatted when they change, not in every frame. */
export interface DrawnRow {
  readonly topic: string;
  readonly partition: string;
  readonly positions: RowPositions;
  readonly states: readonly (ReplicaState | null)[];
  /** Log end by column. */
  readonly endTexts: readonly string[];
  readonly rateText: string;
  /** The partition is receiving records. */
  readonly isWritten: boolean;
  readonly groups: readonly (GroupMark | null)[];
}

export interface DrawnMap {
  readonly columns: MapColumns;
  readonly rowHeight: number;
  /** The y coordinate of the first row. */
  readonly top: number;
  readonly rows: readonly DrawnRow[];
  readonly colours: MapColours;
  /** The phase of the producer animation, from 0 to 1; null if animation is off. */
  readonly phase: number | null;
}

const padPx = 6;
const markPx = 16; // the replica state icon
const endPx = 62; // the log end offset
const partitionPx = 32; // the partition number
const characterPx = 5.8; // on average; a wider name is condensed
const numbersFromPx = 150; // narrower columns show only bars

/** Draws the visible partition rows. The table view has the same data as text. */
export function drawRows(context: CanvasRenderingContext2D, map: DrawnMap): void {
  const { columns, rowHeight, colours } = map;
  const textPx = rowHeight >= 18 ? 12 : 10;
  context.font = `${textPx}px ${colours.font}`;
  context.textBaseline = "middle";
  drawNames(context, map);
  map.rows.forEach((row, at) => {
    const top = map.top + at * rowHeight;
    const middle = top + rowHeight / 2;
    if (rowHeight >= 18) {
      context.fillStyle = colours.line;
      context.fillRect(0, top + rowHeight - 1, columns.width, 1);
    }
    if (columns.producers !== null) drawProducers(context, map, { row, span: columns.producers, middle });
    columns.brokers.forEach((span, column) => drawReplica(context, map, { row, span, column, middle }));
    drawCrown(context, map, row, middle);
    columns.groups.forEach((span, column) => {
      const group = row.groups[column] ?? null;
      if (group !== null) drawGroup(context, map, { row, span, middle, group });
    });
  });
}

const nameRoomPx = ({ name }: MapColumns) => name.width - 2 * padPx - partitionPx;
export const nameLengthMax = (columns: MapColumns) => Math.floor(nameRoomPx(columns) / characterPx);

/** Draws topic names and partition numbers. */
function drawNames(context: CanvasRenderingContext2D, { columns, rowHeight, top, rows, colours }: DrawnMap): void {
  const { x, width } = columns.name;
  const middleOf = (at: number) => top + (at + 0.5) * rowHeight;
  context.fillStyle = colours.ink;
  context.textAlign = "right";
  rows.forEach(({ partition }, at) => context.fillText(partition, x + width - padPx, middleOf(at)));
  context.fillStyle = colours.quiet;
  context.textAlign = "left";
  rows.forEach(({ topic }, at) => context.fillText(topic, x + padPx + 4, middleOf(at), nameRoomPx(columns)));
}

interface Cell {
  readonly row: DrawnRow;
  readonly span: Span;
  readonly middle: number;
}

/** Draws the produce rate, and moving dots while records arrive. */
function drawProducers(
  context: CanvasRenderingContext2D,
  { colours, phase, rowHeight }: DrawnMap,
  { row, span, middle }: Cell,
): void {
  if (!row.isWritten) return;
  context.textAlign = "right";
  context.fillStyle = colours.quiet;
  context.fillText(row.rateText, span.x + 46, middle);
  context.fillStyle = colours.dot;
  const [from, to] = [span.x + 52, span.x + span.width - 2];
  const radius = rowHeight >= 18 ? 2 : 1.5;
  for (let dot = 0; dot < 3; dot++) {
    const share = ((phase ?? 0.5) + dot / 3) % 1;
    context.beginPath();
    context.arc(from + (to - from) * share, middle, radius, 0, 2 * Math.PI);
    context.fill();
  }
}

function barHeight(rowHeight: number): number {
  return rowHeight >= 26 ? 10 : rowHeight >= 18 ? 8 : 6;
}

/** Draws the log as a bar, solid where it is on disk, and the high watermark as a vertical line. */
function drawReplica(
  context: CanvasRenderingContext2D,
  { colours, rowHeight }: DrawnMap,
  { row, span, column, middle }: Cell & { readonly column: number },
): void {
  const state = row.states[column] ?? null;
  if (state === null) return;
  const { positions } = row;
  const hasNumber = span.width >= numbersFromPx && rowHeight >= 18;
  const x = span.x + padPx + markPx;
  const width = span.width - markPx - 2 * padPx - (hasNumber ? endPx : 0);
  const height = barHeight(rowHeight);
  const top = middle - height / 2;
  context.fillStyle = colours.track;
  context.fillRect(x, top, width, height);
  context.fillStyle = colours.bars[state];
  const end = positions.ends[column] ?? -1;
  if (end >= 0) {
    context.globalAlpha = 0.45;
    context.fillRect(x, top, width * offsetFraction(end, positions), height);
    context.globalAlpha = 1;
    context.fillRect(x, top, width * offsetFraction(positions.durable[column] ?? end, positions), height);
  }
  if (state === "catching-up") {
    context.strokeStyle = colours.bars[state];
    context.setLineDash([3, 2]);
    context.strokeRect(x + 0.5, top + 0.5, width - 1, height - 1);
    context.setLineDash([]);
  }
  if (positions.highWatermark >= 0) {
    context.fillStyle = colours.ink;
    context.fillRect(x + width * offsetFraction(positions.highWatermark, positions) - 1, top - 2, 2, height + 4);
  }
  drawMark(context, colours, { state, x: span.x + padPx + 5, middle });
  if (!hasNumber) return;
  context.textAlign = "right";
  context.fillStyle = state === "offline" ? colours.quiet : colours.ink;
  context.fillText(row.endTexts[column] ?? "", span.x + span.width - padPx, middle);
}

/** Check mark: in the ISR. Circle: out of sync. Cross: offline. `drawCrown` marks the leader. */
function drawMark(
  context: CanvasRenderingContext2D,
  colours: MapColours,
  { state, x, middle }: { readonly state: ReplicaState; readonly x: number; readonly middle: number },
): void {
  if (state === "leader") return;
  context.strokeStyle = colours.bars[state];
  context.lineWidth = 1.75;
  context.beginPath();
  if (state === "in-sync") {
    context.moveTo(x - 3.5, middle);
    context.lineTo(x - 1, middle + 2.5);
    context.lineTo(x + 3.5, middle - 3);
  } else if (state === "offline") {
    context.moveTo(x - 3, middle - 3);
    context.lineTo(x + 3, middle + 3);
    context.moveTo(x + 3, middle - 3);
    context.lineTo(x - 3, middle + 3);
  } else context.arc(x, middle, 3, 0, 2 * Math.PI);
  context.stroke();
  context.lineWidth = 1;
}

/** During a leader change, the crown moves between the two brokers' columns. */
function drawCrown(
  context: CanvasRenderingContext2D,
  { columns, colours, rowHeight }: DrawnMap,
  { positions: { leader } }: DrawnRow,
  middle: number,
): void {
  if (leader < 0) return;
  const [left, right] = [columns.brokers[Math.floor(leader)], columns.brokers[Math.ceil(leader)]];
  if (left === undefined || right === undefined) return;
  const x = left.x + (right.x - left.x) * (leader - Math.floor(leader)) + padPx + 5;
  const size = rowHeight >= 18 ? 5.5 : 4.5;
  const low = middle + size * 0.75;
  context.fillStyle = colours.leader;
  context.beginPath();
  context.moveTo(x - size, low);
  context.lineTo(x - size, middle - size * 0.6);
  context.lineTo(x - size * 0.45, middle);
  context.lineTo(x, middle - size * 0.9);
  context.lineTo(x + size * 0.45, middle);
  context.lineTo(x + size, middle - size * 0.6);
  context.lineTo(x + size, low);
  context.closePath();
  context.fill();
}

function drawGroup(
  context: CanvasRenderingContext2D,
  { colours, rowHeight }: DrawnMap,
  { span, middle, group }: Cell & { readonly group: GroupMark },
): void {
  const height = barHeight(rowHeight) / 2;
  const [x, width] = [span.x + padPx, span.width - 2 * padPx - 46];
  context.fillStyle = colours.track;
  context.fillRect(x, middle - height / 2, width, height);
  context.fillStyle = colours.group;
  context.fillRect(x, middle - height / 2, width * group.share, height);
  context.textAlign = "right";
  context.fillStyle = group.share > 0 ? colours.ink : colours.quiet;
  context.fillText(group.text, span.x + span.width - padPx, middle);
}
