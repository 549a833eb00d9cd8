import { MemoryHolds } from "@vitrine/core";
import { expect, test } from "vitest";
import { fromTransferred, toTransferred } from "./transferred-batches.ts";

const own = (sizeBytes: number) => Buffer.alloc(sizeBytes, sizeBytes % 251);

test.each([
  ["one small batch", true, [own(10)]],
  ["batches of 64 KiB on average", true, [own(65_535), own(65_537)]],
  ["smaller batches", false, [own(65_535), own(65_536)]],
  ["a part of a buffer", false, [own(70_000), own(70_001).subarray(1)]],
  ["shared memory", false, [Buffer.from(new SharedArrayBuffer(10))]],
])("a transfer of %s avoids a copy: %s, and is freed when it is released", (_, isMoved, batches) => {
  const holds = new MemoryHolds();
  const views = fromTransferred(toTransferred(batches), holds);
  expect(views.map((view, at) => [batches[at]!.equals(view), view.buffer === batches[at]!.buffer])).toEqual(
    batches.map(() => [true, isMoved]),
  );
  holds.release();
  expect(views.map(({ length }) => length)).toEqual(batches.map(() => 0));
});
