import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type AssignorSettings, assignTasks, type InstanceTasks, type StatePosition } from "./task-assignor.ts";

const END = 1_000;
const SETTINGS: AssignorSettings = { numStandbyReplicas: 0, acceptableRecoveryLag: 10, maxWarmupReplicas: 2 };

interface Member extends InstanceTasks {
  readonly positions: Map<string, StatePosition>;
}

/** Members that do what the leader says. Sub-topology 0 has no changelog. */
class Group {
  readonly members = new Map<string, Member>();
  readonly tasks;
  readonly #settings: AssignorSettings;

  constructor(taskCounts: readonly number[], settings: Partial<AssignorSettings> = {}) {
    this.#settings = { ...SETTINGS, ...settings };
    this.tasks = taskCounts.flatMap((count, subtopologyId) =>
      Array.from({ length: count }, (_, at) => ({
        id: `${subtopologyId}_${at}`,
        subtopologyId,
        hasChangelog: subtopologyId > 0,
      })),
    );
  }

  join(id: string, positions = new Map<string, StatePosition>()): this {
    this.members.set(id, { active: [], standby: [], warmup: [], promised: [], positions });
    return this;
  }

  ownerOf(task: string): string | null {
    return [...this.members].find(([, { active }]) => active.includes(task))?.[0] ?? null;
  }

