/** Holds back disk queries that could miss records which are staged but not yet in the data files (L93). */
import type { LogKey } from "@vitrine/storage/log";
import type { StagedOp } from "./entry-writer.ts";

/** The lowest offset of each log that a run of entries affects. */
interface Generation {
  sequence: number;
  readonly lowestOffsets: Map<LogKey, number>;
}

/** `isIndexed` is false if the directory failed before the data files had the query's records. */
export type HeldQuery = (isIndexed: boolean) => void;

export class UnindexedLogs {
  /** Oldest first. Each report from the storage thread starts a new one, so there are at most a few. */
  #generations: Generation[] = [];
  #open: Generation | null = null;
  #waiting: { readonly sequence: number; readonly run: HeldQuery }[] = [];
  #hasFailed = false;

  get hasWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  add(sequence: number, ops: readonly StagedOp[]): void {
    if (!this.#open) this.#generations.push((this.#open = { sequence, lowestOffsets: new Map() }));
    this.#open.sequence = sequence;
    const { lowestOffsets } = this.#open;
    for (const op of ops) {
      // An abort concerns reads from the transaction's first record on.
      const offset =
        op.type === "append" ? op.batch.meta.baseOffset : op.type === "aborted" ? op.transaction.firstOffset : null;
      if (offset !== null && offset < (lowestOffsets.get(op.key) ?? Infinity)) lowestOffsets.set(op.key, offset);
    }
  }

  /** Runs a query over the offsets below `upTo`, at once if the data files have all of them. */
  whenIndexed(key: LogKey, upTo: number, run: HeldQuery): void {
    const last = this.#generations.findLast(({ lowestOffsets }) => (lowestOffsets.get(key) ?? Infinity) < upTo);
    if (!last) run(true);
    else if (this.#hasFailed) run(false);
    else this.#waiting.push({ sequence: last.sequence, run });
  }

  /** The remaining entries may never be indexed, and a query would mistake their offsets for a gap. */
  fail(): void {
    this.#hasFailed = true;
    for (const { run } of this.#waiting.splice(0)) run(false);
  }

  /** At shutdown, when the reader threads are gone. */
  dropWaiting(): void {
    this.#waiting = [];
  }

  /** The data files contain all entries up to this one. */
  markIndexed(indexedSequence: number): void {
    this.#open = null;
    this.#generations = this.#generations.filter(({ sequence }) => sequence > indexedSequence);
    const due = this.#waiting.filter(({ sequence }) => sequence <= indexedSequence);
    this.#waiting = this.#waiting.filter(({ sequence }) => sequence > indexedSequence);
    for (const { run } of due) run(true);
  }
}
