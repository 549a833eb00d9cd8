import { expect, test } from "vitest";
import { CLIENTS } from "./clients.ts";
import { EarlyExits } from "./early-exits.ts";

/** One member after another, with default timeouts, each for the given seconds. The last one stays. */
function countAfter(...tenuresS: number[]): number {
  const exits = new EarlyExits();
  let nowMs = 0;
  exits.update({ generation: 0, members: [], topics: [] }, false, nowMs);
  for (const [id, seconds] of tenuresS.entries()) {
    const members = [
      {
        id: String(id),
        client: CLIENTS.kafka,
        isAssigned: true,
        sessionTimeoutMs: 45_000,
        rebalanceTimeoutMs: 300_000,
      },
    ];
    for (let second = 0; second < seconds; second++)
      exits.update({ generation: id, members, topics: ["orders"] }, false, (nowMs += 1_000));
  }
  return exits.series?.count ?? 0;
}

test.each([
  ["closes at once", [2, 2, 2, 2], 3],
  ["dies, and its session expires", [46, 46, 46, 40], 3],
  ["exceeds max.poll.interval.ms", [300, 300, 300, 290], 3],
  ["is redeployed", [30, 100, 1_000, 2], 0],
  ["is repaired, and never commits", [2, 2, 2, 20], 0],
])("PB32: a consumer that %s", (_, tenuresS, count) => {
  expect(countAfter(...tenuresS)).toBe(count);
});

test("PB32: generations that passed before the first update are not exits", () => {
  const exits = new EarlyExits();
  const added = [100, 100, 104, 0].map((generation, second) => {
    exits.update({ generation, members: [], topics: [] }, false, second * 1_000);
    return exits.added;
  });
  expect(added).toEqual([0, 0, 2, 0]);
});
