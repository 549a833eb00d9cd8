import { seededRandom, Uuid } from "@vitrine/core";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { AssignedMember, Assignor } from "../../src/group/assignors/assignor.ts";
import { assignRanges } from "../../src/group/assignors/range.ts";
import { assignUniformly } from "../../src/group/assignors/uniform.ts";

const id = (name: string) => Uuid(name.padEnd(22, "0"));
const sizes = { t: 7, u: 3, v: 12, w: 1 };
const partitionCounts = new Map(Object.entries(sizes).map(([name, count]) => [id(name), count]));

const RACKS = ["east", "west", null];
/** Odd partitions have a replica in the west, and the others in a rack without consumers. */
const racksOf = (_topicId: Uuid, partition: number) => [partition % 2 === 1 ? "west" : "north"];

function members(reads: readonly (readonly string[])[], before: ReturnType<Assignor> = new Map()): AssignedMember[] {
  return reads.map((topics, at) => {
    const memberId = `m${at}`;
    return {
      memberId,
      instanceId: null,
      rackId: RACKS[at % RACKS.length]!,
      topicIds: new Set(topics.map(id)),
      before: before.get(memberId) ?? new Map(),
    };
  });
}

/** Maps each partition, such as `t:0`, to its owner. Fails if one has two owners. */
function ownersOf(assigned: ReturnType<Assignor>): Map<string, string> {
  const owners = new Map<string, string>();
  for (const [memberId, topics] of assigned)
    for (const [topicId, partitions] of topics)
      for (const partition of partitions) {
        const name = `${topicId[0]}:${partition}`;
        expect(owners.get(name), name).toBeUndefined();
        owners.set(name, memberId);
      }
  return owners;
}

const topics = fc.uniqueArray(fc.constantFrom(...Object.keys(sizes)));

describe("GC73", () => {
  test.each([
    ["uniform", assignUniformly],
    ["range", assignRanges],
  ] as const)("GC73 %s assigns every subscribed partition to one of its subscribers", async (_name, assign) => {
    await fc.assert(
      fc.property(fc.array(topics, { minLength: 1, maxLength: 9 }), (reads) => {
        const owners = ownersOf(assign({ members: members(reads), isHomogeneous: false, partitionCounts, racksOf }));
        for (const [name, count] of Object.entries(sizes))
          for (let partition = 0; partition < count; partition++) {
            const owner = owners.get(`${name}:${partition}`);
            if (reads.some((read) => read.includes(name))) expect(reads[Number(owner!.slice(1))]).toContain(name);
            else expect(owner).toBeUndefined();
          }
      }),
    );
  });

  test("GC73 uniform, same subscriptions: shares differ by at most one, and a new member takes only its share", () => {
    const random = seededRandom(3);
    let before: ReturnType<Assignor> = new Map();
    for (let round = 0; round < 60; round++) {
      const count = 1 + (random.nextUint32() % 12);
      const reads = Array.from({ length: count }, () => ["t", "u", "v"]);
      const now = assignUniformly({ members: members(reads, before), isHomogeneous: true, partitionCounts, racksOf });
      const owners = ownersOf(now);
      const shares = Array.from(
        { length: count },
        (_, at) => [...owners.values()].filter((o) => o === `m${at}`).length,
      );
      expect(owners.size).toBe(22);
      expect(Math.max(...shares) - Math.min(...shares)).toBeLessThanOrEqual(1);
      const moved = [...ownersOf(before)].filter(([name, owner]) => owners.get(name) !== owner).length;
      const gone = [...ownersOf(before).values()].filter((owner) => Number(owner.slice(1)) >= count).length;
      const newShares = shares.slice(before.size).reduce((sum, share) => sum + share, 0);
      expect(moved).toBeLessThanOrEqual(Math.max(gone, newShares));
      before = now;
    }
  });

  test("GC73 uniform, different subscriptions: partitions move from the most to the least loaded subscriber", () => {
    const reads = [["t", "v"], ["v"], ["t", "u", "v"], ["w"]];
    const owners = [
      ...ownersOf(
        assignUniformly({ members: members(reads), isHomogeneous: false, partitionCounts, racksOf }),
      ).values(),
    ];
    const shares = reads.map((_, at) => owners.filter((owner) => owner === `m${at}`).length);
    expect(shares.toSorted((a, b) => a - b)).toEqual([1, 7, 7, 8]);
    expect(shares[3]).toBe(1);
  });

  test.each([
    ["the same topics", true],
    ["different ones", false],
  ])("GC73 uniform, members that read %s: partitions go to a replica's rack while shares stay even", (_name, same) => {
    const readers = members([["v"], ["v"], ["v"]]).map((member) => ({ ...member, before: new Map() }));
    const input = { members: readers, isHomogeneous: same, partitionCounts, racksOf };
    const assigned = assignUniformly(input);
    expect(readers.map(({ memberId }) => assigned.get(memberId)!.get(id("v"))!.size)).toEqual([4, 4, 4]);
    for (const partition of assigned.get("m1")!.get(id("v"))!) expect(partition % 2).toBe(1);
  });

  test("GC73 range: topics are co-partitioned, and static members come first, ordered by instance id", () => {
    const same = new Map([
      [id("a"), 5],
      [id("b"), 5],
    ]);
    const readers = members([
      ["a", "b"],
      ["a", "b"],
      ["a", "b"],
    ]).map((member, at) => ({
      ...member,
      instanceId: [null, "z", "y"][at]!,
    }));
    const assigned = assignRanges({ members: readers, isHomogeneous: true, partitionCounts: same, racksOf });
    const ofMember = (memberId: string) => [...assigned.get(memberId)!.values()].map((partitions) => [...partitions]);
    expect(ofMember("m2")).toEqual([
      [0, 1],
      [0, 1],
    ]);
    expect(ofMember("m1")).toEqual([
      [2, 3],
      [2, 3],
    ]);
    expect(ofMember("m0")).toEqual([[4], [4]]);
  });
});

