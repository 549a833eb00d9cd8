/** The outcome of each record of a streamed body, reported in body order. */
import { type Problem, problemOf } from "@vitrine/api";
import type { ProduceOutcome } from "@vitrine/kafka-client";

/** Receives each record's outcome. `n` is the record's index in the body. */
export interface ReceiptSink {
  written(n: number, metadata: RecordMetadata): void;
  rejected(n: number, problem: Problem): void;
}

export interface RecordMetadata {
  readonly partition: number;
  readonly offset: number;
  /** Set if the topic uses LogAppendTime. */
  readonly timestamp: number | null;
  /** A tombstone's copies in further partitions. */
  readonly copies?: readonly RecordMetadata[];
}

/** Records of one body that are sent together to one partition. Their outcome may arrive in parts. */
export class Submission {
  readonly partition: number;
  count = 0;
  #outcome: ProduceOutcome | null = null;
  /** If outcomes arrive in parts: each record's outcome, and its position among the records that share it. */
  #parts: ({ readonly outcome: ProduceOutcome; readonly position: number } | undefined)[] | null = null;

  constructor(partition: number) {
    this.partition = partition;
  }

  /** `count` records from `index` on share this outcome. */
  onOutcome(index: number, count: number, outcome: ProduceOutcome): void {
    if (count === this.count) {
      this.#outcome = outcome;
      return;
    }
    this.#parts ??= [];
    for (let position = 0; position < count; position++) this.#parts[index + position] = { outcome, position };
  }

  /** Returns false if the record has no outcome yet. */
  report(n: number, index: number, sink: ReceiptSink): boolean {
    const part = this.#parts?.[index];
    const outcome = part?.outcome ?? this.#outcome;
    if (outcome === null) return false;
    if (outcome.ok) {
      const offset = outcome.firstOffset + (part?.position ?? index);
      sink.written(n, { partition: this.partition, offset, timestamp: outcome.logAppendTimeMs });
    } else sink.rejected(n, problemOf(outcome.failure));
    return true;
  }
}

/** A tombstone that was sent to several partitions. */
interface CopiedEntry {
  readonly n: number;
  readonly copies: readonly { readonly submission: Submission; readonly index: number }[];
}

/** TB4. Returns false if a copy has no outcome yet. */
function reportCopies({ n, copies }: CopiedEntry, sink: ReceiptSink): boolean {
  const written: RecordMetadata[] = [];
  const problems: Problem[] = [];
  const collector: ReceiptSink = {
    written: (_, metadata) => void written.push(metadata),
    rejected: (_, problem) => void problems.push(problem),
  };
  if (!copies.every(({ submission, index }) => submission.report(n, index, collector))) return false;
  const [first, ...others] = written;
  const problem = problems.find(({ side_effects: effects }) => effects !== "none") ?? problems[0];
  if (problem !== undefined) sink.rejected(n, first === undefined ? problem : { ...problem, side_effects: "possible" });
  else sink.written(n, { ...first!, ...(others.length > 0 && { copies: others }) });
  return true;
}

type Entry =
  | CopiedEntry
  /** `count` records that are adjacent both in the body and in their submission. */
  | { readonly n: number; readonly submission: Submission; readonly index: number; count: number }
  | { readonly n: number; readonly problem: Problem };

/** Preserves body order: a record is reported only after all earlier records. */
export class ReceiptQueue {
  readonly #sink: ReceiptSink;
  #entries: Entry[] = [];
  #head = 0;
  /** Records of the entry at the head that are reported. */
  #headDone = 0;
  #count = 0;
  #reported = 0;

  constructor(sink: ReceiptSink) {
    this.#sink = sink;
  }

  /** Records seen so far. */
  get count(): number {
    return this.#count;
  }

  /** Records not reported yet. */
  get pending(): number {
    return this.#count - this.#reported;
  }

  /** The next record of the body is the next one of `submission`. */
  add(submission: Submission): void {
    const n = this.#count++;
    const index = submission.count++;
    const last = this.#entries.at(-1);
    if (last !== undefined && "submission" in last && last.submission === submission) last.count += 1;
    else this.#entries.push({ n, submission, index, count: 1 });
  }

  /** The next record of the body is the next one of each submission. */
  addCopies(submissions: readonly Submission[]): void {
    const copies = submissions.map((submission) => ({ submission, index: submission.count++ }));
    this.#entries.push({ n: this.#count++, copies });
  }

  /** The next record of the body is invalid. */
  addError(problem: Problem): void {
    this.#entries.push({ n: this.#count++, problem });
  }

  /** Reports all records at the head whose outcome is known. */
  report(): void {
    for (; this.#head < this.#entries.length; this.#head++) {
      const entry = this.#entries[this.#head]!;
      if ("problem" in entry) {
        this.#sink.rejected(entry.n, entry.problem);
        this.#reported += 1;
        continue;
      }
      if ("copies" in entry) {
        if (!reportCopies(entry, this.#sink)) return this.#dropReported();
        this.#reported += 1;
        continue;
      }
      for (; this.#headDone < entry.count; this.#headDone++) {
        const done = this.#headDone;
        if (!entry.submission.report(entry.n + done, entry.index + done, this.#sink)) return this.#dropReported();
        this.#reported += 1;
      }
      this.#headDone = 0;
    }
    this.#dropReported();
  }

  /** Drops reported entries in bulk, which bounds the list by the records in flight. */
  #dropReported(): void {
    if (this.#head <= 4_096 && this.#head < this.#entries.length) return;
    this.#entries = this.#entries.slice(this.#head);
    this.#head = 0;
  }
}
