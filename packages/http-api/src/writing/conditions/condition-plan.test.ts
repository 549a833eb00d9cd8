/** GW4 to GW6: the condition on a key's latest record in a topic, as the one that partition 1's leader checks. */
import { formatVersion } from "@vitrine/api";
import type { Uuid } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { type KeyState, partitionOfKey } from "@vitrine/protocol";
import { expect, test } from "vitest";
import { planWrite } from "./condition-plan.ts";
import { type Condition, decidingPartition } from "./write-condition.ts";

const topicId = "T".repeat(22) as Uuid;
const topic = { name: "prices", topicId, partitions: [{}, {}, {}] } as unknown as TopicInfo;
const key = Buffer.from("k");
const value = (offset: number, timestampMs: number) => ({
  offset,
  leaderEpoch: offset + 1,
  timestampMs,
  isTombstone: false,
});
const tombstone = (offset: number, timestampMs: number) => ({ ...value(offset, timestampMs), isTombstone: true });
const version = (partition: number, offset: number) => ({ topicId, partition, offset, leaderEpoch: offset + 1 });

function plan(condition: Condition, states: Record<number, NonNullable<KeyState>>, fields = {}) {
  const record = { key, value: key, headers: [], timestampMs: 500, ...fields };
  const byPartition = new Map(Object.entries(states).map(([partition, state]) => [Number(partition), state]));
  return planWrite({ topic, partition: 1, isStamped: false }, { record, condition }, byPartition);
}

test("the newest record of any partition must match, and the leader expects that of its own", () => {
  const mismatch = (current: object | null) => ({ reason: { kind: "mismatch", current } });
  expect(plan(version(1, 20), { 0: value(10, 100), 1: value(20, 200) })).toMatchObject({
    timestampMs: 500,
    condition: { expected: { offset: 20, leaderEpoch: 21 }, partitionCount: 3, text: formatVersion(version(1, 20)) },
  });
  expect(plan(version(1, 20), { 1: value(20, 200), 2: value(30, 300) })).toMatchObject(mismatch(version(2, 30)));
  // Between equal timestamps, the lower partition decides.
  expect(plan(version(1, 20), { 0: value(10, 200), 1: value(20, 200) })).toMatchObject(mismatch(version(0, 10)));
  expect(plan(version(1, 20), { 1: value(20, 200), 2: tombstone(30, 300) })).toMatchObject(mismatch(null));
  expect(plan("no-value", { 1: value(20, 200), 2: tombstone(30, 300) })).toMatchObject({
    condition: { expected: { offset: 20 }, text: "*" },
  });
  expect(plan("no-value", { 0: value(10, 100), 1: tombstone(20, 200) })).toMatchObject({
    condition: { expected: null },
  });
  expect(plan("no-value", { 1: tombstone(20, 200), 2: "transaction" })).toMatchObject({
    reason: { kind: "undecided" },
  });
});

test("a write is stamped later than the newest record in another partition, unless its timestamp was given", () => {
  const states = { 0: tombstone(10, 600), 1: tombstone(20, 900), 2: tombstone(30, 700) };
  expect(plan("no-value", states)).toMatchObject({ timestampMs: 701 });
  expect(plan("no-value", states, { timestampMs: 700, hasOwnTimestamp: true })).toMatchObject({
    error: "INVALID_TIMESTAMP",
  });
  expect(plan("no-value", states, { timestampMs: 701, hasOwnTimestamp: true })).toMatchObject({ timestampMs: 701 });
});

test("a version of this topic is decided in its partition, and any other condition in the key's", () => {
  const hashed = partitionOfKey(key, 3);
  const other = (hashed + 1) % 3;
  const conditions = [version(other, 1), version(3, 1), { ...version(other, 1), topicId: "X" }, "no-value" as const];
  expect(conditions.map((condition) => decidingPartition(topic, key, condition))).toEqual([
    other,
    hashed,
    hashed,
    hashed,
  ]);
});
