import { expect, test } from "vitest";
import { byteRateOf, generationOf, partitionSizeOf, reported, topicSizeOf } from "./known.ts";

test("an empty list means none only once the cluster is known to report it", () => {
  const states = [undefined, true, false].map((isAttached) => reported("connections", [], isAttached).state);
  expect(states).toEqual(["loading", "unreported", "known"]);
  expect(reported("producers", undefined, false).state).toBe("loading");
});

test("a zero that cannot be true is unknown, and one that can is kept", () => {
  expect([0, 3].map((generation) => generationOf({ generation }))).toEqual([null, 3]);
  expect([0, 5].map((records) => topicSizeOf({ size: 0, records }))).toEqual([0, null]);
  expect([5, 9].map((hw) => partitionSizeOf({ size: 0, log_start: 5, hw, positions_epoch: 0 }))).toEqual([0, null]);
  expect([0, 5].map((rate) => byteRateOf({ in_bytes: 0, in_msgs: rate }))).toEqual([0, null]);
});
