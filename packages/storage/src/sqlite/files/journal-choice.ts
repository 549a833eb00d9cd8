/**
 * Chooses a data file's SQLite journal mode. With a write-ahead log, a commit needs one sync, but every byte is written
 * twice: to the WAL and then to the file. With a rollback journal, new pages go directly to the file, but a commit
 * needs five syncs and blocks readers. The WAL therefore suits small commits, and the rollback journal large ones.
 */
export type JournalKind = "wal" | "rollback";

/** The mean commit size at which both modes cost about the same, measured with one and three brokers per disk. */
const LARGE_BYTES = 400 * 1024;
/** The number of commits that are averaged for each decision. */
const SAMPLE_COMMITS = 16;

/** Chooses the journal mode from the sizes of one file's commits (L83). */
export class JournalChoice {
  #wanted: JournalKind;
  #commits = 0;
  #bytes = 0;

  constructor(now: JournalKind) {
    this.#wanted = now;
  }

  get wanted(): JournalKind {
    return this.#wanted;
  }

  record(batchBytes: number): void {
    this.#bytes += batchBytes;
    if (++this.#commits < SAMPLE_COMMITS) return;
    this.#wanted = this.#bytes / this.#commits >= LARGE_BYTES ? "rollback" : "wal";
    this.#begin();
  }

  /** Selects the WAL regardless of earlier commits, because the file has a long-running reader. */
  preferWal(): void {
    this.#wanted = "wal";
    this.#begin();
  }

  #begin(): void {
    this.#commits = 0;
    this.#bytes = 0;
  }
}
