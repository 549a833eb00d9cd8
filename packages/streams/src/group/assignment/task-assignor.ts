/** Decides which instance runs which task, and where standby and warm-up replicas go (SG10 to SG16). */

export interface AssignableTask {
  readonly id: string;
  readonly subtopologyId: number;
  readonly hasChangelog: boolean;
  /** The instance that runs the task and may keep it. */
  readonly owner: string | null;
  /** The members that must revoke the task before any other can run it, the owner included. */
  readonly claimants: readonly string[];
}

/** An instance's local copy of a task's state. */
export interface StatePosition {
  /** The sum of the offsets that it has reached in the task's changelogs. */
  readonly offsetSum: number;
  /** How many offsets it is behind. Null unless the instance is reading the changelogs and knows their ends. */
  readonly lag: number | null;
}

export interface Instance {
  readonly id: string;
  /** From the previous assignment. */
  readonly promised: ReadonlySet<string>;
  readonly positions: ReadonlyMap<string, StatePosition>;
}

export interface AssignorSettings {
  readonly numStandbyReplicas: number;
  readonly acceptableRecoveryLag: number;
  readonly maxWarmupReplicas: number;
}

export interface InstanceTasks {
  readonly active: string[];
  /** Includes the warm-up replicas. */
  readonly standby: string[];
  /** The instance requests a rebalance when it has caught up with one of these. */
  readonly warmup: string[];
  /** Tasks that will move to the instance in a later rebalance. */
  readonly promised: string[];
}

/** Returns the tasks of each instance, by its id. There must be at least one instance. */
export function assignTasks(
  tasks: readonly AssignableTask[],
  instances: readonly Instance[],
  settings: AssignorSettings,
): Map<string, InstanceTasks> {
  const state = new StateRanking(instances, settings.acceptableRecoveryLag);
  const targets = balancedTargets(tasks, instances, state);
  const result = new Map<string, InstanceTasks>(
    instances.map(({ id }) => [id, { active: [], standby: [], warmup: [], promised: [] }]),
  );
  const of = ({ id }: Instance) => result.get(id)!;
  const waiting: AssignableTask[] = [];
  for (const task of tasks) {
    const target = targets.get(task)!;
    let runner = target;
    if (!state.isCaughtUp(task, target)) {
      runner = minBy(instances, (other) => [state.rank(task, other), of(other).active.length]);
      waiting.push(task);
    }
    const isFree = task.owner === runner.id || task.claimants.length === 0;
    if (isFree) of(runner).active.push(task.id);
    // The next owner keeps reading the changelog while the previous one revokes the task.
    else if (task.hasChangelog && !task.claimants.includes(runner.id)) of(runner).standby.push(task.id);
    if (!isFree || runner !== target) of(target).promised.push(task.id);
  }
  const logged = tasks.filter(({ hasChangelog }) => hasChangelog);
  assignStandbys(logged, instances, Math.min(settings.numStandbyReplicas, instances.length - 1), state, of);
  // Warm-ups that have begun continue.
  const progressOf = (task: AssignableTask) => targets.get(task)!.positions.get(task.id)?.offsetSum ?? -1;
  const warmups = waiting.filter((task) => !task.claimants.includes(targets.get(task)!.id));
  for (const task of warmups.toSorted((a, b) => progressOf(b) - progressOf(a)).slice(0, settings.maxWarmupReplicas)) {
    const { standby, warmup } = of(targets.get(task)!);
    warmup.push(task.id);
    if (!standby.includes(task.id)) standby.push(task.id);
  }
  return result;
}

/** Compares instances by their copies of a task's state. The most advanced copy stands for the changelogs' ends. */
class StateRanking {
  readonly #bestOffsetSums = new Map<string, number>();
  readonly #acceptableLag: number;

  constructor(instances: readonly Instance[], acceptableLag: number) {
    this.#acceptableLag = acceptableLag;
    for (const { positions } of instances)
      for (const [id, { offsetSum }] of positions)
        this.#bestOffsetSums.set(id, Math.max(offsetSum, this.#bestOffsetSums.get(id) ?? 0));
  }

