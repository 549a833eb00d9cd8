/** Waits for a lock that another process holds on a database, such as a sqlite3 shell in a transaction (DF17). */
import { pause } from "../transfer/thread-clock.ts";
import { isBusy } from "./disk-errors.ts";

const PAUSE_MS = 2;
/** Shorter waits are normal, for example while a backup opens a file. */
const QUIET_MS = 1_000;
const LONG_PAUSE_MS = 50;

/** The message is meant for the user. */
export class LockedFile extends Error {}

/** SQLite's error does not name the file. */
const lockedPaths = new WeakMap<object, string>();

/** Runs a step that locks a database, so that a conflict can be reported with the file's name. */
export function locking<Result>(path: string, step: () => Result): Result {
  try {
    return step();
  } catch (error) {
    if (error instanceof Error && isBusy(error)) lockedPaths.set(error, path);
    throw error;
  }
}

/** One bounded wait, across the retries of a step. */
export class LockWait {
  readonly #dir: string;
  readonly #limitMs: number;
  readonly #warn: (message: string) => void;
  #sinceMs = Infinity;
  #hasWarned = false;

  constructor(
    { dir, lockWaitMs }: { readonly dir: string; readonly lockWaitMs: number },
    warn: (message: string) => void,
  ) {
    this.#dir = dir;
    this.#limitMs = lockWaitMs;
    this.#warn = warn;
  }

  /** Blocks before the next attempt, or throws LockedFile if the time is up. */
  pause(error: unknown): void {
    this.#sinceMs = Math.min(this.#sinceMs, performance.now());
    const waitedMs = performance.now() - this.#sinceMs;
    const path = (error instanceof Error && lockedPaths.get(error)) || `A database in ${this.#dir}`;
    const locked = `${path} is locked by another process, such as a sqlite3 shell with an open transaction`;
    const limit = `${this.#limitMs / 1000} s`;
    if (waitedMs >= this.#limitMs)
      throw new LockedFile(
        `${locked}, and was not released within ${limit}. No data was lost. ` +
          "End that transaction, then restart the node.",
        { cause: error },
      );
    if (!this.#hasWarned && waitedMs >= Math.min(QUIET_MS, this.#limitMs / 10)) {
      this.#hasWarned = true;
      this.#warn(`${locked}. End that transaction; the node waits up to ${limit}, and then stops.`);
    }
    pause(this.#hasWarned ? LONG_PAUSE_MS : PAUSE_MS);
  }

  /** Repeats a step until it meets no lock. */
  run<Result>(step: () => Result): Result {
    for (;;) {
      try {
        return step();
      } catch (error) {
        if (!isBusy(error)) throw error;
        this.pause(error);
      }
    }
  }
}
