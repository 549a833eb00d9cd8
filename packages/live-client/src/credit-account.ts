import type { RecordsRequest } from "./live-types.ts";

const DEFAULT_CREDIT = { records: 500, bytes: 1_048_576 };

/** A record subscription's credit window, and the credit for processed records that has not been returned yet. */
export class CreditAccount {
  readonly window: { readonly records: number; readonly bytes: number };
  readonly #isAutomatic: boolean;
  #owed = { records: 0, bytes: 0 };

  constructor({ credit = DEFAULT_CREDIT, autoCredit = true }: Pick<RecordsRequest, "credit" | "autoCredit">) {
    this.window = credit;
    this.#isAutomatic = autoCredit;
  }

  /** A new connection starts with a full window. */
  restart(): void {
    this.#owed = { records: 0, bytes: 0 };
  }

  /** Returns the accumulated credit once it reaches half of the window, and otherwise null. */
  processed(records: number, bytes: number): { readonly records: number; readonly bytes: number } | null {
    if (!this.#isAutomatic) return null;
    const owed = { records: this.#owed.records + records, bytes: this.#owed.bytes + bytes };
    const isDue = owed.records * 2 >= this.window.records || owed.bytes * 2 >= this.window.bytes;
    this.#owed = isDue ? { records: 0, bytes: 0 } : owed;
    return isDue ? owed : null;
  }
}
