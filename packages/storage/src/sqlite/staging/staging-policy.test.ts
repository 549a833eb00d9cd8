import { expect, test } from "vitest";
import { MIB } from "../../../test/sqlite/local-storage.ts";
import { StagingPolicy } from "./staging-policy.ts";

test.each([
  [499, true],
  [500, false],
])("33 writes %d ms apart are a sustained load: %s (L90)", (pauseMs, isSustained) => {
  const policy = new StagingPolicy();
  for (let count = 0; count < 33; count++) policy.record(count * pauseMs, 1);
  expect(policy.isSustained).toBe(isSustained);
});

test.each([
  [2 * MIB, 99, true],
  [2 * MIB, 100, false],
  [2 * MIB + 1, 199, true],
  [2 * MIB + 1, 200, false],
])("%d bytes, and one more after %d ms, are a bulk load: %s (L90)", (bytes, pauseMs, isBulk) => {
  const policy = new StagingPolicy();
  policy.record(1000, bytes);
  policy.record(1000 + pauseMs, 1);
  expect(policy.isBulk).toBe(isBulk);
});
