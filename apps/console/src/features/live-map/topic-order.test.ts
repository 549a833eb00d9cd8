import { expect, test } from "vitest";
import { countOutOfOrder, holdRanks, orderTopics, type RankedFields, rankTopics } from "./topic-order.ts";

const NOW_MS = 1_800_000_000_000;
const NAMES = Array.from({ length: 300 }, (_, n) => `t${String(n).padStart(3, "0")}`);
const IDLE = { offline: 0, below_min_isr: 0, urp: 0, in_offsets: 0, write_ts: NOW_MS - 3_600_000, groups: 0 };

function ranksOf(changes: Record<string, Partial<RankedFields>>, all: Partial<RankedFields> = {}, names = NAMES) {
  return rankTopics(
    names.map((name) => ({ name, ...IDLE, ...all, ...changes[name] })),
    NOW_MS,
  );
}

test("300 topics open on the worst problems, then the busiest, and keep all the others in name order", () => {
  const first = {
    t250: { offline: 1 },
    t240: { below_min_isr: 1, urp: 1 },
    t230: { urp: 9 },
    t299: { in_offsets: 500 },
    t280: { in_offsets: 0.2 },
    t290: { write_ts: NOW_MS - 60_000 },
    t100: { groups: 1 },
  };
  const order = orderTopics(NAMES.toReversed(), ranksOf(first));
  expect(order).toEqual([...Object.keys(first), ...NAMES.filter((name) => !Object.hasOwn(first, name))]);
});

test("when a dead broker affects every topic, the busy ones still come first", () => {
  expect(orderTopics(NAMES, ranksOf({ t299: { in_offsets: 1 } }, { urp: 1 })).slice(0, 2)).toEqual(["t299", "t000"]);
});

test("no change of rate or health moves a topic, and those that belong higher are counted", () => {
  const held = ranksOf({ t298: { in_offsets: 10 }, t299: { in_offsets: 20 } });
  const order = orderTopics(NAMES, held);
  const swapped = { t298: { in_offsets: 900 }, t299: { in_offsets: 1 } };
  const troubled = ranksOf({ ...swapped, t100: { in_offsets: 5 }, t200: { offline: 1 } });
  expect(holdRanks(held, troubled)).toBe(held);
  expect([ranksOf(swapped), ranksOf(swapped, { urp: 1 }), troubled].map((now) => countOutOfOrder(order, now))).toEqual([
    0, 0, 2,
  ]);
  expect(countOutOfOrder(orderTopics(NAMES, troubled), troubled)).toBe(0);
});

test("a new topic takes the place of its rank without reordering the others, and a deleted one is forgotten", () => {
  const held = ranksOf({ c: { in_offsets: 10 } }, {}, ["a", "b", "c"]);
  const next = holdRanks(held, ranksOf({ b: { in_offsets: 99 }, z: { in_offsets: 5 } }, {}, ["b", "c", "z"]));
  expect(orderTopics([...next.keys()], next)).toEqual(["c", "z", "b"]);
});
