/** Draws one replica as a box that holds its state, its log end offset and its log. */
import { offsetFraction } from "../../replicas/offset-window.ts";
import type { ReplicaState } from "../../replicas/replica-state.ts";
import type { MapColours } from "./map-colours.ts";
import { ROW_HEIGHT_PX, type Span } from "./map-columns.ts";
import type { RowPositions } from "./row-positions.ts";

export interface DrawnReplica {
  readonly state: ReplicaState;
  readonly endText: string;
  /** Such as "112 behind", if it is offline or out of sync. Otherwise empty. */
  readonly behindText: string;
}

export interface ReplicaCell {
  readonly replica: DrawnReplica;
  readonly positions: RowPositions;
  readonly column: number;
  readonly span: Span;
  readonly middle: number;
}

const BOX_HEIGHT_PX = ROW_HEIGHT_PX - 3;
const PAD_PX = 7;
const MARK_PX = 16;
/** Has room for 99,999,999. A longer offset is condensed, so that all bars of a column keep one scale. */
const OFFSET_PX = 66;
const BEHIND_PX = 70;
/** Text that would be condensed further is illegible, and is left out. */
const CONDENSED_MIN = 0.7;
/** A narrower box has its bar below the offset. */
const INLINE_BAR_FROM_PX = 150;

/** The gap between two boxes is what assigns each offset to its own broker. */
function boxOf({ x, width }: Span): Span {
  const gapPx = width < INLINE_BAR_FROM_PX ? 4 : 12;
  return { x, width: width - gapPx };
}

export function drawReplica(context: CanvasRenderingContext2D, colours: MapColours, cell: ReplicaCell): void {
  const { replica, middle } = cell;
  const box = boxOf(cell.span);
  const look = colours.replicas[replica.state];
  context.fillStyle = look.box;
  context.beginPath();
  context.roundRect(box.x, middle - BOX_HEIGHT_PX / 2, box.width, BOX_HEIGHT_PX, 4);
  context.fill();
  drawMark(context, look.mark, { state: replica.state, x: box.x + PAD_PX + 5, middle });
  const [left, right] = [box.x + PAD_PX + MARK_PX, box.x + box.width - PAD_PX];
  const lift = replica.state === "offline" ? 0 : 1; // makes room for a bar below the text
  context.textAlign = "left";
  context.fillStyle = look.text;
  if (box.width < INLINE_BAR_FROM_PX) {
    // There is room for one number, and how far a replica is behind matters more than where it ends.
    const text = replica.behindText === "" ? replica.endText : replica.behindText;
    if (context.measureText(text).width * CONDENSED_MIN <= right - left)
      context.fillText(text, left, middle - lift, right - left);
    drawLog(context, colours, cell, { x: left, width: right - left, y: middle + 7.5, height: 2 });
    return;
  }
  context.fillText(replica.endText, left, replica.behindText === "" ? middle : middle - lift, OFFSET_PX - 4);
  const log = { x: left + OFFSET_PX, width: right - left - OFFSET_PX, y: middle, height: 4 };
  if (replica.behindText === "") return drawLog(context, colours, cell, log);
  // The bar keeps its scale and moves below the text.
  context.textAlign = "right";
  context.fillText(replica.behindText, right, middle - lift, Math.max(BEHIND_PX, log.width));
  drawLog(context, colours, cell, { ...log, y: middle + 7.5, height: 2 });
}

/** The log as a bar, solid where it is on disk, and the high watermark as a vertical line. An offline log has none. */
function drawLog(
  context: CanvasRenderingContext2D,
  colours: MapColours,
  { replica, positions, column }: ReplicaCell,
  { x, width, y, height }: Span & { readonly y: number; readonly height: number },
): void {
  if (replica.state === "offline") return;
  const fillTo = (share: number, opacity: number) => {
    context.globalAlpha = opacity;
    context.fillRect(x, y - height / 2, width * share, height);
  };
  context.fillStyle = colours.replicas[replica.state].bar;
  fillTo(1, 0.15);
  const end = positions.ends[column] ?? -1;
  if (end >= 0) {
    fillTo(offsetFraction(end, positions), 0.4);
    fillTo(offsetFraction(positions.durable[column] ?? end, positions), 1);
  }
  context.globalAlpha = 1;
  if (positions.highWatermark < 0) return;
  context.fillStyle = colours.watermark;
  context.fillRect(x + width * offsetFraction(positions.highWatermark, positions) - 1, y - height, 2, 2 * height);
}

/** Check mark: in the ISR. Circle: out of sync. Cross: offline. `drawCrown` marks the leader. */
function drawMark(
  context: CanvasRenderingContext2D,
  colour: string,
  { state, x, middle }: { readonly state: ReplicaState; readonly x: number; readonly middle: number },
): void {
  if (state === "leader") return;
  context.strokeStyle = colour;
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
}

/** `leader` is a column. During a leader change it is fractional, and the crown moves between the two brokers. */
export function drawCrown(
  context: CanvasRenderingContext2D,
  colours: MapColours,
  { brokers, leader, middle }: { readonly brokers: readonly Span[]; readonly leader: number; readonly middle: number },
): void {
  const [left, right] = [brokers[Math.floor(leader)], brokers[Math.ceil(leader)]];
  if (left === undefined || right === undefined) return;
  const x = left.x + (right.x - left.x) * (leader - Math.floor(leader)) + PAD_PX + 5;
  const size = 5;
  const low = middle + size * 0.75;
  context.fillStyle = colours.replicas.leader.mark;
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