describe.each([true, false])("uniform, homogeneous: %s (GC73)", (isHomogeneous) => {
  const assign = (reads: string[][], before?: ReturnType<Assignor>) =>
    assignUniformly({ members: members(reads, before), isHomogeneous, partitionCounts, racksOf });

  test("drops previous partitions that are unsubscribed, deleted or owned twice", () => {
    const had = (...partitions: number[]) =>
      new Map([
        [id("t"), new Set([0])],
        [id("u"), new Set(partitions)],
      ]);
    const before = new Map([
      ["m0", had(3, 2)],
      ["m1", had(2, 0)],
    ]);
    expect(Object.fromEntries(ownersOf(assign([["u"], ["u"], ["u"]], before)))).toEqual({
      "u:2": "m0",
      "u:0": "m1",
      "u:1": "m2",
    });
  });

  test("balances any previous assignment, and then leaves it alone", () => {
    const random = seededRandom(5);
    const someTopics = () => Object.keys(sizes).filter(() => random.nextUint32() % 3 > 0);
    let before: ReturnType<Assignor> = new Map();
    for (let round = 0; round < 40; round++) {
      const common = someTopics();
      const reads = Array.from({ length: round % 7 }, () => (isHomogeneous ? common : someTopics()));
      const now = assign(reads, before);
      const owners = [...ownersOf(now)];
      const load = (memberId: string) => owners.filter(([, owner]) => owner === memberId).length;
      const movable = owners.filter(([name, owner]) =>
        reads.some((read, at) => read.includes(name[0]!) && load(`m${at}`) + 1 < load(owner)),
      );
      expect(movable).toEqual([]);
      expect(assign(reads, now)).toEqual(now);
      before = now;
    }
  });
});

test("range does not depend on the order in which members joined (GC73)", () => {
  const readers = members([["u"], ["u"], ["u"], ["u"]]).map((member, at) => ({
    ...member,
    instanceId: at === 2 ? "z" : null,
  }));
  for (const order of [readers, readers.toReversed()]) {
    const assigned = assignRanges({ members: order, isHomogeneous: true, partitionCounts, racksOf });
    expect([[...ownersOf(assigned).values()], assigned.get("m3")!.size]).toEqual([["m2", "m0", "m1"], 0]);
  }
});
