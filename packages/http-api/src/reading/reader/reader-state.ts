/**
 * One reader's position in one topic, whatever its transport. The transport calls `peek` and `take`. The driver
 * performs each `nextRequest`, and calls `completed`. It does no I/O. The rules are in SPEC.md.
 */
import { invariant, InvariantViolation, type Position } from "@vitrine/core";
import type { TailEvent, TailStart } from "@vitrine/kafka-client";

export type Positions = ReadonlyMap<number, Position>;
export type RecordsEvent = Extract<TailEvent, { type: "records" }>;
export type GapEvent = Extract<TailEvent, { type: "gap" }>;

/** Events that are in memory: those of the shared tail, a private consumer, a key history or a bounded scan. */
export interface Source {
  poll(): TailEvent | null;
  /** After the events that were polled. */
  positions(): Positions;
  /** After `poll` has returned null: another source has to continue. */
  readonly isDone: boolean;
  /** For the driver. A source without it is filled by others, and notifies the driver. */
  load?(): Promise<unknown>;
  /** Whether the shared tail might take over at the end of the log. */
  mayRejoin?(): boolean;
}

export type Request =
  /** Open a source at a start that the caller chose. */
  | { readonly type: "seek"; readonly start: TailStart }
  /** Open a source where the last one stopped. Only the shared tail serves a `rejoin`, and it may decline. */
  | { readonly type: "resume" | "rejoin"; readonly start: ReturnType<typeof cursorAt> }
  | { readonly type: "load"; readonly source: Source };

export class ReaderState {
  /** The held event is kept, and nothing more is polled or requested (RD8). */
  isPaused = false;
  #isEnded = false;
  /** The last event that was taken since a seek is `caught-up`. */
  #isLive = false;
  #source: Source | null = null;
  #due: Request | null;
  #inFlight: Request | null = null;
  /** The event that the transport has not finished, and how many of its records it has taken. */
  #held: TailEvent | null = null;
  #taken = 0;
  /** Where the last batch or gap ended. An offset for each partition would make idle readers large (TL9). */
  #lastPartition = -1;
  #lastOffset = 0;

  constructor(start: TailStart) {
    this.#due = { type: "seek", start };
  }

  get isEnded(): boolean {
    return this.#isEnded;
  }

  get source(): Source | null {
    return this.#source;
  }

  get taken(): number {
    return this.#taken;
  }

  /** The next event, which stays the same until it is taken (RD1). */
  peek(): TailEvent | null {
    while (this.#held === null && this.#due === null && this.#isReady()) {
      const source = this.#source!;
      const event = source.poll();
      if (event !== null) this.#receive(event, source);
      else if (source.isDone) this.#due = { type: "resume", start: cursorAt(source.positions()) };
      else if (source.load !== undefined) this.#due = { type: "load", source };
      else break;
    }
    return this.#held;
  }

  /** Takes the event that `peek` returned, or only its records before the index `until`. */
  take(until = Infinity): void {
    const event = this.#held;
    invariant(event !== null && until >= this.#taken, "RD11: a reader took an event or a record twice");
    this.#release();
    this.#isLive = event.type === "caught-up";
    if (event.type === "error") this.#isEnded = true;
    if (event.type !== "records" || until >= event.records.length) return;
    this.#held = event;
    this.#taken = until;
  }

  /** The cursor after what was taken (RD2). Valid once a source is open, and directly after `take`. */
  positions(): Positions {
    const positions = this.#source!.positions();
    if (this.#held?.type !== "records") return positions;
    const { partition, records, next, start = positionBefore(this.#held, 0) } = this.#held;
    const last = records[this.#taken - 1];
    return new Map(positions).set(partition, last === undefined ? start : { ...next, offset: last.offset + 1 });
  }

  /** The I/O that is due, one request at a time (RD4). */
  nextRequest(): Request | null {
    if (this.#due === null || !this.#isReady()) return null;
    this.#inFlight = this.#due;
    this.#due = null;
    return this.#inFlight;
  }

  /** `source` is the one that the request opened, if any. */
  completed(source: Source | null): void {
    const request = this.#inFlight;
    invariant(request !== null, "RD4: a reader completed a request that it did not make");
    this.#inFlight = null;
    if (source === null) return;
    this.#source = source;
    if (this.#isEnded || this.#due?.type === "seek") return;
    if (request.type === "resume" || request.type === "rejoin")
      checkHandover(request.start.positions, source.positions());
  }

  /** Discards what was not taken, also the result of the request in flight (RD7). */
  seek(start: TailStart): void {
    this.#release();
    this.#isLive = false;
    this.#due = { type: "seek", start };
    this.#lastPartition = -1;
  }

  end(): void {
    this.#release();
    this.#isEnded = true;
  }

  #isReady(): boolean {
    return this.#inFlight === null && !this.isPaused && !this.#isEnded;
  }

  #release(): void {
    this.#held = null;
    this.#taken = 0;
  }

  #receive(event: TailEvent, source: Source): void {
    if (event.type === "caught-up") {
      if (source.mayRejoin?.() === true) this.#due = { type: "rejoin", start: cursorAt(source.positions()) };
      // Each source reports the end of the log when the reader switches to it (RD3).
      if (this.#isLive) return;
    } else if (event.type !== "error") {
      if (event.type === "records") checkOrder(event, event.partition === this.#lastPartition ? this.#lastOffset : 0);
      this.#lastPartition = event.partition;
      this.#lastOffset = event.next.offset;
    }
    this.#held = event;
  }
}

export function cursorAt(positions: Positions): Extract<TailStart, { from: "cursor" }> {
  return { from: "cursor", positions, otherwise: "earliest" };
}

/** The epoch of the batch's end is never lower than a record's own, so it cannot suggest a false truncation. */
export function positionBefore({ records, next }: RecordsEvent, index: number): Position {
  return index < records.length ? { offset: records[index]!.offset, epoch: next.epoch } : next;
}

function checkOrder({ partition, records, next }: RecordsEvent, from: number): void {
  const first = (records[0] ?? next).offset;
  const last = records.at(-1)?.offset ?? -1;
  if (first < from || last >= next.offset)
    throw new InvariantViolation(`RD10: a reader at ${partition}:${from} got ${first}-${last}, next ${next.offset}`);
}

function checkHandover(before: Positions, after: Positions): void {
  for (const [partition, { offset }] of after) {
    const from = before.get(partition)?.offset ?? offset;
    if (from !== offset) throw new InvariantViolation(`RD12: a reader at ${partition}:${from} resumed at ${offset}`);
  }
}
