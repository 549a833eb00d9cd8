import * as fc from "fast-check";
import { expect, test } from "vitest";
import { DiskRoom } from "./disk-room.ts";
import { checkMoves, rejectUnsafe } from "./move-check.ts";
import { planReplicas } from "./plan-replicas.ts";
import type { ClusterPartition, ReadGoal } from "./read-goal.ts";

const IDS = [1, 2, 3, 4];
const RESERVE = 640;
const someBrokers = fc.shuffledSubarray(IDS, { minLength: 1 });

function partitionOf(replicas: readonly number[], own: Partial<ClusterPartition> = {}): ClusterPartition {
  const lists = { replicas, holders: replicas, original: replicas, isr: replicas, elr: [] };
  return { topic: "t", partition: 0, leader: replicas[0]!, minIsr: 1, ...lists, ...own };
}

function goalOf(
  partitions: ClusterPartition[],
  after: readonly (readonly number[])[],
  own: Partial<ReadGoal> = {},
): ReadGoal {
  return {
    brokers: IDS.map((id) => ({ id, rack: id > 2 ? "a" : "b", active: true })),
    partitions,
    after: new Map(after.map((replicas, at) => [`t/${at}`, replicas])),
    sizes: new Map(),
    live: new Set(IDS),
    full: new Set(),
    avoided: new Set(),
    isKafka: false,
    ...own,
  };
}

const obstacles = (goal: ReadGoal, cancels = false) =>
  checkMoves(goal, cancels).flatMap(({ kind, fix }) => (fix ? [kind] : []));

/** Brokers on up to four disks. The last replica of a partition may be half copied. */
const clusters = fc
  .record({
    diskOf: fc.array(fc.nat(3), { minLength: 4, maxLength: 4 }),
    free: fc.array(fc.integer({ min: 600, max: 900 }), { minLength: 4, maxLength: 4 }),
    logs: fc.array(fc.record({ on: someBrokers, to: someBrokers, half: fc.nat(40), isCopying: fc.boolean() })),
  })
  .map(({ diskOf, free, logs }) => {
    const partitions = logs.map(({ on, isCopying }, partition) =>
      partitionOf(on, { partition, isr: isCopying && on.length > 1 ? on.slice(0, -1) : on }),
    );
    const held = (id: number, at: number) =>
      logs[at]!.half * (Number(logs[at]!.on.includes(id)) + Number(partitions[at]!.isr.includes(id)));
    const disk = (id: number) => diskOf[id - 1]!;
    const sizes = new Map(
      IDS.map((id) => {
        const replicas = new Map(logs.map((_, at) => [`t/${at}`, held(id, at)]));
        return [id, { freeBytes: free[disk(id)]!, reserveBytes: RESERVE, volume: `${disk(id)}`, replicas }];
      }),
    );
    /** The model: copies everything, and lists the brokers with a new replica whose disk ends below the reserve. */
    const overfilled = (after: readonly (readonly number[])[]) => {
      const left = [...free];
      for (const [at, ids] of after.entries())
        for (const id of ids) left[disk(id)]! -= 2 * logs[at]!.half - held(id, at);
      return IDS.filter(
        (id) => left[disk(id)]! < RESERVE && after.some((ids, at) => ids.includes(id) && !logs[at]!.on.includes(id)),
      );
    };
    return { partitions, sizes, overfilled, targets: logs.map(({ to }) => to) };
  });

test("a move is rejected exactly if it would take a receiving disk below its reserve", async () => {
  await fc.assert(
    fc.property(clusters, ({ partitions, sizes, overfilled, targets }) => {
      const named = checkMoves(goalOf(partitions, targets, { sizes })).map(({ fix }) => Number(/\d+/.exec(fix!)));
      expect(named).toEqual(overfilled(targets));
    }),
    { numRuns: 300 },
  );
});

test("a balance, which also restores replication, never uses a reserve, and says when that limits it", async () => {
  await fc.assert(
    fc.property(clusters, fc.nat(4), ({ sizes, overfilled, ...cluster }, intendedReplication) => {
      const partitions = cluster.partitions.map((one) => ({ ...one, intendedReplication }));
      const goal = { empty: new Set<number>(), replication: null, fewerReplicas: false, spread: true, restores: true };
      const input = { brokers: goalOf([], []).brokers, partitions, others: [], goal };
      const room = new DiskRoom(partitions, sizes);
      const plan = planReplicas({ ...input, room });
      if (!plan.ok) throw new Error("no plan");
      expect(overfilled(plan.replicas)).toEqual([]);
      const risks = checkMoves(goalOf(partitions, plan.replicas, { sizes, avoided: room.avoided }));
      rejectUnsafe(risks);
      if (risks.length === 0) expect(plan).toEqual(planReplicas(input));
    }),
    { numRuns: 500 },
  );
});

test("a drain chooses the broker with room", () => {
  const partitions = [partitionOf([1])];
  const sizes = new Map(
    IDS.map((id) => [id, { freeBytes: id === 3 ? 700 : 600, reserveBytes: RESERVE, replicas: new Map() }]),
  );
  const goal = { empty: new Set([1]), replication: null, fewerReplicas: false, spread: false };
  const room = new DiskRoom(partitions, sizes);
  expect(planReplicas({ ...goalOf(partitions, []), others: [], goal, room })).toMatchObject({ replicas: [[3]] });
});

test("a move is rejected exactly if writes work before it, but not at its start or its end", async () => {
  await fc.assert(
    fc.property(someBrokers, someBrokers, someBrokers, fc.integer({ min: 1, max: 3 }), (from, to, live, minIsr) => {
      let [replicas, isr] = [from, from.filter((id) => live.includes(id))];
      const goal = goalOf([partitionOf(from, { isr, minIsr })], [to], { live: new Set(live) });
      const accepts = () =>
        isr.length >= minIsr || isr.length === replicas.length || (from.length === 1 && isr.length === 1);
      const before = accepts();
      replicas = IDS.filter((id) => from.includes(id) || to.includes(id));
      const atStart = accepts();
      isr = replicas.filter((id) => live.includes(id));
      if (to.every((id) => isr.includes(id))) replicas = isr = to;
      expect(obstacles(goal)).toEqual(before && !(atStart && accepts()) ? ["writes-fail"] : []);
    }),
    { numRuns: 1_000 },
  );
});

test.each([
  [{ isr: [1, 2, 3] }, []],
  [{ isr: [1] }, []],
  [{ isr: [1, 3] }, ["writes-fail"]],
  [{ isr: [3] }, ["records-lost"]],
  [{ isr: [], elr: [3] }, ["records-lost"]],
  [{ isr: [], elr: [1, 3] }, []],
])("cancelling a move from 1, 2 to 3, 4 with %j has the obstacles %j", (state, kinds) => {
  const moving = partitionOf([3, 4], { holders: IDS, original: [1, 2], minIsr: 2, ...state });
  expect(obstacles(goalOf([moving], [[1, 2]], { live: new Set(state.isr) }), true)).toEqual(kinds);
});

test("keeping only a replica on a full disk needs force", () => {
  const risks = checkMoves(goalOf([partitionOf([1, 2])], [[2]], { full: new Set([2]) }));
  expect(() => rejectUnsafe(risks)).toThrow(/only on full disks: t-0/);
  expect(() => rejectUnsafe(risks, true)).not.toThrow();
});