  /** SG13. Instances join at different times, so under load only an instance's own measurement can be small. */
  isCaughtUp(task: AssignableTask, instance: Instance): boolean {
    if (!task.hasChangelog || task.owner === instance.id) return true;
    const position = instance.positions.get(task.id);
    const behindBest = (this.#bestOffsetSums.get(task.id) ?? 0) - (position?.offsetSum ?? 0);
    return Math.min(behindBest, position?.lag ?? Infinity) <= this.#acceptableLag;
  }

  /** Lower is better: the owner, a caught-up copy, an older copy, no copy. */
  rank(task: AssignableTask, instance: Instance): number {
    if (task.owner === instance.id) return 0;
    if (!instance.positions.has(task.id)) return 3;
    return this.isCaughtUp(task, instance) ? 1 : 2;
  }
}

/** Starts from the current assignment, and moves tasks only while it is unbalanced (SG11, SG12). */
function balancedTargets(tasks: readonly AssignableTask[], instances: readonly Instance[], state: StateRanking) {
  const targets = new Map<AssignableTask, Instance>();
  const loads = new Map(
    instances.map((instance) => [instance, { total: 0, bySubtopology: new Map<number, number>() }]),
  );
  const totalOf = (instance: Instance) => loads.get(instance)!.total;
  const shareOf = (instance: Instance, id: number) => loads.get(instance)!.bySubtopology.get(id) ?? 0;
  const count = (instance: Instance, { subtopologyId }: AssignableTask, change: number) => {
    loads.get(instance)!.total += change;
    loads.get(instance)!.bySubtopology.set(subtopologyId, shareOf(instance, subtopologyId) + change);
  };
  const place = (task: AssignableTask, to: Instance) => {
    if (targets.has(task)) count(targets.get(task)!, task, -1);
    targets.set(task, to);
    count(to, task, 1);
  };
  /** Makes the move that wastes the least state, of those from the most loaded to the least loaded instances. */
  const moveOne = (candidates: readonly AssignableTask[], loadOf: (instance: Instance) => number): boolean => {
    const most = Math.max(...instances.map(loadOf));
    const least = Math.min(...instances.map(loadOf));
    if (most - least < 2) return false;
    const receivers = instances.filter((instance) => loadOf(instance) === least);
    const moves = candidates.flatMap((task) => {
      const from = targets.get(task)!;
      if (loadOf(from) !== most) return [];
      const allowed = receivers.filter((to) => shareOf(from, task.subtopologyId) > shareOf(to, task.subtopologyId));
      if (allowed.length === 0) return [];
      return { task, from, to: minBy(allowed, (to) => [state.rank(task, to), totalOf(to)]) };
    });
    const best = minBy(moves, ({ task, from, to }) => [
      state.rank(task, to) - state.rank(task, from),
      totalOf(to) - totalOf(from),
    ]);
    place(best.task, best.to);
    return true;
  };

  for (const task of tasks) {
    const holder =
      instances.find(({ promised }) => promised.has(task.id)) ?? instances.find(({ id }) => id === task.owner);
    if (holder !== undefined) place(task, holder);
  }
  for (const task of tasks) {
    if (targets.has(task)) continue;
    place(
      task,
      minBy(instances, (to) => [state.rank(task, to), shareOf(to, task.subtopologyId), totalOf(to)]),
    );
  }
  for (const [id, siblings] of Map.groupBy(tasks, ({ subtopologyId }) => subtopologyId))
    while (moveOne(siblings, (instance) => shareOf(instance, id)));
  while (moveOne(tasks, totalOf));
  return targets;
}

/** SG15. Instances that have the state come first, up to an even share. */
function assignStandbys(
  tasks: readonly AssignableTask[],
  instances: readonly Instance[],
  replicas: number,
  state: StateRanking,
  of: (instance: Instance) => InstanceTasks,
): void {
  if (replicas === 0) return;
  const share = Math.ceil((tasks.length * replicas) / instances.length);
  const copies = new Map(
    tasks.map(({ id }) => [id, instances.filter((at) => of(at).active.includes(id) || of(at).standby.includes(id))]),
  );
  for (const isKeeping of [true, false])
    for (const task of tasks) {
      const holders = copies.get(task.id)!;
      while (holders.length <= replicas) {
        const candidates = instances.filter(
          (at) =>
            !holders.includes(at) &&
            !task.claimants.includes(at.id) &&
            (!isKeeping || (at.positions.has(task.id) && of(at).standby.length < share)),
        );
        if (candidates.length === 0) break;
        const chosen = minBy(candidates, (at) => {
          const key = [state.rank(task, at), of(at).standby.length];
          return isKeeping ? key : key.toReversed();
        });
        holders.push(chosen);
        of(chosen).standby.push(task.id);
      }
    }
}

/** The first item with the lexicographically smallest key. */
function minBy<T>(items: readonly T[], keyOf: (item: T) => readonly number[]): T {
  let best: T = items[0]!;
  let bestKey = keyOf(best);
  for (const item of items) {
    const key = keyOf(item);
    const index = key.findIndex((part, at) => part !== bestKey[at]);
    if (index >= 0 && key[index]! < bestKey[index]!) [best, bestKey] = [item, key];
  }
  return best;
}
