import { expect, test } from "vitest";
import { LOG, numbers } from "../../../test/sqlite/local-storage.ts";
import { LiveBytes } from "../files/live-bytes.ts";
import { newLogState } from "./log-state.ts";
import {
  forEachInRun,
  mergeSegments,
  NO_FILE,
  packSegments,
  type Segment,
  segmentInFile,
  segmentsIn,
  unpackRange,
} from "./segments.ts";

/** Every second segment is followed by an offset gap. Segment `at` is in file `at + 1`. */
const segment = (at: number): Segment => ({
  fromOffset: 3 * at,
  untilOffset: 3 * at + 3 - (at % 2),
  fileNo: at + 1,
  sizeBytes: 100 + at,
  maxTimestampMs: (at * 5) % 7,
  abortedFrom: at % 2 === 0 ? null : at - 1,
  fileCommits: at,
});
const SINGLES = numbers(0, 7).map(segment);
const pack = () => packSegments(SINGLES, 7, 4)!;
const rowCounts = (list: readonly Segment[]) => list.map(({ packed }) => packed && packed.untilRow - packed.fromRow);

test("more segments than allowed are packed, except the first and those in the active file", () => {
  const summary = {
    fromOffset: 3,
    untilOffset: 17,
    fileNo: NO_FILE,
    sizeBytes: 515,
    maxTimestampMs: 6,
    abortedFrom: 0,
  };
  expect(pack()).toMatchObject([segment(0), { ...summary, packed: { lowestFileNo: 2, highestFileNo: 6 } }, segment(6)]);
  expect(packSegments(SINGLES, 7, 5)).toBeNull();
  expect(packSegments(pack(), 7, 0)).toBeNull();
});

test("a block has at most 512 rows and an id of its own, and only short ones are rewritten", () => {
  const first = packSegments(numbers(0, 516).map(segment), 0, 2)!;
  const second = packSegments([...first, ...numbers(516, 520).map(segment)], 0, 2)!;
  expect([first, second].map((list) => rowCounts(list).slice(1))).toEqual([
    [512, 3],
    [512, 7],
  ]);
  expect(second.map(({ packed }) => packed?.block.id)).toEqual([undefined, 0, 2]);
});

test("any range unpacks exactly the segments that overlap it", () => {
  const packed = pack();
  for (const from of numbers(0, 21))
    for (const upTo of numbers(from + 1, 22)) {
      const overlapping = SINGLES.filter(({ fromOffset, untilOffset }) => fromOffset < upTo && untilOffset > from);
      const list = unpackRange(packed, from, upTo);
      expect([...segmentsIn(packed, from, upTo)]).toEqual(overlapping);
      expect([...segmentsIn(list)]).toEqual(SINGLES);
      expect(list.filter((one) => !one.packed)).toEqual([...new Set([SINGLES[0], ...overlapping, SINGLES[6]])]);
      expect(rowCounts(list)).not.toContain(0);
      expect(list[1] === packed[1]).toBe(upTo <= 3 || from >= 17);
    }
});

test("a segment is found by its file", () => {
  expect(numbers(0, 9).map((fileNo) => segmentInFile(pack(), fileNo))).toEqual([null, ...SINGLES, null]);
});

test("live bytes follow a run as it shrinks, and include each copy of its block", () => {
  const log = { ...newLogState(1, LOG, 7, 1), segments: pack(), tailBytes: 1000 };
  const { block } = log.segments[1]!.packed!;
  block.fileNos = [8, 9];
  const live = new LiveBytes();
  const count = () => Object.fromEntries(live.count(new Map([[LOG.key, log]])));
  const kept = { 1: 100, 2: 101, 3: 102, 5: 104, 6: 105, 7: 1106, 8: block.sizeBytes, 9: block.sizeBytes };
  for (let round = 0; round < 2; round++) expect(count()).toEqual({ ...kept, 4: 103 });
  log.segments = unpackRange(log.segments, 9, 10).filter(({ fileNo }) => fileNo !== 4);
  expect(count()).toEqual(kept);
});

test("an unreadable run stands for its block's file, is never merged, and keeps all its files (DF24)", () => {
  const segments = pack();
  const { packed, ...summary } = segments[1]!;
  Object.assign(packed!.block, { bytes: null, fileNos: [9] });
  expect(unpackRange(segments, 6, 7)).toEqual([segment(0), { ...summary, fileNo: 9 }, segment(6)]);
  expect(segmentInFile(segments, 3)).toBeNull();
  forEachInRun(packed!, () => expect.unreachable());
  expect(rowCounts(packSegments([...segments, ...numbers(7, 15).map(segment)], 0, 2)!)).toEqual([undefined, 5, 9]);
  const live = new LiveBytes().count(new Map([[LOG.key, { ...newLogState(1, LOG, 10, 1), segments }]]));
  expect(numbers(0, 11).filter((fileNo) => live.get(fileNo) === Infinity)).toEqual([2, 3, 4, 5, 6, 9]);
});

test("only adjacent single segments of one file are merged", () => {
  const inOneFile = [2, 3, 4].map((at) => ({ ...segment(at), fileNo: 1 }));
  expect(mergeSegments(inOneFile)).toEqual([
    { fromOffset: 6, untilOffset: 11, fileNo: 1, sizeBytes: 205, maxTimestampMs: 3, abortedFrom: 2, fileCommits: 3 },
    inOneFile[2],
  ]);
  const runs = unpackRange(pack(), 9, 9);
  expect([mergeSegments(SINGLES), mergeSegments(runs)]).toEqual([SINGLES, runs]);
});
