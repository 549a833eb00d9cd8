/** What is known about each record of a batch, from all attempts to write it. Pure. */
import type { Problem, ProduceReply, ReceiptLine } from "@vitrine/api";

/** In ascending order: an attempt can only raise a record's state. */
const STATES = ["rejected", "unconfirmed", "written"] as const;
const [REJECTED, UNCONFIRMED, WRITTEN] = [0, 1, 2];

type RecordState = (typeof STATES)[number];

export interface Summary extends ProduceReply {
  /** Absent for a JSON body. */
  readonly taken?: number;
  /** Only a server of 0.6.0 responds with a summary although records have failed. It lists the first ones. */
  readonly errors?: readonly { readonly n: number; readonly problem: Problem }[];
}

export const receiptsOf = (problem: Problem) => (problem["receipts"] ?? []) as readonly ReceiptLine[];

const stateAfter = ({ side_effects }: Pick<Problem, "side_effects">) =>
  side_effects === "none" ? REJECTED : UNCONFIRMED;

export class BatchOutcome {
  /** Offset of the last record that is known in each partition. */
  readonly lastOffsets = new Map<number, number>();
  readonly #states: Uint8Array;

  constructor(recordCount: number) {
    this.#states = new Uint8Array(recordCount);
  }

  /** The number of records up to the last one that may be stored. */
  get reachedCount(): number {
    return this.#states.findLastIndex((state) => state !== REJECTED) + 1;
  }

  noteSummary({ offsets, taken = this.#states.length, errors = [] }: Summary): void {
    const attempt = new Uint8Array(this.#states.length).fill(WRITTEN);
    if (taken + errors.length < attempt.length) attempt.fill(UNCONFIRMED, errors.at(-1)?.n);
    for (const { n, problem } of errors) attempt[n] = stateAfter(problem);
    for (const { partition, last_offset } of offsets) this.#noteOffset(partition, last_offset);
    this.#merge(attempt);
  }

  /** Of the records that the server has read, it has stored all that no receipt with an error covers. */
  noteFailure(problem: Problem): void {
    const attempt = new Uint8Array(this.#states.length);
    const receipts = receiptsOf(problem);
    if (receipts.length === 0) attempt.fill(stateAfter(problem));
    else attempt.fill(WRITTEN, 0, problem["records"] as number);
    for (const { n = 0, last_n = n, ranges = [[n, last_n]], error, partition, offset, last_offset } of receipts)
      if (error === undefined) this.#noteOffset(partition!, last_offset ?? offset!);
      else for (const [first, last] of ranges) attempt.fill(stateAfter(error), first, last! + 1);
    this.#merge(attempt);
  }

  /** Each run of adjacent records in one state, among the first `count`. */
  *runs(count = this.#states.length): Generator<{ state: RecordState; first: number; last: number }> {
    const states = this.#states;
    for (let first = 0, last = 0; first < count; first = ++last) {
      while (last + 1 < count && states[last + 1] === states[first]) last++;
      yield { state: STATES[states[first]!]!, first, last };
    }
  }

  #merge(attempt: Uint8Array): void {
    for (let at = 0; at < attempt.length; at++) this.#states[at] = Math.max(this.#states[at]!, attempt[at]!);
  }

  #noteOffset(partition: number, offset: number): void {
    this.lastOffsets.set(partition, Math.max(offset, this.lastOffsets.get(partition) ?? offset));
  }
}
