/**
 * Alternates access to a rollback-journal file between the reading threads and the committing thread, because SQLite
 * admits only one side at a time. SQLite's own locks would be correct, but waiters poll them, so a writer that commits
 * continuously would starve the readers.
 */

/** Indexes in the shared array. */
const COMMITS = 0;
const READERS = 1;
/** The longest wait on either side. After it, SQLite's own locks apply. */
const WAIT_MS = 100;

export class FileAccess {
  /** Pass this to the other threads' instances. */
  readonly memory: SharedArrayBuffer;
  readonly #shared: Int32Array;

  constructor(memory = new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT)) {
    this.memory = memory;
    this.#shared = new Int32Array(memory);
  }

  /** Blocks new readers, waits for the current ones, and then runs the commit. */
  commit<Result>(work: () => Result): Result {
    Atomics.store(this.#shared, COMMITS, 1);
    this.#awaitReaders();
    try {
      return work();
    } finally {
      Atomics.store(this.#shared, COMMITS, 0);
      Atomics.notify(this.#shared, COMMITS);
    }
  }

  read<Result>(work: () => Result): Result {
    Atomics.wait(this.#shared, COMMITS, 1, WAIT_MS);
    Atomics.add(this.#shared, READERS, 1);
    try {
      return work();
    } finally {
      this.#leave();
    }
  }

  #leave(): void {
    for (;;) {
      const readers = Atomics.load(this.#shared, READERS);
      if (readers <= 0) return;
      if (Atomics.compareExchange(this.#shared, READERS, readers, readers - 1) !== readers) continue;
      if (readers === 1) Atomics.notify(this.#shared, READERS);
      return;
    }
  }

  #awaitReaders(): void {
    const giveUpMs = performance.now() + WAIT_MS;
    for (;;) {
      const readers = Atomics.load(this.#shared, READERS);
      if (readers <= 0) return;
      const leftMs = giveUpMs - performance.now();
      if (leftMs > 0) Atomics.wait(this.#shared, READERS, readers, leftMs);
      else {
        // A thread that exited during a read never decrements the count.
        Atomics.store(this.#shared, READERS, 0);
        return;
      }
    }
  }
}
