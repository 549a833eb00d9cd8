import { expect, test } from "vitest";
import { numbers } from "../../../test/log/offsets.ts";
import { KeyOffsets } from "./key-offsets.ts";

test("digests that differ in any one word are different keys, at offsets of any size", () => {
  const keys = new KeyOffsets(1_101);
  const digests = numbers(0, 1_100).map((no) => {
    const digest = Buffer.alloc(16);
    // All of them start at the same slot.
    digest.writeUInt32BE((1 + no) << 16, 4 * (no % 4));
    return digest;
  });
  const offsets = digests.map((_, no) => (no + 1) * 2 ** 31 - 1);
  for (const [no, digest] of digests.entries()) keys.set(digest, offsets[no]!);
  keys.set(digests[0]!, offsets[0]!);
  expect([Buffer.alloc(16), ...digests].map((digest) => keys.get(digest))).toEqual([-1, ...offsets]);
  expect([keys.size, keys.isFullWith(1), keys.isFullWith(2)]).toEqual([1_100, false, true]);
});

test("a map has room for at least one key", () => {
  expect(new KeyOffsets(1).isFullWith(1)).toBe(false);
  expect(() => new KeyOffsets(0)).toThrow(Error);
});
