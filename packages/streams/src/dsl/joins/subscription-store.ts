/** Which left rows refer to each foreign key. A row's key is the foreign key's length, that key and the primary key. */
import type { ByteTable, StoreHost } from "../../core/state.ts";
import { type BinaryString, int32String } from "../../serdes/binary-string.ts";
import { prefixEnd } from "../../stores/key-ranges.ts";
import { RowIterator } from "../../stores/row-iterator.ts";
import { decodeSubscription, encodeSubscription, type Subscription } from "./foreign-key-messages.ts";

const prefixOf = (foreignKey: BinaryString): BinaryString => int32String(foreignKey.length) + foreignKey;

export class SubscriptionStore {
  readonly #host: StoreHost;
  readonly #table: ByteTable;

  constructor(host: StoreHost) {
    this.#host = host;
    this.#table = host.table();
  }

  restore(key: BinaryString, value: BinaryString | null): void {
    this.#table.put(key, value);
  }

  /** Null deletes the subscription. */
  put(foreignKey: BinaryString, primaryKey: BinaryString, subscription: Subscription | null): void {
    const key = prefixOf(foreignKey) + primaryKey;
    const value = subscription && encodeSubscription(subscription);
    this.#table.put(key, value);
    this.#host.log(key, value, this.#host.cursor.timestampMs);
  }

  forEach(foreignKey: BinaryString, action: (subscription: Subscription) => void): void {
    const prefix = prefixOf(foreignKey);
    const rows = new RowIterator(this.#table, prefix, prefixEnd(prefix));
    for (let row = rows.read(); row !== null; row = rows.read()) action(decodeSubscription(row[1]));
  }
}
