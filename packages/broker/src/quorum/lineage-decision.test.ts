import { seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { decideLineage } from "./lineage-decision.ts";
import type { History } from "./lineage.ts";

test("a minority neither stops a serving majority nor starts a history beside it (DG32 DG33 DG34 DG36)", () => {
  const random = seededRandom(1);
  const pick = <Item>(...items: Item[]) => items[random.nextUint32() % items.length]!;
  const intact = () => ({ generation: 1, createdMs: 1, endOffset: pick(10, 11, 12) });
  for (let round = 0; round < 5_000; round++) {
    const voterCount = pick(3, 4, 5);
    const odd: History = {
      generation: pick(1, 2, 3),
      createdMs: 2,
      cause: pick("backup", "recover", undefined),
      source: pick(intact(), undefined),
      isUnused: pick(true, false),
    };
    const voters = Array.from({ length: voterCount }, (_, id) =>
      id <= voterCount / 2 ? intact() : pick<History | null>(odd, null),
    );
    const decide = (self: number, responds: () => boolean, hasServed: boolean) => {
      const peers = new Map(voters.entries().filter(([id]) => id !== self && responds()));
      return decideLineage({ own: voters[self] ?? intact(), peers, voterCount, isVoter: self >= 0, hasServed }).type;
    };
    const sometimes = () => pick(true, false);
    expect([decide(0, sometimes, !odd.isUnused), decide(-1, sometimes, false)]).toEqual(["continue", "continue"]);
    if (!odd.isUnused || !voters.includes(odd)) continue;
    expect(decide(voters.indexOf(odd), sometimes, false)).toMatch(/wait|stop/);
    expect(decide(voters.indexOf(odd), () => true, false)).toBe("stop");
  }
});

test.each([
  ["continue", ["first", "second", "third", "intact"]],
  ["continue", ["first", "first", "second", "second"]],
  ["continue", ["first", "second", "empty", "intact"]],
  ["stop", ["first", "first", "first", "second"]],
  ["stop", ["first", "second", "second", "empty"]],
  ["stop", ["first", "empty", "empty", "intact"]],
] as const)(
  "only the voters of one unused history and empty ones form a majority: %s with %j (DG34)",
  (type, names) => {
    const intact = { generation: 1, createdMs: 1, endOffset: 10 };
    const rebuilt = (createdMs: number): History => ({ generation: 2, createdMs, cause: "recover", isUnused: true });
    const histories = { intact, empty: null, first: rebuilt(2), second: rebuilt(3), third: rebuilt(4) };
    const peers = new Map(names.map((name, id) => [id, histories[name]]));
    expect(decideLineage({ own: intact, peers, voterCount: 5, isVoter: true }).type).toBe(type);
  },
);
