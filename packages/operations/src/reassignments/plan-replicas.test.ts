import * as fc from "fast-check";
import { expect, test } from "vitest";
import { planReplicas } from "./plan-replicas.ts";
import type { PlanBroker, PlanPartition, ReplicaGoal } from "./plan-replicas.ts";

const NOTHING: ReplicaGoal = { empty: new Set(), replication: null, fewerReplicas: false, spread: false };

const brokersOf = (racks: readonly (string | null)[]): PlanBroker[] =>
  racks.map((rack, at) => ({ id: at + 1, rack, active: true }));
const partitionOf = (partition: number, replicas: readonly number[]): PlanPartition => ({
  topic: `t${partition % 3}`,
  partition,
  replicas,
  isr: replicas,
});

/** Two to seven brokers in up to three racks, with partitions anywhere on them. */
const clusters = fc.array(fc.constantFrom("a", "b", "c", null), { minLength: 2, maxLength: 7 }).chain((racks) => {
  const ids = racks.map((_, at) => at + 1);
  const replicas = fc.shuffledSubarray(ids, { minLength: 1 });
  return fc.record({
    brokers: fc.constant(brokersOf(racks)),
    partitions: fc.array(replicas, { maxLength: 40 }).map((lists) => lists.map((list, at) => partitionOf(at, list))),
    empty: fc.subarray(ids, { maxLength: racks.length - 1 }),
    replication: fc.option(fc.integer({ min: 1, max: racks.length })),
  });
});

function plan(input: Omit<Parameters<typeof planReplicas>[0], "others">): readonly (readonly number[])[] {
  const planned = planReplicas({ ...input, others: [] });
  if (!planned.ok) throw new Error(`${planned.wanted} replicas on ${planned.available.join()}`);
  return planned.replicas;
}

const racksOf = (brokers: readonly PlanBroker[], ids: readonly number[]) =>
  new Set(ids.map((id) => brokers[id - 1]!.rack)).size;

test("a plan has the requested number of distinct replicas, avoids drained brokers and makes minimal moves", async () => {
  await fc.assert(
    fc.property(clusters, fc.boolean(), ({ brokers, partitions, empty, replication }, fewerReplicas) => {
      const goal = { ...NOTHING, empty: new Set(empty), replication, fewerReplicas };
      const left = brokers.length - empty.length;
      const isPossible = partitions.every(({ replicas }) => (replication ?? replicas.length) <= left);
      const planned = planReplicas({ brokers, partitions, others: [], goal });
      expect(planned.ok).toBe(isPossible || fewerReplicas);
      if (!planned.ok) return;
      for (const [at, after] of planned.replicas.entries()) {
        const before = partitions[at]!.replicas;
        const staying = before.filter((id) => !empty.includes(id));
        expect(after).toHaveLength(Math.min(replication ?? before.length, left));
        expect(new Set(after).size).toBe(after.length);
        expect(after.filter((id) => empty.includes(id))).toEqual([]);
        const added = after.filter((id) => !before.includes(id));
        expect(added).toHaveLength(Math.max(0, after.length - staying.length));
        // The most racks that are possible without extra moves.
        const reachable = added.length === 0 ? staying : brokers.flatMap(({ id }) => (empty.includes(id) ? [] : [id]));
        const most = added.length === 0 ? after.length : racksOf(brokers, staying) + added.length;
        expect(racksOf(brokers, after)).toBe(Math.min(most, racksOf(brokers, reachable)));
      }
    }),
    { numRuns: 200 },
  );
});

