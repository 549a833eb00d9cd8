import type { Ticket } from "@vitrine/storage/log";

/**
 * The disk gate (T5): effects that depend on this turn's writes wait here until their ticket is committed.
 *
 * Invariant: held effects are ordered by ticket, because tickets only increase. After `failed`, no held effect is
 * released (T10).
 */
export class Outbox {
  readonly #held: { ticket: Ticket; run: () => void }[] = [];
  #head = 0;
  #dead = false;

  /** Runs the effect once the ticket is committed. The store's limit on uncommitted bytes bounds the queue. */
  hold(ticket: Ticket, run: () => void): void {
    if (!this.#dead) this.#held.push({ ticket, run });
  }

  /** Runs the effects of all tickets up to this one, in order. */
  release(committed: Ticket): void {
    if (this.#held.length === 0) return;
    while (this.#head < this.#held.length && this.#held[this.#head]!.ticket <= committed) {
      const { run } = this.#held[this.#head]!;
      this.#head += 1;
      run();
    }
    if (this.#head > 1024 || this.#head === this.#held.length) {
      this.#held.splice(0, this.#head);
      this.#head = 0;
    }
  }

  /** Fail-stop: drops all current and future effects. */
  fail(): void {
    this.#dead = true;
    this.#held.length = 0;
    this.#head = 0;
  }

  get size(): number {
    return this.#held.length - this.#head;
  }
}
