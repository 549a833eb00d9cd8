/**
 * A log's list of segments. It gains one for each data file, so runs of older segments are packed into blocks. A run
 * stands in the list as one segment that summarizes it, and only the part that an operation needs is unpacked.
 */
import { crc32 } from "node:zlib";
import { groupsToMerge, packColumns, PackedColumns } from "@vitrine/storage/log";

/** A log's live batches in one file, below its tail: those with last offset in [fromOffset, untilOffset). */
export interface Segment {
  readonly fromOffset: number;
  readonly untilOffset: number;
  readonly fileNo: number;
  readonly sizeBytes: number;
  /** Upper bound. */
  readonly maxTimestampMs: number;
  /** A lower bound on the first offsets of the transactions aborted in this segment; null if there are none. */
  readonly abortedFrom: number | null;
  /** A copy of the file with fewer commits is outdated. 0 = unknown, or the log is still written there. */
  readonly fileCommits: number;
  /** Present in the summary of a run, whose `fileNo` is NO_FILE. */
  readonly packed?: SegmentRun;
}

/** The rows [fromRow, untilRow) of a block, and the bounds of their file numbers. */
export interface SegmentRun {
  readonly block: Block;
  readonly fromRow: number;
  readonly untilRow: number;
  readonly lowestFileNo: number;
  readonly highestFileNo: number;
}

export type PackedSegments = Required<Segment>;

/** An immutable part of a log's state. */
export interface Block {
  readonly kind: "segments" | "producers";
  /** Unique among the log's blocks of that kind. */
  readonly id: number;
  readonly sizeBytes: number;
  readonly crc: number;
  /** The files that have a copy. It is empty until the block is saved. */
  fileNos: number[];
  /** null until it is loaded, and if no copy is readable. */
  bytes: Uint8Array | null;
}

export const NO_FILE = -2;
const BLOCK_ROWS_MAX = 512;
/** The column numbers are part of the storage format. */
const COLUMN = { from: 0, offsets: 1, fileNo: 2, sizeBytes: 3, timestampMs: 4, abortedFrom: 5, commits: 6 } as const;

export function newBlock(kind: Block["kind"], id: number, bytes: Uint8Array): Block {
  return { kind, id, sizeBytes: bytes.length, crc: crc32(bytes), fileNos: [], bytes };
}

export function isPacked(segment: Segment): segment is PackedSegments {
  return segment.packed !== undefined;
}

/**
 * The single segments that overlap [from, upTo). A run whose block is unreadable yields one segment in the block's
 * file, so reading it reports damage and names the file to restore.
 */
export function* segmentsIn(segments: readonly Segment[], from = 0, upTo = Infinity): Generator<Segment> {
  for (const segment of segments) {
    if (segment.untilOffset <= from || segment.fromOffset >= upTo) continue;
    if (!isPacked(segment)) yield segment;
    else if (segment.packed.block.bytes) {
      const columns = new PackedColumns(segment.packed.block.bytes);
      const [first, end] = rowsIn(columns, segment.packed, from, upTo);
      for (let row = first; row < end; row++) yield segmentAt(columns, row);
    } else {
      const { packed, ...summary } = segment;
      yield { ...summary, fileNo: packed.block.fileNos[0]! };
    }
  }
}

/** The same list, in which the segments that overlap [from, upTo) are single ones, so that they can be changed. */
export function unpackRange(segments: readonly Segment[], from: number, upTo: number): Segment[] {
  return segments.flatMap((segment) => {
    if (!isPacked(segment) || segment.untilOffset <= from || segment.fromOffset >= upTo) return [segment];
    const { block, fromRow, untilRow } = segment.packed;
    const singles = [...segmentsIn([segment], from, upTo)];
    if (!block.bytes) return singles;
    const [first, end] = rowsIn(new PackedColumns(block.bytes), segment.packed, from, upTo);
    return [...summaryOf(block, fromRow, first), ...singles, ...summaryOf(block, end, untilRow)];
  });
}

/** The first single segment in a file. */
export function segmentInFile(segments: readonly Segment[], fileNo: number): Segment | null {
  for (const segment of segments) {
    if (segment.fileNo === fileNo) return segment;
    const { packed } = segment;
    if (!packed?.block.bytes || fileNo < packed.lowestFileNo || fileNo > packed.highestFileNo) continue;
    const columns = new PackedColumns(packed.block.bytes);
    for (let row = packed.fromRow; row < packed.untilRow; row++)
      if (columns.get(COLUMN.fileNo, row) === fileNo) return segmentAt(columns, row);
  }
  return null;
}

/** Visits a run's segments without creating objects. It visits none if the block is unreadable. */
export function forEachInRun(
  { block, fromRow, untilRow }: SegmentRun,
  visit: (fileNo: number, sizeBytes: number) => void,
): void {
  if (!block.bytes) return;
  const columns = new PackedColumns(block.bytes);
  for (let row = fromRow; row < untilRow; row++)
    visit(columns.get(COLUMN.fileNo, row), columns.get(COLUMN.sizeBytes, row));
}

/**
 * Packs the single segments and merges short runs. Returns null unless there are more than `singlesMax` to pack. The
 * first segment stays single, because retention keeps shortening it, and so do those in the active file.
 */
