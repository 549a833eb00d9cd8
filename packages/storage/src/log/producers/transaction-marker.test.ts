import { expect, test } from "vitest";
import { testBatch } from "../../../test/log/batches.ts";
import { transactionMarkerIn } from "./transaction-marker.ts";

const MARKER = { commits: true, coordinatorEpoch: 9 };
/** Its record starts at byte 61, its key length is at 65, its type at 69 and its value length at 70. */
const { bytes } = testBatch({ baseOffset: 0, marker: MARKER });

test.each([
  ["an abort", bytes.with(69, 0), { ...MARKER, commits: false }],
  ["a long timestamp delta", Uint8Array.from([...bytes].toSpliced(63, 1, 0x80, 0xff, 1)), MARKER],
  ["a longer value", bytes.with(70, 14), MARKER],
  ["nothing after its value", bytes.subarray(0, -1), MARKER],
  ["a truncated value", bytes.subarray(0, -2), null],
  ["a truncated header", bytes.subarray(0, 60), null],
  ["no records", bytes.with(60, 0), null],
  ["another key length", bytes.with(65, 10), null],
  ["a short value", bytes.with(70, 10), null],
  ["another control type", bytes.with(69, 2), null],
])("reads a control batch with %s", (_, batch, marker) => {
  expect(transactionMarkerIn(batch)).toEqual(marker);
});
