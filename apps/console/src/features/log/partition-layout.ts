/** Lays out one partition of a snapshot: its axis, and the shapes that draw each replica's log on it. */
import type { DiscardedRange, PartitionLogs, ReplicaLog } from "@vitrine/api";
import type { Anchor } from "./anchor.ts";
import { type Axis, axisOf, type Column, positionOf, type Span } from "./axis.ts";
import { type Item, itemsOf } from "./log-items.ts";

/** How long a row shows the records that its replica has discarded. Events and problems keep them for longer. */
const DISCARDED_SHOWN_MS = 120_000;
/** Far from the window, even thousands of offsets take less than a pixel. */
const RANGE_MIN_PX = 4;

/** Whether the cluster will keep a record. */
export type Fate =
  /** It is below the high watermark, so every in-sync replica has it. */
  | "committed"
  /** It is in the leader's log, but not yet in that of every in-sync replica. */
  | "uncommitted"
  /** It is not in the leader's log, so the replica will discard it. */
  | "diverged"
  /** The leader did not report its high watermark. */
  | "unknown";

export interface Cell extends Column {
  readonly item: Item;
  readonly fate: Fate;
  readonly isOnDisk: boolean;
}

/** A part of a log whose records are not drawn one by one. */
export interface Range extends Column {
  readonly isDiverged: boolean;
}

export interface ReplicaLayout {
  readonly replica: ReplicaLog;
  readonly cells: readonly Cell[];
  readonly ranges: readonly Range[];
  /** Null if the log is unknown. */
  readonly endX: number | null;
  readonly diverged: Column | null;
  readonly discarded: Column | null;
}

export interface PartitionLayout {
  readonly axis: Axis;
  /** In the order of broker ids, so that an election moves no row. */
  readonly replicas: readonly ReplicaLayout[];
}

export interface Viewport {
  readonly anchor: Anchor;
  readonly offsetsPerColumn: number;
  readonly widthPx: number;
}

export function layOutPartition(logs: PartitionLogs, viewport: Viewport): PartitionLayout {
  const replicas = logs.replicas.toSorted((a, b) => a.broker - b.broker);
  const items = replicas.map(({ outline, log_start }) =>
    outline === null || viewport.offsetsPerColumn > 1 ? [] : itemsOf(outline, log_start ?? 0),
  );
  const axis = axisOf({ ...viewport, ...boundsOf(logs), gaps: commonGaps(items.flat()) });
  return { axis, replicas: replicas.map((replica, at) => layOutReplica(replica, items[at]!, logs, axis)) };
}

export function recentlyDiscarded({ discarded }: ReplicaLog): DiscardedRange | null {
  return discarded !== null && discarded.age_ms < DISCARDED_SHOWN_MS ? discarded : null;
}

export function divergedSpan({ diverges_at: from, log_end: to }: ReplicaLog): Span | null {
  return from === null || to === null || to <= from ? null : { from, to };
}

function boundsOf({ replicas, log_start, high_watermark }: PartitionLogs): { log: Span; logEnd: number } {
  const starts = [log_start, ...replicas.map((replica) => replica.log_start)].filter((offset) => offset !== null);
  const from = starts.length === 0 ? 0 : Math.min(...starts);
  const logEnd = Math.max(from, high_watermark ?? 0, ...replicas.map(({ log_end }) => log_end ?? 0));
  const to = Math.max(logEnd, ...replicas.map((replica) => recentlyDiscarded(replica)?.to ?? 0));
  return { log: { from, to }, logEnd };
}

/**
 * Each broker compacts its own replica in its own time. A gap may therefore be narrowed only where no other replica
 * still has a record, which needs its column.
 */
function commonGaps(items: readonly Item[]): Span[] {
  const held = items.filter(({ kind }) => kind !== "gap").toSorted((a, b) => a.from - b.from);
  const pieces: Span[] = [];
  for (const gap of items.filter(({ kind }) => kind === "gap")) {
    let from = gap.from;
    for (const item of held.filter((one) => one.to > gap.from && one.from < gap.to)) {
      if (item.from > from) pieces.push({ from, to: item.from });
      from = Math.max(from, item.to);
    }
    if (from < gap.to) pieces.push({ from, to: gap.to });
  }
  const merged: Span[] = [];
  for (const piece of pieces.toSorted((a, b) => a.from - b.from)) {
    const last = merged.at(-1);
    if (last === undefined || piece.from > last.to) merged.push(piece);
    else merged[merged.length - 1] = { from: last.from, to: Math.max(last.to, piece.to) };
  }
  return merged;
}

function layOutReplica(replica: ReplicaLog, items: readonly Item[], logs: PartitionLogs, axis: Axis): ReplicaLayout {
  const [discarded, diverged] = [recentlyDiscarded(replica), divergedSpan(replica)];
  const shapes = {
    replica,
    diverged: diverged && place(diverged, axis),
    discarded: discarded && place(discarded, axis),
  };
  const end = replica.log_end;
  if (end === null) return { ...shapes, cells: [], ranges: [], endX: null };

  const cells = items
    .filter(({ from, to }) => to > axis.window.from && from < axis.window.to)
    .map((item) => ({
      ...place({ from: Math.max(item.from, axis.window.from), to: Math.min(item.to, axis.window.to) }, axis),
      item,
      fate: fateOf(item.from, replica, logs.high_watermark),
      isOnDisk: item.from < (replica.durable_end ?? end),
    }));
  const start = replica.log_start ?? logs.log_start ?? axis.log.from;
  const withoutCells = [
    { from: start, to: cells[0]?.from ?? end },
    { from: cells.at(-1)?.to ?? end, to: end },
  ];
  const fork = diverged?.from ?? end;
  const ranges = withoutCells
    .flatMap(({ from, to }) => [
      { from, to: Math.min(to, fork), isDiverged: false },
      { from: Math.max(from, fork), to, isDiverged: true },
    ])
    .filter(({ from, to }) => from < to)
    .map((range) => ({ ...range, ...place(range, axis) }));
  return { ...shapes, cells, ranges, endX: positionOf(axis, end) };
}

function fateOf(offset: number, { diverges_at }: ReplicaLog, highWatermark: number | null): Fate {
  if (diverges_at !== null && offset >= diverges_at) return "diverged";
  if (highWatermark === null) return "unknown";
  return offset < highWatermark ? "committed" : "uncommitted";
}

/** A span that would be too narrow to see is widened to the left, so that it still ends at its last offset. */
function place({ from, to }: Span, axis: Axis): Column {
  const endX = positionOf(axis, to);
  const x = Math.max(0, Math.min(positionOf(axis, from), endX - RANGE_MIN_PX));
  return { from, to, x, width: Math.max(RANGE_MIN_PX, endX - x) };
}
