/**
 * Chooses a data file's SQLite journal mode. With a write-ahead log, a commit needs one sync, but every byte is written
 * twice: to the WAL and then to the file. With a rollback journal, new pages go directly to the file, but a commit
 * needs five syncs and blocks readers. The WAL therefore suits small commits, and the rollback journal large ones.
 */
export type JournalKind = "wal" | "rollback";

/** Commits that carry this on average are large: about there both cost the same, with one broker on a disk and with three. */
const LARGE_BYTES = 400 * 1024;
/** So many commits are looked at together. */
const JUDGED_COMMITS = 16;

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

  /** Tells of a commit and the bytes of the batches in it. */
  note(batchBytes: number): void {
    this.#bytes += batchBytes;
    if (++this.#commits < JUDGED_COMMITS) return;
    this.#wanted = this.#bytes / this.#commits >= LARGE_BYTES ? "rollback" : "wal";
    this.#begin();
  }

  /** Whatever came before: somebody reads the file for long. */
  preferWal(): void {
    this.#wanted = "wal";
    this.#begin();
  }

  #begin(): void {
    this.#commits = 0;
    this.#bytes = 0;
  }
}
