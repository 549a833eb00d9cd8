import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { confirmedOriginMs, furthestBehind, majorityOpinion, type PeerClock } from "./clock-comparison.ts";

/** null is a node that has never responded. */
const peers = (...aheadMs: (number | null)[]): PeerClock[] =>
  aheadMs.map((ms, at) => ({ id: at + 2, clockAheadMs: ms, clockOriginMs: ms }));

test.each([
  ["a single node", [], { type: "agrees" }],
  ["one fast peer", [0, 900], { type: "agrees" }],
  ["a fast clock", [-900, -905], { type: "differs", aheadMs: 900 }],
  ["a slow clock", [900, 900], { type: "differs", aheadMs: -900 }],
  ["a difference at the limit", [15, 15], { type: "agrees" }],
  ["two nodes that disagree", [900], { type: "none" }],
  ["two of three that disagree", [900, null], { type: "none" }],
  ["three different clocks", [-900, 900], { type: "none" }],
  ["two against two", [0, 900, 900], { type: "none" }],
  ["two against three", [0, 900, 900, 900], { type: "differs", aheadMs: -900 }],
])("HF10 HF12 %s", (_what, aheadMs, opinion) => {
  expect(majorityOpinion(peers(...aheadMs), 15)).toEqual(opinion);
});

test("HF13 data expires by the latest time that this node and a majority have reached", () => {
  const random = seededRandom(1);
  for (let round = 0; round < 500; round++) {
    const others = Array.from({ length: randomBelow(random, 7) }, () =>
      randomBelow(random, 4) === 0 ? null : randomBelow(random, 9) - 4,
    );
    const clocks = [0, ...others.filter((ms) => ms !== null)];
    const isReached = (timeMs: number) => 2 * clocks.filter((ms) => ms >= timeMs).length > others.length + 1;
    const expected = Math.max(...clocks.filter((timeMs) => timeMs <= 0 && isReached(timeMs)));
    expect(Math.min(0, confirmedOriginMs(peers(...others))), others.join()).toBe(expected);
  }
});

test("HF12 the earliest clock is named only beyond the tolerance", () => {
  expect(furthestBehind(peers(-20, -900, null, 2_000), 15)).toEqual({ id: 3, byMs: 900 });
  expect(furthestBehind(peers(-15, null, 2_000), 15)).toBeNull();
});
