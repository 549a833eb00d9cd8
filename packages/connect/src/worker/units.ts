/** Executes the state machine's steps. Each connector and task has its own queue, so a slow one delays no other. */
import type { ConnectorTable, Restart, TargetState } from "../cluster/connector-table.ts";
import { nextSteps, type RunningUnit, type Slots, type Step, unitId } from "../cluster/units.ts";
import type { Progress, Unit } from "../cluster/status-table.ts";

/** A connector or task that was begun here. */
export interface UnitRun {
  readonly hasFailed: boolean;
  /** Absent: it counts nothing. */
  readonly progress?: Progress;
  aim(target: TargetState): void;
  /** In order, and by force where that takes too long (CN36). Never rejects. */
  stop(): Promise<void>;
}

export interface UnitsOptions {
  readonly table: ConnectorTable;
  /** Begins it; rejects never, what is wrong is its state. */
  readonly start: (unit: RunningUnit) => Promise<UnitRun>;
  /** It has ended here. */
  readonly ended: (unit: Unit, why: "moved" | "stopped" | "removed") => Promise<void>;
}

const NO_SLOTS: Slots = { count: 1, has: () => false };

interface Entry {
  unit: RunningUnit;
  run: UnitRun | null;
  acts: Promise<void>;
}

export class Units {
  readonly #options: UnitsOptions;
  readonly #entries = new Map<string, Entry>();
  /** Ending still, after they were given up. */
  readonly #ending = new Set<Promise<void>>();
  #isOver = false;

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

  /** Takes the steps to what the log says. Resolves when all that was given up has ended. */
  async follow(slots: Slots): Promise<void> {
    const running = Array.from(this.#entries.values(), ({ unit }) => unit);
    for (const step of nextSteps(this.#options.table, this.#isOver ? NO_SLOTS : slots, running)) this.#take(step);
    await Promise.all(this.#ending);
  }

  restart({ connector, task, includeTasks, onlyFailed }: Restart): void {
    for (const entry of this.#entries.values()) {
      const { unit } = entry;
      const isMeant = unit.connector === connector && (unit.task === task || (task === null && includeTasks));
      if (isMeant && (!onlyFailed || entry.run?.hasFailed === true)) this.#begin(entry, unit);
    }
  }

  /** For good: what the log and the group say until the worker is gone begins nothing any more. */
  async stopAll(): Promise<void> {
    this.#isOver = true;
    await this.follow(NO_SLOTS);
  }

  #take(step: Step): void {
    const id = unitId(step.unit);
    const entry = this.#entries.get(id);
    if (step.do === "stop") {
      if (entry === undefined) return;
      this.#entries.delete(id);
      const end = entry.acts.then(async () => {
        await entry.run?.stop();
        await this.#options.ended(step.unit, step.why);
      });
      this.#ending.add(end);
      void end.finally(() => this.#ending.delete(end));
    } else if (step.do === "aim" && entry !== undefined) {
      const { unit } = step;
      entry.unit = unit;
      entry.acts = entry.acts.then(() => entry.run?.aim(unit.target));
    } else {
      const before = [...this.#ending];
      const made = entry ?? { unit: step.unit, run: null, acts: Promise.all(before).then(() => undefined) };
      this.#entries.set(id, made);
      this.#begin(made, step.unit);
    }
  }

  #begin(entry: Entry, unit: RunningUnit): void {
    entry.unit = unit;
    entry.acts = entry.acts.then(async () => {
      await entry.run?.stop();
      // What it counted is not what the next one does.
      entry.run = null;
      entry.run = await this.#options.start(unit);
      // Somebody may have paused it meanwhile.
      if (entry.unit.target !== unit.target) entry.run.aim(entry.unit.target);
    });
  }
}
