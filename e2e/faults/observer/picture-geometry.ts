/** In a picture, position is the message: who is ahead, how far a reader lags, and where two logs part. */
import { type DrawnPicture, type DrawnRow, type Shape, spanOf } from "./picture-reading.ts";

/** The high watermark's line is two pixels wide, and its label begins with it. */
const TOLERANCE_PX = 1.5;
/** A range that would be narrower is widened, so its edges are not at its offsets. */
const WIDENED_PX = 4.1;

/** Something that is drawn just before an offset. */
interface Mark {
  readonly what: string;
  readonly offset: number;
  readonly x: number;
}

/** One offset has one position in all rows, a higher one is further right, and a shorter log ends further left. */
export function geometryDiscrepancies(picture: DrawnPicture, highWatermark: number): string[] {
  const labels = [
    ...picture.ticks.map(({ text, left }) => ({ what: "a tick", offset: Number(text.replaceAll(",", "")), x: left })),
    ...picture.watermarkLabels.map(({ left }) => ({ what: "the high watermark", offset: highWatermark, x: left + 1 })),
  ];
  const marks = [...labels, ...picture.rows.flatMap((row) => marksOf(row, highWatermark))];
  const isMisplaced = (a: Mark, b: Mark) => a.offset <= b.offset && a.x > b.x + TOLERANCE_PX;
  const ends = picture.rows.flatMap(endOf);
  const isNotShorter = (a: Mark, b: Mark) => a.offset < b.offset && a.x > b.x - TOLERANCE_PX;
  return [...firstPair(marks, isMisplaced), ...firstPair(ends, isNotShorter)];
}

function firstPair(marks: readonly Mark[], isWrong: (a: Mark, b: Mark) => boolean): string[] {
  const describe = ({ what, offset, x }: Mark) => `${what} has offset ${offset} at x = ${x}`;
  for (const first of marks) {
    const second = marks.find((other) => isWrong(first, other));
    if (second !== undefined) return [`${describe(first)}, but ${describe(second)}`];
  }
  return [];
}

function marksOf(row: DrawnRow, highWatermark: number): Mark[] {
  const { testid, logEnd, divergesAt, position } = row.data;
  const mark = (what: string, offset: number, x: number) => ({ what: `${what} of ${testid}`, offset, x });
  const edges = (what: string, { left, right }: Shape, { from, to }: { from: number; to: number }) =>
    right - left < WIDENED_PX ? [] : [mark(what, from, left), mark(what, to, right)];
  const middle = ({ left, right }: Shape) => (left + right) / 2;
  const isDiscarded = testid!.includes("-discarded-");
  const framed = isDiscarded ? spanOf(row) : { from: Number(divergesAt), to: Number(logEnd) };
  // Discarded cells do not name their offsets. They follow each other from the start of their row.
  const spanOfCell = (cell: Shape, at: number) =>
    isDiscarded ? { from: framed.from + at, to: framed.from + at + 1 } : spanOf(cell);
  return [
    ...row.cells.flatMap((cell, at) => edges("a cell", cell, spanOfCell(cell, at))),
    ...row.ranges.flatMap((range) => edges("a range", range, spanOf(range))),
    ...row.frames.flatMap((frame) => edges("the frame", frame, framed)),
    ...row.lagLines.flatMap((line) => edges("the lag", line, { from: Number(position), to: highWatermark })),
    ...row.cursors.map((cursor) => mark("the cursor", Number(position), middle(cursor))),
    ...row.watermarks.map((line) => mark("the high watermark", highWatermark, middle(line))),
    ...(logEnd === undefined ? [] : row.notes.map(({ left }) => mark("the note", Number(logEnd), left))),
  ];
}

/** The right edge of all that a replica's row draws of its log. */
function endOf({ data, cells, ranges }: DrawnRow): Mark[] {
  const edges = [...cells, ...ranges].map(({ right }) => right);
  if (data["logEnd"] === undefined || edges.length === 0) return [];
  return [{ what: `the end of ${data["testid"]}`, offset: Number(data["logEnd"]), x: Math.max(...edges) }];
}
