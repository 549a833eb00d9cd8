import { expect, test } from "vitest";
import { logRecord, offsetsOf } from "../../../../test/log-records.ts";
import { EVENT_BYTES, PartitionBuffer } from "./partition-buffer.ts";
import { SharedRecord } from "./shared-record.ts";

const SIZE = EVENT_BYTES / 4;
const LOG = { logStart: 0, end: 16, highWatermark: 20 };
const record = (offset: number, epoch = 1) =>
  Object.assign(new SharedRecord(logRecord({ offset, leaderEpoch: epoch })), { sizeBytes: SIZE });

/** Offsets 10 to 16. Those without a record were compacted, or are transaction markers. */
function filled() {
  const buffer = new PartitionBuffer(3, 10);
  buffer.updateLog(LOG);
  buffer.append([record(10), record(11), record(14, 2)], { offset: 16, epoch: 2 });
  return buffer;
}

function coveredRange(buffer: PartitionBuffer, epoch: number) {
  const offsets = [...Array.from({ length: 30 }).keys()].filter((offset) => buffer.covers({ offset, epoch }));
  return offsets.length === 0 ? null : `${offsets[0]}-${offsets.at(-1)}`;
}

test("a position is covered if it is in the buffer, and its epoch is known to reach it (TL5)", () => {
  const buffer = filled();
  buffer.confirm({ offset: 11, epoch: 1 });
  expect([-1, 0, 1, 2].map((epoch) => coveredRange(buffer, epoch))).toEqual(["10-16", null, "10-12", "10-16"]);
  buffer.dropBefore(12);
  expect(coveredRange(buffer, 1)).toBe("12-12");
  const empty = new PartitionBuffer(0, 0);
  expect([empty.head, coveredRange(empty, 0)]).toEqual([{ offset: 0, epoch: -1 }, null]);
  empty.confirm({ offset: 0, epoch: 0 });
  expect(coveredRange(empty, 0)).toBe("0-0");
});

test("an event ends at the head or at its size limit, and is shared until the buffer changes", () => {
  const buffer = filled();
  const event = buffer.read(12);
  const next = { offset: 16, epoch: 2 };
  expect(event).toEqual({
    type: "records",
    partition: 3,
    records: [record(14, 2)],
    next,
    highWatermark: 20,
    logStart: 0,
    leader: -1,
  });
  buffer.dropBefore(10);
  buffer.prepend(10, []);
  expect(buffer.read(12)).toBe(event);
  buffer.append([record(17, 2), record(19, 3)], { offset: 20, epoch: 3 });
  expect(offsetsOf(buffer.read(12).records)).toEqual([14, 17, 19]);
  expect([buffer.read(10).next, buffer.read(11).next]).toEqual([{ offset: 18, epoch: 2 }, buffer.head]);
});

test("prepending adds only what precedes the start", () => {
  const buffer = filled();
  buffer.prepend(7, [record(9), record(10)]);
  buffer.prepend(8, [record(9)]);
  expect([buffer.start, buffer.sizeBytes, offsetsOf(buffer.read(7).records)]).toEqual([7, 4 * SIZE, [9, 10, 11, 14]]);
});

test.each([
  [3 * SIZE, { start: 10, floor: 0, sizeBytes: 3 * SIZE }],
  [2 * SIZE, { start: 11, floor: 11, sizeBytes: 2 * SIZE }],
  [SIZE - 1, { start: 15, floor: 15, sizeBytes: 0 }],
])("shrinking to %i bytes evicts the oldest records (TL3)", (limitBytes, expected) => {
  const buffer = filled();
  buffer.shrinkTo(limitBytes);
  expect(buffer).toMatchObject(expected);
});

test("records leave below the log start, which never decreases, and the start never passes the head (TL3)", () => {
  const buffer = filled();
  buffer.updateLog({ ...LOG, logStart: 11 });
  buffer.updateLog({ ...LOG, end: 18 });
  expect(buffer).toMatchObject({ start: 11, sizeBytes: 2 * SIZE, log: { logStart: 11, end: 18 } });
  buffer.updateLog({ ...LOG, logStart: 18 });
  expect(buffer).toMatchObject({ start: 16, sizeBytes: 0 });
});
