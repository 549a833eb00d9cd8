/** The outcome of each record of a streamed body, reported in body order. */
import type { Problem } from "@vitrine/api";
import type { ProduceOutcome } from "@vitrine/kafka-client";
import { problemOf } from "@vitrine/operations";

/** Takes what became of each record. `n` is its number in the body, from 0. */
export interface ReceiptSink {
  written(n: number, place: Place): void;
  refused(n: number, problem: Problem): void;
}

export interface Place {
  readonly partition: number;
  readonly offset: number;
  /** Set where the topic stamps records itself. */
  readonly timestamp: number | null;
}

/** Records of one body that are sent together to one partition. Their outcome may arrive in parts. */
export class Fate {
  readonly partition: number;
  /** Records in it. */
  count = 0;
  #whole: ProduceOutcome | null = null;
  /** Set where it came in parts: by index, the outcome and the record's place among those that share it. */
  #parts: ({ readonly outcome: ProduceOutcome; readonly place: number } | undefined)[] | null = null;

  constructor(partition: number) {
    this.partition = partition;
  }

  /** `count` records from `index` on share this outcome. */
  tell(index: number, count: number, outcome: ProduceOutcome): void {
    if (count === this.count) {
      this.#whole = outcome;
      return;
    }
    this.#parts ??= [];
    for (let place = 0; place < count; place++) this.#parts[index + place] = { outcome, place };
  }

  /** False while nothing is known of the record. */
  report(n: number, index: number, sink: ReceiptSink): boolean {
    const part = this.#parts?.[index];
    const outcome = part?.outcome ?? this.#whole;
    if (outcome === null) return false;
    if (outcome.ok) {
      const offset = outcome.firstOffset + (part?.place ?? index);
      sink.written(n, { partition: this.partition, offset, timestamp: outcome.logAppendTimeMs });
    } else sink.refused(n, problemOf(outcome.failure));
    return true;
  }
}

type Entry =
  /** `count` records that follow each other in the body and in their fate. */
  | { readonly n: number; readonly fate: Fate; readonly index: number; count: number }
  | { readonly n: number; readonly problem: Problem };

/** Preserves body order: a record is reported only after all earlier records. */
export class ReceiptBook {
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

  /** The next record of the body is the next one of `fate`. */
  add(fate: Fate): void {
    const n = this.#count++;
    const index = fate.count++;
    const last = this.#entries.at(-1);
    if (last !== undefined && "fate" in last && last.fate === fate && last.index + last.count === index)
      last.count += 1;
    else this.#entries.push({ n, fate, index, count: 1 });
  }

  /** The next record of the body is none that could be sent. */
  addFault(problem: Problem): void {
    this.#entries.push({ n: this.#count++, problem });
  }

  /** Reports all records at the head whose fate is known. */
  report(): void {
    for (; this.#head < this.#entries.length; this.#head++) {
      const entry = this.#entries[this.#head]!;
      if ("problem" in entry) {
        this.#sink.refused(entry.n, entry.problem);
        this.#reported += 1;
        continue;
      }
      for (; this.#headDone < entry.count; this.#headDone++) {
        const done = this.#headDone;
        if (!entry.fate.report(entry.n + done, entry.index + done, this.#sink)) return this.#forget();
        this.#reported += 1;
      }
      this.#headDone = 0;
    }
    this.#forget();
  }

  /** Reported entries are let go in bulk, so that the list stays as long as what is in flight. */
  #forget(): void {
    if (this.#head <= 4_096 && this.#head < this.#entries.length) return;
    this.#entries = this.#entries.slice(this.#head);
    this.#head = 0;
  }
}
