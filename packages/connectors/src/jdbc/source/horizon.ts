/**
 * Up to which position a table is final, given the transactions that are open (IO146). A position is an id, or a time.
 *
 * Each observation first takes the newest position, and then lists the open transactions. One that is not in the list
 * can only write later positions. For example, if A is open at id 7, and A and B at id 9, then the end of A makes the
 * ids up to 7 final, and the end of B those up to 9.
 */

export interface OpenTransaction {
  readonly id: string;
  /** For messages. */
  readonly label: string;
  /** The position at which it began, if the database shows that. */
  readonly start: bigint | null;
}

export interface Blocker {
  readonly label: string;
  /** It writes nothing before this position. null: it is older than every observation, so it may write anything. */
  readonly floor: bigint | null;
  readonly firstSeenMs: number;
}

export class Horizon {
  #newest: bigint | null = null;
  #open = new Map<string, Blocker>();

  observe(newest: bigint | null, open: readonly OpenTransaction[], nowMs: number): void {
    this.#open = new Map(
      open.map(({ id, label, start }) => {
        const { floor, firstSeenMs } = this.#open.get(id) ?? { floor: this.#newest, firstSeenMs: nowMs };
        return [id, { label, floor: start ?? floor, firstSeenMs }];
      }),
    );
    this.#newest = newest;
  }

  /** Forgets the transactions that have ended since the last observation. */
  retain(open: readonly OpenTransaction[]): void {
    const ids = new Set(open.map(({ id }) => id));
    for (const id of this.#open.keys()) if (!ids.has(id)) this.#open.delete(id);
  }

  /** The transaction that holds back the most. */
  get blocker(): Blocker | null {
    let found: Blocker | null = null;
    for (const one of this.#open.values()) if (isBefore(one.floor, found ? found.floor : this.#newest)) found = one;
    return found;
  }

  /** null: no position is final. */
  get final(): bigint | null {
    const { blocker } = this;
    return blocker === null ? this.#newest : blocker.floor;
  }
}

const isBefore = (one: bigint | null, other: bigint | null) => other !== null && (one === null || one < other);

/**
 * Stands in for transactions that cannot be seen, but are known to take at most `durationMs`: each of them began in the
 * current period of that length, or in the previous one.
 */
export function assumedTransactions(durationMs: number, nowMs: number): OpenTransaction[] {
  const period = Math.floor(nowMs / durationMs);
  return [period - 1, period].map((number) => ({ id: `period ${number}`, label: "", start: null }));
}
