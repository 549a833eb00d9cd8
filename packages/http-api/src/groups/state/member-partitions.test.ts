import { InvariantViolation } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { expect, test } from "vitest";
import { MemberPartitions } from "./member-partitions.ts";

const AT = { topic: "t", partition: 0 };
const position = (offset: number, topic?: string) => ({ ...AT, next: { offset, epoch: 0, ...(topic && { topic }) } });

function announcedAt(start: number) {
  const topics = new Map<string, object>([["t", { topicId: "first" }]]);
  const partitions = new MemberPartitions((name) => topics.get(name) as TopicInfo | undefined);
  partitions.move([AT], "assigned");
  partitions.announce(AT, start);
  return { partitions, topics };
}

test("only an assigned partition is announced or has positions (HM1)", () => {
  const { partitions } = announcedAt(5);
  expect(() => partitions.announce(AT)).toThrow(InvariantViolation);
  expect(() => partitions.advance({ ...position(1), partition: 1 })).toThrow(InvariantViolation);
  expect(partitions.get({ ...AT, partition: 1 })).toMatchObject({ phase: "released", isDelivered: false });
});

test("offsets are stale between two ownerships, and then below the new start until a truncation (HM2)", () => {
  const { partitions } = announcedAt(5);
  expect(partitions.get(AT)).toMatchObject({ isStale: false, committed: 5, floor: 0 });
  partitions.move([AT], "released");
  partitions.update(AT, { isStale: false, committed: 6 });
  partitions.move([AT], "assigned");
  expect(partitions.get(AT)).toMatchObject({ isStale: true, committed: 5, isDelivered: false });
  partitions.announce(AT, 8);
  for (const offset of [8, 9]) partitions.advance(position(offset));
  expect(partitions.get(AT)).toMatchObject({ isStale: false, committed: 8, floor: 8 });
  partitions.advance(position(7));
  expect(partitions.get(AT)).toMatchObject({ committed: 7, floor: 0 });
});

test("the first position in another topic returns the last one of its predecessor (HM5)", () => {
  const { partitions } = announcedAt(0);
  for (const at of [position(2, "first"), position(3, "first"), position(4)]) expect(partitions.advance(at)).toBeNull();
  expect(partitions.get(AT).wasRecreated).toBe(false);
  expect(partitions.advance(position(0, "second"))).toEqual(position(3, "first").next);
  expect([partitions.advance(position(1, "second")), partitions.get(AT).wasRecreated]).toEqual([null, true]);
});

test("a topic counts as deleted while it is subscribed, unless only a substitute id differs (HM5)", () => {
  const { partitions, topics } = announcedAt(0);
  partitions.advance(position(3, "first"));
  expect(partitions.isDeleted(AT)).toBe(false);
  topics.set("t", { topicId: "second", hasSubstituteId: true });
  expect([partitions.isDeleted(AT), partitions.advance(position(4, "second"))]).toEqual([false, null]);
  topics.delete("t");
  partitions.advance(position(5, "first"));
  partitions.retain(new Set(["t"]));
  expect(partitions.isDeleted(AT)).toBe(true);
  partitions.retain(new Set(["u"]));
  expect(partitions.isDeleted(AT)).toBe(false);
});