  /** Returns whether a member would request another rebalance. */
  rebalance(): boolean {
    const owners = new Map(this.tasks.map(({ id }) => [id, this.ownerOf(id)]));
    const tasks = this.tasks.map((task) => {
      const owner = owners.get(task.id)!;
      return { ...task, owner, claimants: owner === null ? [] : [owner] };
    });
    const instances = Array.from(this.members, ([id, { promised, positions }]) => ({
      id,
      promised: new Set(promised),
      positions,
    }));
    const result = assignTasks(tasks, instances, this.#settings);
    const all = [...result.values()];
    const active = all.flatMap((tasksOf) => tasksOf.active);
    expect(new Set(active).size, "SG10").toBe(active.length);
    expect(all.flatMap(({ warmup }) => warmup).length, "SG14").toBeLessThanOrEqual(this.#settings.maxWarmupReplicas);
    let hasRevoked = false;
    for (const [id, next] of result) {
      const member = this.members.get(id)!;
      expect(
        next.active.filter((task) => (owners.get(task) ?? id) !== id),
        "SG10",
      ).toEqual([]);
      expect(new Set([...next.active, ...next.standby]).size, "SG15").toBe(next.active.length + next.standby.length);
      for (const task of next.active.filter((added) => owners.get(added) === null)) {
        const best = Math.max(...instances.map(({ positions }) => positions.get(task)?.offsetSum ?? 0));
        expect(best - (member.positions.get(task)?.offsetSum ?? 0), "SG13").toBeLessThanOrEqual(10);
      }
      hasRevoked ||= member.active.some((task) => !next.active.includes(task));
    }
    for (const [id, next] of result) this.members.set(id, { ...this.members.get(id)!, ...next });
    return hasRevoked || all.some(({ warmup }) => warmup.length > 0);
  }

  catchUp(): void {
    for (const { active, standby, positions } of this.members.values())
      for (const task of [...active, ...standby])
        if (!task.startsWith("0_")) positions.set(task, { offsetSum: END, lag: 0 });
  }

  settle(): this {
    for (let rounds = 0, isMoving = true; isMoving; rounds++) {
      expect(rounds, "SG16").toBeLessThanOrEqual(this.tasks.length + 2);
      isMoving = this.rebalance();
      this.catchUp();
    }
    return this;
  }

  owners(): (string | null)[] {
    return this.tasks.map(({ id }) => this.ownerOf(id));
  }
}

test("SG10 to SG16 any sequence of joins, failures and restarts converges to a balanced and stable assignment", async () => {
  const step = fc.record({
    id: fc.constantFrom("a", "b", "c", "d", "e"),
    keepsState: fc.boolean(),
    rebalances: fc.nat(3),
  });
  const settings = fc.record({ numStandbyReplicas: fc.nat(2), maxWarmupReplicas: fc.integer({ min: 1, max: 3 }) });
  const counts = fc.array(fc.integer({ min: 1, max: 7 }), { minLength: 1, maxLength: 4 });
  await fc.assert(
    fc.property(counts, settings, fc.array(step, { maxLength: 10 }), (taskCounts, chosen, steps) => {
      const group = new Group(taskCounts, chosen).join("a").settle();
      const disks = new Map<string, Member["positions"]>();
      for (const { id, keepsState, rebalances } of steps) {
        const member = group.members.get(id);
        if (member === undefined) group.join(id, keepsState ? disks.get(id) : undefined);
        else if (group.members.size > 1) {
          disks.set(
            id,
            new Map(Array.from(member.positions.keys(), (task) => [task, { offsetSum: END / 2, lag: null }])),
          );
          group.members.delete(id);
        }
        for (let round = 0; round < rebalances; round++) if (group.rebalance() && round > 0) group.catchUp();
      }
      const owners = group.settle().owners();
      const members = [...group.members.values()];
      expect(owners).not.toContain(null);
      for (const prefix of ["", ...taskCounts.map((_, id) => `${id}_`)]) {
        const loads = members.map(({ active }) => active.filter((task) => task.startsWith(prefix)).length);
        expect(Math.max(...loads) - Math.min(...loads), "SG11").toBeLessThanOrEqual(1);
      }
      for (const { id, hasChangelog } of group.tasks)
        expect(
          members.filter(({ standby }) => standby.includes(id)),
          "SG15",
        ).toHaveLength(hasChangelog ? Math.min(chosen.numStandbyReplicas, members.length - 1) : 0);
      expect(group.rebalance()).toBe(false);
      expect(group.owners(), "SG12").toEqual(owners);
    }),
    { numRuns: 100 },
  );
});

test("SG12 a new instance takes only its share, and no task moves between the others", () => {
  const group = new Group([6, 6]).join("a").join("b").settle();
  const before = group.owners();
  const moved = group
    .join("c")
    .settle()
    .owners()
    .filter((owner, at) => owner !== before[at]);
  expect(moved).toEqual(["c", "c", "c", "c"]);
});

test("SG12 after a restart of all instances, each gets the tasks whose state it has", () => {
  const before = new Group([0, 5, 4]).join("a").join("b").join("c").settle();
  const after = new Group([0, 5, 4]);
  for (const id of "cab") after.join(id, before.members.get(id)!.positions);
  expect(after.rebalance()).toBe(false);
  expect(after.owners()).toEqual(before.owners());
});

test("SG13 the tasks of a failed instance go to their standbys at once", () => {
  const group = new Group([0, 6], { numStandbyReplicas: 1 }).join("a").join("b").join("c").settle();
  const { active } = group.members.get("a")!;
  const standbys = active.map((task) => [...group.members].find(([, { standby }]) => standby.includes(task))![0]);
  group.members.delete("a");
  group.rebalance();
  expect(active.map((task) => group.ownerOf(task))).toEqual(standbys);
});

test("SG14 a large state moves only after its target reports a small lag, even if the owner is further ahead", () => {
  const group = new Group([0, 2]).join("a").settle().join("b");
  group.rebalance();
  const { warmup, positions } = group.members.get("b")!;
  const task = warmup[0]!;
  positions.set(task, { offsetSum: 500, lag: 500 });
  group.rebalance();
  expect(group.owners()).toEqual(["a", "a"]);
  positions.set(task, { offsetSum: 900, lag: 3 });
  group.rebalance();
  expect(group.ownerOf(task)).toBeNull();
  expect(group.members.get("b")!.standby).toEqual([task]);
  group.catchUp();
  group.rebalance();
  expect(group.ownerOf(task)).toBe("b");
});
