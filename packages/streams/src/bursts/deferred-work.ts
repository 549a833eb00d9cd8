/** The rest of a burst, which a task continues in later turns so that the event loop can run (SB1 to SB4). */

/** Reading the clock for every emitted record would be measurable. */
const EMITS_PER_CHECK = 8;
const WEIGHT_MAX = 1_000_000;

interface Data {
  readonly objectCount: number;
  settle(): unknown;
}

interface Step {
  readonly run: () => void;
  readonly data: Data | undefined;
  readonly weight: number;
  next: Step | null;
}

interface Owner {
  readonly host: { isTurnOver?(): boolean; wake(): void };
  suspendedCount: number;
  blockedCount: number;
}

export class DeferredWork {
  /** Whether new work must be passed to `add`. */
  isDeferring = false;
  readonly #task: Owner;
  #first: Step | null = null;
  /** The newest step of this turn. A step's own steps come before those that were already waiting. */
  #newest: Step | null = null;
  /** The total weight of the steps of this turn. */
  #weight = 0;
  #countdown = EMITS_PER_CHECK;
  #isOverflowing = false;

  constructor(task: Owner) {
    this.#task = task;
  }

  /** Call it for each emitted record. */
  mustDefer(isInterruptible: boolean): boolean {
    if (this.isDeferring) return true;
    if (!isInterruptible || --this.#countdown > 0) return false;
    this.#countdown = EMITS_PER_CHECK;
    return !this.#isOverflowing && this.#task.host.isTurnOver?.() === true;
  }

  /** `data` is the snapshot that `run` retains. */
  add(run: () => void, data?: Data): void {
    const weight = Math.max(1, data?.objectCount ?? 0);
    if (this.#first === null) this.#hold(1);
    const newest = this.#newest;
    const step = { run, data, weight, next: newest === null ? this.#first : newest.next };
    if (newest === null) this.#first = step;
    else newest.next = step;
    this.#newest = step;
    this.#weight += weight;
    this.isDeferring = false;
    this.#isOverflowing = true;
    while (this.#weight > WEIGHT_MAX && this.#first !== step) this.#weight -= this.#runFirst();
    this.#isOverflowing = false;
    this.isDeferring = true;
    if (newest === null) this.#task.host.wake();
  }

  /** Runs steps until the turn is over, and returns their number. `isDeferring` stays set if any are left. */
  resume(): number {
    if (!this.isDeferring) return 0;
    this.isDeferring = false;
    // The emitters have finished. From here on, changes come from downstream, and later records must see them.
    if (this.#newest !== null)
      for (let step = this.#first; step !== this.#newest.next; step = step!.next) step!.data?.settle();
    this.#newest = null;
    this.#weight = 0;
    let count = 0;
    do {
      this.#runFirst();
      count++;
    } while (this.#first !== null && !this.isDeferring && this.#task.host.isTurnOver?.() !== true);
    this.isDeferring = this.#first !== null;
    if (this.isDeferring) this.#task.host.wake();
    return count;
  }

  #runFirst(): number {
    const { run, weight, next } = this.#first!;
    this.#first = next;
    if (next === null) this.#hold(-1);
    run();
    return weight;
  }

  /** To the task, deferred work is like a full asynchronous operator (ST10). */
  #hold(change: 1 | -1): void {
    this.#task.suspendedCount += change;
    this.#task.blockedCount += change;
  }
}
