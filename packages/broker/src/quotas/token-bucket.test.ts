import { expect, test } from "vitest";
import { TokenBucket } from "./token-bucket.ts";

test("Q6 a bucket starts full, may go negative, and refills at the rate that applied at each time", () => {
  const bucket = new TokenBucket(10, 3, 1_000);
  // An idle bucket holds no more than its burst of 30.
  bucket.spend(30, 60_000);
  expect([bucket.hasTokens(60_000), bucket.waitMs(60_000)]).toEqual([true, 0]);
  bucket.spend(25, 60_000);
  expect([bucket.hasTokens(60_500), bucket.waitMs(60_500)]).toEqual([false, 2_000]);
  bucket.setRate(5, 61_500);
  expect([bucket.waitMs(61_500), bucket.hasTokens(63_499), bucket.hasTokens(63_600)]).toEqual([2_000, false, true]);
  bucket.setRate(2, 99_000);
  bucket.spend(7, 99_000);
  expect(bucket.waitMs(99_000)).toBe(500);
});
