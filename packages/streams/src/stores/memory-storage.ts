import type { ByteTable, Row, TaskStorage } from "../core/state.ts";
import type { BinaryString } from "../serdes/binary-string.ts";
import { SortedMap } from "./sorted-map.ts";

class MemoryTable implements ByteTable {
  readonly #rows = new SortedMap<BinaryString>();

  get(key: BinaryString): BinaryString | null {
    return this.#rows.get(key) ?? null;
  }

  put(key: BinaryString, value: BinaryString | null): void {
    if (value === null) this.#rows.delete(key);
    else this.#rows.set(key, value);
  }

  scan(from: BinaryString, to: BinaryString | null, limit: number, isReverse?: boolean): Row[] {
    return this.#rows.scan(from, to, limit, isReverse);
  }

  deleteRange(from: BinaryString, to: BinaryString): void {
    for (const [key] of this.#rows.scan(from, to, Infinity, true)) this.#rows.delete(key);
  }

  approximateCount(): number {
    return this.#rows.size;
  }
}

/** A task's storage in memory, without transactions. */
export class MemoryStorage implements TaskStorage {
  readonly #tables = new Map<string, ByteTable>();

  table(store: string, part = ""): ByteTable {
    const name = `${store}/${part}`;
    if (!this.#tables.has(name)) this.#tables.set(name, new MemoryTable());
    return this.#tables.get(name)!;
  }
}
