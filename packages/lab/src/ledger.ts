/** Tracks one producer's records by sequence number from 0, and compares the responses it received with the log. */
import type { LabClient } from "@vitrine/api";

/** `untold`: nobody answers acks=0, so the producer takes it for written. */
type Fate = "in flight" | "acknowledged" | "refused" | "unanswered" | "untold";

/** How often each number of a producer is in the log. */
export type FoundNumbers = ReadonlyMap<number, number>;

export class Ledger {
  readonly #fates: Fate[] = [];

  get sent(): number {
    return this.#fates.length;
  }

  /** Takes the next `count` numbers; gives the first. */
  send(count: number): number {
    const first = this.#fates.length;
    for (let n = 0; n < count; n++) this.#fates.push("in flight");
    return first;
  }

  settle(first: number, count: number, fate: Exclude<Fate, "in flight">): void {
    this.#fates.fill(fate, first, first + count);
  }

  count(fate: Fate): number {
    return this.#fates.reduce((sum, one) => sum + (one === fate ? 1 : 0), 0);
  }

  /** What can be counted while it runs. */
  get counts(): LabClient["counts"] {
    const untold = this.count("untold");
    const [refused, unanswered] = [this.count("refused"), this.count("unanswered")];
    return {
      sent: this.sent,
      ...(untold > 0 ? {} : { acknowledged: this.count("acknowledged") }),
      ...(refused > 0 ? { refused } : {}),
      ...(unanswered > 0 ? { unanswered } : {}),
    };
  }

  /** With what was read back: lost is what the producer takes for written and nobody can read. */
  compare(found: FoundNumbers): LabClient["counts"] {
    let lost = 0;
    let doubled = 0;
    for (const [n, fate] of this.#fates.entries()) {
      const times = found.get(n) ?? 0;
      if (times === 0 && (fate === "acknowledged" || fate === "untold")) lost += 1;
      if (times > 1) doubled += 1;
    }
    return { ...this.counts, found: found.size, lost, doubled };
  }
}
