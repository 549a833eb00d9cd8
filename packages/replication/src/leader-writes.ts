/**
 * Remembers which records this replica wrote as leader, and with which acks, so that a truncation can report what the
 * producers have lost (DW1 to DW6). A batch does not say how it was acknowledged, so that is kept beside the log, as a
 * *mark* wherever it changes. Three acks=1 records at offset 40 and two acks=all records after them, in epoch 5, are
 * `[40, 5, "leader"], [43, 5, "all"]`.
 */
import type { Discard, NodeId, Offset } from "@vitrine/core";
import type { AcksMark, MarkedAcks, PartitionLog } from "@vitrine/storage/log";

/** In memory, the marks are exact up to this many above the high watermark. */
export const MARKS_MAX = 256;
export const STORED_MARKS_MAX = 32;
/**
 * Storing a mark takes its commit off the fast path (L90). Producers with different acks on one partition would store
 * one with almost every batch, so after this many changes the disk only notes that the acks are mixed.
 */
export const STORED_CHANGES_MAX = 8;
/** After this long without a change of acks, the stored marks are exact again. */
export const CALM_MS = 10_000;
/** Reports wait only while the controller is unreachable. */
export const UNREPORTED_MAX = 16;

interface Span {
  readonly from: number;
  readonly upTo: number;
  readonly epoch: number;
  readonly acks: MarkedAcks;
}

export class LeaderWrites {
  readonly #log: PartitionLog;
  /** In offset order. They start as the stored marks, and are at least as precise. */
  #marks: readonly AcksMark[];
  /** Earlier epochs were led by an earlier process. */
  #firstEpochOfProcess = Infinity;
  /** The changes of acks since the last calm. */
  #changes = 0;
  #changedMs = -Infinity;

  constructor(log: PartitionLog) {
    this.#log = log;
    this.#marks = log.leaderWrites.marks;
  }

  /** Call before each append as leader, so that the mark is committed with its batch. */
  beforeAppend(epoch: number, acks: "leader" | "all", nowMs: number): void {
    const log = this.#log;
    const isCalm = nowMs - this.#changedMs >= CALM_MS;
    if (!endsWith(this.#marks, epoch, acks)) {
      this.#marks = this.#withMark(this.#marks, [log.logEndOffset, epoch, acks], MARKS_MAX);
      this.#firstEpochOfProcess = Math.min(this.#firstEpochOfProcess, epoch);
      this.#changes = isCalm ? 1 : this.#changes + 1;
      this.#changedMs = nowMs;
    } else if (isCalm) this.#changes = 0;
    const storedAcks = this.#changes > STORED_CHANGES_MAX ? "mixed" : acks;
    const { marks, unreported } = log.leaderWrites;
    if (endsWith(marks, epoch, storedAcks)) return;
    const mark = [log.logEndOffset, epoch, storedAcks] as const;
    log.setLeaderWrites({ marks: this.#withMark(marks, mark, STORED_MARKS_MAX), unreported });
  }

  /**
   * Truncates the log where it diverges from the new leader's, and returns what this replica had itself written there.
   * That is stored with the truncation, and stays until the broker has reported it.
   */
  truncateTo(offset: Offset, newLeaderId: NodeId, { unclean }: { readonly unclean: boolean }): readonly Discard[] {
    const log = this.#log;
    // The truncation removes the epochs that bound the spans, and may lower the high watermark.
    const written = this.#spans();
    const committedTo = log.highWatermark;
    log.truncateTo(offset, { unclean });
    const end = log.logEndOffset;
    const removed = written.map((span) => ({ ...span, from: Math.max(span.from, end) })).filter(hasRecords);
    const discards = Array.from(
      Map.groupBy(removed, ({ epoch }) => epoch),
      ([leaderEpoch, spans]): Discard => ({
        leaderEpoch,
        fromOffset: spans[0]!.from,
        toOffset: spans.at(-1)!.upTo,
        acknowledged: spans.reduce((sum, { from, upTo, acks }) => (acks === "all" ? sum : sum + upTo - from), 0),
        isExact: spans.every((span) => this.#isCertain(span)),
        cause: end < committedTo ? "unclean-election" : this.#cleanCauseOf(leaderEpoch),
        newLeaderId,
      }),
    );
    if (discards.length === 0) return discards;
    this.#marks = below(this.#marks, end);
    const { marks, unreported } = log.leaderWrites;
    log.setLeaderWrites({ marks: below(marks, end), unreported: mostImportant([...unreported, ...discards]) });
    return discards;
  }

  /**
   * A process can end after a record has reached its disk, and before the response has left. That producer has then
   * sent the record again, so of an earlier process's acks=1 records, the last ones may not be lost at all.
   */
  #isCertain({ acks, epoch }: Span): boolean {
    return acks === "all" || (acks === "leader" && epoch >= this.#firstEpochOfProcess);
  }

  #cleanCauseOf(epoch: number): Discard["cause"] {
    return epoch < this.#firstEpochOfProcess ? "restart" : "leader-change";
  }

  /**
   * A mark applies up to the next one, and only within its own epoch. It therefore never covers records that were
   * copied from another leader, even after a release that knows no marks has truncated and extended the log.
   */
  #spans(): Span[] {
    const { epochs, logEndOffset } = this.#log;
    return this.#marks.flatMap(([from, epoch, acks], at) => {
      const ofEpoch = epochs.endOffsetFor(epoch, logEndOffset);
      if (ofEpoch.epoch !== epoch) return [];
      return { from, upTo: Math.min(this.#marks[at + 1]?.[0] ?? Infinity, ofEpoch.endOffset), epoch, acks };
    });
  }

  /** Appends a mark, and drops those whose records are all committed. */
  #withMark(earlier: readonly AcksMark[], mark: AcksMark, countMax: number): AcksMark[] {
    const { highWatermark } = this.#log;
    const all = [...below(earlier, mark[0]), mark];
    const marks = all.filter((_, at) => (all[at + 1]?.[0] ?? Infinity) > highWatermark);
    if (marks.length <= countMax) return marks;
    // Marks of different epochs cannot be merged, but the log itself stores an entry for each of those.
    const at = marks.findIndex(([, epoch], index) => index < marks.length - 2 && marks[index + 1]![1] === epoch);
    return at === -1 ? marks : marks.toSpliced(at, 2, [marks[at]![0], marks[at]![1], "mixed"]);
  }
}

function endsWith(marks: readonly AcksMark[], epoch: number, acks: MarkedAcks): boolean {
  const last = marks.at(-1);
  return last !== undefined && last[1] === epoch && last[2] === acks;
}

function below(marks: readonly AcksMark[], offset: number): AcksMark[] {
  return marks.filter(([from]) => from < offset);
}

function hasRecords({ from, upTo }: Span): boolean {
  return from < upTo;
}

/** The broker has logged and counted every discard. Beyond the limit, the smallest losses are not reported. */
function mostImportant(discards: readonly Discard[]): readonly Discard[] {
  const kept = new Set(discards.toSorted((a, b) => b.acknowledged - a.acknowledged).slice(0, UNREPORTED_MAX));
  return discards.filter((discard) => kept.has(discard));
}
