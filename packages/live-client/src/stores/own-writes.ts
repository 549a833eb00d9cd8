/**
 * What a store shows in place of its records: the values of the client's pending writes, and of its receipts.
 *
 * A receipt is a value that the server has confirmed, by storing a write or by answering an update's read, but whose
 * record this store has not received yet. Showing it means that a stored write is never rolled back: not behind an open
 * transaction, not on a slow line, and not in the moment in which one store has the record and another has not.
 */
import type { ConsumerRecord } from "../browser-types.ts";
import type { Overlay } from "./key-table.ts";
import type { Entry } from "./store-types.ts";
import type { Shown } from "./update-decisions.ts";
import { type Json, valueOf } from "./write-checks.ts";
import { isBefore, type Receipt, type RecordPosition } from "./write-model.ts";

/** As many as writes can be pending. Beyond that, the oldest keys show their records again. */
const RECEIPTS_MAX = 10_000;

export class OwnWrites {
  /** As of the last `show`. It and each of its values stay the same object until they change, so a page can memoize. */
  overlay: Overlay<unknown> = new Map();
  #overlayJson = new Map<string, Json>();
  readonly receipts = new Map<string, Receipt>();
  /** Whether the store has the record, or will never get it. */
  readonly #isObsolete: (key: string, position: RecordPosition) => boolean;

  constructor(isObsolete: (key: string, position: RecordPosition) => boolean) {
    this.#isObsolete = isObsolete;
  }

  receiptOf(key: string): Receipt | undefined {
    const receipt = this.receipts.get(key);
    return receipt?.positions.every((position) => this.#isObsolete(key, position)) ? undefined : receipt;
  }

  addReceipt(key: string, receipt: Receipt): void {
    // A Map keeps the order of first insertion, and the oldest receipt must come first.
    this.receipts.delete(key);
    this.receipts.set(key, receipt);
    if (!this.receiptOf(key)) this.receipts.delete(key);
    else if (this.receipts.size > RECEIPTS_MAX) this.receipts.delete(this.receipts.keys().next().value!);
  }

  /** For a store that starts to listen. Of two receipts of a key, the later one stays. */
  copyReceipts(other: OwnWrites, selects: (key: string) => boolean): void {
    for (const [key, receipt] of other.receipts) {
      const own = this.receipts.get(key)?.positions ?? [];
      const isEarlier = receipt.positions.some((position) => own.some((later) => isBefore(position, later)));
      if (selects(key) && !isEarlier) this.addReceipt(key, receipt);
    }
  }

  /** Returns whether there were any. */
  dropObsolete(): boolean {
    const { size } = this.receipts;
    for (const key of this.receipts.keys()) if (!this.receiptOf(key)) this.receipts.delete(key);
    return this.receipts.size < size;
  }

  dropReceipts(): void {
    this.receipts.clear();
  }

  /** Updates `overlay`, and returns the `entry` function of a snapshot. Later changes do not affect that function. */
  show(
    pending: ReadonlyMap<string, Shown>,
    recordOf: (key: string) => ConsumerRecord | undefined,
  ): (key: string) => Entry<unknown> | undefined {
    this.dropObsolete();
    const receipts = new Map(this.receipts);
    const overlayJson = new Map(Array.from(receipts, ([key, { json }]) => [key, json]));
    for (const [key, shown] of pending) if (shown) overlayJson.set(key, shown.json);
    const overlay = this.#setOverlay(overlayJson);
    return (key) => {
      const record = overlay.has(key) ? undefined : recordOf(key);
      const value = record ? record.value : overlay.get(key);
      if (pending.has(key)) return { value, version: undefined, sender: undefined, isPending: true };
      if (!record && value === undefined) return undefined;
      const receipt = receipts.get(key);
      const version = record?.version ?? receipt?.version ?? undefined;
      return { value, version, sender: (record ?? receipt?.record)?.sender, isPending: false };
    };
  }

  #setOverlay(overlayJson: Map<string, Json>): Overlay<unknown> {
    const before = this.#overlayJson;
    const entries = [...(this.#overlayJson = overlayJson)];
    const isSame = (key: string, json: Json) => before.has(key) && before.get(key) === json;
    if (entries.length === before.size && entries.every(([key, json]) => isSame(key, json))) return this.overlay;
    const values = entries.map(
      ([key, json]) => [key, isSame(key, json) ? this.overlay.get(key) : valueOf(json)] as const,
    );
    return (this.overlay = new Map(values));
  }
}