test("spread: replica counts are balanced with minimal moves", async () => {
  await fc.assert(
    fc.property(clusters, ({ brokers: racked, partitions }) => {
      const brokers = racked.map((broker) => ({ ...broker, rack: null }));
      const after = plan({ brokers, partitions, goal: { ...NOTHING, spread: true } });
      const count = (lists: readonly (readonly number[])[], id: number) =>
        lists.flat().filter((one) => one === id).length;
      const lists = partitions.map(({ replicas }) => replicas);
      const counts = brokers.map(({ id }) => count(after, id));
      expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1);
      const gained = brokers.reduce((sum, { id }) => sum + Math.max(0, count(after, id) - count(lists, id)), 0);
      const moved = after.flatMap((replicas, at) => replicas.filter((id) => !lists[at]!.includes(id)));
      expect(moved).toHaveLength(gained);
      for (const [at, replicas] of after.entries()) expect(new Set(replicas).size).toBe(lists[at]!.length);
    }),
    { numRuns: 150 },
  );
});

test("spread: every partition spans as many racks as possible", async () => {
  await fc.assert(
    fc.property(clusters, ({ brokers, partitions }) => {
      const after = plan({ brokers, partitions, goal: { ...NOTHING, spread: true } });
      const all = racksOf(
        brokers,
        brokers.map(({ id }) => id),
      );
      for (const replicas of after) expect(racksOf(brokers, replicas)).toBe(Math.min(replicas.length, all));
    }),
    { numRuns: 150 },
  );
});

test("spread: leaders are balanced by reordering when every broker has every partition", () => {
  const partitions = Array.from({ length: 10 }, (_, at) => partitionOf(at, [1, 2, 3]));
  const after = plan({ brokers: brokersOf([null, null, null]), partitions, goal: { ...NOTHING, spread: true } });
  const first = after.map(([id]) => id);
  expect([1, 2, 3].map((id) => first.filter((one) => one === id).length).toSorted((a, b) => a - b)).toEqual([3, 3, 4]);
  for (const replicas of after) expect(replicas.toSorted((a, b) => a - b)).toEqual([1, 2, 3]);
});

test("a new replica takes the position of the removed one, and an inactive broker gets none", () => {
  const brokers = brokersOf([null, null, null, null, null]).map((broker) => ({ ...broker, active: broker.id !== 4 }));
  const partitions = [partitionOf(0, [1, 2, 3]), partitionOf(3, [2, 1, 3])];
  const goal = { ...NOTHING, empty: new Set([2]) };
  expect(plan({ brokers, partitions, goal })[0]).toEqual([1, 5, 3]);
  // The preferred leader is removed, so the broker with the fewest leaderships replaces it.
  expect(plan({ brokers, partitions, goal })[1]).toEqual([5, 1, 3]);
});

test("fewer replicas: out-of-sync replicas are removed first, the preferred leader last", () => {
  const brokers = brokersOf([null, null, null]);
  const goal = { ...NOTHING, replication: 1 };
  expect(plan({ brokers, partitions: [partitionOf(0, [1, 2, 3])], goal })).toEqual([[1]]);
  expect(plan({ brokers, partitions: [{ ...partitionOf(0, [1, 2, 3]), isr: [3] }], goal })).toEqual([[3]]);
});

test("a balanced assignment is unchanged", () => {
  const partitions = [partitionOf(0, [1, 2]), partitionOf(1, [2, 1])];
  const after = plan({ brokers: brokersOf([null, null]), partitions, goal: { ...NOTHING, spread: true } });
  for (const [at, replicas] of after.entries()) expect(replicas).toBe(partitions[at]!.replicas);
});

test("spread: a new broker gets its share of a topic that is listed after large ones", () => {
  const sizes = { __consumer_offsets: 50, __transaction_state: 50, large: 100, orders: 12 };
  const partitions = Object.entries(sizes).flatMap(([topic, length]) =>
    Array.from({ length }, (_, at) => ({
      ...partitionOf(
        at,
        [0, 1, 2].map((step) => 1 + ((at + step) % 3)),
      ),
      topic,
    })),
  );
  const after = plan({ brokers: brokersOf([null, null, null, null]), partitions, goal: { ...NOTHING, spread: true } });
  const orders = after.slice(-sizes.orders);
  expect(orders.filter((replicas) => replicas.includes(4))).toHaveLength(9);
  expect(Math.abs(orders.filter(([leader]) => leader === 4).length - 3)).toBeLessThanOrEqual(1);
});
