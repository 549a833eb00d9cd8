import type { Batch } from "@vitrine/storage/log";
import { expect, test } from "vitest";
import { joinBatches, piecesOf } from "./joined-batches.ts";

const [LOWER, UPPER] = [new TextEncoder().encode("abcdefghij"), new TextEncoder().encode("ABCDEFGHIJ")];
const batches = [
  LOWER.subarray(1, 3),
  LOWER.subarray(3, 4),
  LOWER.subarray(4, 6),
  LOWER.subarray(7, 8),
  UPPER.subarray(8),
].map((bytes) => ({ bytes }) as Batch);
const textOf = (bytes: Uint8Array) => new TextDecoder().decode(bytes);

test("only batches that are adjacent in one buffer become one piece", () => {
  expect(piecesOf(batches).map(textOf)).toEqual(["bcdef", "h", "IJ"]);
  expect([textOf(joinBatches(batches)!), joinBatches([])]).toEqual(["bcdefhIJ", null]);
});

test("a single piece is not copied", () => {
  expect(joinBatches(batches.slice(0, 3))!.buffer).toBe(LOWER.buffer);
  expect(joinBatches(batches.slice(0, 1))).toBe(batches[0]!.bytes);
});
