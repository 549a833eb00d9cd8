import { randomBelow, seededRandom, Uuid } from "@vitrine/core";
import { expect, test } from "vitest";
import { assignSimply } from "../../src/group/assignors/simple.ts";
import { NO_PARTITIONS, type TopicPartitions } from "../../src/group/consumer-group/partitions.ts";

const TOPICS = ["a", "b", "c"].map((name) => Uuid(name.padEnd(22, "0")));

type Assignment = ReadonlyMap<string, TopicPartitions>;

function assign(subscriptions: ReadonlyMap<string, readonly Uuid[]>, counts: Map<Uuid, number>, before?: Assignment) {
  const members = [...subscriptions].map(([memberId, topicIds]) => ({
    memberId,
    topicIds: new Set(topicIds),
    before: before?.get(memberId) ?? NO_PARTITIONS,
  }));
  return assignSimply(members, counts);
}

function listed(partitions: TopicPartitions | undefined): string[] {
  return [...(partitions ?? [])].flatMap(([topicId, ofTopic]) => [...ofTopic].map((at) => `${topicId} ${at}`));
}

function pairs(assignment: Assignment): string[] {
  return [...assignment].flatMap(([id, partitions]) => listed(partitions).map((name) => `${id} ${name}`)).toSorted();
}

test.each([
  ["equal", true],
  ["different", false],
])("GC103 with %s subscriptions, random histories stay complete, balanced and stable", (_name, isEqual) => {
  const random = seededRandom(1);
  const below = (bound: number) => randomBelow(random, bound);
  for (let history = 0; history < 40; history++) {
    const subscriptions = new Map<string, readonly Uuid[]>();
    const counts = new Map<Uuid, number>();
    let assignment: Assignment | undefined;
    for (let step = 0; step < 20; step++) {
      if (step === 0 || below(5) === 0) counts.set(TOPICS[below(3)]!, 1 + below(history % 2 === 0 ? 3 : 12));
      for (let count = below(4); count > 0; count--) subscriptions.delete(`m${below(24)}`);
      for (let count = 1 + below(3); count > 0; count--)
        subscriptions.set(`m${below(24)}`, isEqual ? TOPICS : TOPICS.filter(() => below(2) === 0));
      assignment = assign(subscriptions, counts, assignment);
      const owners = Map.groupBy([...assignment.values()].flatMap(listed), (name) => name);
      const subscribed = new Set([...subscriptions.values()].flat());
      const total = [...counts].reduce((sum, [topicId, count]) => sum + (subscribed.has(topicId) ? count : 0), 0);
      expect(owners.size).toBe(total);
      const topicsOf = (id: string) => subscriptions.get(id)!.filter((topicId) => counts.has(topicId));
      const isWrong = ([id, own]: [string, TopicPartitions]) =>
        (own.size === 0) !== (topicsOf(id).length === 0) || [...own.keys()].some((key) => !topicsOf(id).includes(key));
      expect([...assignment].filter(isWrong)).toEqual([]);
      expect(pairs(assign(subscriptions, counts, assignment))).toEqual(pairs(assignment));
      if (!isEqual) continue;
      const sizes = [...assignment.values()].map((partitions) => listed(partitions).length);
      expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1);
      const sharing = new Set([...owners.values()].map(({ length }) => length));
      expect([...sharing]).toEqual([Math.ceil(subscriptions.size / total)]);
    }
  }
});

test("GC103 a new member takes only its share from the others", () => {
  const counts = new Map([[TOPICS[0]!, 12]]);
  const subscriptions = new Map(["m0", "m1", "m2"].map((id) => [id, TOPICS]));
  const before = assign(subscriptions, counts);
  const after = assign(subscriptions.set("m3", TOPICS), counts, before);
  const moved = pairs(after).filter((pair) => !pairs(before).includes(pair));
  expect(moved.map((pair) => pair.slice(0, 2))).toEqual(["m3", "m3", "m3"]);
});
