/** The counts against Kafka's definitions of its metrics, where an unavailable broker neither leads nor is in sync. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { countTopics } from "../src/health/partition-counts.ts";
import { isLowered, replicationFactorOf } from "../src/views/view-rows.ts";

const IDS = [1, 2, 3, 4];
const partition = fc
  .tuple(fc.shuffledSubarray(IDS, { minLength: 1 }), fc.nat(4), fc.boolean())
  .map(([replicas, inSync, isMoving]) => ({
    replicas,
    isr: replicas.slice(0, inSync),
    leader: inSync === 0 ? -1 : replicas[0]!,
    adding: isMoving ? replicas.slice(Math.max(1, inSync)).slice(-1) : [],
  }));
const topic = fc.record({
  minInsyncReplicas: fc.integer({ min: 1, max: 3 }),
  partitions: fc.array(partition, { maxLength: 5 }),
});

test("each partition counts as offline, under-replicated or below the minimum by its own replicas", async () => {
  await fc.assert(
    fc.property(fc.tuple(topic, topic), fc.subarray(IDS, { maxLength: 2 }), (topics, down) => {
      const all = topics.flatMap(({ partitions, minInsyncReplicas }) =>
        partitions.map((one) => ({ ...one, minInsyncReplicas })),
      );
      const online = all.filter(({ leader }) => leader >= 0 && !down.includes(leader));
      const lacks = ({ replicas, isr, adding }: (typeof all)[number], id: number) =>
        replicas.includes(id) && !adding.includes(id) && (!isr.includes(id) || down.includes(id));
      const missing = IDS.map((id) => [id, all.filter((one) => lacks(one, id)).length] as const);
      expect(countTopics(topics, new Set(down))).toEqual({
        partitions: all.length,
        singleReplica: all.filter(({ replicas }) => replicas.length === 1).length,
        underReplicated: all.filter((one) => IDS.some((id) => lacks(one, id))).length,
        offline: all.length - online.length,
        belowMinIsr: online.filter(
          (one) => one.isr.length < one.minInsyncReplicas && one.isr.length < one.replicas.length,
        ).length,
        missing: new Map(missing.filter(([, count]) => count > 0)),
      });
    }),
  );
});

test("a replica that a move is adding does not count towards the replication factor", () => {
  const moving = { replicas: [1, 2, 3], isr: [1], adding: [3] };
  expect(replicationFactorOf(moving)).toBe(2);
  expect([2, 3].map((intendedReplication) => isLowered({ ...moving, intendedReplication }))).toEqual([false, true]);
});
