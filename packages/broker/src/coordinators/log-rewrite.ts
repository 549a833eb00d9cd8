/**
 * Keeps a partition of a coordinator's topic short. The topic is compacted, but compaction skips the active segment
 * (100 MiB, about a million records), and a coordinator must replay its log quickly before it can serve. When most of
 * the log is superseded, all live records are rewritten at its end. Once they are committed, the log start offset moves
 * to the first of them, as with DeleteRecords. Consumers of the topic see repeated records.
 *
 * The rewrite proceeds one piece per turn. A concurrent change writes its own record, after the offset where the
 * rewrite began. A key that an open transaction may change is rewritten only after the transaction ends, because the
 * later of two records with the same key wins, and that must be the transaction's.
 */
import { Offset } from "@vitrine/core";
import type { CoordinatorMachine } from "./coordinator-machine.ts";

/** Shorter logs are not rewritten. They replay in a few milliseconds, at about a million records per second. */
const RECORDS_MIN = 5_000;
/**
 * The ratio of all records to live records above which the log is rewritten. Rewrites then add a tenth to the writes.
 */
const RECORDS_PER_LIVE_MAX = 10;
/** The number of records that one turn rewrites. */
const PIECE_RECORDS = 1_000;

type RewriteSource<Entry> = Pick<CoordinatorMachine<Entry, never>, "liveRecordCount" | "records" | "newest">;

interface Rewriting<Entry> {
  readonly fromOffset: Offset;
  readonly rest: Iterator<Entry>;
  /** Whether the iterator is exhausted. */
  isExhausted: boolean;
  /** The entries that are deferred because an open transaction may change them. */
  unsettled: Entry[];
  /** The offset after the last rewritten record; null while records remain to be written. */
  endOffset: Offset | null;
}

export class LogRewrite<Entry> {
  readonly #source: RewriteSource<Entry>;
  /** The rewrite in progress, if any. */
  #current: Rewriting<Entry> | null = null;

  constructor(source: RewriteSource<Entry>) {
    this.#source = source;
  }

  /** Whether a piece is to be written in the next turn. */
  get wantsTurn(): boolean {
    return this.#current !== null && !this.#current.isExhausted;
  }

  /** Whether only deferred entries remain. They are checked again whenever the high watermark advances. */
  get hasUnsettled(): boolean {
    return this.#current !== null && this.#current.isExhausted && this.#current.endOffset === null;
  }

  isDue(log: { readonly logStartOffset: Offset; readonly logEndOffset: Offset }): boolean {
    const count = log.logEndOffset - log.logStartOffset;
    return this.#current === null && count > Math.max(RECORDS_MIN, RECORDS_PER_LIVE_MAX * this.#source.liveRecordCount);
  }

  begin(nextOffset: Offset): void {
    const rest = this.#source.records()[Symbol.iterator]();
    this.#current = { fromOffset: nextOffset, rest, isExhausted: false, unsettled: [], endOffset: null };
  }

  /** Returns the next records, which the caller must append at `nextOffset`. */
  nextPiece(nextOffset: Offset): Entry[] {
    const current = this.#current;
    if (!current || current.endOffset !== null) return [];
    const piece: Entry[] = [];
    for (const entry of current.unsettled.splice(0)) this.#take(current, entry, piece);
    while (!current.isExhausted && piece.length < PIECE_RECORDS) {
      const next = current.rest.next();
      if (next.done) current.isExhausted = true;
      else this.#take(current, next.value, piece);
    }
    if (current.isExhausted && current.unsettled.length === 0) current.endOffset = Offset(nextOffset + piece.length);
    return piece;
  }

  #take(current: Rewriting<Entry>, entry: Entry, piece: Entry[]): void {
    const newest = this.#source.newest ? this.#source.newest(entry) : entry;
    if (newest === "unsettled") current.unsettled.push(entry);
    else if (newest !== null) piece.push(newest);
  }

  /**
   * Ends the rewrite if all its records are committed, and returns the new log start offset. Otherwise returns null.
   */
  finish(highWatermark: Offset): Offset | null {
    const current = this.#current;
    if (!current || current.endOffset === null || highWatermark < current.endOffset) return null;
    this.#current = null;
    return current.fromOffset;
  }
}
