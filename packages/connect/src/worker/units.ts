/** Executes the state machine's steps. Each connector and task has its own queue, so a slow one delays no other. */
import type { ConnectorTable, Restart, TargetState } from "../cluster/connector-table.ts";
import { nextSteps, type RunningUnit, type Slots, type Step, unitId } from "../cluster/units.ts";
import type { Progress, Unit } from "../cluster/status-table.ts";

/** A connector or task that was started on this worker. */
export interface UnitRun {
  readonly hasFailed: boolean;
  /** Present only for tasks that have started. */
  readonly progress?: Progress;
  setTarget(target: TargetState): void;
  /** Stops gracefully, or by force after the timeout (CN36). Never rejects. */
  stop(): Promise<void>;
}

export interface UnitsOptions {
  readonly table: ConnectorTable;
  /** Never rejects: a failure is reported in the unit's status. */
  readonly start: (unit: RunningUnit) => Promise<UnitRun>;
  /** Called after the unit has stopped on this worker. */
  readonly ended: (unit: Unit, why: "moved" | "stopped" | "removed") => Promise<void>;
}

export const NO_SLOTS: Slots = { count: 1, has: () => false };

interface Entry {
  unit: RunningUnit;
  run: UnitRun | null;
  queue: Promise<void>;
}

export class Units {
  readonly #options: UnitsOptions;
  readonly #entries = new Map<string, Entry>();
  /** Stops that are in progress. */
  readonly #ending = new Set<Promise<void>>();
  #isStopped = false;

  constructor(options: UnitsOptions) {
    this.#options = options;
  }

  *running(): Iterable<{ readonly unit: RunningUnit; readonly run: UnitRun }> {
    for (const { unit, run } of this.#entries.values()) if (run !== null) yield { unit, run };
  }

  runOf(unit: Unit): UnitRun | null {
    return this.#entries.get(unitId(unit))?.run ?? null;
  }

  has(unit: Unit): boolean {
    return this.#entries.has(unitId(unit));
  }

  /** Reconciles the running units with the config topic. Resolves when all revoked units have stopped. */
  async follow(slots: Slots): Promise<void> {
    const running = Array.from(this.#entries.values(), ({ unit }) => unit);
    for (const step of nextSteps(this.#options.table, this.#isStopped ? NO_SLOTS : slots, running)) this.#take(step);
    await Promise.all(this.#ending);
  }

  restart({ connector, task, includeTasks, onlyFailed }: Restart): void {
    for (const entry of this.#entries.values()) {
      const { unit } = entry;
      const isMeant = unit.connector === connector && (unit.task === task || (task === null && includeTasks));
      if (isMeant && (!onlyFailed || entry.run?.hasFailed === true)) this.#begin(entry, unit);
    }
  }

  /** Final: later configuration or assignment changes start nothing. */
  async stopAll(): Promise<void> {
    this.#isStopped = true;
    await this.follow(NO_SLOTS);
  }

  #take(step: Step): void {
    const id = unitId(step.unit);
    const entry = this.#entries.get(id);
    if (step.do === "stop") {
      if (entry === undefined) return;
      this.#entries.delete(id);
      const end = entry.queue.then(async () => {
        await entry.run?.stop();
        await this.#options.ended(step.unit, step.why);
      });
      this.#ending.add(end);
      void end.finally(() => this.#ending.delete(end));
    } else if (step.do === "aim" && entry !== undefined) {
      const { unit } = step;
      entry.unit = unit;
      entry.queue = entry.queue.then(() => entry.run?.setTarget(unit.target));
    } else {
      const before = [...this.#ending];
      const made = entry ?? { unit: step.unit, run: null, queue: Promise.all(before).then(() => undefined) };
      this.#entries.set(id, made);
      this.#begin(made, step.unit);
    }
  }

  #begin(entry: Entry, unit: RunningUnit): void {
    entry.unit = unit;
    entry.queue = entry.queue.then(async () => {
      await entry.run?.stop();
      // The previous run's counters must not appear in the new run's status.
      entry.run = null;
      entry.run = await this.#options.start(unit);
      // The target state may have changed during the start.
      if (entry.unit.target !== unit.target) entry.run.setTarget(entry.unit.target);
    });
  }
}
