import { invariant } from "@vitrine/core";
import { COMPLETE, isSameState, lengthOf, type RecordState, type Span, UNREAD } from "./record-state.ts";
import { SortedSet } from "./sorted-set.ts";

/** Consecutive offsets in one state. */
export interface Run extends Span {
  readonly state: RecordState;
}

type Phase = RecordState["phase"];

const byOffset = (a: Run, b: Run): number => a.firstOffset - b.firstOffset;
const phaseIndex = () => ({ runs: new SortedSet(byOffset), records: 0 });

/**
 * The state of every offset from the start offset on, run-length encoded. The runs cover the offsets up to `endOffset`
 * without holes, and later offsets are unread.
 */
export class Runs {
  #startOffset: number;
  #endOffset: number;
  readonly #all = new SortedSet(byOffset);
  readonly #byDeadline = new SortedSet<Run>((a, b) => a.state.deadlineMs - b.state.deadlineMs || byOffset(a, b));
  readonly #byPhase = {
    unread: phaseIndex(),
    available: phaseIndex(),
    acquired: phaseIndex(),
    delayed: phaseIndex(),
    archiving: phaseIndex(),
    complete: phaseIndex(),
  };
  /** The runs that the next update must contain. */
  readonly #changed = new Set<Run>();

  constructor(startOffset: number) {
    this.#startOffset = startOffset;
    this.#endOffset = startOffset;
  }

  get startOffset(): number {
    return this.#startOffset;
  }

  /** Exclusive. */
  get endOffset(): number {
    return this.#endOffset;
  }

  get size(): number {
    return this.#all.size;
  }

  /** The number of records in a phase, below `endOffset`. */
  count(phase: Phase): number {
    return this.#byPhase[phase].records;
  }

  runCount(phase: Phase): number {
    return this.#byPhase[phase].runs.size;
  }

  /** Ascending. The runs must not change during the iteration. */
  inPhase(phase: Phase): Iterable<Run> {
    return this.#byPhase[phase].runs;
  }

  /** The run whose lock or delay ends first. */
  nextDue(): Run | undefined {
    return this.#byDeadline.first();
  }

  /** The run that contains an offset at or above the start offset. The last one is endless. */
  at(offset: number): Run {
    return this.#all.find((run) => run.lastOffset >= offset) ?? this.#tail();
  }

  /** The first available or unread run that ends at or after the offset. It may begin before the offset. */
  nextAcquirable(offset: number, includesUnread: boolean): Run | undefined {
    const isReached = (run: Run): boolean => run.lastOffset >= offset;
    const available = this.#byPhase.available.runs.find(isReached);
    if (!includesUnread) return available;
    const unread = this.#byPhase.unread.runs.find(isReached) ?? this.#tail();
    return available && available.firstOffset < unread.firstOffset ? available : unread;
  }

  /** The lowest unread offset from this one on. */
  nextUnread(offset: number): number {
    const run = this.#byPhase.unread.runs.find(({ lastOffset }) => lastOffset >= offset) ?? this.#tail();
    return Math.max(offset, run.firstOffset);
  }

  /** The runs between two offsets, cut to them and to the start offset. */
  slice(firstOffset: number, lastOffset: number): Run[] {
    const runs: Run[] = [];
    for (let offset = Math.max(firstOffset, this.#startOffset); offset <= lastOffset;) {
      const run = this.at(offset);
      runs.push({ firstOffset: offset, lastOffset: Math.min(run.lastOffset, lastOffset), state: run.state });
      offset = run.lastOffset + 1;
    }
    return runs;
  }

  /** Sets the state of offsets within one run. `isStored`: the change belongs in the next update. */
  set(span: Span, state: RecordState, isStored: boolean): void {
    let { firstOffset, lastOffset } = span;
    const old = this.at(firstOffset);
    invariant(old.firstOffset <= firstOffset && lastOffset <= old.lastOffset, "a state change crosses a run's edge");
    const isTail = old.lastOffset === Infinity;
    const wasChanged = !isTail && this.#remove(old);
    let isChanged = isStored || wasChanged;

    if (old.firstOffset < firstOffset) {
      this.#add(old.firstOffset, firstOffset - 1, old.state, wasChanged);
    } else if (firstOffset > this.#startOffset) {
      const before = this.at(firstOffset - 1);
      if (isSameState(before.state, state)) {
        isChanged = this.#remove(before) || isChanged;
        firstOffset = before.firstOffset;
      }
    }

    if (isTail) {
      this.#endOffset = lastOffset + 1;
    } else if (lastOffset < old.lastOffset) {
      this.#add(lastOffset + 1, old.lastOffset, old.state, wasChanged);
    } else if (lastOffset + 1 < this.#endOffset) {
      const after = this.at(lastOffset + 1);
      if (isSameState(after.state, state)) {
        isChanged = this.#remove(after) || isChanged;
        lastOffset = after.lastOffset;
      }
    }

    if (state.phase === "complete" && firstOffset === this.#startOffset) this.#startOffset = lastOffset + 1;
    else this.#add(firstOffset, lastOffset, state, isChanged);
  }

  /** Moves the start offset back over complete records. The caller must then change the state of the first one. */
  rewind(startOffset: number): void {
    this.#add(startOffset, this.#startOffset - 1, COMPLETE, true);
    this.#startOffset = startOffset;
  }

  /** The runs with stored changes since the last call, ascending. */
  takeChanged(): Run[] {
    const changed = [...this.#changed].sort(byOffset);
    this.#changed.clear();
    return changed;
  }

  #tail(): Run {
    return { firstOffset: this.#endOffset, lastOffset: Infinity, state: UNREAD };
  }

  #add(firstOffset: number, lastOffset: number, state: RecordState, isChanged: boolean): void {
    const run = { firstOffset, lastOffset, state };
    const index = this.#byPhase[state.phase];
    this.#all.add(run);
    index.runs.add(run);
    index.records += lengthOf(run);
    if (state.deadlineMs !== Infinity) this.#byDeadline.add(run);
    if (isChanged) this.#changed.add(run);
  }

  /** Returns whether the run had a change to store. */
  #remove(run: Run): boolean {
    const index = this.#byPhase[run.state.phase];
    this.#all.delete(run);
    index.runs.delete(run);
    index.records -= lengthOf(run);
    if (run.state.deadlineMs !== Infinity) this.#byDeadline.delete(run);
    return this.#changed.delete(run);
  }
}
