/** Tracks one producer's records by sequence number from 0, and compares the responses it received with the log. */
import type { LabClient } from "@vitrine/api";

/** `fire-and-forget`: acks=0 has no response, so the producer assumes that the write succeeded. */
type DeliveryState = "in flight" | "acknowledged" | "rejected" | "unconfirmed" | "fire-and-forget";

/** How many times each of a producer's sequence numbers occurs in the log. */
export type SequenceCounts = ReadonlyMap<number, number>;

export class Ledger {
  readonly #states: DeliveryState[] = [];

  get sent(): number {
    return this.#states.length;
  }

  /** Allocates `count` sequence numbers and returns the first. */
  send(count: number): number {
    const first = this.#states.length;
    for (let n = 0; n < count; n++) this.#states.push("in flight");
    return first;
  }

  settle(first: number, count: number, state: Exclude<DeliveryState, "in flight">): void {
    this.#states.fill(state, first, first + count);
  }

  count(state: DeliveryState): number {
    return this.#states.reduce((sum, one) => sum + (one === state ? 1 : 0), 0);
  }

  /** The counts that are known without reading the log. */
  get counts(): LabClient["counts"] {
    const withoutAcks = this.count("fire-and-forget");
    const [refused, unanswered] = [this.count("rejected"), this.count("unconfirmed")];
    return {
      sent: this.sent,
      ...(withoutAcks > 0 ? {} : { acknowledged: this.count("acknowledged") }),
      ...(refused > 0 ? { refused } : {}),
      ...(unanswered > 0 ? { unanswered } : {}),
    };
  }

  /** The final counts. A record is lost if the producer considers it written but it is not in the log. */
  compare(found: SequenceCounts): LabClient["counts"] {
    let lost = 0;
    let doubled = 0;
    for (const [n, state] of this.#states.entries()) {
      const times = found.get(n) ?? 0;
      if (times === 0 && (state === "acknowledged" || state === "fire-and-forget")) lost += 1;
      if (times > 1) doubled += 1;
    }
    return { ...this.counts, found: found.size, lost, doubled };
  }
}