export function packSegments(segments: readonly Segment[], activeFileNo: number, singlesMax: number): Segment[] | null {
  const isPackable = (segment: Segment) =>
    !segment.packed && segment !== segments[0] && segment.fileNo !== activeFileNo;
  if (segments.length <= singlesMax || segments.filter(isPackable).length <= singlesMax) return null;
  const parts: (Segment | Segment[])[] = [];
  for (const segment of segments) {
    const last = parts.at(-1);
    if (!isPackable(segment)) parts.push(segment);
    else if (Array.isArray(last) && last.length < BLOCK_ROWS_MAX) last.push(segment);
    else parts.push([segment]);
  }
  let nextId = segments.reduce((next, { packed }) => Math.max(next, (packed?.block.id ?? -1) + 1), 0);
  return groupsToMerge(parts, mergeableRows, BLOCK_ROWS_MAX).flatMap((group) => {
    if (group.length === 1 && !Array.isArray(group[0])) return group.flat();
    const singles = [...segmentsIn(group.flat())];
    return summaryOf(newBlock("segments", nextId++, encode(singles)), 0, singles.length);
  });
}

/** Infinity keeps a part out of every merge. */
function mergeableRows(part: Segment | Segment[]): number {
  if (Array.isArray(part)) return part.length;
  return part.packed?.block.bytes ? part.packed.untilRow - part.packed.fromRow : Infinity;
}

/** Merges adjacent segments in the same file. */
export function mergeSegments(segments: readonly Segment[]): Segment[] {
  const merged: Segment[] = [];
  for (const segment of segments) {
    const last = merged.at(-1);
    if (last && !last.packed && last.fileNo === segment.fileNo && last.untilOffset === segment.fromOffset) {
      merged[merged.length - 1] = {
        ...last,
        untilOffset: segment.untilOffset,
        sizeBytes: last.sizeBytes + segment.sizeBytes,
        maxTimestampMs: Math.max(last.maxTimestampMs, segment.maxTimestampMs),
        abortedFrom: lower(last.abortedFrom, segment.abortedFrom),
        fileCommits: Math.max(last.fileCommits, segment.fileCommits),
      };
    } else merged.push(segment);
  }
  return merged;
}

export function lower(a: number | null, b: number | null): number | null {
  return a === null || (b !== null && b < a) ? b : a;
}

/** The first row that overlaps [from, upTo), and the row after the last. */
function rowsIn(columns: PackedColumns, run: SegmentRun, from: number, upTo: number): [number, number] {
  const firstWhere = (matches: (row: number) => boolean) => {
    let [low, high] = [run.fromRow, run.untilRow];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (matches(middle)) high = middle;
      else low = middle + 1;
    }
    return low;
  };
  const first = firstWhere((row) => columns.get(COLUMN.from, row) + columns.get(COLUMN.offsets, row) > from);
  return [first, firstWhere((row) => row >= first && columns.get(COLUMN.from, row) >= upTo)];
}

/** An empty range of rows yields none. */
function summaryOf(block: Block, fromRow: number, untilRow: number): PackedSegments[] {
  if (fromRow >= untilRow) return [];
  const columns = new PackedColumns(block.bytes!);
  const packed = { block, fromRow, untilRow, lowestFileNo: Infinity, highestFileNo: 0 };
  const summary = { ...segmentAt(columns, fromRow), fileNo: NO_FILE, sizeBytes: 0, fileCommits: 0, packed };
  for (let row = fromRow; row < untilRow; row++) {
    const { untilOffset, fileNo, sizeBytes, maxTimestampMs, abortedFrom } = segmentAt(columns, row);
    summary.untilOffset = untilOffset;
    summary.sizeBytes += sizeBytes;
    summary.maxTimestampMs = Math.max(summary.maxTimestampMs, maxTimestampMs);
    summary.abortedFrom = lower(summary.abortedFrom, abortedFrom);
    packed.lowestFileNo = Math.min(packed.lowestFileNo, fileNo);
    packed.highestFileNo = Math.max(packed.highestFileNo, fileNo);
  }
  return [summary];
}

function encode(segments: readonly Segment[]): Uint8Array {
  return packColumns([
    segments.map(({ fromOffset }) => fromOffset),
    segments.map(({ fromOffset, untilOffset }) => untilOffset - fromOffset),
    segments.map(({ fileNo }) => fileNo),
    segments.map(({ sizeBytes }) => sizeBytes),
    segments.map(({ maxTimestampMs }) => maxTimestampMs),
    segments.map(({ abortedFrom }) => abortedFrom ?? -1),
    segments.map(({ fileCommits }) => fileCommits),
  ]);
}

function segmentAt(columns: PackedColumns, row: number): Segment {
  const fromOffset = columns.get(COLUMN.from, row);
  const abortedFrom = columns.get(COLUMN.abortedFrom, row);
  return {
    fromOffset,
    untilOffset: fromOffset + columns.get(COLUMN.offsets, row),
    fileNo: columns.get(COLUMN.fileNo, row),
    sizeBytes: columns.get(COLUMN.sizeBytes, row),
    maxTimestampMs: columns.get(COLUMN.timestampMs, row),
    abortedFrom: abortedFrom < 0 ? null : abortedFrom,
    fileCommits: columns.get(COLUMN.commits, row),
  };
}
