import type { RowPositions } from "./row-positions.ts";

/** The interval between view updates. */
const barMs = 250;
const crownMs = 300;

/** Interpolates one partition's positions from the displayed values to the current ones. */
export class RowTween {
  #from: RowPositions;
  #to: RowPositions;
  #sinceMs = -Infinity;

  constructor(at: RowPositions) {
    this.#from = at;
    this.#to = at;
  }

  /** Starts from the currently displayed positions. */
  moveTo(target: RowPositions, nowMs: number): void {
    this.#from = this.at(nowMs);
    this.#to = target;
    this.#sinceMs = nowMs;
  }

  /** Skips the animation, for reduced motion. */
  jumpTo(target: RowPositions): void {
    this.#from = target;
    this.#to = target;
    this.#sinceMs = -Infinity;
  }

  isMoving(nowMs: number): boolean {
    return nowMs - this.#sinceMs < crownMs;
  }

  at(nowMs: number): RowPositions {
    if (!this.isMoving(nowMs)) return this.#to;
    const [from, to] = [this.#from, this.#to];
    const passedMs = Math.max(0, nowMs - this.#sinceMs);
    const share = Math.min(1, passedMs / barMs);
    const each = (before: readonly number[], after: readonly number[]) =>
      after.map((value, column) => between(before[column] ?? -1, value, share));
    return {
      ends: each(from.ends, to.ends),
      durable: each(from.durable, to.durable),
      highWatermark: between(from.highWatermark, to.highWatermark, share),
      leader: between(from.leader, to.leader, eased(passedMs / crownMs)),
      from: from.from + (to.from - from.from) * share,
      to: from.to + (to.to - from.to) * share,
    };
  }
}

/** Unknown (negative) values are not interpolated. */
function between(before: number, after: number, share: number): number {
  return before < 0 || after < 0 ? after : before + (after - before) * share;
}

function eased(share: number): number {
  return 1 - (1 - share) ** 3;
}
